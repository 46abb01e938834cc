// SPDX-License-Identifier: GPL-2.0
/*
 * contact.c - notices that this node was cut off from the group, which counts as a fault.
 *
 * A partition often leaves the carrier up, so link.c does not see it.  Transfers and elections also
 * end a lease or leave a node without a leader, but must not make a healthy node pause.
 */
#include "keeper.h"

/* An election is normally over within this many election timeouts. */
#define ELECTION_TIMEOUTS	3

/*
 * Record whether the lease has expired, which suggests a partition.  Ignore an expiry after a
 * leadership transfer began, because even a failed transfer gives up the lease.  Call this after
 * lead_look(), on the node that runs the service.
 */
void lead_contact_observe_lease(struct lead *l)
{
	const struct raft_ioc_status *st = &l->node.snap.st;
	struct lead_contact *c = &l->contact;

	if (lead_leased(&l->node))
		*c = (struct lead_contact) { .leader_term = st->term };
	c->transferring |= st->transferring;
	if (st->term == l->node.lease->term && !st->lease_left_ns && !c->transferring)
		c->lease_expired = lead_clock() >= l->node.lease->until;
}

/* Detect a partition.  Call on a standby after lead_look(). */
void lead_contact_observe_leader(struct lead *l)
{
	const struct raft_ioc_status *st = &l->node.snap.st;
	uint64_t election = ELECTION_TIMEOUTS * st->election_timeout_ms * RAFT_NS_PER_MS;
	struct lead_contact *c = &l->contact;
	uint64_t now = lead_clock();

	if (!st->leader || (c->lease_expired && st->leader == st->node_id && !st->lease_left_ns)) {
		c->leaderless_since = c->leaderless_since ?: now;
		c->cut_off = c->lease_expired || now - c->leaderless_since > election;
		return;
	}
	/*
	 * If the leader reappears in the same term, no election took place.  So this node must have
	 * been cut off while it knew no leader.
	 */
	c->cut_off = c->lease_expired || (c->leaderless_since && st->term == c->leader_term);
	c->lease_expired = false;
	c->leaderless_since = 0;
	c->leader_term = st->term;
}
