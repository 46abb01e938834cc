/* SPDX-License-Identifier: GPL-2.0 */
/*
 * entry_cache.h - entries that a leader reads back from disk after evicting them from memory.
 */
#ifndef _RAFT_CORE_ENTRY_CACHE_H
#define _RAFT_CORE_ENTRY_CACHE_H

#include "raft_env.h"
#include "log.h"

/* Entries fetched from disk (usually for lagging peers), and the fetch in progress. */
struct raft_fetch_state {
	u64 id;			/* Id of the latest fetch. */
	u64 asked;		/* First index of the fetch in progress; 0 if there is none. */
	u32 n_asked;		/* Number of entries requested. */
	u64 retry_at;		/* Earliest time of the next fetch after a failure. */
	u64 failing_since;	/* When the current series of failures began, or 0. */
	u32 slot;		/* The latest fetch served raft.peers[@slot], in round robin. */
	u64 first;		/* Index of the first entry in @mem. */
	u32 n;			/* Number of entries in @mem. */
	bool to_apply;		/* They are for this node, and last until the next step. */
	/* Memory for the fetched entries, or NULL. Each entry holds a reference to its payload. */
	struct raft_extent *mem;
};

/* entry_cache.c */
struct raft_entry *raft_entry_cache_get(const struct raft *r, u64 index);
bool raft_entry_cache_can_fetch(const struct raft *r);
void raft_entry_cache_fetch(struct raft *r, u64 first, u64 last);
void raft_entry_cache_fetch_unapplied(struct raft *r);
void raft_entry_cache_fetched(struct raft *r, const struct raft_event *ev);
void raft_entry_cache_drop_fetched(struct raft *r);

#endif /* _RAFT_CORE_ENTRY_CACHE_H */
