// SPDX-License-Identifier: GPL-2.0
/*
 * waiter.c - the way of a request to the owner thread and back.
 *
 * Owns the inbox, the wait and the answer.
 *
 * Any thread posts, without a lock.  Only the owner thread takes posts, until the inbox is closed.
 * Only raft_waiter_wait() waits.
 */
#include <linux/err.h>
#include <linux/jiffies.h>
#include <linux/sched/signal.h>

#include "internal.h"
#include "lib/sleep.h"
#include "lib/thread.h"
#include "net/raft_net.h"

/* At most @max posts may wait. */
void raft_inbox_init(struct raft_inbox *inbox, int max)
{
	init_llist_head(&inbox->head);
	atomic_set(&inbox->n, 0);
	inbox->max = max;
	inbox->closed = false;
}

/*
 * Hand @node to the owner.  Any thread.  Returns
 *
 *   0
 *   -EAGAIN	  too many posts wait.  Nothing was posted, and the next raft_inbox_take() tells
 *		  the owner that a caller was refused
 *   -ECANCELED	  the inbox was closed.  @node is in it, and the caller must empty it
 */
int raft_inbox_post(struct raft_inbox *inbox, struct llist_node *node)
{
	if (!atomic_add_unless(&inbox->n, 1, inbox->max))
		return -EAGAIN;
	llist_add(node, &inbox->head);
	/*
	 * Pairs with smp_mb() in raft_inbox_close().  Either the last take sees the node, or this
	 * thread sees that the inbox is closed.
	 */
	smp_mb();
	return READ_ONCE(inbox->closed) ? -ECANCELED : 0;
}

/*
 * Take all posts, oldest first.  In the owner thread; after raft_inbox_close() in any thread.  If
 * @was_full is set, a caller may have been refused, and there is room now.
 */
struct llist_node *raft_inbox_take(struct raft_inbox *inbox, bool *was_full)
{
	struct llist_node *first, *node;
	int n = 0;

	first = llist_reverse_order(llist_del_all(&inbox->head));
	for (node = first; node; node = node->next)
		n++;
	/* Look last: the inbox could still fill up after an earlier look. */
	*was_full = n && atomic_fetch_sub(n, &inbox->n) == inbox->max;
	return first;
}

/*
 * After this the caller empties the inbox a last time.  A thread that posts later empties it
 * itself.
 */
void raft_inbox_close(struct raft_inbox *inbox)
{
	WRITE_ONCE(inbox->closed, true);
	/* Pairs with smp_mb() in raft_inbox_post(). */
	smp_mb();
}

/* @w is zeroed, and the caller has its only reference.  @free frees the request around it. */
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
 * raft_waiter_put - give a reference back
 * @w: the waiter
 *
 * Context: any that may free memory.
 */
void raft_waiter_put(struct raft_waiter *w)
{
	if (refcount_dec_and_test(&w->ref))
		w->free(w);
}

/* Answer all posts of a closed inbox.  Several threads may do so at the same time. */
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
 * @rq: the group
 * @w: the waiter, not posted before; takes a reference for the owner
 *
 * Context: a process.
 * Return: 0: an answer will come.  Otherwise the request was not made: -ECANCELED: the group has
 *	stopped; -EIO: it has failed; -EAGAIN: too many requests wait.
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
 * Wait killably for the answer, in @w->result.  @left is how many jiffies to wait, and gets those
 * that are left.  Returns 0, -EINTR if the caller is killed, or -ETIMEDOUT.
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
 * raft_waiter_time - how long to wait
 * @rq: the group
 * @timeout_ms: as users give it: 0 for the group's default, all ones for ever
 *
 * Context: any.
 * Return: jiffies.
 */
long raft_waiter_time(const struct raft_requests *rq, u32 timeout_ms)
{
	if (timeout_ms == U32_MAX)
		return MAX_SCHEDULE_TIMEOUT;
	return msecs_to_jiffies(timeout_ms ?:
				READ_ONCE(rq->settings->propose_timeout_ms));
}

/*
 * Answer now, and give the owner's reference back.  @w is in no list any more.  In the owner
 * thread, or in one that empties a closed inbox.
 */
void raft_waiter_answer(struct raft_waiter *w, int result)
{
	w->result = result;
	complete(&w->done);
	raft_waiter_put(w);
}

/* Answer after the next publication, so that the caller then sees the state that it waited for. */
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

/* The core decides nothing any more: answer all requests that wait for it. */
void raft_waiter_cancel(struct raft_requests *rq)
{
	struct raft_waiter *w, *next;

	/* The first commands of a batch may be applied, and not yet published. */
	list_for_each_entry_safe(w, next, &rq->pending, node)
		raft_waiter_decide(rq, w, -ECANCELED);
	raft_waiter_cancel_list(&rq->reads);
	raft_waiter_cancel_list(&rq->admin_pending);
	rq->n_reads = 0;
}
