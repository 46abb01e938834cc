// SPDX-License-Identifier: GPL-2.0
/*
 * lease.c - for how long a leader knows that nobody else leads.
 *
 * A majority refuses votes to others for a time that begins, at the latest, when it answers
 * a heartbeat (vote_lease.c).  The leader counts from when it sent that heartbeat, on a clock
 * that counts suspend, less what clocks may differ.  Within that time it answers reads
 * without a round of heartbeats (read_index.c).
 *
 * Owns raft_peer.lease_until.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

#define MILLION		1000000U

/**
 * raft_lease_until() - when does the lease of this leader end?
 * @r: the core
 *
 * Return: ns on the clock of leases, 0 if it has none: not a leader, one that has not
 * committed in its term (trap 41), has told somebody to campaign (trap 43), or
 * whose group does not refuse votes.
 */
u64 raft_lease_until(const struct raft *r)
{
	if (r->role != RAFT_LEADER || !r->cfg.check_quorum || r->lead.lease_off ||
	    !raft_leader_confirmed(r))
		return 0;
	return raft_quorum_lease(r);
}

/**
 * raft_lease_length() - for how long can a leader rely on a promise?
 * @r: the core
 * @vote_lease_ns: ns for which a voter says that it refuses votes
 *
 * The shorter of both time-outs counts, for they may differ, less what clocks may.
 *
 * Return: ns.
 */
u64 raft_lease_length(const struct raft *r, u64 vote_lease_ns)
{
	u64 ns = min(vote_lease_ns, r->cfg.election_timeout);

	/* Microseconds keep the product within 64 bits. */
	ns = div_u64(div_u64(ns, 1000) * (MILLION - r->cfg.lease_drift), MILLION);
	return ns * 1000;
}

/**
 * raft_lease_renew() - a voter has answered a heartbeat
 * @r: the core, a leader
 * @p: the voter
 * @round: the heartbeat
 * @vote_lease_ns: ns for which it refuses votes since it got that, 0: it does not
 *
 * The lease begins when the heartbeat left, not when the answer came (trap 43).
 */
void raft_lease_renew(struct raft *r, struct raft_peer *p, u64 round,
		      u64 vote_lease_ns)
{
	u64 from;

	if (!vote_lease_ns || !round || round > r->lead.round ||
	    r->lead.round - round >= RAFT_ROUNDS)
		return;
	from = r->lead.round_sent[round % RAFT_ROUNDS];
	/* It left before a sleep. */
	if (!from)
		return;
	p->heartbeat.lease_until = max(p->heartbeat.lease_until,
				       from + raft_lease_length(r, vote_lease_ns));
}

/**
 * raft_resume() - the machine may have slept since the last step
 * @r: the core
 * @boot_now: ns on the clock of leases
 *
 * Most machines measure a sleep in whole seconds.  So a lease ends here, and a promise goes on as
 * if no time had passed.
 *
 * Context: between steps.
 */
void raft_resume(struct raft *r, u64 boot_now)
{
	struct raft_peer *p;

	raft_for_each_peer(r, p) {
		p->heartbeat.lease_until = 0;
		p->heartbeat.streak = 0;
	}
	memset(r->lead.round_sent, 0, sizeof(r->lead.round_sent));
	raft_vote_lease_resume(r, boot_now);
}
