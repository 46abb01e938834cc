// SPDX-License-Identifier: GPL-2.0
/*
 * vote_lease.c - a follower promises its leader to help nobody else to lead.
 *
 * With CheckQuorum a node that hears a leader refuses votes for an election timeout
 * (thesis 4.2.3).  Its answers to heartbeats say so, and leases are made of them
 * (lease.c).  So a promise must outlast all that may happen to the node: a newer term,
 * another role, other settings, a restart.  It is counted on the clock of leases, and
 * the hard state says how long one can be.
 *
 * Only the leader can end it: it tells a node to campaign, and has no lease in its term
 * from then on (transfer.c).
 *
 * Owns raft.loyal_until.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_vote_lease_start() - what an earlier boot promised holds
 * @r: the core
 * @hs: what was on disk
 *
 * Context: as raft_start().
 */
void raft_vote_lease_start(struct raft *r, const struct raft_hard_state *hs)
{
	u64 ns = r->cfg.check_quorum ? r->cfg.election_timeout : 0;

	r->disk.hs.promise = hs->promise;
	ns = max(ns, hs->promise);
	if (r->cfg.withhold)
		r->election.vote_lease_until = r->cfg.withhold + ns;
}

/**
 * raft_vote_lease_grant() - the leader was heard: nobody else gets a vote for a while
 * @r: the core
 */
void raft_vote_lease_grant(struct raft *r)
{
	if (r->cfg.check_quorum)
		r->election.vote_lease_until = max(r->election.vote_lease_until,
						   r->boot_now + r->cfg.election_timeout);
}

/**
 * raft_vote_lease_resume() - the time since the last step does not count for a promise
 * @r: the core
 * @boot_now: ns on the clock of leases
 */
void raft_vote_lease_resume(struct raft *r, u64 boot_now)
{
	if (boot_now <= r->boot_now)
		return;
	if (r->boot_now && raft_vote_lease_active(r))
		r->election.vote_lease_until += boot_now - r->boot_now;
	r->boot_now = boot_now;
}

/**
 * raft_vote_lease_active() - has this node promised a leader to help nobody else?
 * @r: the core
 *
 * Return: true if so.
 */
bool raft_vote_lease_active(const struct raft *r)
{
	return r->boot_now < r->election.vote_lease_until;
}

/**
 * raft_vote_lease_longest() - for how long may votes be refused, from now on?
 * @r: the core
 *
 * What the hard state says before a promise of that length is told to anybody.  One
 * that was given with a longer time-out is there already, and stays until it is over.
 *
 * Return: ns.
 */
u64 raft_vote_lease_longest(const struct raft *r)
{
	u64 next = r->cfg.check_quorum ? r->cfg.election_timeout : 0;

	return r->election.vote_lease_until > r->boot_now + next ? max(next, r->disk.hs.promise) :
						     next;
}
