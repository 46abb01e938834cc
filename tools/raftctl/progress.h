/* SPDX-License-Identifier: GPL-2.0 */
/*
 * progress.h - one line on stderr that shows the progress of a long operation.
 *
 * The line appears only on a terminal, and only once the operation has taken half a second.
 */
#ifndef _RAFT_PROGRESS_H
#define _RAFT_PROGRESS_H

#include <stdint.h>

enum progress_unit {
	PROGRESS_BYTES,
	PROGRESS_ENTRIES,
};

/* Begin a phase, which replaces the previous one.  Repeating the current @label does nothing. */
void progress_start(const char *label, enum progress_unit unit);
/* Cheap enough for every block.  @total may change.  With two zeros, the elapsed time is shown. */
void progress_update(uint64_t done, uint64_t total);
/* Erase the line.  Call this before printing; ctl_warn() and ctl_fail() do so themselves. */
void progress_finish(void);

#endif /* _RAFT_PROGRESS_H */
