// SPDX-License-Identifier: GPL-2.0
/*
 * requests.c - all requests of a group: their start, each pass of the owner thread, and their end.
 *
 * Here requests are only sorted by kind; other files handle them.
 */
#include <linux/ktime.h>

#include "internal.h"
#include "lib/thread.h"
#include "net/raft_net.h"

/**
 * raft_requests_init - begin without requests
 * @rq: zeroed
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
 * raft_requests_close - the group stops: refuse further requests
 * @rq: the group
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
 * raft_requests_free - free the results that are kept
 * @rq: without any users
 *
 * Context: may sleep.
 */
void raft_requests_free(struct raft_requests *rq)
{
	WARN_ON_ONCE(rq->quota.pool.bytes || rq->writes.n || rq->backlog.n);
	raft_result_free(&rq->results);
}

/* Hand over the held requests if it is time: batch.c. */
static void take_held(struct raft_batch *batch, bool in_flight, struct list_head *to, u64 now)
{
	if (batch->n && raft_batch_end(batch, in_flight, now))
		list_splice_tail_init(&batch->held, to);
}

/**
 * raft_requests_deadline - when do the waiting requests need another pass?
 * @rq: the group
 *
 * Schedules the next pass if waiting proposals need it at once.
 *
 * Context: the owner thread, at the end of a pass.
 * Return: ktime ns, U64_MAX if there are none.
 */
u64 raft_requests_deadline(struct raft_requests *rq)
{
	u64 deadline = min3(rq->batch.until, rq->read_batch.until, rq->writes.deadline);

	return raft_turn_is_contended(rq) ? min(deadline, raft_propose_deadline(rq)) : deadline;
}

/**
 * raft_requests_take - take the requests since the last pass
 * @rq: the group
 *
 * Afterwards call raft_read_index_next(), raft_propose_next() and raft_admin_next().  Proposals
 * keep their order, and so do admin requests.  Other requests need none, because their callers wait
 * at the same time.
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
	/* Reads write nothing, so they do not wait for each other. */
	take_held(&rq->read_batch, false, &rq->barriers, now);
}

/**
 * raft_requests_answer - answer the requests that are decided
 * @rq: the group, whose new state is published
 *
 * Context: the owner thread.
 * Return: true if an admin request was among them.
 */
bool raft_requests_answer(struct raft_requests *rq)
{
	u64 now = list_empty(&rq->decided) ? 0 : ktime_get_ns();
	struct raft_waiter *w, *next;
	bool admin = false;

	list_for_each_entry_safe(w, next, &rq->decided, node) {
		admin |= w->kind == RAFT_WAITER_ADMIN;
		if (w->batchable)
			raft_batch_answered(raft_batch_of(rq, w), w, now);
		list_del_init(&w->node);
		raft_waiter_answer(w, w->result);
	}
	return admin;
}

/**
 * raft_requests_fail - the core has failed
 * @rq: the group
 *
 * Proposals under way may be committed by other nodes, so their outcome is unknown.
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
 * @rq: the group, closed; its last state is published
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
