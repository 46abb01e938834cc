// SPDX-License-Identifier: GPL-2.0
/*
 * thread.c - real-time threads: how urgent they are, how they sleep and are woken.
 *
 * Owns the bits by which a thread learns that there is something to do, and the workqueue for
 * what it must not wait for.  Knows nothing of what a group has to do.
 *
 * The order in which the bits are set and cleared is all that keeps a thread from sleeping
 * while there is something to do: tests/models/wake.pml.
 */
#include <linux/completion.h>
#include <linux/errno.h>
#include <linux/hash.h>
#include <linux/kthread.h>
#include <linux/moduleparam.h>
#include <linux/rcupdate.h>
#include <linux/sched.h>
#include <linux/sched/prio.h>
#include <linux/workqueue.h>
#include <uapi/linux/sched/types.h>

#include "thread.h"

#define THREAD_WORK	0	/* bit of raft_thread.flags */

/**
 * struct thread_call - a function that somebody waits for
 * @node: in the thread's list
 * @fn: the function
 * @arg: its argument
 * @ret: what it returned
 * @done: it has
 */
struct thread_call {
	struct llist_node node;
	int (*fn)(void *arg);
	void *arg;
	int ret;
	struct completion done;
};

static struct workqueue_struct *raft_wq;

static unsigned int priority = MAX_RT_PRIO - 1;

static int priority_set(const char *text, const struct kernel_param *kp)
{
	int err = param_set_uint_minmax(text, kp, 1, MAX_RT_PRIO - 1);

	if (err)
		pr_err("priority must be from 1 to %d\n", MAX_RT_PRIO - 1);
	return err;
}

static const struct kernel_param_ops priority_ops = { .set = priority_set, .get = param_get_uint };
module_param_cb(priority, &priority_ops, &priority, 0444);
MODULE_PARM_DESC(priority, "SCHED_FIFO priority of the module's threads, 1 to 99 (default 99)");

/**
 * raft_thread_set_realtime - run a thread at the module's SCHED_FIFO priority
 * @task: the thread
 *
 * A thread of a low priority waits for every real-time process that never sleeps, and a leader
 * that is silent for so long has no place.  So the default is the highest priority.  A flood
 * cannot make the owner take a processor for ever: it rests (RX_REST in group/owner.c).
 *
 * Context: may sleep.
 */
void raft_thread_set_realtime(struct task_struct *task)
{
	const struct sched_attr attr = {
		.size = sizeof(attr),
		.sched_policy = SCHED_FIFO,
		.sched_priority = priority,
	};

	/* Fails only if the priority is none. */
	WARN_ON_ONCE(sched_setattr_nocheck(task, &attr));
}

/**
 * raft_thread_wake - make a thread look at its sockets and calls
 * @t: the thread
 *
 * For what belongs to a group see raft_wakeup_signal().
 *
 * Context: any, hard interrupts included.
 */
void raft_thread_wake(struct raft_thread *t)
{
	/*
	 * What there is to do, then the bit: pairs with the barrier of
	 * raft_thread_sleep().  The bit, then wake: pairs with the test there.
	 */
	smp_mb__before_atomic();
	set_bit(THREAD_WORK, &t->flags);
	smp_mb__after_atomic(); /* the bit before the look at the task's state */
	wake_up_process(t->task);
}

/**
 * raft_thread_sleep - wait until there is something to do
 * @t: the thread
 *
 * Context: the thread itself, before it looks at anything.
 */
void raft_thread_sleep(struct raft_thread *t)
{
	/* Pairs with raft_thread_wake(): state first, then the test. */
	set_current_state(TASK_IDLE);
	if (!test_bit(THREAD_WORK, &t->flags) && !kthread_should_stop())
		schedule();
	__set_current_state(TASK_RUNNING);
	/* Before the queues are looked at; the bit may be set again at once. */
	clear_bit(THREAD_WORK, &t->flags);
	smp_mb__after_atomic(); /* pairs with that of raft_thread_wake() */
}

/**
 * raft_thread_again - do not sleep after this pass
 * @t: the thread
 *
 * Context: the thread itself.
 */
void raft_thread_again(struct raft_thread *t)
{
	set_bit(THREAD_WORK, &t->flags);
}

/**
 * raft_thread_call - have a function called by a thread
 * @t: the thread; must not stop meanwhile
 * @fn: must not sleep long
 * @arg: for @fn
 *
 * Context: may sleep; not the thread itself.
 * Return: what @fn returned.
 */
int raft_thread_call(struct raft_thread *t, int (*fn)(void *arg), void *arg)
{
	struct thread_call call = { .fn = fn, .arg = arg };

	init_completion(&call.done);
	llist_add(&call.node, &t->calls);
	raft_thread_wake(t);
	wait_for_completion(&call.done);
	return call.ret;
}

/**
 * raft_thread_answer - run what others have called
 * @t: the thread
 *
 * Context: the thread itself.
 */
void raft_thread_answer(struct raft_thread *t)
{
	struct llist_node *node;
	struct thread_call *call;

	/* A later call wakes the thread again. */
	if (llist_empty(&t->calls))
		return;
	node = llist_reverse_order(llist_del_all(&t->calls));
	while (node) {
		call = llist_entry(node, struct thread_call, node);
		node = node->next;
		call->ret = call->fn(call->arg);
		complete(&call->done);
	}
}

/**
 * raft_thread_take - which buckets have a group that was marked?
 * @t: the thread
 * @buckets: bitmap of RAFT_THREAD_BUCKETS; they are added
 *
 * Call raft_wakeup_take() for the groups in them afterwards, and look at what a group has to do
 * only after that.
 *
 * Context: the thread itself.
 */
void raft_thread_take(struct raft_thread *t, unsigned long *buckets)
{
	u32 i;

	for (i = 0; i < BITS_TO_LONGS(RAFT_THREAD_BUCKETS); i++)
		if (READ_ONCE(t->ready[i]))
			buckets[i] |= xchg(&t->ready[i], 0);
}

/**
 * raft_thread_bucket - where a group is hashed to
 * @id: of the group
 *
 * Context: any.
 * Return: less than RAFT_THREAD_BUCKETS.
 */
u32 raft_thread_bucket(u64 id)
{
	return hash_64(id, RAFT_THREAD_BITS);
}

/**
 * raft_wakeup_init - a group gets its thread
 * @w: zeroed
 * @t: the thread
 * @id: of the group
 *
 * Context: any.
 */
void raft_wakeup_init(struct raft_wakeup *w, struct raft_thread *t, u64 id)
{
	w->thread = t;
	w->bucket = raft_thread_bucket(id);
}

/* set_bit() orders nothing: each step must be seen before the next (wake.pml). */
static void mark_ready(struct raft_wakeup *w)
{
	smp_mb__before_atomic(); /* what there is for the group, then its bit */
	set_bit(0, &w->ready);
	smp_mb__after_atomic(); /* pairs with xchg() in raft_thread_take() */
	set_bit(w->bucket, w->thread->ready);
}

/**
 * raft_wakeup_signal - make the thread look at a group
 * @w: the group
 *
 * The thread may go as soon as the group stopped.  Whoever stops the group calls
 * raft_wakeup_close() and waits for a grace period before that.
 *
 * Context: any, hard interrupts included.
 */
void raft_wakeup_signal(struct raft_wakeup *w)
{
	rcu_read_lock();
	if (!READ_ONCE(w->closed)) {
		mark_ready(w);
		raft_thread_wake(w->thread);
	}
	rcu_read_unlock();
}

/* Like raft_wakeup_signal(), but the group waits until the thread wakes for another reason. */
void raft_wakeup_mark(struct raft_wakeup *w)
{
	rcu_read_lock();
	if (!READ_ONCE(w->closed))
		mark_ready(w);
	rcu_read_unlock();
}

/**
 * raft_wakeup_resched - have the next pass look at a group, and come at once
 * @w: the group
 *
 * Context: the thread itself.
 */
void raft_wakeup_resched(struct raft_wakeup *w)
{
	mark_ready(w);
	raft_thread_again(w->thread);
}

/**
 * raft_wakeup_take - was a group marked?
 * @w: the group, in a bucket that raft_thread_take() told of
 *
 * Context: the thread itself, before it looks at what the group has to do.
 * Return: true if so; the mark is gone.
 */
bool raft_wakeup_take(struct raft_wakeup *w)
{
	return test_bit(0, &w->ready) && test_and_clear_bit(0, &w->ready);
}

/**
 * raft_wakeup_close - wake the thread for this group no more
 * @w: the group
 *
 * Context: any; may be called again.
 */
void raft_wakeup_close(struct raft_wakeup *w)
{
	/* Pairs with READ_ONCE() in raft_wakeup_signal(); the grace period does the rest. */
	WRITE_ONCE(w->closed, true);
}

/**
 * raft_queue_work - run what may wait
 * @work: may sleep, but not for a disk; whoever stops its group cancels it
 *
 * Context: any.
 */
void raft_queue_work(struct work_struct *work)
{
	queue_work(raft_wq, work);
}

/**
 * raft_thread_init - make the workqueue
 *
 * Context: module init.
 * Return: 0 or -ENOMEM.
 */
int raft_thread_init(void)
{
	raft_wq = alloc_workqueue("raft", WQ_UNBOUND | WQ_MEM_RECLAIM |
				  WQ_FREEZABLE, RAFT_WORKERS);
	return raft_wq ? 0 : -ENOMEM;
}

/**
 * raft_thread_exit - undo raft_thread_init()
 *
 * Context: module exit; nobody queues any work.
 */
void raft_thread_exit(void)
{
	destroy_workqueue(raft_wq);
}
