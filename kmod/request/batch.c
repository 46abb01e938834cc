// SPDX-License-Identifier: GPL-2.0
/*
 * batch.c - group commit: which proposals and read barriers are held, and for how long.
 *
 * The owner thread is real-time, so it runs as soon as it is woken.  With many clients it would
 * find one proposal at a time, and send messages and write to the disk for each.  So a proposal is
 * held
 *
 *   while others are in flight		their commit brings the owner back anyway
 *   while the last clients may return	clients that are answered together propose together
 *   never longer than RAFT_BATCH_HOLD_NS	a peer may be far away, or down
 *
 * The first proposal that is held arms the timer.  Those after it need not wake the owner.  A
 * single client has none in flight when it proposes, so it never waits.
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
#include <linux/minmax.h>
#include <linux/string.h>
#include <asm/barrier.h>

#include "internal.h"

/* Any thread. */
void raft_batch_init(struct raft_batch *batch)
{
	memset(batch, 0, sizeof(*batch));
	INIT_LIST_HEAD(&batch->held);
	batch->until = U64_MAX;
	batch->took = RAFT_BATCH_HOLD_NS;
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
	/* Pairs with smp_store_release() in hold_back(). */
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

/* Hold a proposal that was taken from the inbox. */
void raft_batch_add(struct raft_batch *batch, struct raft_waiter *w)
{
	list_add_tail(&w->node, &batch->held);
	batch->n++;
	batch->urgent |= !w->batchable;
}

/*
 * Returning clients are waited for as long as the last commit took.  Proposals in flight may take
 * twice as long, because they may be more.
 */
static u64 hold_time(const struct raft_batch *batch, bool in_flight)
{
	return min_t(u64, in_flight ? 2 * batch->took : batch->took, RAFT_BATCH_HOLD_NS);
}

/* Hold the proposals until there are @enough, or it is @until. */
static void hold_back(struct raft_batch *batch, u32 enough, u64 until)
{
	batch->until = min(batch->until, until);
	WRITE_ONCE(batch->need, enough - batch->n);
	/* Pairs with smp_load_acquire() in raft_batch_needs_wake(). */
	smp_store_release(&batch->on, true);
}

/*
 * Are the held proposals to be handed over?  Then the caller takes all of @batch->held.  Else there
 * are none, or the owner must ask again by @batch->until.
 *
 * @in_flight: an entry is not committed, and its commit brings the owner back.  @now is ktime ns.
 * While @batch->since is not 0, each pass calls this, also without proposals.
 */
bool raft_batch_end(struct raft_batch *batch, bool in_flight, u64 now)
{
	u32 enough = in_flight ? RAFT_BATCH_FULL : batch->last;

	if (!in_flight && batch->since) {
		batch->took = now - batch->since;
		batch->since = 0;
	}
	if (!batch->n)
		return false;
	if (!batch->urgent && batch->n < enough && now < batch->until) {
		hold_back(batch, enough, now + hold_time(batch, in_flight));
		return false;
	}
	batch->last = batch->urgent ? 0 : batch->n;
	batch->since = now;
	batch->n = 0;
	batch->urgent = false;
	batch->until = U64_MAX;
	return true;
}
