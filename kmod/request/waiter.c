// SPDX-License-Identifier: GPL-2.0
/*
 * waiter.c - passing requests to the owner thread, and results back to the callers.
 *
 * Any thread may post a request to the lockless inbox.  Until the inbox is closed, only the owner
 * thread removes requests from it.  raft_waiter_wait() is the only function here that sleeps.
 */
#include <linux/err.h>
#include <linux/jiffies.h>
#include <linux/sched/signal.h>

#include "internal.h"
#include "lib/sleep.h"
#include "lib/thread.h"
#include "net/raft_net.h"

/* Initialize an inbox that holds at most @max requests. */
void raft_inbox_init(struct raft_inbox *inbox, int max)
{
	init_llist_head(&inbox->head);
	atomic_set(&inbox->n, 0);
	inbox->max = max;
	inbox->closed = false;
}

/*
 * Add @node to the inbox.  May be called from any thread.  Returns:
 *
 *   0		  success
 *   -EAGAIN	  the inbox is full.  Nothing was posted, and the next raft_inbox_take() tells
 *		  the owner that a caller was refused
 *   -ECANCELED	  the inbox was closed.  @node is in it, and the caller must empty it
 */
int raft_inbox_post(struct raft_inbox *inbox, struct llist_node *node)
{
	if (!atomic_add_unless(&inbox->n, 1, inbox->max))
		return -EAGAIN;
	llist_add(node, &inbox->head);
	/*
	 * Pairs with smp_mb() in raft_inbox_close().  Either the final raft_inbox_take() sees the
	 * node, or this thread sees that the inbox is closed.
	 */
	smp_mb();
	return READ_ONCE(inbox->closed) ? -ECANCELED : 0;
}

/*
 * Remove and return all requests, oldest first.  Only the owner thread may call this until the
 * inbox is closed.  *@was_full is set if the inbox was full, so that a caller may have been
 * refused.
 */
struct llist_node *raft_inbox_take(struct raft_inbox *inbox, bool *was_full)
{
	struct llist_node *first, *node;
	int n = 0;

	first = llist_reverse_order(llist_del_all(&inbox->head));
	for (node = first; node; node = node->next)
		n++;
	/* Test and subtract atomically: the inbox could fill up after a separate, earlier test. */
	*was_full = n && atomic_fetch_sub(n, &inbox->n) == inbox->max;
	return first;
}

/*
 * Close the inbox, which must then be drained one last time.  A thread that posts later drains the
 * inbox itself.
 */
void raft_inbox_close(struct raft_inbox *inbox)
{
	WRITE_ONCE(inbox->closed, true);
	/* Pairs with smp_mb() in raft_inbox_post(). */
	smp_mb();
}

/* Initialize the zeroed @w with one reference for the caller.  @free frees the whole request. */
void raft_waiter_init(struct raft_waiter *w, enum raft_waiter_kind kind,
		      void (*free)(struct raft_waiter *w))
{
	refcount_set(&w->ref, 1);
	INIT_LIST_HEAD(&w->node);
	init_completion(&w->done);
	w->kind = kind;
	w->free = free;
}

/**
 * raft_waiter_put - drop a reference to a request
 * @w: the waiter
 *
 * Context: any that may free memory.
 */
void raft_waiter_put(struct raft_waiter *w)
{
	if (refcount_dec_and_test(&w->ref))
		w->free(w);
}

/* Cancel all requests in a closed inbox.  Several threads may call this concurrently. */
void raft_waiter_drain_inbox(struct raft_requests *rq)
{
	struct llist_node *post;
	struct raft_waiter *w;
	bool was_full;

	post = raft_inbox_take(&rq->inbox, &was_full);
	while (post) {
		w = llist_entry(post, struct raft_waiter, post);
		post = post->next;
		raft_waiter_answer(w, -ECANCELED);
	}
}

/**
 * raft_waiter_post - hand a request to the owner
 * @rq: the group's requests
 * @w: a request that has not been posted before.  A reference is taken for the owner thread
 *
 * Context: a process.
 * Return: 0 if the request was posted and will be answered; -ECANCELED if the group has stopped;
 *	-EIO if the group has failed; -EAGAIN if the inbox is full.
 */
int raft_waiter_post(struct raft_requests *rq, struct raft_waiter *w)
{
	int err;

	if (READ_ONCE(rq->inbox.closed))
		return -ECANCELED;
	if (READ_ONCE(rq->failed))
		return -EIO;
	refcount_inc(&w->ref);
	err = raft_inbox_post(&rq->inbox, &w->post);
	if (err == -EAGAIN) {
		raft_waiter_put(w);
		return err;
	}
	if (err)
		raft_waiter_drain_inbox(rq);
	else if (raft_batch_needs_wake(raft_batch_of(rq, w), w,
				       atomic_read(&rq->inbox.n)))
		raft_wakeup_signal(rq->link->wakeup);
	return 0;
}

/*
 * Wait killably until @w->result is set.  *@left is the timeout in jiffies, and is updated to the
 * time left on success.  Returns 0, -EINTR if the caller is killed, or -ETIMEDOUT.
 */
int raft_waiter_wait(struct raft_waiter *w, long *left)
{
	long ret = w->locked ?
		   wait_for_completion_killable_timeout(&w->done, *left) :
		   raft_sleep_done(&w->done, *left);

	if (ret < 0)
		return -EINTR;
	if (!ret)
		return -ETIMEDOUT;
	*left = ret;
	return 0;
}

/**
 * raft_waiter_time - convert a timeout from user space to jiffies
 * @rq: the group's requests
 * @timeout_ms: the timeout; 0 selects the group's default, and U32_MAX means no timeout
 *
 * Context: any.
 * Return: the timeout in jiffies.
 */
long raft_waiter_time(const struct raft_requests *rq, u32 timeout_ms)
{
	if (timeout_ms == U32_MAX)
		return MAX_SCHEDULE_TIMEOUT;
	return msecs_to_jiffies(timeout_ms ?:
				READ_ONCE(rq->settings->propose_timeout_ms));
}

/*
 * Wake the caller with @result, and drop the owner thread's reference.  @w must not be on a list.
 * Called by the owner thread, or by a thread that removed @w from the backlog or a closed inbox.
 */
void raft_waiter_answer(struct raft_waiter *w, int result)
{
	w->result = result;
	complete(&w->done);
	raft_waiter_put(w);
}

/* Answer @w once the new state is published, so that the caller sees the effect of its request. */
void raft_waiter_decide(struct raft_requests *rq, struct raft_waiter *w,
			int result)
{
	w->result = result;
	list_move_tail(&w->node, &rq->decided);
	rq->dirty = true;
}

/* Answer all requests in @list with -ECANCELED. */
void raft_waiter_cancel_list(struct list_head *list)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, list, node) {
		list_del_init(&w->node);
		raft_waiter_answer(w, -ECANCELED);
	}
}

/* Cancel all requests that wait for the core, because the core has stopped or failed. */
void raft_waiter_cancel(struct raft_requests *rq)
{
	struct raft_waiter *w, *next;

	/* Defer these answers: part of a batch may be applied but not yet published. */
	list_for_each_entry_safe(w, next, &rq->pending, node)
		raft_waiter_decide(rq, w, -ECANCELED);
	raft_waiter_cancel_list(&rq->reads);
	raft_waiter_cancel_list(&rq->admin_pending);
	rq->n_reads = 0;
}
