// SPDX-License-Identifier: GPL-2.0
/*
 * quota.c - limits the kernel memory of commands that are not applied yet.
 *
 * A command's memory becomes a log entry, which outlives the call.  Charging it to the caller's
 * cgroup would fill that cgroup permanently.  So a caller reserves the memory before it allocates
 * it: first within the limit of its process, then within the limit of the machine.
 *
 * Each group may always use QUOTA_GROUP_MIN, so that a group without a quorum cannot starve other
 * groups.  A caller therefore only ever waits for a release in its own group.
 *
 * Non-blocking callers would starve while other processes keep the machine at its limit.  Each
 * group therefore has an extra QUOTA_SPARE bytes, which serve one non-blocking call per process.
 */
#include <linux/atomic.h>
#include <linux/mm.h>
#include <linux/sched.h>
#include <linux/sizes.h>
#include <linux/slab.h>

#include "lib/sleep.h"
#include "lib/thread.h"
#include "quota.h"

#define QUOTA_PROCESS_MAX	SZ_256M
#define QUOTA_GROUP_MIN		SZ_8M
#define QUOTA_SPARE		SZ_8M
/*
 * Wakeups per release, limited because the owner thread also releases memory.  Each woken caller
 * wakes further waiters when it releases its own reservation.
 */
#define QUOTA_WAKE_BUDGET	4

/* One process's usage in one group.  Freed when it has no @users (reservations and waiters). */
struct raft_account {
	struct rb_node node;
	pid_t process;
	u32 users;
	struct raft_quota_pool pool;
};

struct quota_waiter {
	struct list_head node;	/* Empty once the bytes are granted. */
	u32 bytes;
	struct completion granted;
};

/* Total of all groups.  They share no lock, so each may overshoot the limit by one reservation. */
static atomic_long_t machine_bytes;

/* The caller must have zeroed @q. */
void raft_quota_init(struct raft_quota *q)
{
	spin_lock_init(&q->lock);
	INIT_LIST_HEAD(&q->pool.waiters);
}

/* An empty pool accepts any size, so that the largest batch works on the smallest machine. */
static bool pool_try_add(struct raft_quota *q, struct raft_quota_pool *pool, u32 bytes)
{
	u64 ram = (u64)totalram_pages() << PAGE_SHIFT, sum = pool->bytes + bytes;

	if (pool != &q->pool) {
		if (pool->bytes && sum > min_t(u64, ram / 16, QUOTA_PROCESS_MAX))
			return false;
	} else {
		if (pool->bytes && sum > QUOTA_GROUP_MIN &&
		    atomic_long_read(&machine_bytes) + bytes > ram / 8)
			return false;
		atomic_long_add(bytes, &machine_bytes);
	}
	pool->bytes = sum;
	return true;
}

static void pool_release(struct raft_quota *q, struct raft_quota_pool *pool, u32 bytes)
{
	struct quota_waiter *w, *next;
	int budget = QUOTA_WAKE_BUDGET;

	pool->bytes -= bytes;
	if (pool == &q->pool)
		atomic_long_sub(bytes, &machine_bytes);
	if (pool->full) {
		pool->full = false;
		WRITE_ONCE(q->n_full, q->n_full - 1);
		set_bit(0, &q->relieved);
		raft_wakeup_signal(q->wakeup);
	}
	list_for_each_entry_safe(w, next, &pool->waiters, node) {
		if (!budget-- || !pool_try_add(q, pool, w->bytes))
			break;
		list_del_init(&w->node);
		complete(&w->granted);
	}
}

static bool pool_wait(struct raft_quota *q, struct raft_quota_pool *pool, u32 bytes, long *left)
	__must_hold(&q->lock)
{
	struct quota_waiter w = { .bytes = bytes };
	bool granted;

	init_completion(&w.granted);
	list_add_tail(&w.node, &pool->waiters);
	spin_unlock(&q->lock);
	*left = raft_sleep_done(&w.granted, *left);
	spin_lock(&q->lock);
	granted = list_empty(&w.node);
	list_del(&w.node);
	if (*left > 0)
		return true;
	/* Release even if nothing was granted: the next waiter may need fewer bytes. */
	pool_release(q, pool, granted ? bytes : 0);
	return false;
}

static bool pool_reserve(struct raft_quota *q, struct raft_quota_pool *pool, u32 bytes, long *left)
{
	if (list_empty(&pool->waiters) && pool_try_add(q, pool, bytes))
		return true;
	if (left)
		return pool_wait(q, pool, bytes, left);
	WRITE_ONCE(q->n_full, q->n_full + !pool->full);
	pool->full = true;
	return false;
}

static int account_cmp(const void *process, const struct rb_node *node)
{
	return *(const pid_t *)process - rb_entry(node, struct raft_account, node)->process;
}

static int accounts_cmp(struct rb_node *a, const struct rb_node *b)
{
	return account_cmp(&rb_entry(a, struct raft_account, node)->process, b);
}

static struct raft_account *account_get(struct raft_quota *q)
	__must_hold(&q->lock)
{
	struct rb_node *node = rb_find(&current->tgid, &q->accounts, account_cmp);
	struct raft_account *a;

	if (!node) {
		spin_unlock(&q->lock);
		a = kmalloc(sizeof(*a), GFP_KERNEL);
		spin_lock(&q->lock);
		if (!a)
			return NULL;
		*a = (struct raft_account) { .process = current->tgid, .users = 1 };
		INIT_LIST_HEAD(&a->pool.waiters);
		node = rb_find_add(&a->node, &q->accounts, accounts_cmp);
		if (!node)
			return a;
		kfree(a);
	}
	a = rb_entry(node, struct raft_account, node);
	a->users++;
	return a;
}

static void account_put(struct raft_quota *q, struct raft_account *a)
{
	if (--a->users)
		return;
	rb_erase(&a->node, &q->accounts);
	kfree(a);
}

static bool spare_reserve(struct raft_quota *q, struct raft_reservation *r)
{
	r->spare = r->account->pool.bytes == r->bytes && q->spare_bytes + r->bytes <= QUOTA_SPARE;
	if (r->spare)
		q->spare_bytes += r->bytes;
	return r->spare;
}

static int reserve_locked(struct raft_quota *q, struct raft_reservation *r, long *left)
{
	r->account = account_get(q);
	if (!r->account)
		return -ENOMEM;
	if (pool_reserve(q, &r->account->pool, r->bytes, left)) {
		if (pool_reserve(q, &q->pool, r->bytes, left) || (!left && spare_reserve(q, r)))
			return 0;
		pool_release(q, &r->account->pool, r->bytes);
	}
	account_put(q, r->account);
	return -EAGAIN;
}

/**
 * raft_quota_reserve - reserve memory for the current process
 * @q: the group's quota
 * @r: receives the reservation, to be passed to raft_quota_release()
 * @bytes: the size of the allocations, as the allocator rounds them
 * @left: timeout of the killable wait in jiffies, updated to the time left; NULL to not wait
 *
 * Return: 0; -EAGAIN: a limit is reached; -ENOMEM.
 */
int raft_quota_reserve(struct raft_quota *q, struct raft_reservation *r, u32 bytes, long *left)
{
	int err;

	r->bytes = bytes;
	r->spare = false;
	spin_lock(&q->lock);
	err = reserve_locked(q, r, left);
	spin_unlock(&q->lock);
	return err;
}

/* Release reservation @r.  May be called from any thread, and never sleeps. */
void raft_quota_release(struct raft_quota *q, const struct raft_reservation *r)
{
	spin_lock(&q->lock);
	if (r->spare)
		q->spare_bytes -= r->bytes;
	pool_release(q, &q->pool, r->spare ? 0 : r->bytes);
	pool_release(q, &r->account->pool, r->bytes);
	account_put(q, r->account);
	spin_unlock(&q->lock);
}

/* For poll(): is the group's quota, or the current process's quota, still exhausted? */
bool raft_quota_is_full(struct raft_quota *q)
{
	struct rb_node *node;
	bool full;

	if (!READ_ONCE(q->n_full))
		return false;
	spin_lock(&q->lock);
	node = rb_find(&current->tgid, &q->accounts, account_cmp);
	full = q->pool.full || (node && rb_entry(node, struct raft_account, node)->pool.full);
	spin_unlock(&q->lock);
	return full;
}

/* Has memory been released from a full pool since the last call?  Owner thread only. */
bool raft_quota_take_relief(struct raft_quota *q)
{
	return test_bit(0, &q->relieved) && test_and_clear_bit(0, &q->relieved);
}
