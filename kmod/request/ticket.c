// SPDX-License-Identifier: GPL-2.0
/*
 * ticket.c - a place in the queue for callers that must not wait for room.
 *
 * Such a caller would never find room while others wait for it.  So a refused call leaves the
 * ticket of its open file in a queue.  When it is the ticket's turn (turn.c), the ticket is
 * granted: its room is kept for the file's next non-blocking call, and poll() reports the file
 * writable.  Other writers go on in the remaining room.  A program may never call again, so a grant
 * expires.
 *
 * The lock is that of the backlog.  A caller takes that lock before it abandons a proposal, so the
 * file of a proposal that is not withdrawn is still open.
 *
 * Context: the owner thread, unless said otherwise.
 */
#include <linux/ktime.h>

#include "internal.h"
#include "lib/thread.h"
#include "net/raft_net.h"

#define TICKET_GRANT_NS	(100 * NSEC_PER_MSEC)
/* Grants, and expiries, in one call. */
#define TICKET_BUDGET	RAFT_PROPOSE_BATCH

/* @ts is zeroed.  Any thread. */
void raft_tickets_init(struct raft_tickets *ts)
{
	INIT_LIST_HEAD(&ts->waiting);
	INIT_LIST_HEAD(&ts->granted);
}

static struct raft_ticket *first_ticket(struct list_head *list)
{
	return list_first_entry_or_null(list, struct raft_ticket, node);
}

static void ticket_enqueue(struct raft_tickets *ts, struct raft_ticket *t, bool head)
{
	t->room = (struct raft_room) {};
	list_add(&t->node, head ? &ts->waiting : ts->waiting.prev);
	WRITE_ONCE(t->state, RAFT_TICKET_WAITING);
	WRITE_ONCE(ts->n_waiting, ts->n_waiting + 1);
	WRITE_ONCE(ts->active, true);
}

static void ticket_remove(struct raft_tickets *ts, struct raft_ticket *t)
{
	if (t->state == RAFT_TICKET_WAITING) {
		WRITE_ONCE(ts->n_waiting, ts->n_waiting - 1);
	} else if (t->room.n) {
		ts->kept.n -= t->room.n;
		ts->kept.bytes -= t->room.bytes;
		ts->released = true;
	}
	list_del(&t->node);
	WRITE_ONCE(t->state, RAFT_TICKET_UNUSED);
}

/* Unlock, after the owner thread has caught up with the changes to the tickets. */
static void tickets_unlock(struct raft_requests *rq)
	__releases(&rq->backlog.lock)
{
	struct raft_tickets *ts = &rq->tickets;

	if (ts->released)
		raft_propose_room(rq);
	ts->released = false;
	ts->kept_seen = ts->kept;
	WRITE_ONCE(ts->active, ts->n_waiting || !list_empty(&ts->granted));
	spin_unlock(&rq->backlog.lock);
}

/* The non-blocking proposal @w has found no @room.  A file that has had its turn stays @first. */
void raft_ticket_take(struct raft_requests *rq, const struct raft_waiter *w, struct raft_ticket *t,
		      struct raft_room room, bool first)
{
	spin_lock(&rq->backlog.lock);
	if (!w->withdrawn && t->state == RAFT_TICKET_UNUSED)
		ticket_enqueue(&rq->tickets, t, first);
	if (!w->withdrawn && t->state == RAFT_TICKET_WAITING) {
		t->room.n = max(t->room.n, room.n);
		t->room.bytes = max(t->room.bytes, room.bytes);
	}
	spin_unlock(&rq->backlog.lock);
}

/* If the ticket of the proposal @w is granted, end it, and return true and the @room it had. */
bool raft_ticket_redeem(struct raft_requests *rq, const struct raft_waiter *w,
			struct raft_ticket *t, struct raft_room *room)
{
	bool granted;

	spin_lock(&rq->backlog.lock);
	granted = !w->withdrawn && t->state == RAFT_TICKET_GRANTED;
	if (granted) {
		*room = t->room;
		ticket_remove(&rq->tickets, t);
	}
	tickets_unlock(rq);
	return granted;
}

/* Return the oldest waiting ticket if it can be granted now. */
static struct raft_ticket *next_grant(struct raft_requests *rq)
{
	struct raft_ticket *t = first_ticket(&rq->tickets.waiting);
	struct raft_room used;

	if (!t || rq->room < rq->tickets.retry_room || !raft_turn_is_of(rq, RAFT_QUEUE_TICKETS))
		return NULL;
	rq->tickets.kept_seen = rq->tickets.kept;
	used = raft_turn_used(rq);
	return raft_turn_fit(rq, &used, t->room) ? t : NULL;
}

static void ticket_grant(struct raft_requests *rq, struct raft_ticket *t, u64 now)
{
	struct raft_tickets *ts = &rq->tickets;

	ticket_remove(ts, t);
	list_add_tail(&t->node, &ts->granted);
	WRITE_ONCE(t->state, RAFT_TICKET_GRANTED);
	t->expires = now + TICKET_GRANT_NS;
	ts->kept.n += t->room.n;
	ts->kept.bytes += t->room.bytes;
	raft_turn_charge(rq, RAFT_QUEUE_TICKETS, t->room);
	/* This wakes the pollers. */
	raft_propose_room(rq);
}

/* End the grants that have expired, and grant the tickets whose turn it is. */
void raft_tickets_serve(struct raft_requests *rq)
{
	struct raft_tickets *ts = &rq->tickets;
	u64 now = ktime_get_ns();
	struct raft_ticket *t;
	int i;

	spin_lock(&rq->backlog.lock);
	for (i = 0; i < TICKET_BUDGET && (t = first_ticket(&ts->granted)) && t->expires <= now; i++)
		ticket_remove(ts, t);
	for (i = 0; i < TICKET_BUDGET && (t = next_grant(rq)); i++)
		ticket_grant(rq, t, now);
	tickets_unlock(rq);
}

/* When raft_tickets_serve() has work again, ktime ns: 0 for now, U64_MAX for never. */
u64 raft_tickets_deadline(struct raft_requests *rq)
{
	struct raft_ticket *t;
	u64 deadline;

	spin_lock(&rq->backlog.lock);
	t = first_ticket(&rq->tickets.granted);
	deadline = next_grant(rq) ? 0 : t ? t->expires : U64_MAX;
	spin_unlock(&rq->backlog.lock);
	return deadline;
}

/**
 * raft_ticket_poll - is there room for a non-blocking call on a file?
 * @rq: the group
 * @t: the file's ticket, or NULL if the caller does not mean to write
 *
 * A program may poll before it has tried to write.  If others wait, the file then joins the queue.
 *
 * Context: a process.
 * Return: true if so, as far as one can tell without asking.
 */
bool raft_ticket_poll(struct raft_requests *rq, struct raft_ticket *t)
{
	bool joins;

	if (t && READ_ONCE(t->state) != RAFT_TICKET_UNUSED)
		return READ_ONCE(t->state) == RAFT_TICKET_GRANTED;
	/* Pairs with WRITE_ONCE() in raft_propose_room(). */
	if (!t || !raft_turn_has_waiters(rq))
		return !READ_ONCE(rq->full);
	spin_lock(&rq->backlog.lock);
	joins = t->state == RAFT_TICKET_UNUSED;
	if (joins)
		ticket_enqueue(&rq->tickets, t, false);
	spin_unlock(&rq->backlog.lock);
	if (joins)
		raft_wakeup_signal(rq->link->wakeup);
	return false;
}

/**
 * raft_ticket_return - the file of a ticket is closed
 * @rq: the group
 * @t: the ticket
 *
 * Context: a process.
 */
void raft_ticket_return(struct raft_requests *rq, struct raft_ticket *t)
{
	bool used;

	spin_lock(&rq->backlog.lock);
	used = t->state != RAFT_TICKET_UNUSED;
	if (used)
		ticket_remove(&rq->tickets, t);
	spin_unlock(&rq->backlog.lock);
	if (used)
		raft_wakeup_signal(rq->link->wakeup);
}
