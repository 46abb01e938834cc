/* SPDX-License-Identifier: GPL-2.0 */
/*
 * thread.h - a real-time thread that serves many groups, and how it is woken.
 *
 * Groups are hashed into buckets by id.  To signal work, a caller marks the group, then marks its
 * bucket, then wakes the thread.  The cost of a pass thus depends on the number of active groups,
 * not on the total number.
 *
 * The thread must not block.  It hands jobs that may sleep to raft_queue_work().
 */
#ifndef _RAFT_LIB_THREAD_H
#define _RAFT_LIB_THREAD_H

#include <linux/bitops.h>
#include <linux/cache.h>
#include <linux/llist.h>
#include <linux/types.h>

struct kthread_worker;
struct task_struct;
struct work_struct;

#define RAFT_THREAD_BITS	8
#define RAFT_THREAD_BUCKETS	BIT(RAFT_THREAD_BITS)

/* max_active of the shared workqueue; 0 is the default.  A low limit lets tests exhaust it. */
#ifdef RAFT_FAULTS
#define RAFT_WORKERS		4
#else
#define RAFT_WORKERS		0
#endif

/**
 * struct raft_thread - the wakeup state of a thread; cache-aligned, because all CPUs write it
 * @task: the thread
 * @flags: bit 0: there is something to do; set by anyone
 * @calls: pending raft_thread_call() requests
 * @ready: buckets with a group that has something to do, set by anyone
 */
struct raft_thread {
	struct task_struct *task;
	unsigned long flags;
	struct llist_head calls;
	DECLARE_BITMAP(ready, RAFT_THREAD_BUCKETS);
} ____cacheline_aligned_in_smp;

/**
 * struct raft_wakeup - the state by which a group wakes its thread
 * @thread: the thread; it lives until a grace period after raft_wakeup_close()
 * @ready: bit 0: the group has pending work; set by any thread, before the bucket's bit
 * @bucket: the group's hash bucket
 * @closed: wakeups for the group are disabled; set once
 *
 * Every wakeup writes this structure, so it has a cache line of its own.
 */
struct raft_wakeup {
	struct raft_thread *thread;
	unsigned long ready;
	u32 bucket;
	bool closed;
} ____cacheline_aligned_in_smp;

/* Any context. */
void raft_thread_wake(struct raft_thread *t);
void raft_wakeup_signal(struct raft_wakeup *w);
void raft_queue_work(struct work_struct *work);

/* May sleep. */
int raft_thread_call(struct raft_thread *t, int (*fn)(void *arg), void *arg);
void raft_thread_set_realtime(struct task_struct *task);
int raft_thread_set_io_class(struct kthread_worker *worker);

/* The thread itself. */
bool raft_thread_sleep(struct raft_thread *t);
void raft_thread_again(struct raft_thread *t);
void raft_thread_answer(struct raft_thread *t);
void raft_thread_take(struct raft_thread *t, unsigned long *buckets);
void raft_wakeup_mark(struct raft_wakeup *w);
void raft_wakeup_resched(struct raft_wakeup *w);
bool raft_wakeup_take(struct raft_wakeup *w);

u32 raft_thread_bucket(u64 id);
void raft_wakeup_init(struct raft_wakeup *w, struct raft_thread *t, u64 id);
void raft_wakeup_close(struct raft_wakeup *w);

int raft_thread_init(void);
void raft_thread_exit(void);

#endif /* _RAFT_LIB_THREAD_H */
