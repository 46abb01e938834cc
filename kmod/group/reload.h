/* SPDX-License-Identifier: GPL-2.0 */
/*
 * reload.h - replaces a command that is damaged in a leader's memory with the disk's copy.
 */
#ifndef _RAFT_GROUP_RELOAD_H
#define _RAFT_GROUP_RELOAD_H

#include <linux/types.h>
#include <linux/workqueue.h>

struct raft_group_priv;
struct raft_payload;

/**
 * struct raft_reload - a command that is being reloaded
 * @payload: a reference to the command, or NULL while @work is idle
 * @index: the index of its entry
 * @work: reads the entry, and then clears @payload
 */
struct raft_reload {
	struct raft_payload *payload;
	u64 index;
	struct work_struct work;
};

void raft_reload_init(struct raft_reload *r);
void raft_reload_start(struct raft_group_priv *p);
void raft_reload_stop(struct raft_group_priv *p);

#endif /* _RAFT_GROUP_RELOAD_H */
