// SPDX-License-Identifier: GPL-2.0
/*
 * admin.c - admin requests: membership changes, leadership transfers, settings, joins, and the
 * steps of taking a snapshot.
 *
 * The caller posts the request and sleeps killably.  The owner thread passes the request to the
 * core, and answers once the core's decision is published, so that the caller sees the new
 * configuration.  A request stays in effect even if its caller stops waiting.
 *
 * Besides an errno, the caller gets an outcome, which says whether the request took effect.  The
 * outcome stays RAFT_OUTCOME_UNKNOWN if the caller stops waiting before the decision, if the group
 * stops, if the core loses track of a change, or if a transfer times out.
 *
 * Context: the owner thread, unless noted otherwise.
 */
#include <linux/bits.h>
#include <linux/err.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/settings.h"
#include "net/raft_net.h"

/* Return the admin request that contains @w. */
struct raft_admin *raft_admin_of(struct raft_waiter *w)
{
	return container_of(w, struct raft_admin, w);
}

static void admin_free(struct raft_waiter *w)
{
	struct raft_admin *req = raft_admin_of(w);

	raft_keys_free(req->keys);
	kvfree(req->meta);
	kfree(req->overrides);
	kfree(req);
}

/**
 * raft_admin_new - allocate an admin request
 * @op: the operation; the caller fills in the fields that this operation uses
 *
 * Context: process, may sleep.
 * Return: the request, to be released with raft_waiter_put(), or NULL if out of memory.
 */
struct raft_admin *raft_admin_new(enum raft_admin_op op)
{
	struct raft_admin *req = kzalloc(sizeof(*req), GFP_KERNEL_ACCOUNT);

	if (!req)
		return NULL;
	raft_waiter_init(&req->w, RAFT_WAITER_ADMIN, admin_free);
	req->op = op;
	req->w.locked = op >= RAFT_ADMIN_ENCODE;
	return req;
}

/**
 * raft_admin_wait - post an admin request and wait until it is decided
 * @rq: the group's requests
 * @req: the request; its results are valid unless the outcome is unknown
 * @timeout_ms: how long to wait, see raft_waiter_time()
 * @outcome: set to RAFT_OUTCOME_*
 *
 * Context: a process; waits killably.
 * Return: 0 on success.  With -ETIMEDOUT, -EINTR (killed) and -ECANCELED (the group stopped or
 *	failed) the outcome is unknown.  For other errors see struct raft_update in
 *	core/raft_core.h.
 */
int raft_admin_wait(struct raft_requests *rq, struct raft_admin *req,
		    u32 timeout_ms, u32 *outcome)
{
	long left = raft_waiter_time(rq, timeout_ms);
	int err;

	*outcome = RAFT_OUTCOME_NONE;
	req->outcome = RAFT_OUTCOME_UNKNOWN;
	err = raft_waiter_post(rq, &req->w);
	if (err)
		return err;
	*outcome = RAFT_OUTCOME_UNKNOWN;
	err = raft_waiter_wait(&req->w, &left);
	if (err)
		return err;
	*outcome = req->outcome;
	return req->w.result;
}

/**
 * raft_admin_outcome - map the result of a decided request to its outcome
 * @result: 0, or a negative errno
 *
 * Context: any.
 * Return: RAFT_OUTCOME_*.
 */
u32 raft_admin_outcome(int result)
{
	switch (result) {
	case 0:
		return RAFT_OUTCOME_DONE;
	case -ETIMEDOUT:
		return RAFT_OUTCOME_GIVEN_UP;
	case -ECANCELED:
		return RAFT_OUTCOME_ABORTED;
	default:
		return RAFT_OUTCOME_REFUSED;
	}
}

/*
 * Does @result leave the outcome unknown?  -ESTALE means that the core lost track of the request,
 * for example because a snapshot replaced its entries.  After a transfer times out, its target may
 * still start an election.
 */
static bool is_open(enum raft_admin_op op, int result)
{
	return result == -ESTALE ||
	       (op == RAFT_ADMIN_TRANSFER && result == -ETIMEDOUT);
}

/* Decide all pending requests of type @op.  The core runs only one of each type at a time. */
static void decide_admin(struct raft_requests *rq, enum raft_admin_op op,
			 int result)
{
	u32 outcome = raft_admin_outcome(result);
	struct raft_waiter *w, *next;

	if (is_open(op, result)) {
		outcome = RAFT_OUTCOME_UNKNOWN;
		result = -ETIMEDOUT;
	}
	list_for_each_entry_safe(w, next, &rq->admin_pending, node) {
		struct raft_admin *req = raft_admin_of(w);

		if (req->op != op)
			continue;
		req->outcome = outcome;
		req->index = raft_membership(rq->core)->index;
		raft_waiter_decide(rq, w, result);
	}
}

static void name_silent(struct raft_requests *rq, u32 silent)
{
	const struct raft_membership *c = raft_membership(rq->core);
	struct raft_waiter *w;
	u32 i, n;

	list_for_each_entry(w, &rq->admin_pending, node) {
		struct raft_admin *req = raft_admin_of(w);

		for (i = 0, n = 0; req->op == RAFT_ADMIN_CHANGE && i < c->n; i++)
			if (silent & BIT(i))
				req->silent[n++] = c->m[i].id;
	}
}

/**
 * raft_admin_decided - answer the admin requests that the core decided in the last step
 * @rq: the group's requests
 * @up: the core's output from the step
 */
void raft_admin_decided(struct raft_requests *rq, const struct raft_update *up)
{
	if (up->flags & RAFT_UP_CHANGE) {
		if (up->change_result == -EHOSTDOWN)
			name_silent(rq, up->change_silent);
		decide_admin(rq, RAFT_ADMIN_CHANGE, up->change_result);
		raft_join_decided(rq, up->change_result);
	}
	if (up->flags & RAFT_UP_ABORT)
		decide_admin(rq, RAFT_ADMIN_ABORT, up->abort_result);
	if (up->flags & RAFT_UP_TRANSFER)
		decide_admin(rq, RAFT_ADMIN_TRANSFER, up->transfer_result);
}

/* Is an admin request of this kind undecided? */
bool raft_admin_is_pending(const struct raft_requests *rq,
			   enum raft_admin_op op)
{
	struct raft_waiter *w;

	list_for_each_entry(w, &rq->admin_pending, node)
		if (raft_admin_of(w)->op == op)
			return true;
	return false;
}

/* Fail a request that was refused before it started, and therefore has no effect. */
static void refuse_admin(struct raft_admin *req, int error)
{
	req->outcome = RAFT_OUTCOME_NONE;
	list_del_init(&req->w.node);
	raft_waiter_answer(&req->w, error);
}

/* Add @req to the pending list before the core's step, because that step may already decide it. */
static bool ask_core(struct raft_requests *rq, struct raft_admin *req,
		     struct raft_event *ev)
{
	if (raft_admin_is_pending(rq, req->op) ||
	    (req->op == RAFT_ADMIN_CHANGE && rq->joiner.id)) {
		refuse_admin(req, -EBUSY);
		return false;
	}
	if (req->op == RAFT_ADMIN_TRANSFER) {
		ev->type = RAFT_EV_TRANSFER;
		ev->target = req->target;
	} else {
		ev->type = RAFT_EV_CHANGE;
		ev->change = &req->change;
	}
	list_add_tail(&req->w.node, &rq->admin_pending);
	return true;
}

static void answer_admin(struct raft_requests *rq, struct raft_admin *req, int err)
{
	req->outcome = err ? RAFT_OUTCOME_REFUSED : RAFT_OUTCOME_DONE;
	raft_waiter_decide(rq, &req->w, err);
}

/* Change all settings, or none. */
static void change_settings(struct raft_requests *rq, struct raft_admin *req)
{
	struct raft_ioc_start now = *rq->settings;
	struct raft_config cfg = {};
	int err = 0;

	req->why = raft_settings_set(&now, &req->set);
	raft_settings_core(&cfg, &now);
	if (req->why || raft_reconfigure(rq->core, &cfg))
		err = -EINVAL;
	if (!err) {
		spin_lock(rq->lock);
		*rq->settings = now;
		spin_unlock(rq->lock);
		if (req->set.mask & RAFT_SET_KEYS)
			raft_link_rekey(rq->link, &req->keys);
		/* Make the core recompute its deadlines and send its priority to the peers. */
		rq->tick = true;
		/* MaxUncommitted may have grown. */
		raft_propose_room(rq);
	}
	answer_admin(rq, req, err);
}

static void change_overrides(struct raft_requests *rq, struct raft_admin *req)
{
	if (req->listen.id) {
		spin_lock(rq->lock);
		*rq->listen = req->listen;
		spin_unlock(rq->lock);
	}
	raft_override_install(rq->link, req->overrides);
	answer_admin(rq, req, 0);
}

/* Send a JOIN.  It supersedes any earlier join request, whose caller gave up or is retrying. */
static void join_group(struct raft_requests *rq, struct raft_admin *req)
{
	int family = raft_family(req->join.to.ss_family);

	if (!raft_endpoint_has(rq->link->ep, BIT(family))) {
		raft_waiter_decide(rq, &req->w, -EAFNOSUPPORT);
		return;
	}
	decide_admin(rq, RAFT_ADMIN_JOIN, -EAGAIN);
	list_add_tail(&req->w.node, &rq->admin_pending);
	raft_join_ask(rq, &req->join);
}

/* A witness has no state machine to wait for, so its snapshot covers all applied entries. */
static int encode_bare(struct raft *core, struct raft_admin *req)
{
	int err = raft_snapshot_encode_bare(core, req->meta, &req->snapshot);

	req->meta_len = err ? 0 : req->snapshot.total;
	if (err)
		req->snapshot.index = 0;
	return err;
}

static int encode_image(struct raft *core, struct raft_admin *req)
{
	if (!req->snapshot.index)
		return encode_bare(core, req);
	if (req->meta_len)
		return raft_snapshot_replayed(core, req->snapshot.index,
					      req->snapshot.term, req->meta_len);
	return raft_snapshot_encode(core, req->snapshot.index, req->meta,
				    &req->meta_len, &req->snapshot.term);
}

/* Start @req.  Returns true if the core must be stepped with @ev, false if no step is needed. */
static bool begin_admin(struct raft_requests *rq, struct raft_admin *req,
			struct raft_event *ev)
{
	switch (req->op) {
	case RAFT_ADMIN_SET:
		change_settings(rq, req);
		return false;
	case RAFT_ADMIN_OVERRIDE:
		change_overrides(rq, req);
		return false;
	case RAFT_ADMIN_JOIN:
		join_group(rq, req);
		return false;
	case RAFT_ADMIN_ENCODE:
		answer_admin(rq, req, encode_image(rq->core, req));
		return false;
	case RAFT_ADMIN_TAKEN:
		ev->type = RAFT_EV_SNAPSHOT;
		ev->snapshot = req->snapshot;
		list_add(&req->w.node, &rq->asked);
		return true;
	case RAFT_ADMIN_COMPACT:
		ev->type = RAFT_EV_COMPACT;
		ev->index = req->snapshot.index;
		list_add(&req->w.node, &rq->asked);
		return true;
	default:
		return ask_core(rq, req, ev);
	}
}

/**
 * raft_admin_next - build the next event for the admin requests from raft_requests_take()
 * @rq: the group's requests
 * @ev: receives the event for the core
 *
 * Return: false if no queued admin request needs a step of the core.
 */
bool raft_admin_next(struct raft_requests *rq, struct raft_event *ev)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, &rq->admin_queued, node) {
		list_del_init(&w->node);
		memset(ev, 0, sizeof(*ev));
		rq->admin_current = raft_admin_of(w);
		if (begin_admin(rq, rq->admin_current, ev))
			return true;
	}
	return false;
}

/**
 * raft_admin_taken - process the result of the step for raft_admin_next()
 * @rq: the group's requests
 * @up: the core's output from the step
 */
void raft_admin_taken(struct raft_requests *rq, const struct raft_update *up)
{
	struct raft_waiter *w = list_first_entry_or_null(&rq->asked,
							 struct raft_waiter, node);
	bool failed = up->flags & RAFT_UP_FAILED;

	if (w)
		answer_admin(rq, raft_admin_of(w), failed ? -EIO : up->refused);
	/* If the core failed in this step, the request was cancelled and may already be freed. */
	else if (!failed && up->refused)
		refuse_admin(rq->admin_current, up->refused);
}
