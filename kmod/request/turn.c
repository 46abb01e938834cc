// SPDX-License-Identifier: GPL-2.0
/*
 * turn.c - fair queueing: which queue gets the next room for pending proposals.
 *
 * Blocking calls (backlog.c), writes from io_uring (async_write.c) and files that must not block
 * (ticket.c) wait in a queue each, oldest first.  It is the turn of the waiting queue that has been
 * served the fewest bytes.  Nothing else is proposed until its head fits, so small commands cannot
 * starve a large one.  With a single queue, a flood from io_uring would delay every other caller by
 * its whole length.
 *
 * While nobody waits, proposals go straight to the core, and nothing is counted.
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
bool raft_turn_has_waiters(const struct raft_requests *rq)
{
	enum raft_queue queue;

	for (queue = 0; queue < RAFT_QUEUES; queue++)
		if (queue_waits(rq, queue))
			return true;
	return false;
}

/* May @queue propose now? */
bool raft_turn_is_of(const struct raft_requests *rq, enum raft_queue queue)
{
	enum raft_queue other;

	for (other = 0; other < RAFT_QUEUES; other++)
		if (rq->served[other] < rq->served[queue] && queue_waits(rq, other))
			return false;
	return true;
}

/* Count @room as served to @queue. */
void raft_turn_charge(struct raft_requests *rq, enum raft_queue queue, struct raft_room room)
{
	u64 limit = rq->settings->max_uncommitted;
	/* Small commands use up the number of pending proposals instead of their bytes. */
	u64 cost = max(room.bytes, room.n * DIV_ROUND_UP_ULL(limit, RAFT_MAX_PENDING));
	u64 credit = max(cost, limit / 4);
	enum raft_queue other;

	rq->served[queue] += cost;
	/* An idle queue must not save up for a long run of turns. */
	for (other = 0; other < RAFT_QUEUES; other++)
		if (rq->served[other] + credit < rq->served[queue])
			rq->served[other] = rq->served[queue] - credit;
}

/* The room that is pending in the core, or kept for granted tickets. */
struct raft_room raft_turn_used(const struct raft_requests *rq)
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
bool raft_turn_fit(const struct raft_requests *rq, struct raft_room *used, struct raft_room need)
{
	if (used->n + (need.n ?: 1) > RAFT_MAX_PENDING)
		return false;
	if (used->bytes && used->bytes + (need.bytes ?: 1) > rq->settings->max_uncommitted)
		return false;
	used->n += need.n;
	used->bytes += need.bytes;
	return true;
}
