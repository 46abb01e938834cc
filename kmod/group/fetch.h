/* SPDX-License-Identifier: GPL-2.0 */
/*
 * fetch.h - evicted entries, read from disk for the core.
 */
#ifndef _RAFT_GROUP_FETCH_H
#define _RAFT_GROUP_FETCH_H

#include <linux/types.h>
#include <linux/workqueue.h>

#include "core/raft_core.h"

struct raft_group_priv;
struct raft_update;
struct raft_wal_reader;

/**
 * struct raft_fetch - a fetch request from the core, and its result
 * @g: the group
 * @wanted: [owner] a request is pending, and @work is not queued yet
 * @done: the result is complete; @work stores it with release, the owner loads it with acquire
 * @id: number of the request
 * @first: index of the first entry
 * @n: number of entries wanted
 * @bytes: limit on the total size of the commands
 * @stream: position of the peer in @readers
 * @reserved: @first if the core will apply the entries, or else 0.  The bitmap of duplicates then
 *	has room for a batch from that index
 * @got: number of @entries, each with a reference to its payload
 * @got_bytes: total size of the commands in @entries
 * @readers: [work] one for each lagging peer, so that each keeps its read-ahead
 * @used_at: [work] when each reader was last used, in jiffies
 * @wq: runs @work
 * @work: reads the entries
 * @entries: the entries that were read
 *
 * From the queueing of @work until @done is set, @entries and the members from @id to @got_bytes
 * belong to @work.  At all other times they belong to the owner thread.
 */
struct raft_fetch {
	struct raft_group *g;
	bool wanted;
	bool done;
	u64 id;
	u64 first;
	u32 n;
	u32 bytes;
	u32 stream;
	u64 reserved;
	u32 got;
	u32 got_bytes;
	struct raft_wal_reader *readers[RAFT_MAX_PEERS];
	unsigned long used_at[RAFT_MAX_PEERS];
	struct workqueue_struct *wq;
	struct work_struct work;
	struct raft_entry *entries;
};

int raft_fetch_init(struct raft_fetch *f, struct raft_group *g);
void raft_fetch_stop(struct raft_fetch *f);
void raft_fetch_update(struct raft_group_priv *p, const struct raft_update *up);
bool raft_fetch_next(struct raft_group_priv *p, struct raft_event *ev);
void raft_fetch_stepped(struct raft_group_priv *p);
void raft_fetch_start(struct raft_group_priv *p);

#endif /* _RAFT_GROUP_FETCH_H */
