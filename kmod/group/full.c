// SPDX-License-Identifier: GPL-2.0
/*
 * full.c - is the log full?  See full.h.
 *
 * Runs in the owner thread.  The log's own thread may make room at any time between the calls.
 */
#include <linux/limits.h>

#include "full.h"

/**
 * raft_full_refused() - an entry found no room
 * @f: the state
 * @room: bytes that there were when it was refused
 */
void raft_full_refused(struct raft_full *f, u64 room)
{
	f->last = U64_MAX;
	f->refused = true;
	f->room = room;
}

/**
 * raft_full_turned() - has a full log got room, or the other way round?
 * @f: the state; @f->told is then what it is from now on
 * @room: bytes that there are
 * @last: its last index
 *
 * Return: true if so: the operator is to know.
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
