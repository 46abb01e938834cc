/* SPDX-License-Identifier: GPL-2.0-or-later */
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
	PROGRESS_FILES,
};

/* Begin a phase, which replaces the previous one.  Repeating the current @label does nothing. */
void progress_start(const char *label, enum progress_unit unit);
/*
 * Report progress.  The call is cheap enough to make for every block, and @total may change between
 * calls.  If @done and @total are both 0, the line shows the elapsed time.
 */
void progress_update(uint64_t done, uint64_t total);
/* Erase the line.  Call this before printing; raftctl's ctl_warn() does so itself. */
void progress_finish(void);

#endif /* _RAFT_PROGRESS_H */
