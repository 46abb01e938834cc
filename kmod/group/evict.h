/* SPDX-License-Identifier: GPL-2.0 */
/*
 * evict.h - entries that leave the memory of a group.
 */
#ifndef _RAFT_GROUP_EVICT_H
#define _RAFT_GROUP_EVICT_H

#include <linux/types.h>
#include <linux/xarray.h>

struct raft_group;
struct raft_group_priv;
struct raft_hard_state;

/**
 * struct raft_evict - entries that were evicted, and those that are about to be
 * @to: entries up to this one are being evicted, and no thread looks them up any more; 0: none are
 * @grace: with @to: after this grace period no thread uses them
 * @full_at: the log has too many terms on disk to evict more, until its first index changes from
 *	this one.  0: no such limit
 * @first: first index that @copies may know of
 * @copies: which evicted entries were dropped as copies, which the disk does not tell.  Key:
 *	index / RAFT_COPIES_BITS, value: a bit for each.  Read under RCU
 *
 * Only the owner thread uses it, except @copies.
 */
struct raft_evict {
	u64 to;
	unsigned long grace;
	u64 full_at;
	u64 first;
	struct xarray copies;
};

#define RAFT_COPIES_BITS	16	/* fits a value of an xarray */

void raft_evict_init(struct raft_evict *v);
void raft_evict_free(struct raft_evict *v);
bool raft_evict_note_copy(struct raft_evict *v, u64 index, gfp_t gfp);
bool raft_evict_is_copy(const struct raft_evict *v, u64 index);
void raft_evict_forget(struct raft_evict *v, u64 first);
void raft_evict_pass(struct raft_group_priv *p);
void raft_evict_extents(struct raft_group_priv *p);
int raft_evict_loaded(struct raft_group_priv *p,
		      const struct raft_hard_state *hs, u64 may);

#endif /* _RAFT_GROUP_EVICT_H */
