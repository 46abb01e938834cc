// SPDX-License-Identifier: GPL-2.0
/*
 * submitter.c - the threads that have asynchronous writes in flight, and their cancellation.
 *
 * Cancellation marks a submitter instead of its individual writes.  This avoids walking the write
 * queue under a lock that the owner thread needs.
 *
 * io_uring never tells a driver to cancel a write.  An exiting SQPOLL thread, and a thread in
 * execve(), wait for their writes before any file is closed, and that wait cannot be killed.  So
 * the owner thread checks each submitter periodically.
 */
#include <linux/ktime.h>
#include <linux/rculist.h>
#include <linux/sched/signal.h>
#include <linux/sched/task.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/payload.h"
#include "lib/thread.h"
#include "net/raft_net.h"

#define CHECK_PERIOD_NS	(50 * NSEC_PER_MSEC)
#define CHECK_BUDGET	256
#define CHECK_PAUSE_NS	NSEC_PER_MSEC
#define EXIT_CHECKS_MAX	20
#define EXIT_SIGNAL_MASK 0x7f

/* Lookup key for submitters.  Trailing fields may be NULL, and then match any value. */
struct submitter_key {
	const void *file;
	const void *files;
	const void *task;
};

static struct raft_submitter *submitter_of(const struct rb_node *node)
{
	return rb_entry_safe(node, struct raft_submitter, node);
}

static int part_cmp(const void *key, const void *part)
{
	return key ? (key > part) - (key < part) : 0;
}

static int submitter_cmp(const void *key, const struct rb_node *node)
{
	const struct raft_submitter *s = submitter_of(node);
	const struct submitter_key *k = key;

	return part_cmp(k->file, s->file) ?: part_cmp(k->files, s->files) ?:
	       part_cmp(k->task, s->task);
}

static bool submitter_less(struct rb_node *a, const struct rb_node *b)
{
	const struct raft_submitter *s = submitter_of(a);
	const struct submitter_key key = { s->file, s->files, s->task };

	return submitter_cmp(&key, b) < 0;
}

/* Later writes of the same thread get a new submitter. */
static void submitter_cancel(struct raft_async_writes *aw, struct raft_submitter *s)
{
	s->cancelled = true;
	rb_erase(&s->node, &aw->submitters);
	list_move_tail(&s->list, &aw->cancelled);
}

/* With a pending signal, execve() would spin until the writes have completed. */
static bool spins_in_exec(struct task_struct *task)
{
	return data_race(!!task->in_execve) && task_sigpending(task);	/* see is_dying() */
}

/*
 * An io-wq worker does not wait for the writes that it issues.  The thread that requested them is
 * unknown, so check whether they keep the process as a whole from finishing exit() or execve().
 */
static bool worker_blocks_process(struct raft_submitter *s, bool group_exit)
{
	struct signal_struct *process = s->task->signal;
	bool in_exec = data_race(process->group_exec_task);	/* see is_dying() */
	struct task_struct *first;
	bool spins;

	/* exit() and execve() wait for all other threads, which normally takes a moment. */
	if (group_exit ? atomic_read(&process->live) : in_exec)
		return ++s->exit_checks > EXIT_CHECKS_MAX;
	/* Once the other threads have exited, the thread in execve() is first in the list. */
	rcu_read_lock();
	first = list_first_or_null_rcu(&process->thread_head, struct task_struct, thread_node);
	spins = first && spins_in_exec(first);
	rcu_read_unlock();
	return spins;
}

/*
 * Was the process killed, or do the writes prevent the thread from exiting?  The writes of a thread
 * that has already exited normally are not cancelled.
 */
static bool is_dying(struct raft_submitter *s)
{
	struct task_struct *task = s->task;
	/* These reads race with the task.  A stale value only delays cancellation by one check. */
	bool group_exit = data_race(task->signal->flags) & SIGNAL_GROUP_EXIT;
	int code = data_race(task->signal->group_exit_code);	/* likewise */
	unsigned int flags = data_race(task->flags);		/* likewise */

	if (group_exit && code & EXIT_SIGNAL_MASK)
		return true;
	if (flags & PF_EXITING)
		return s->io_thread && worker_blocks_process(s, group_exit);
	/* Every exiting thread passes through this state, but an SQPOLL thread gets stuck in it. */
	if (group_exit || flags & PF_SIGNALED)
		return s->io_thread || ++s->exit_checks > EXIT_CHECKS_MAX;
	return spins_in_exec(task);
}

static struct raft_submitter *submitter_new(struct raft_async_writes *aw, const struct file *file)
{
	struct raft_submitter *s = kzalloc(sizeof(*s), GFP_KERNEL);

	if (!s)
		return NULL;
	s->file = file;
	s->files = current->files;
	s->task = get_task_struct(current);
	s->io_thread = current->flags & PF_IO_WORKER;
	s->check_at = ktime_get_ns() + CHECK_PERIOD_NS;
	refcount_set(&s->ref, 1);
	INIT_LIST_HEAD(&s->writes);
	spin_lock(&aw->lock);
	rb_add(&s->node, &aw->submitters, submitter_less);
	list_add_tail(&s->list, &aw->to_check);
	/*
	 * Check now: each linked io_uring write gets a new submitter, which may be freed before its
	 * first periodic check.
	 */
	if (is_dying(s))
		submitter_cancel(aw, s);
	spin_unlock(&aw->lock);
	return s;
}

/* Find or create the current thread's submitter for @file.  Returns a reference, or NULL on OOM. */
struct raft_submitter *raft_submitter_get(struct raft_async_writes *aw, const struct file *file)
{
	const struct submitter_key key = { file, current->files, current };
	struct raft_submitter *s;

	spin_lock(&aw->lock);
	s = submitter_of(rb_find(&key, &aw->submitters, submitter_cmp));
	if (s)
		refcount_inc(&s->ref);
	spin_unlock(&aw->lock);
	return s ?: submitter_new(aw, file);
}

void raft_submitter_put(struct raft_async_writes *aw, struct raft_submitter *s)
{
	bool last;

	if (refcount_dec_not_one(&s->ref))
		return;
	spin_lock(&aw->lock);
	last = refcount_dec_and_test(&s->ref);
	if (last) {
		if (!s->cancelled)
			rb_erase(&s->node, &aw->submitters);
		list_del(&s->list);
	}
	spin_unlock(&aw->lock);
	if (!last)
		return;
	raft_payload_put(s->block);
	put_task_struct(s->task);
	kfree(s);
}

/**
 * raft_async_write_cancel - make the owner thread complete a file's writes with -ECANCELED
 * @rq: the group's requests
 * @file: an open /dev/raft
 * @files: cancel only writes submitted with this file descriptor table; NULL cancels all
 *
 * Context: a process.
 * Return: the number of cancelled writes.
 */
u32 raft_async_write_cancel(struct raft_requests *rq, const struct file *file, const void *files)
{
	const struct submitter_key key = { file, files };
	struct raft_async_writes *aw = &rq->writes;
	struct raft_submitter *s;
	u32 n = 0;

	do {
		spin_lock(&aw->lock);
		s = submitter_of(rb_find(&key, &aw->submitters, submitter_cmp));
		if (s) {
			n += s->n;
			submitter_cancel(aw, s);
		}
		spin_unlock(&aw->lock);
		cond_resched();
		/* Stay killable: threads that are still running can keep adding submitters. */
	} while (s && (files || !fatal_signal_pending(current)));
	if (n)
		raft_wakeup_signal(rq->link->wakeup);
	return n;
}

/* Cancel the writes of dying submitters.  Returns the time of the next check, after @now. */
u64 raft_submitters_check(struct raft_async_writes *aw, u64 now)
{
	int budget = CHECK_BUDGET;
	struct raft_submitter *s;

	lockdep_assert_held(&aw->lock);
	while ((s = list_first_entry_or_null(&aw->to_check, struct raft_submitter, list))) {
		if (s->check_at > now || !budget--)
			return max(s->check_at, now + CHECK_PAUSE_NS);
		s->check_at = now + CHECK_PERIOD_NS;
		if (is_dying(s))
			submitter_cancel(aw, s);
		else
			list_move_tail(&s->list, &aw->to_check);
	}
	return U64_MAX;
}
