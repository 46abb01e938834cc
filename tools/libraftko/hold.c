// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * hold.c - group commit for a replica's commands, by the module's rule.
 *
 * The module cannot hold these commands itself.  It would block the event loop that has to receive
 * the other clients' commands, and it cannot count the commands in a packed entry.
 *
 * A replica's clients are often remote, and may never return in time.  So unlike the module, a
 * replica waits for them only once they have mostly been punctual.
 */
#include "internal.h"

/* A punctual return earns one point of credit, and a late one costs LATE_COST. */
#define CREDIT_NEEDED	4U
#define CREDIT_MAX	(2 * CREDIT_NEEDED)
#define LATE_COST	2U

static void expire(struct rko_hold *h, uint64_t now)
{
	if (raft_hold_expire(&h->rule, now))
		h->credit -= MIN(h->credit, LATE_COST);
}

/* The command @q has been applied, so its client may propose another. */
void rko_hold_answered(struct raftko *r, const struct rko_request *q)
{
	expire(&r->hold, r->now_ns);
	raft_hold_answered(&r->hold.rule, q->sent_ns, r->now_ns);
}

/* A hold saves at most one disk write, so it pays only if that write is a real part of a commit. */
static bool hold_pays(const struct rko_hold *h)
{
	return h->rule.burst.is_expected ||
	       (h->credit >= CREDIT_NEEDED && h->rule.write > h->rule.latency / 8);
}

/* Must the queued commands wait?  If so, this schedules another iteration. */
bool rko_hold_poll(struct raftko *r)
{
	struct rko_hold *h = &r->hold;

	h->rule.network = RAFT_HOLD_NEVER;
	h->rule.write = r->status.disk_last_ns;
	expire(h, r->now_ns);
	h->held += h->added;
	for (; h->added; h->added--)
		if (raft_hold_arrived(&h->rule, r->now_ns))
			h->credit = MIN(h->credit + 1, CREDIT_MAX);
	if (h->held && h->held < RAFT_BATCH_MAX && !h->is_off && hold_pays(h) &&
	    raft_hold_waits(&h->rule, rko_first(r, RKO_SENT), r->now_ns)) {
		h->wake_ns = h->rule.until;
		return true;
	}
	h->held = 0;
	raft_hold_release(&h->rule);
	return false;
}
