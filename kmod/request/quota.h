/* SPDX-License-Identifier: GPL-2.0 */
/*
 * quota.h - limits the kernel memory of commands that are not applied yet.
 */
#ifndef _RAFT_QUOTA_H
#define _RAFT_QUOTA_H

#include <linux/list.h>
#include <linux/rbtree.h>
#include <linux/spinlock.h>
#include <linux/types.h>

struct raft_account;
struct raft_wakeup;

/* The reserved memory of a process or a group. */
struct raft_quota_pool {
	u64 bytes;
	struct list_head waiters;	/* Oldest first. */
	bool full;			/* A reservation failed since the last release. */
};

/* The reservations in one group. */
struct raft_quota {
	spinlock_t lock;		/* Leaf lock; also protects the accounts. */
	struct rb_root accounts;	/* One struct raft_account per process. */
	struct raft_quota_pool pool;
	u32 spare_bytes;		/* Reserved from QUOTA_SPARE, not counted in @pool. */
	u32 n_full;			/* Number of full pools; also read locklessly. */
	unsigned long relieved;		/* Bit 0: a full pool has room again, so wake pollers. */
	struct raft_wakeup *wakeup;
};

struct raft_reservation {
	struct raft_account *account;
	u32 bytes;
	bool spare;
};

void raft_quota_init(struct raft_quota *q);
int raft_quota_reserve(struct raft_quota *q, struct raft_reservation *r, u32 bytes, long *left);
bool raft_quota_is_full(struct raft_quota *q);
bool raft_quota_take_relief(struct raft_quota *q);
void raft_quota_release(struct raft_quota *q, const struct raft_reservation *r);

#endif /* _RAFT_QUOTA_H */
