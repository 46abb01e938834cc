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
 *   never longer than RAFT_GATHER_NS	a peer may be far away, or down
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
void raft_gather_init(struct raft_gather *g)
{
	memset(g, 0, sizeof(*g));
	INIT_LIST_HEAD(&g->held);
	g->until = U64_MAX;
	g->took = RAFT_GATHER_NS;
}

/*
 * Must the owner be woken for @w?  Any thread, after it has posted @w.  @waiting counts the posts
 * in the inbox.
 *
 * Pairs with raft_gather_begin().  Here the post comes first, then the barrier of
 * raft_inbox_post(), then the read of @on.  There @on is cleared first, then comes a barrier, then
 * the posts are taken.  So either the owner sees the post, or the proposer sees that it must wake
 * the owner.  While @on is set, the owner has armed the timer, or does so before it sleeps.
 */
bool raft_gather_needs_wake(const struct raft_gather *g,
			    const struct raft_waiter *w, int waiting)
{
	/* Pairs with smp_store_release() in hold_back(). */
	return !w->patient || !smp_load_acquire(&g->on) ||
	       waiting >= READ_ONCE(g->need);
}

/* Before the owner takes the posts from the inbox. */
void raft_gather_begin(struct raft_gather *g)
{
	if (!g->on)
		return;
	WRITE_ONCE(g->on, false);
	smp_mb(); /* pairs with that of raft_inbox_post() */
}

/* Hold a proposal that was taken from the inbox. */
void raft_gather_add(struct raft_gather *g, struct raft_waiter *w)
{
	list_add_tail(&w->node, &g->held);
	g->n++;
	g->hurry |= !w->patient;
}

/*
 * Returning clients are waited for as long as the last commit took.  Proposals in flight may take
 * twice as long, because they may be more.
 */
static u64 hold_time(const struct raft_gather *g, bool in_flight)
{
	return min_t(u64, in_flight ? 2 * g->took : g->took, RAFT_GATHER_NS);
}

/* Hold the proposals until there are @enough, or it is @until. */
static void hold_back(struct raft_gather *g, u32 enough, u64 until)
{
	g->until = min(g->until, until);
	WRITE_ONCE(g->need, enough - g->n);
	/* Pairs with smp_load_acquire() in raft_gather_needs_wake(). */
	smp_store_release(&g->on, true);
}

/*
 * Are the held proposals to be handed over?  Then the caller takes all of @g->held.  Else there are
 * none, or the owner must ask again by @g->until.
 *
 * @in_flight: an entry is not committed, and its commit brings the owner back.  @now is ktime ns.
 * While @g->since is not 0, each pass calls this, also without proposals.
 */
bool raft_gather_end(struct raft_gather *g, bool in_flight, u64 now)
{
	u32 enough = in_flight ? RAFT_GATHER_MAX : g->last;

	if (!in_flight && g->since) {
		g->took = now - g->since;
		g->since = 0;
	}
	if (!g->n)
		return false;
	if (!g->hurry && g->n < enough && now < g->until) {
		hold_back(g, enough, now + hold_time(g, in_flight));
		return false;
	}
	g->last = g->hurry ? 0 : g->n;
	g->since = now;
	g->n = 0;
	g->hurry = false;
	g->until = U64_MAX;
	return true;
}
