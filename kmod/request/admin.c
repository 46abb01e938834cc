// SPDX-License-Identifier: GPL-2.0
/*
 * admin.c - orders: changes of members, transfers of the leadership, settings, requests to
 * join, and the steps of taking a snapshot.
 *
 * The caller posts the order and sleeps, killably.  The owner hands it to the core, and answers
 * when the core has decided.  The answer comes after the publication, so that the caller then
 * sees the new members.  A caller that leaves does not take its order back.
 *
 * The outcome tells what an error means.  Only a decision of the core sets it.  It stays
 * RAFT_OUTCOME_UNKNOWN if the caller leaves earlier, if the group ends, if the core loses track of
 * a change, or if a transfer takes too long.
 *
 * Context: the owner thread, unless said otherwise.
 */
#include <linux/bits.h>
#include <linux/err.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/settings.h"
#include "net/raft_net.h"

/* The order that @w is a part of. */
struct raft_order *raft_order_of(struct raft_waiter *w)
{
	return container_of(w, struct raft_order, w);
}

static void order_free(struct raft_waiter *w)
{
	struct raft_order *o = raft_order_of(w);

	raft_keys_free(o->keys);
	kvfree(o->meta);
	kfree(o);
}

/**
 * raft_order_new - make an order
 * @what: its kind; the caller fills in the fields for it
 *
 * Context: process, may sleep.
 * Return: the order, to be given back with raft_waiter_put(); NULL without
 *	memory.
 */
struct raft_order *raft_order_new(enum raft_order_what what)
{
	struct raft_order *o = kzalloc(sizeof(*o), GFP_KERNEL_ACCOUNT);

	if (!o)
		return NULL;
	raft_waiter_init(&o->w, RAFT_WAITER_ORDER, order_free);
	o->what = what;
	o->w.locked = what >= RAFT_ORDER_ENCODE;
	return o;
}

/**
 * raft_order_give - post an order and wait until it is decided
 * @rq: the group
 * @o: the order; its results are valid unless the outcome is unknown
 * @timeout_ms: how long to wait, see raft_waiter_time()
 * @outcome: set to RAFT_OUTCOME_*
 *
 * Context: a process; waits killably.
 * Return: 0: done.  With -ETIMEDOUT, -EINTR (killed) and -ECANCELED (the group stopped or
 *	failed) the outcome is unknown.  For others see struct raft_update in core/raft_core.h.
 */
int raft_order_give(struct raft_requests *rq, struct raft_order *o,
		    u32 timeout_ms, u32 *outcome)
{
	long left = raft_waiter_time(rq, timeout_ms);
	int err;

	*outcome = RAFT_OUTCOME_NONE;
	o->outcome = RAFT_OUTCOME_UNKNOWN;
	err = raft_waiter_post(rq, &o->w);
	if (err)
		return err;
	*outcome = RAFT_OUTCOME_UNKNOWN;
	err = raft_waiter_wait(&o->w, &left);
	if (err)
		return err;
	*outcome = o->outcome;
	return o->w.result;
}

/**
 * raft_order_outcome - the outcome that belongs to a decision
 * @result: 0, or a negative errno
 *
 * Context: any.
 * Return: RAFT_OUTCOME_*.
 */
u32 raft_order_outcome(int result)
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
 * Is the outcome unknown after this decision?  With -ESTALE a snapshot has replaced the entries
 * that would tell it.  And a node that was told to campaign may still do so after the leader has
 * given up the transfer.
 */
static bool is_open(enum raft_order_what what, int result)
{
	return result == -ESTALE ||
	       (what == RAFT_ORDER_TRANSFER && result == -ETIMEDOUT);
}

/* Decide all orders of one kind: the core has one of each kind at a time. */
static void decide_orders(struct raft_requests *rq, enum raft_order_what what,
			  int result)
{
	u32 outcome = raft_order_outcome(result);
	struct raft_waiter *w, *next;

	if (is_open(what, result)) {
		outcome = RAFT_OUTCOME_UNKNOWN;
		result = -ETIMEDOUT;
	}
	list_for_each_entry_safe(w, next, &rq->orders, node) {
		struct raft_order *o = raft_order_of(w);

		if (o->what != what)
			continue;
		o->outcome = outcome;
		o->index = raft_membership(rq->core)->index;
		raft_waiter_decide(rq, w, result);
	}
}

/**
 * raft_order_decided - after each step: answer the orders that the core has decided
 * @rq: the group
 * @up: its update
 */
void raft_order_decided(struct raft_requests *rq, const struct raft_update *up)
{
	if (up->flags & RAFT_UP_CHANGE) {
		decide_orders(rq, RAFT_ORDER_CHANGE, up->change_result);
		raft_join_decided(rq, up->change_result);
	}
	if (up->flags & RAFT_UP_ABORT)
		decide_orders(rq, RAFT_ORDER_ABORT, up->abort_result);
	if (up->flags & RAFT_UP_TRANSFER)
		decide_orders(rq, RAFT_ORDER_TRANSFER, up->transfer_result);
}

/* Is an order of this kind undecided? */
bool raft_order_under_way(const struct raft_requests *rq,
			  enum raft_order_what what)
{
	struct raft_waiter *w;

	list_for_each_entry(w, &rq->orders, node)
		if (raft_order_of(w)->what == what)
			return true;
	return false;
}

/* The core has refused the order at once, so nothing can come of it. */
static void refuse_order(struct raft_order *o, int error)
{
	o->outcome = RAFT_OUTCOME_NONE;
	list_del_init(&o->w.node);
	raft_waiter_answer(&o->w, error);
}

/* The order goes into the list before the step, because the step may decide it. */
static bool ask_core(struct raft_requests *rq, struct raft_order *o,
		     struct raft_event *ev)
{
	if (raft_order_under_way(rq, o->what) ||
	    (o->what == RAFT_ORDER_CHANGE && rq->guest.id)) {
		refuse_order(o, -EBUSY);
		return false;
	}
	if (o->what == RAFT_ORDER_TRANSFER) {
		ev->type = RAFT_EV_TRANSFER;
		ev->target = o->target;
	} else {
		ev->type = RAFT_EV_CHANGE;
		ev->change = &o->change;
	}
	list_add_tail(&o->w.node, &rq->orders);
	return true;
}

static void answer_order(struct raft_requests *rq, struct raft_order *o, int err)
{
	o->outcome = err ? RAFT_OUTCOME_REFUSED : RAFT_OUTCOME_DONE;
	raft_waiter_decide(rq, &o->w, err);
}

/* Change all settings, or none. */
static void change_settings(struct raft_requests *rq, struct raft_order *o)
{
	struct raft_ioc_start now = *rq->settings;
	struct raft_config cfg = {};
	int err = 0;

	o->why = raft_params_set(&now, &o->set);
	raft_settings_core(&cfg, &now);
	if (o->why || raft_reconfigure(rq->core, &cfg))
		err = -EINVAL;
	if (!err) {
		spin_lock(rq->lock);
		*rq->settings = now;
		spin_unlock(rq->lock);
		if (o->set.mask & RAFT_SET_KEYS)
			raft_link_rekey(rq->link, &o->keys);
		/* The core sets its deadlines again, and tells the others its priority. */
		rq->tick = true;
	}
	answer_order(rq, o, err);
}

/* An older order to join ends: its caller has left, or tries again. */
static void join_group(struct raft_requests *rq, struct raft_order *o)
{
	int family = raft_family(o->join.to.ss_family);

	if (!raft_endpoint_has(rq->link->ep, BIT(family))) {
		raft_waiter_decide(rq, &o->w, -EAFNOSUPPORT);
		return;
	}
	decide_orders(rq, RAFT_ORDER_JOIN, -EAGAIN);
	list_add_tail(&o->w.node, &rq->orders);
	raft_join_ask(rq, &o->join);
}

/* A witness has no state machine, so its snapshot has all that is applied. */
static int encode_bare(struct raft *core, struct raft_order *o)
{
	int err = raft_snapshot_encode_bare(core, o->meta, &o->snapshot);

	o->meta_len = err ? 0 : o->snapshot.total;
	if (err)
		o->snapshot.index = 0;
	return err;
}

static int encode_image(struct raft *core, struct raft_order *o)
{
	if (!o->snapshot.index)
		return encode_bare(core, o);
	if (o->meta_len)
		return raft_snapshot_replayed(core, o->snapshot.index,
					      o->snapshot.term, o->meta_len);
	return raft_snapshot_encode(core, o->snapshot.index, o->meta,
				    &o->meta_len, &o->snapshot.term);
}

/* Returns true if the core is to be stepped.  Else the order is answered, or waits. */
static bool begin_order(struct raft_requests *rq, struct raft_order *o,
			struct raft_event *ev)
{
	switch (o->what) {
	case RAFT_ORDER_SET:
		change_settings(rq, o);
		return false;
	case RAFT_ORDER_JOIN:
		join_group(rq, o);
		return false;
	case RAFT_ORDER_ENCODE:
		answer_order(rq, o, encode_image(rq->core, o));
		return false;
	case RAFT_ORDER_TAKEN:
		ev->type = RAFT_EV_SNAPSHOT;
		ev->snapshot = o->snapshot;
		list_add(&o->w.node, &rq->asked);
		return true;
	case RAFT_ORDER_COMPACT:
		ev->type = RAFT_EV_COMPACT;
		ev->index = o->snapshot.index;
		list_add(&o->w.node, &rq->asked);
		return true;
	default:
		return ask_core(rq, o, ev);
	}
}

/**
 * raft_order_next - after raft_requests_take(): the next step for orders
 * @rq: the group
 * @ev: filled in
 *
 * Return: false if there is none.
 */
bool raft_order_next(struct raft_requests *rq, struct raft_event *ev)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, &rq->ordered, node) {
		list_del_init(&w->node);
		memset(ev, 0, sizeof(*ev));
		rq->order = raft_order_of(w);
		if (begin_order(rq, rq->order, ev))
			return true;
	}
	return false;
}

/**
 * raft_order_taken - after the step for raft_order_next(): answer the order, or refuse it
 * @rq: the group
 * @up: the update
 */
void raft_order_taken(struct raft_requests *rq, const struct raft_update *up)
{
	struct raft_waiter *w = list_first_entry_or_null(&rq->asked,
							 struct raft_waiter, node);
	bool failed = up->flags & RAFT_UP_FAILED;

	if (w)
		answer_order(rq, raft_order_of(w), failed ? -EIO : up->refused);
	/* If the core failed in this step, the order is answered and may be freed. */
	else if (!failed && up->refused)
		refuse_order(rq->order, up->refused);
}
