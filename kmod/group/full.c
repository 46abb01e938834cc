// SPDX-License-Identifier: GPL-2.0
/*
 * full.c - is the log full?  See full.h.
 *
 * Runs in the owner thread.  The log's own thread may make room at any time between the calls.
 */
#include <linux/math64.h>

#include "full.h"

/**
 * raft_full_refused() - an entry found no room
 * @f: the state
 * @room: bytes that there were when it was refused
 */
void raft_full_refused(struct raft_full *f, u64 room)
{
	if (f->refused)
		return;
	f->refused = true;
	f->room = room;
}

/**
 * raft_full_turned() - has a full log got room, or the other way round?
 * @f: the state; @f->told is then what it is from now on
 * @room: bytes that there are
 * @size: of the whole log
 *
 * Return: true if so: the operator is to know.
 */
bool raft_full_turned(struct raft_full *f, u64 room, u64 size)
{
	bool told = f->told;

	f->refused = f->refused && room <= f->room + div_u64(size, 20);
	f->told = f->refused;
	return f->told != told;
}
