// SPDX-License-Identifier: GPL-2.0
/*
 * share.c - fair queueing: which queue gets the next room for pending proposals.
 *
 * Blocking calls (backlog.c), writes from io_uring (async_write.c) and non-blocking files
 * (ticket.c) each have a FIFO queue.  The waiting queue that has been served the fewest bytes goes
 * next.  Nothing else is proposed until the head of that queue fits, so small commands cannot
 * starve a large one.  With a single queue, every other caller would have to wait behind a flood of
 * writes from io_uring.
 *
 * Without contention, proposals go straight to the core, and no queue is charged.
 *
 * Context: the owner thread.
 */
#include <linux/minmax.h>

#include "internal.h"

static bool queue_waits(const struct raft_requests *rq, enum raft_queue queue)
{
	if (queue == RAFT_QUEUE_BACKLOG)
		return !raft_backlog_is_empty(&rq->backlog);
	if (queue == RAFT_QUEUE_ASYNC)
		return READ_ONCE(rq->writes.waiting);
	return READ_ONCE(rq->tickets.n_waiting);
}

/* Is any queue waiting for room?  Any thread. */
bool raft_share_has_waiters(const struct raft_requests *rq)
{
	enum raft_queue queue;

	for (queue = 0; queue < RAFT_QUEUES; queue++)
		if (queue_waits(rq, queue))
			return true;
	return false;
}

/* May @queue propose now? */
bool raft_share_is_next(const struct raft_requests *rq, enum raft_queue queue)
{
	enum raft_queue other;

	for (other = 0; other < RAFT_QUEUES; other++)
		if (rq->served[other] < rq->served[queue] && queue_waits(rq, other))
			return false;
	return true;
}

/* Charge @queue for using @room. */
void raft_share_charge(struct raft_requests *rq, enum raft_queue queue, struct raft_room room)
{
	u64 limit = rq->settings->max_uncommitted;
	/* The number of pending proposals is limited too, so each command has a minimum cost. */
	u64 cost = max(room.bytes, room.n * DIV_ROUND_UP_ULL(limit, RAFT_MAX_PENDING));
	u64 credit = max(cost, limit / 4);
	enum raft_queue other;

	rq->served[queue] += cost;
	/* Cap the credit of idle queues, so that they cannot monopolize the room later. */
	for (other = 0; other < RAFT_QUEUES; other++)
		if (rq->served[other] + credit < rq->served[queue])
			rq->served[other] = rq->served[queue] - credit;
}

/* Return the room that pending proposals use, plus the room reserved for granted tickets. */
struct raft_room raft_share_used(const struct raft_requests *rq)
{
	struct raft_room used;

	used.bytes = raft_pending_bytes(rq->core, &used.n) + rq->tickets.kept_seen.bytes;
	used.n += rq->tickets.kept_seen.n;
	return used;
}

/*
 * Add @need to @used, if all of it fits.  As in the core, any size fits if no bytes are in use.  An
 * empty @need stands for the smallest command.
 */
bool raft_share_fit(const struct raft_requests *rq, struct raft_room *used, struct raft_room need)
{
	if (used->n + (need.n ?: 1) > RAFT_MAX_PENDING)
		return false;
	if (used->bytes && used->bytes + (need.bytes ?: 1) > rq->settings->max_uncommitted)
		return false;
	used->n += need.n;
	used->bytes += need.bytes;
	return true;
}
