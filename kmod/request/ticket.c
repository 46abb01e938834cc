// SPDX-License-Identifier: GPL-2.0
/*
 * ticket.c - reserving room for non-blocking proposals.
 *
 * Non-blocking callers would starve while other writers queue for room.  A refused call therefore
 * queues a ticket for its open file.  When it is next (share.c), the ticket is granted: room is
 * reserved for the file's next non-blocking call, and poll() reports the file as writable.  Other
 * writers can use the remaining room.  A grant expires, because the program may never retry.
 *
 * raft_backlog.lock protects the tickets.  A caller takes that lock to withdraw a proposal.  Under
 * the lock, a proposal that is not withdrawn therefore still has an open file and a valid ticket.
 *
 * Context: the owner thread, unless noted otherwise.
 */
#include <linux/ktime.h>

#include "internal.h"
#include "lib/thread.h"
#include "net/raft_net.h"

#define TICKET_GRANT_NS	(100 * NSEC_PER_MSEC)
/* Limit on the grants, and on the expiries, in one call of raft_tickets_serve(). */
#define TICKET_BUDGET	RAFT_PROPOSE_BATCH

/* The caller must have zeroed @ts.  Any thread. */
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

/* Signal any released room, update the owner thread's view of the tickets, and unlock. */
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

/*
 * Queue ticket @t for @room, after the non-blocking proposal @w was refused.  @first puts the
 * ticket at the front, for a file that was refused despite a grant.
 */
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

/* If @t, the ticket of @w, is granted: consume it, store its room in @room, and return true. */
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

	if (!t || rq->room_seq < rq->tickets.retry_room_seq ||
	    !raft_share_is_next(rq, RAFT_QUEUE_TICKETS))
		return NULL;
	rq->tickets.kept_seen = rq->tickets.kept;
	used = raft_share_used(rq);
	return raft_share_fit(rq, &used, t->room) ? t : NULL;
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
	raft_share_charge(rq, RAFT_QUEUE_TICKETS, t->room);
	/* This wakes the pollers. */
	raft_propose_room(rq);
}

/* End the grants that have expired, and grant the tickets that are next. */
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

/* Return when raft_tickets_serve() must next run, in ktime ns: 0 for now, U64_MAX for never. */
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
 * raft_ticket_poll - check whether there is room for a non-blocking proposal on a file
 * @rq: the group's requests
 * @t: the file's ticket, or NULL if the caller is not polling for a write
 *
 * A program may poll before its first write.  If other writers are waiting, this queues the ticket.
 *
 * Context: a process.
 * Return: true if there appears to be room.  The core may still refuse the proposal.
 */
bool raft_ticket_poll(struct raft_requests *rq, struct raft_ticket *t)
{
	bool joins;

	if (t && READ_ONCE(t->state) != RAFT_TICKET_UNUSED)
		return READ_ONCE(t->state) == RAFT_TICKET_GRANTED;
	/* Pairs with WRITE_ONCE() in raft_propose_room(). */
	if (!t || !raft_share_has_waiters(rq))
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
 * raft_ticket_return - release the ticket of a file that is being closed
 * @rq: the group's requests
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
