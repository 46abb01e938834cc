// SPDX-License-Identifier: GPL-2.0
/*
 * link_quality.c - a leader detects lossy links and flapping members, only to report them.
 *
 * Retransmissions show neither lost replies nor the loss in an idle group. So the leader samples
 * heartbeats that require a reply, one at a time. A sample is lost if its own reply does not arrive
 * within an election timeout, which tolerates long round trips and reordering. A silent member is
 * not sampled. If it returns without having restarted, it has had an outage.
 */
#include "raft_env.h"
#include "internal.h"

#define LOSS_ONE	0x100000U	/* fixed-point value of 100 % */
#define LOSS_SAMPLES	256		/* weight of the moving average: about a minute */
/* A saturated link loses a few percent. The cap lets the report end soon after a repair. */
#define LOSS_REPORTED	(LOSS_ONE / 8)
#define LOSS_CLEARED	(LOSS_ONE / 12)
#define LOSS_CAP	(LOSS_ONE / 5)

/* A member flaps after this many outages, until it has had none for FLAP_NS. */
#define FLAP_OUTAGES	3
#define FLAP_NS		180000000000ULL

static void end_sample(struct raft_link_quality *q, bool lost)
{
	q->round = 0;
	q->loss -= q->loss / LOSS_SAMPLES;
	if (lost)
		q->loss = min(q->loss + LOSS_ONE / LOSS_SAMPLES, LOSS_CAP);
	if (q->loss >= LOSS_REPORTED)
		q->flags |= RAFT_LINK_LOSSY;
	else if (q->loss < LOSS_CLEARED)
		q->flags &= ~RAFT_LINK_LOSSY;
}

static void count_outages(struct raft_link_quality *q, u64 incarnation, u64 now)
{
	if (q->outages && now - q->returned_at >= FLAP_NS) {
		q->outages = 0;
		q->flags &= ~RAFT_LINK_FLAPPING;
	}
	if (q->silent && q->incarnation == incarnation) {
		q->returned_at = now;
		if (++q->outages >= FLAP_OUTAGES)
			q->flags |= RAFT_LINK_FLAPPING;
	}
	q->silent = false;
	q->incarnation = incarnation;
}

/* A periodic heartbeat that requires a reply is being sent to @p. */
void raft_link_quality_sent(struct raft *r, struct raft_peer *p)
{
	struct raft_link_quality *q = &p->quality;

	if (!raft_peer_responds(r, p)) {
		q->silent = true;
		q->round = 0;
		return;
	}
	count_outages(q, p->incarnation, r->now);
	if (q->round && r->now - q->sent_at >= r->cfg.election_timeout)
		end_sample(q, true);
	/* A snapshot transfer overflows the link's queue more often than entries do. */
	if (!q->round && p->state != RAFT_SNAPSHOT) {
		q->round = r->lead.round;
		q->sent_at = r->now;
	}
}

/* @p has answered @round. The reply may be late or a duplicate. */
void raft_link_quality_answered(struct raft_peer *p, u64 round)
{
	if (round && round == p->quality.round)
		end_sample(&p->quality, false);
}
