// SPDX-License-Identifier: GPL-2.0
/*
 * backlog.c - proposals that wait for room in the core, oldest first.
 *
 * Their callers stay asleep.  When there may be room, the owner thread proposes from the head of
 * the backlog, so the cost of a commit does not depend on the number of waiting callers.
 *
 * Context: the owner thread, unless noted otherwise.
 */
#include <linux/ktime.h>
#include <linux/sched.h>

#include "internal.h"

/* The caller must have zeroed @b.  Any thread. */
void raft_backlog_init(struct raft_backlog *b)
{
	spin_lock_init(&b->lock);
	INIT_LIST_HEAD(&b->waiters);
}

static void backlog_del(struct raft_backlog *b, struct raft_waiter *w)
{
	list_del_init(&w->node);
	w->in_backlog = false;
	WRITE_ONCE(b->n, b->n - 1);
}

/*
 * Move @w to the tail of the backlog, or to the front if @head is set.  If the backlog is closed or
 * @w was withdrawn, fail @w instead.
 */
void raft_backlog_add(struct raft_backlog *b, struct raft_waiter *w, bool head)
{
	int err = 0;

	list_del_init(&w->node);
	spin_lock(&b->lock);
	if (b->closed) {
		err = -ECANCELED;
	} else if (w->withdrawn) {
		err = -EAGAIN;
	} else {
		list_add(&w->node, head ? &b->waiters : b->waiters.prev);
		w->in_backlog = true;
		WRITE_ONCE(b->n, b->n + 1);
	}
	spin_unlock(&b->lock);
	if (err)
		raft_waiter_answer(w, err);
}

/* Remove and return the oldest proposal, or NULL. */
struct raft_waiter *raft_backlog_pop(struct raft_backlog *b)
{
	struct raft_waiter *w;

	spin_lock(&b->lock);
	w = list_first_entry_or_null(&b->waiters, struct raft_waiter, node);
	if (w)
		backlog_del(b, w);
	spin_unlock(&b->lock);
	return w;
}

/*
 * Withdraw @w because its caller has stopped waiting.  Returns true if @w was in the backlog.  In
 * that case @w is answered with -EAGAIN, and the caller must wake the owner thread.  Any thread.
 */
bool raft_backlog_withdraw(struct raft_backlog *b, struct raft_waiter *w)
{
	bool waiting;

	spin_lock(&b->lock);
	w->withdrawn = true;
	waiting = w->in_backlog;
	if (waiting)
		backlog_del(b, w);
	spin_unlock(&b->lock);
	set_bit(0, &b->shortened);
	if (waiting)
		raft_waiter_answer(w, -EAGAIN);
	return waiting;
}

/*
 * Cancel all waiting proposals.  The backlog is unbounded, so this runs in the process that stops
 * the group rather than in the owner thread.
 */
void raft_backlog_close(struct raft_backlog *b)
{
	struct raft_waiter *w;

	spin_lock(&b->lock);
	b->closed = true;
	spin_unlock(&b->lock);
	while ((w = raft_backlog_pop(b))) {
		raft_waiter_answer(w, -ECANCELED);
		cond_resched();
	}
}

/* Record that the oldest proposal did not fit.  @room_seq was read before the attempt. */
void raft_backlog_refused(struct raft_backlog *b, u64 room_seq)
{
	b->room_seq = room_seq;
	b->retry_at = ktime_get_ns() + RAFT_BACKLOG_RETRY_NS;
}

/* Is the oldest proposal worth another attempt?  @room_seq is raft_requests.room_seq. */
bool raft_backlog_is_due(struct raft_backlog *b, u64 room_seq)
{
	/* After a withdrawal, the new oldest proposal may need less room. */
	if (b->room_seq != room_seq ||
	    (test_bit(0, &b->shortened) && test_and_clear_bit(0, &b->shortened)))
		b->retry_at = 0;
	return !b->retry_at || ktime_get_ns() >= b->retry_at;
}
