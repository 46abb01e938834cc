/* SPDX-License-Identifier: GPL-2.0 */
/*
 * evict.h - evicts entries from memory when a group exceeds its memory limit.
 */
#ifndef _RAFT_GROUP_EVICT_H
#define _RAFT_GROUP_EVICT_H

#include <linux/types.h>
#include <linux/xarray.h>

struct raft_group;
struct raft_group_priv;
struct raft_hard_state;

/**
 * struct raft_evict - the eviction state of a group
 * @to: last index of the eviction in progress, or 0.  New readers no longer see these entries
 * @grace: cookie of the RCU grace period after which the entries up to @to can be freed
 * @full_at: the log's first index when eviction failed because of too many terms, or 0.  Eviction
 *	pauses until the first index changes
 * @first: first index that @duplicates still covers
 * @duplicates: bitmap of the evicted entries that were duplicates, which the disk does not record
 *
 * @duplicates is keyed by index / RAFT_DUPLICATES_BITS, and is read under RCU.
 * The other members are private to the owner thread.
 */
struct raft_evict {
	u64 to;
	unsigned long grace;
	u64 full_at;
	u64 first;
	struct xarray duplicates;
};

#define RAFT_DUPLICATES_BITS	16	/* bits per word; must fit an xarray value */

void raft_evict_init(struct raft_evict *v);
void raft_evict_free(struct raft_evict *v);
bool raft_evict_note_duplicate(struct raft_evict *v, u64 index, gfp_t gfp);
int raft_evict_reserve(struct raft_evict *v, u64 first, u32 n);
void raft_evict_release(struct raft_evict *v, u64 first, u32 n);
bool raft_evict_is_duplicate(const struct raft_evict *v, u64 index);
void raft_evict_forget(struct raft_evict *v, u64 first);
void raft_evict_pass(struct raft_group_priv *p);
void raft_evict_extents(struct raft_group_priv *p);
int raft_evict_loaded(struct raft_group_priv *p,
		      const struct raft_hard_state *hs, u64 may);

#endif /* _RAFT_GROUP_EVICT_H */
