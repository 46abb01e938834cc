/* SPDX-License-Identifier: GPL-2.0 */
/*
 * full.h - is the log full?
 *
 * A log is full for one command and not for another.  It needs a snapshot from the first refusal
 * on, until space is freed.  It is called full during that time, unless it has taken entries since
 * the last refusal, and has room for many more.  Room means written bytes, without the reserve.
 */
#ifndef _RAFT_GROUP_FULL_H
#define _RAFT_GROUP_FULL_H

#include <linux/types.h>

/* With less room than this, a refusal means a full log, even if other commands still fit. */
#define RAFT_FULL_LOW	(64 * 1024)

/**
 * struct raft_full - whether the log is full; all zeros: it is not
 * @refused: a command was refused, and no space has been freed since
 * @told: the log was called full when it was looked at last
 * @room: bytes that the last refused command could have had
 * @last: the last index at the first look after the last refusal; U64_MAX until then
 * @applied: the applied index at the last refusal
 * @since: when @told was set, jiffies
 */
struct raft_full {
	bool refused;
	bool told;
	u64 room;
	u64 last;
	u64 applied;
	u64 since;
};

void raft_full_refused(struct raft_full *f, u64 room);
bool raft_full_turned(struct raft_full *f, u64 room, u64 last);

#endif /* _RAFT_GROUP_FULL_H */
