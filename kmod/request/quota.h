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

/* The reserved memory of a process or a group. */
struct raft_quota_pool {
	u64 bytes;
	struct list_head waiters;	/* Oldest first. */
};

/* The reservations in one group. */
struct raft_quota {
	spinlock_t lock;		/* A leaf; also protects the accounts. */
	struct rb_root accounts;	/* By process. */
	struct raft_quota_pool pool;
};

struct raft_reservation {
	struct raft_account *account;
	u32 bytes;
};

void raft_quota_init(struct raft_quota *q);
int raft_quota_reserve(struct raft_quota *q, struct raft_reservation *r, u32 bytes, long *left);
void raft_quota_release(struct raft_quota *q, const struct raft_reservation *r);

#endif /* _RAFT_QUOTA_H */
