/* SPDX-License-Identifier: GPL-2.0 */
/*
 * entry_cache.h - entries that left the memory, and those that a leader has read back.
 */
#ifndef _RAFT_CORE_ENTRY_CACHE_H
#define _RAFT_CORE_ENTRY_CACHE_H

#include "raft_env.h"
#include "log.h"

/**
 * struct raft_fetch_state - entries that were read back from disk, for peers
 * @id: number of the last request
 * @asked: first entry that was asked for, 0: nothing is under way
 * @n_asked: how many
 * @retry_at: ns until which nothing is asked, for it failed
 * @failing_since: ns when that was first, and nothing was read since; 0: it is not
 * @turn: slot of the peer that was asked for last
 * @first: first entry in @mem
 * @n: entries in @mem, 0: none
 * @mem: the entries, with a reference on their payloads; NULL if none
 */
struct raft_fetch_state {
	u64 id;
	u64 asked;
	u32 n_asked;
	u64 retry_at;
	u64 failing_since;
	u32 turn;
	u64 first;
	u32 n;
	struct raft_extent *mem;
};

/* entry_cache.c */
const struct raft_entry *raft_entry_cache_get(const struct raft *r, u64 index);
bool raft_entry_cache_can_fetch(const struct raft *r);
void raft_entry_cache_fetch(struct raft *r, u64 first, u64 last);
void raft_entry_cache_fetched(struct raft *r, const struct raft_event *ev);
void raft_entry_cache_drop_fetched(struct raft *r);

#endif /* _RAFT_CORE_ENTRY_CACHE_H */
