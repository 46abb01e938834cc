// SPDX-License-Identifier: GPL-2.0
/*
 * read_index.c - read barriers.
 *
 * Barriers that batch.c hands over together become one event for the core.  Those that accept
 * a lease become another.  The core lets them share a round of heartbeats, also with those of
 * other nodes (thesis 6.4).  A read is answered after the publication, so that it can read the
 * entries that it waited for.
 *
 * The answer of a lease is valid until the lease ends.  The caller looks at the clock itself, as
 * the last thing, because it or its whole machine may have slept.  If it is too late, it asks
 * again without the lease (pitfall 43, 59).
 *
 * Context: the owner thread, unless said otherwise.
 */
#include <linux/err.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/clock.h"
#include "net/raft_net.h"
#include "trace.h"

#define READS_MAX	4096	/* barriers that wait for the core */

/**
 * struct raft_read_barrier - one read barrier
 * @w: the caller; the owner's list is sorted by @id
 * @lease: the answer of a lease is accepted
 * @id: number of the core's read that decides it
 * @index: the read index
 * @lease_until: @index is valid until then, ns by raft_clock_ns(); 0: for ever
 */
struct raft_read_barrier {
	struct raft_waiter w;
	bool lease;
	u64 id;
	u64 index;
	u64 lease_until;
};

static struct raft_read_barrier *barrier_of(struct raft_waiter *w)
{
	return container_of(w, struct raft_read_barrier, w);
}

static void barrier_free(struct raft_waiter *w)
{
	kfree(barrier_of(w));
}

static void decide_read(struct raft_requests *rq, struct raft_read_barrier *rd,
			u64 index, u64 lease_until)
{
	rd->index = index;
	rd->lease_until = lease_until;
	raft_waiter_decide(rq, &rd->w, 0);
}

static void decide_reads(struct raft_requests *rq, const struct raft_update *up)
{
	struct raft_waiter *w, *next;
	u32 n = 0;

	list_for_each_entry_safe(w, next, &rq->reads, node) {
		struct raft_read_barrier *rd = barrier_of(w);

		if (rd->id > up->read_done)
			break;
		decide_read(rq, rd, up->read_index, 0);
		rq->n_reads--;
		n++;
	}
	if (n)
		trace_raft_read(rq->link->name, rq->link->node_id, up->read_done,
				up->read_index, n);
}

/* This node was removed, so no leader answers its reads. */
static void refuse_reads(struct raft_requests *rq)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, &rq->reads, node)
		raft_waiter_decide(rq, w, -ENOTCONN);
	rq->n_reads = 0;
}

/**
 * raft_read_index_decided - after each step: answer the reads that the core has decided
 * @rq: the group
 * @up: its update
 */
void raft_read_index_decided(struct raft_requests *rq, const struct raft_update *up)
{
	if (up->flags & RAFT_UP_READ)
		decide_reads(rq, up);
	if (up->flags & RAFT_UP_READ_LOST)
		refuse_reads(rq);
}

/* Drop reads whose callers have left: the owner has their only reference. */
static void drop_left(struct raft_requests *rq)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, &rq->reads, node) {
		if (refcount_read(&w->ref) > 1)
			continue;
		list_del_init(&w->node);
		raft_waiter_answer(w, -ECANCELED);
		rq->n_reads--;
	}
}

/* Refuse the reads above READS_MAX. */
static void refuse_surplus(struct raft_requests *rq)
{
	struct raft_waiter *w, *next;
	u32 room = READS_MAX;

	if (rq->n_reads >= READS_MAX / 2)
		drop_left(rq);
	room -= min(room, rq->n_reads);
	list_for_each_entry_safe(w, next, &rq->barriers, node) {
		if (room) {
			room--;
			continue;
		}
		list_del_init(&w->node);
		raft_waiter_answer(w, -EAGAIN);
	}
}

/* Choose the barriers with or without a lease.  Returns false if there are none. */
static bool pick_barriers(struct raft_requests *rq, bool lease)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, &rq->barriers, node)
		if (barrier_of(w)->lease == lease)
			list_move_tail(&w->node, &rq->asked);
	return !list_empty(&rq->asked);
}

/**
 * raft_read_index_next - after raft_requests_take(): the next step for read barriers
 * @rq: the group
 * @ev: filled in
 *
 * Return: false if there is none.
 */
bool raft_read_index_next(struct raft_requests *rq, struct raft_event *ev)
{
	bool lease;

	if (list_empty(&rq->barriers))
		return false;
	refuse_surplus(rq);
	lease = pick_barriers(rq, true);
	*ev = (struct raft_event) { .type = RAFT_EV_READ, .lease = lease };
	return lease || pick_barriers(rq, false);
}

/**
 * raft_read_index_taken - after the step for raft_read_index_next(): answer the reads, or let them
 *	wait
 * @rq: the group
 * @up: the update
 */
void raft_read_index_taken(struct raft_requests *rq, const struct raft_update *up)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, &rq->asked, node) {
		struct raft_read_barrier *rd = barrier_of(w);

		if (up->refused) {
			list_del_init(&w->node);
			raft_waiter_answer(w, up->refused);
		} else if (up->lease_until) {
			decide_read(rq, rd, up->lease_index, up->lease_until);
		} else {
			rd->id = up->read_id;
			list_move_tail(&w->node, &rq->reads);
			rq->n_reads++;
		}
	}
	/* This step may have decided them before they were in the list. */
	raft_read_index_decided(rq, up);
	if (up->flags & RAFT_UP_FAILED)
		raft_waiter_cancel(rq);
}

static int read_once(struct raft_requests *rq, bool lease, long *left, u64 *index)
{
	struct raft_read_barrier *rd = kzalloc(sizeof(*rd), GFP_KERNEL_ACCOUNT);
	int err;

	if (!rd)
		return -ENOMEM;
	raft_waiter_init(&rd->w, RAFT_WAITER_READ, barrier_free);
	rd->lease = lease;
	/* A lease answers without a round of heartbeats, so there is nothing to share. */
	rd->w.batchable = !lease;
	err = raft_waiter_post(rq, &rd->w);
	if (!err)
		err = raft_waiter_wait(&rd->w, left);
	if (!err)
		err = rd->w.result;
	if (!err) {
		*index = rd->index;
		if (rd->lease_until && raft_clock_ns() >= rd->lease_until)
			err = -ESTALE;
	}
	raft_waiter_put(&rd->w);
	return err;
}

/**
 * raft_read_index_wait - read barrier
 * @rq: the group
 * @lease: accept the answer of a lease
 * @timeout_ms: how long to wait in all, see raft_waiter_time()
 * @index: set to the read index
 *
 * Context: a process; waits killably.
 * Return: 0: this node has applied every command that was acknowledged before the call.
 *	-ENOTCONN: not a member, or removed while waiting; -EAGAIN: too many reads; -EIO: the
 *	group has failed; -ECANCELED: it has stopped; -EINTR: killed; -ETIMEDOUT; -ENOMEM.
 */
int raft_read_index_wait(struct raft_requests *rq, bool lease, u32 timeout_ms,
			 u64 *index)
{
	long left = raft_waiter_time(rq, timeout_ms);
	int err;

	err = read_once(rq, lease, &left, index);
	if (err == -ESTALE)
		err = read_once(rq, false, &left, index);
	return err;
}
