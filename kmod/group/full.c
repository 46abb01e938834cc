// SPDX-License-Identifier: GPL-2.0
/*
 * full.c - tracks whether the log is full.  See full.h.
 *
 * Runs in the owner thread.  The WAL's thread may free space at any time between calls.
 */
#include <linux/limits.h>

#include "full.h"

/* Record that an entry was refused while the log had @room bytes free. */
void raft_full_refused(struct raft_full *f, u64 room)
{
	f->last = U64_MAX;
	f->refused = true;
	f->room = room;
}

/**
 * raft_full_turned() - reevaluate whether the log is full
 * @f: the state; @f->told receives the result
 * @room: free bytes in the log
 * @last: last index of the log
 *
 * Return: true if @f->told has changed, which the caller should log.
 */
bool raft_full_turned(struct raft_full *f, u64 room, u64 last)
{
	bool told = f->told;

	f->refused = f->refused && room <= f->room;
	if (f->last == U64_MAX)
		f->last = last;
	f->told = f->refused && (last == f->last || room < RAFT_FULL_LOW);
	return f->told != told;
}
