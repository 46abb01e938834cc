// SPDX-License-Identifier: GPL-2.0
/*
 * thread.c - priority, sleep and wakeup of the real-time threads.
 *
 * This file manages the bits that signal pending work to a thread, and the workqueue for jobs that
 * may sleep.  It does not know what the work is.
 *
 * Only the order in which the bits are set and cleared prevents lost wakeups.  That order is
 * modeled in tests/models/wake.pml.
 */
#include <linux/completion.h>
#include <linux/errno.h>
#include <linux/hash.h>
#include <linux/ioprio.h>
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
 * struct thread_call - a pending raft_thread_call()
 * @node: entry in raft_thread.calls
 * @fn: the function
 * @arg: argument for @fn
 * @ret: return value of @fn
 * @done: completed when @fn has returned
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

static bool realtime_io;
module_param(realtime_io, bool, 0644);
MODULE_PARM_DESC(realtime_io, "nodes started from now on write their logs in the real-time I/O class (default N)");

/**
 * raft_thread_set_realtime - run a thread at the module's SCHED_FIFO priority
 * @task: the thread
 *
 * The default is the highest priority.  Otherwise, a busy real-time process could starve the
 * thread, and a leader would lose its leadership.  Neither packets nor programs can make the owner
 * monopolize a CPU, because it pauses under load: see owner_rest() in group/owner.c.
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

	/* Fails only for an invalid priority. */
	WARN_ON_ONCE(sched_setattr_nocheck(task, &attr));
}

struct io_class_work {
	struct kthread_work work;
	int err;
};

static void set_own_io_class(struct kthread_work *work)
{
	int ioprio = READ_ONCE(realtime_io) ? IOPRIO_PRIO_VALUE(IOPRIO_CLASS_RT, IOPRIO_NORM) :
					      IOPRIO_PRIO_VALUE(IOPRIO_CLASS_BE, 0);

	container_of(work, struct io_class_work, work)->err = set_task_ioprio(current, ioprio);
}

/**
 * raft_thread_set_io_class - give a real-time worker that does disk I/O the module's I/O class
 * @worker: an idle worker
 *
 * Without an explicit class, a SCHED_FIFO thread gets the real-time class, for which mq-deadline
 * holds back all other requests for up to ten seconds.  The worker sets the class itself, because
 * the caller may lack the permission.  ionice(1) can change it afterwards.
 *
 * Context: may sleep.
 * Return: 0 or -ENOMEM.  A refusal by a security module must not keep a node from starting.
 */
int raft_thread_set_io_class(struct kthread_worker *worker)
{
	struct io_class_work call;

	kthread_init_work(&call.work, set_own_io_class);
	kthread_queue_work(worker, &call.work);
	kthread_flush_worker(worker);
	return call.err == -ENOMEM ? -ENOMEM : 0;
}

/**
 * raft_thread_wake - wake a thread to check its sockets and pending calls
 * @t: the thread
 *
 * To signal work for a specific group, use raft_wakeup_signal().
 *
 * Context: any, hard interrupts included.
 */
void raft_thread_wake(struct raft_thread *t)
{
	/*
	 * Publish the work before setting the bit; pairs with the barrier in raft_thread_sleep().
	 * Set the bit before the wakeup; pairs with test_bit() in the same function.
	 */
	smp_mb__before_atomic();
	set_bit(THREAD_WORK, &t->flags);
	smp_mb__after_atomic(); /* set the bit before reading the task's state */
	wake_up_process(t->task);
}

/**
 * raft_thread_sleep - wait until there is something to do
 * @t: the thread
 *
 * Context: the thread itself, before it checks for work.
 * Return: false if work was already waiting.
 */
bool raft_thread_sleep(struct raft_thread *t)
{
	bool idle;

	/* Set the state before testing the bit.  Pairs with raft_thread_wake(). */
	set_current_state(TASK_IDLE);
	idle = !test_bit(THREAD_WORK, &t->flags);
	if (idle && !kthread_should_stop())
		schedule();
	__set_current_state(TASK_RUNNING);
	/* Clear the bit before checking the queues, so that new work sets it again. */
	clear_bit(THREAD_WORK, &t->flags);
	smp_mb__after_atomic(); /* pairs with the first barrier in raft_thread_wake() */
	return idle;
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
 * raft_thread_call - run a function in a thread, and wait for the result
 * @t: the thread; must not stop meanwhile
 * @fn: the function; must not sleep for long
 * @arg: argument for @fn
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
 * raft_thread_answer - run the functions queued by raft_thread_call()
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
 * raft_thread_take - collect and clear the marks of the buckets with pending work
 * @t: the thread
 * @buckets: bitmap of RAFT_THREAD_BUCKETS bits, into which the marks are ORed
 *
 * Next, call raft_wakeup_take() for each group in these buckets.  Only then check the group's work.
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

/* Hash the group id @id to a bucket below RAFT_THREAD_BUCKETS.  Any context. */
u32 raft_thread_bucket(u64 id)
{
	return hash_64(id, RAFT_THREAD_BITS);
}

/* Assign the group @id to the thread @t.  @w must be zeroed.  Any context. */
void raft_wakeup_init(struct raft_wakeup *w, struct raft_thread *t, u64 id)
{
	w->thread = t;
	w->bucket = raft_thread_bucket(id);
}

/* set_bit() implies no barrier, but each step must be visible before the next (wake.pml). */
static void mark_ready(struct raft_wakeup *w)
{
	smp_mb__before_atomic(); /* publish the work before setting the group's bit */
	set_bit(0, &w->ready);
	smp_mb__after_atomic(); /* pairs with xchg() in raft_thread_take() */
	set_bit(w->bucket, w->thread->ready);
}

/**
 * raft_wakeup_signal - mark a group as having work, and wake its thread
 * @w: the group
 *
 * The thread may exit once the group has stopped.  Stopping a group therefore requires
 * raft_wakeup_close(), followed by an RCU grace period.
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
 * raft_wakeup_resched - mark a group for the next pass, and run that pass without sleeping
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
 * raft_wakeup_take - test and clear the mark of a group
 * @w: a group in a bucket reported by raft_thread_take()
 *
 * Context: the thread itself, before it checks the group's work.
 * Return: true if the group was marked.
 */
bool raft_wakeup_take(struct raft_wakeup *w)
{
	return test_bit(0, &w->ready) && test_and_clear_bit(0, &w->ready);
}

/**
 * raft_wakeup_close - disable wakeups for a group
 * @w: the group
 *
 * Context: any; may be called again.
 */
void raft_wakeup_close(struct raft_wakeup *w)
{
	/* Pairs with READ_ONCE() in raft_wakeup_signal().  RCU covers calls in progress. */
	WRITE_ONCE(w->closed, true);
}

/**
 * raft_queue_work - queue a work item on the module's shared workqueue
 * @work: the work item.  It may sleep, but must not wait for disk I/O.  It must be canceled when
 *	its group stops
 *
 * Context: any.
 */
void raft_queue_work(struct work_struct *work)
{
	queue_work(raft_wq, work);
}

/**
 * raft_thread_init - create the shared workqueue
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
 * Context: module exit, when no more work can be queued.
 */
void raft_thread_exit(void)
{
	destroy_workqueue(raft_wq);
}
