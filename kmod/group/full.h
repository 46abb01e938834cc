/* SPDX-License-Identifier: GPL-2.0 */
/*
 * full.h - tracks whether the log is full.
 *
 * A log may refuse a large command and still accept small ones.  It needs a snapshot from the first
 * refusal until space is freed.  During that time it is reported as full, unless it has accepted
 * entries since the last refusal and has room for many more.  Room is the space that the written
 * entries leave free, excluding the reserve.
 */
#ifndef _RAFT_GROUP_FULL_H
#define _RAFT_GROUP_FULL_H

#include <linux/types.h>

/* With less room than this, a refusal means a full log, even if other commands still fit. */
#define RAFT_FULL_LOW	(64 * 1024)

/**
 * struct raft_full - tracks whether the log is full; all zero at first
 * @refused: a command was refused, and no space has been freed since
 * @told: the last check reported the log as full
 * @room: free bytes at the last refusal
 * @last: the log's last index at the first check after a refusal; U64_MAX until that check
 * @applied: the applied index at the last refusal
 * @since: when @told last changed, in jiffies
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
