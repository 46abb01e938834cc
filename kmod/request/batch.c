// SPDX-License-Identifier: GPL-2.0
/*
 * batch.c - group commit: which proposals and read barriers are held, and for how long.
 *
 * The owner thread is real-time, so it runs as soon as it is woken.  With many clients it would
 * find one proposal at a time, and send messages and write to the disk for each.  But clients that
 * are answered together usually propose again together.  So the first of them to return are held
 * until the others have returned, or until a quarter of their last latency has passed.
 *
 * A client that comes at another time is not held.  But clients in a loop then stay apart, and each
 * batch waits for the disk write of the one before.  So once all clients have returned promptly a
 * few times in a row, one batch also waits for the clients in flight, which merges the batches.
 * More clients than a batch holds cannot be merged, so this is tried ever more rarely.
 *
 * The first proposal that is held arms the timer.  Those after it need not wake the owner.
 *
 * Read barriers are held in the same way, in a list of their own, to share a round of heartbeats.
 * That is safe because a later round is as true an answer.
 *
 * Owns the lists of held requests, and the flag that saves wake-ups.  Never looks at the core.
 *
 * Context: the owner thread, unless said otherwise.
 */
#include <linux/compiler.h>
#include <linux/limits.h>
#include <linux/log2.h>
#include <linux/minmax.h>
#include <linux/string.h>
#include <asm/barrier.h>

#include "internal.h"

#define MERGE_STREAK	4	/* prompt returns before the first merge; a power of two */
/* A longer latency is due to the network, where batches do not wait for each other. */
#define MERGE_LATENCY	(25 * NSEC_PER_MSEC)

/* Any thread. */
void raft_batch_init(struct raft_batch *batch)
{
	memset(batch, 0, sizeof(*batch));
	INIT_LIST_HEAD(&batch->held);
	batch->until = U64_MAX;
}

/*
 * Must the owner be woken for @w?  Any thread, after it has posted @w.  @waiting counts the posts
 * in the inbox.
 *
 * Pairs with raft_batch_begin().  Here the post comes first, then the barrier of
 * raft_inbox_post(), then the read of @on.  There @on is cleared first, then comes a barrier, then
 * the posts are taken.  So either the owner sees the post, or the proposer sees that it must wake
 * the owner.  While @on is set, the owner has armed the timer, or does so before it sleeps.
 */
bool raft_batch_needs_wake(const struct raft_batch *batch,
			   const struct raft_waiter *w, int waiting)
{
	/* Pairs with smp_store_release() in raft_batch_end(). */
	return !w->batchable || !smp_load_acquire(&batch->on) ||
	       waiting >= READ_ONCE(batch->need);
}

/* Before the owner takes the posts from the inbox. */
void raft_batch_begin(struct raft_batch *batch)
{
	if (!batch->on)
		return;
	WRITE_ONCE(batch->on, false);
	smp_mb(); /* pairs with that of raft_inbox_post() */
}

static void forget_late_clients(struct raft_batch *batch, u64 now)
{
	if (batch->expected && now >= batch->expected_until) {
		batch->expected = 0;
		batch->streak = 0;
	}
}

/* Hold a proposal that was taken from the inbox at @now, ktime ns. */
void raft_batch_add(struct raft_batch *batch, struct raft_waiter *w, u64 now)
{
	list_add_tail(&w->node, &batch->held);
	w->taken_at = now;
	batch->n++;
	batch->urgent |= !w->batchable;
	forget_late_clients(batch, now);
	if (!w->batchable || !batch->expected) {
		batch->streak = 0;
		batch->merging = false;
	} else if (!--batch->expected && ++batch->streak >= MERGE_STREAK &&
		   is_power_of_2(batch->streak) && batch->latency <= MERGE_LATENCY &&
		   !batch->merging) {
		batch->merging = true;
		batch->until = now + 2 * batch->latency;
	}
}

/*
 * The batchable @w is being answered, so its client may return.  The time allowed for that is a
 * share of the latency, because no constant suits both fast and slow machines.
 */
void raft_batch_answered(struct raft_batch *batch, const struct raft_waiter *w, u64 now)
{
	forget_late_clients(batch, now);
	if (batch->expected++)
		return;
	batch->latency = now - w->taken_at;
	batch->expected_until = now + min_t(u64, batch->latency / 4, RAFT_BATCH_HOLD_NS);
}

/*
 * Are the held proposals to be handed over?  Then the caller takes all of @batch->held.  Else the
 * owner must ask again by @batch->until.  At least one proposal is held.
 *
 * @in_flight: an earlier proposal has not been answered.
 */
bool raft_batch_end(struct raft_batch *batch, bool in_flight, u64 now)
{
	forget_late_clients(batch, now);
	if (!batch->merging)
		batch->until = min(batch->until, batch->expected_until);
	if (!batch->urgent && batch->n < RAFT_BATCH_FULL && now < batch->until &&
	    (batch->expected || (batch->merging && in_flight))) {
		WRITE_ONCE(batch->need, min_t(u32, batch->expected, RAFT_BATCH_FULL - batch->n));
		/* Pairs with smp_load_acquire() in raft_batch_needs_wake(). */
		smp_store_release(&batch->on, true);
		return false;
	}
	batch->n = 0;
	batch->urgent = false;
	batch->merging = false;
	batch->until = U64_MAX;
	return true;
}
