// SPDX-License-Identifier: GPL-2.0
/*
 * lease.c - the leader lease: a period in which no other leader can be elected (thesis 6.4.1).
 *
 * A follower that answers a heartbeat grants a vote lease: it refuses to vote for a stated time
 * (vote_lease.c). The leader counts that time from when it sent the heartbeat, on a clock that
 * includes suspend (the lease clock), and subtracts an allowance for clock drift. While it holds
 * vote leases from a majority, the leader can serve reads without a round of heartbeats
 * (read_index.c).
 */
#include "raft_env.h"
#include "internal.h"

#define MILLION		1000000U

/*
 * Return the end of the leader lease on the lease clock, or 0 if there is no lease. A leader has no
 * lease without CheckQuorum, before it has committed an entry of its term (pitfall 41),
 * or after it has sent TIMEOUT_NOW (pitfall 43).
 */
u64 raft_lease_until(const struct raft *r)
{
	if (r->role != RAFT_LEADER || !r->cfg.check_quorum || r->lead.lease_off ||
	    !raft_leader_confirmed(r))
		return 0;
	return raft_quorum_lease(r);
}

/*
 * Return how long the leader may rely on a vote lease of @vote_lease_ns. Nodes may have different
 * election timeouts, so use the shorter of that vote lease and the leader's own timeout, and
 * subtract the allowance for clock drift.
 */
u64 raft_lease_length(const struct raft *r, u64 vote_lease_ns)
{
	u64 ns = min(vote_lease_ns, r->cfg.election_timeout);

	/* Microseconds keep the product within 64 bits. */
	ns = div_u64(div_u64(ns, 1000) * (MILLION - r->cfg.lease_drift), MILLION);
	return ns * 1000;
}

/*
 * Record the vote lease that @p granted in its reply to heartbeat @round, if any. The lease is
 * counted from when the heartbeat was sent, not from when the reply arrived (pitfall 43).
 */
void raft_lease_renew(struct raft *r, struct raft_peer *p, u64 round,
		      u64 vote_lease_ns)
{
	u64 from;

	if (!vote_lease_ns || !round || round > r->lead.round ||
	    r->lead.round - round >= RAFT_ROUNDS)
		return;
	from = r->lead.round_sent[round % RAFT_ROUNDS];
	/* raft_resume() has cleared the send times of heartbeats sent before a suspend. */
	if (!from)
		return;
	p->heartbeat.lease_until = max(p->heartbeat.lease_until,
				       from + raft_lease_length(r, vote_lease_ns));
	p->heartbeat.lease_timeout = min(vote_lease_ns, r->cfg.election_timeout);
	if (vote_lease_ns < r->cfg.election_timeout)
		raft_heartbeat_reschedule(r);
}

/*
 * Tell the core, between steps, that the machine may have been suspended. @boot_now is the current
 * time on the lease clock.
 *
 * Most machines measure a suspend only in whole seconds, so assume the worst on both sides: a
 * leader gives up its lease, and a follower keeps its vote lease as if no time had passed.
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
