// SPDX-License-Identifier: GPL-2.0
/*
 * read_index.c - read barriers.
 *
 * Each batch of barriers from batch.c becomes one event for the core.  Barriers that allow a lease
 * read become a separate event.  The core confirms many reads, including those of other nodes, with
 * one round of heartbeats (thesis 6.4).  A barrier is answered only after the new state is
 * published, so that the caller can read the entries that it waited for.
 *
 * A lease read is valid only until the lease expires.  The calling thread checks the clock just
 * before it returns, because the thread may have been delayed or the machine suspended.  If the
 * lease has expired, the thread retries without the lease (pitfalls 43, 59).
 *
 * Context: the owner thread, unless noted otherwise.
 */
#include <linux/err.h>
#include <linux/minmax.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/clock.h"
#include "net/raft_net.h"
#include "trace.h"

#define READS_MAX	4096	/* limit on barriers that wait for the core */

/**
 * struct raft_read_barrier - one read barrier
 * @w: common request header.  raft_requests.reads is sorted by @id
 * @lease: the caller allows a lease read
 * @id: id that the core assigned to the read
 * @index: the read index, or 0 until the core has confirmed the read
 * @lease_until: when @index stops being valid, in raft_clock_ns() time; 0 if no lease was used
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
		/* Both are valid, but after reordered replies only the lower one is applied. */
		decide_read(rq, rd, min_not_zero(rd->index, up->read_index), 0);
		rq->n_reads--;
		n++;
	}
	if (n)
		trace_raft_read(rq->link->name, rq->link->node_id, up->read_done,
				up->read_index, n);
}

/*
 * Keep the first read index of each read.  The core may complete it with a much later index, and a
 * caller that reads the log from there would skip the commands in between.
 */
static void note_read_index(struct raft_requests *rq, const struct raft_update *up)
{
	struct raft_waiter *w;

	list_for_each_entry_reverse(w, &rq->reads, node) {
		struct raft_read_barrier *rd = barrier_of(w);

		if (rd->index)
			break;
		if (rd->id <= up->confirmed_id)
			rd->index = up->confirmed_index;
	}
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
 * raft_read_index_decided - answer the reads that the core decided in the last step
 * @rq: the group's requests
 * @up: the core's output from the step
 */
void raft_read_index_decided(struct raft_requests *rq, const struct raft_update *up)
{
	if (up->flags & RAFT_UP_READ)
		decide_reads(rq, up);
	if (up->flags & RAFT_UP_READ_CONFIRMED)
		note_read_index(rq, up);
	if (up->flags & RAFT_UP_READ_LOST)
		refuse_reads(rq);
}

/* Drop reads whose callers have given up, which leaves only the owner thread's reference. */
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

/* Refuse the new reads that would exceed READS_MAX. */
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

/* Move the barriers whose lease flag equals @lease to @rq->asked.  Returns false if none do. */
static bool pick_barriers(struct raft_requests *rq, bool lease)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, &rq->barriers, node)
		if (barrier_of(w)->lease == lease)
			list_move_tail(&w->node, &rq->asked);
	return !list_empty(&rq->asked);
}

/**
 * raft_read_index_next - build the next event for the barriers from raft_requests_take()
 * @rq: the group's requests
 * @ev: receives the event for the core
 *
 * Return: false if no barrier is ready.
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
 * raft_read_index_taken - answer or queue the reads after the step for raft_read_index_next()
 * @rq: the group's requests
 * @up: the core's output from the step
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
	/* This step may have decided the reads before they were in the list. */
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
	/* A lease read needs no round of heartbeats, so batching would gain nothing. */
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
 * raft_read_index_wait - issue a read barrier and wait for it
 * @rq: the group's requests
 * @lease: allow a lease read
 * @timeout_ms: total timeout, see raft_waiter_time()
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
