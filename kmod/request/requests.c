// SPDX-License-Identifier: GPL-2.0
/*
 * requests.c - setup, dispatch and teardown of a group's request queues.
 *
 * This file only sorts requests by kind.  Each kind is handled in its own file.
 */
#include <linux/ktime.h>

#include "internal.h"
#include "lib/thread.h"
#include "net/raft_net.h"

/**
 * raft_requests_init - initialize the request queues of a group
 * @rq: the group's requests, zeroed by the caller
 *
 * Context: any.
 */
void raft_requests_init(struct raft_requests *rq)
{
	raft_inbox_init(&rq->inbox, RAFT_INBOX_MAX);
	raft_batch_init(&rq->batch);
	raft_batch_init(&rq->read_batch);
	INIT_LIST_HEAD(&rq->proposals);
	raft_backlog_init(&rq->backlog);
	raft_tickets_init(&rq->tickets);
	INIT_LIST_HEAD(&rq->barriers);
	INIT_LIST_HEAD(&rq->admin_queued);
	INIT_LIST_HEAD(&rq->asked);
	INIT_LIST_HEAD(&rq->pending);
	INIT_LIST_HEAD(&rq->reads);
	INIT_LIST_HEAD(&rq->admin_pending);
	INIT_LIST_HEAD(&rq->decided);
	raft_result_init(&rq->results);
	raft_async_write_init(&rq->writes);
	raft_quota_init(&rq->quota);
}

/**
 * raft_requests_close - refuse further requests, because the group is stopping
 * @rq: the group's requests
 *
 * The owner thread then calls raft_requests_end().
 *
 * Context: may sleep.
 */
void raft_requests_close(struct raft_requests *rq)
{
	raft_inbox_close(&rq->inbox);
	raft_backlog_close(&rq->backlog);
}

/**
 * raft_requests_free - free the cached command results
 * @rq: the group's requests, which must have no users left
 *
 * Context: may sleep.
 */
void raft_requests_free(struct raft_requests *rq)
{
	WARN_ON_ONCE(rq->quota.pool.bytes || rq->writes.n || rq->backlog.n);
	raft_result_free(&rq->results);
}

/* Move the requests of @batch to the list @to, if the batch is due (batch.c). */
static void take_held(struct raft_batch *batch, bool in_flight, struct list_head *to, u64 now)
{
	if (batch->n && raft_batch_end(batch, in_flight, now))
		list_splice_tail_init(&batch->held, to);
}

/**
 * raft_requests_deadline - compute when waiting requests next need the owner thread
 * @rq: the group's requests
 *
 * If waiting proposals can be retried now, this also schedules an immediate pass.
 *
 * Context: the owner thread, at the end of a pass.
 * Return: the deadline in ktime ns, or U64_MAX if there is none.
 */
u64 raft_requests_deadline(struct raft_requests *rq)
{
	u64 deadline = min3(rq->batch.hold.until, rq->read_batch.hold.until, rq->writes.deadline);

	return raft_share_is_contended(rq) ? min(deadline, raft_propose_deadline(rq)) : deadline;
}

/**
 * raft_requests_take - collect the requests that were posted since the last pass
 * @rq: the group's requests
 *
 * Afterwards call raft_read_index_next(), raft_propose_next() and raft_admin_next().  Proposals
 * keep their order, and so do admin requests.  No other ordering is needed, because the calls are
 * concurrent.
 *
 * Context: the owner thread.
 */
void raft_requests_take(struct raft_requests *rq)
{
	struct llist_node *post;
	struct raft_waiter *w;
	bool was_full;
	u64 now;

	rq->backlog.steps = RAFT_QUEUE_STEPS;
	rq->writes.steps = RAFT_QUEUE_STEPS;
	raft_batch_begin(&rq->batch);
	raft_batch_begin(&rq->read_batch);
	post = raft_inbox_take(&rq->inbox, &was_full);
	if (raft_quota_take_relief(&rq->quota) || was_full)
		raft_propose_room(rq);
	if (READ_ONCE(rq->tickets.active))
		raft_tickets_serve(rq);
	if (!post && !rq->batch.n && !rq->read_batch.n)
		return;
	now = ktime_get_ns();
	while (post) {
		w = llist_entry(post, struct raft_waiter, post);
		post = post->next;
		if (w->kind == RAFT_WAITER_PROPOSAL || w->batchable)
			raft_batch_add(raft_batch_of(rq, w), w, now);
		else if (w->kind == RAFT_WAITER_READ)
			list_add_tail(&w->node, &rq->barriers);
		else
			list_add_tail(&w->node, &rq->admin_queued);
	}
	take_held(&rq->batch, !list_empty(&rq->pending) || !list_empty(&rq->decided),
		  &rq->proposals, now);
	/* Reads cause no disk write, so a batch of reads never waits for reads in flight. */
	take_held(&rq->read_batch, false, &rq->barriers, now);
}

/**
 * raft_requests_answer - answer the requests that are decided
 * @rq: the group's requests.  The group's new state must already be published
 *
 * Context: the owner thread.
 * Return: true if an admin request was answered.
 */
bool raft_requests_answer(struct raft_requests *rq)
{
	u64 now = list_empty(&rq->decided) ? 0 : ktime_get_ns();
	struct raft_waiter *w, *next;
	bool admin = false;

	list_for_each_entry_safe(w, next, &rq->decided, node) {
		admin |= w->kind == RAFT_WAITER_ADMIN;
		if (w->batchable)
			raft_hold_answered(&raft_batch_of(rq, w)->hold, w->taken_at, now);
		list_del_init(&w->node);
		raft_waiter_answer(w, w->result);
	}
	return admin;
}

/**
 * raft_requests_fail - cancel the outstanding requests after the core has failed
 * @rq: the group's requests
 *
 * Other nodes may still commit the proposals in flight, so their outcome is unknown.
 *
 * Context: the owner thread.
 */
void raft_requests_fail(struct raft_requests *rq)
{
	WRITE_ONCE(rq->failed, true);
	raft_waiter_cancel(rq);
	raft_result_close(&rq->results);
	raft_propose_room(rq);
}

/**
 * raft_requests_end - answer all requests that are left
 * @rq: the group's requests, already closed.  The group's final state must be published
 *
 * Context: the owner thread.
 */
void raft_requests_end(struct raft_requests *rq)
{
	raft_waiter_cancel(rq);
	raft_requests_answer(rq);
	raft_waiter_cancel_list(&rq->batch.held);
	raft_waiter_cancel_list(&rq->read_batch.held);
	raft_batch_init(&rq->batch);
	raft_batch_init(&rq->read_batch);
	raft_waiter_drain_inbox(rq);
	/* No more commands will be applied. */
	raft_result_close(&rq->results);
}
