// SPDX-License-Identifier: GPL-2.0
/*
 * vote_lease.c - a follower's guarantee not to help elect another leader for a time.
 *
 * With CheckQuorum, a node that hears from a leader refuses to vote for one election timeout
 * (thesis 4.2.3). This promise is the node's vote lease. The node reports it in its heartbeat
 * replies, and the leader builds its own lease on it (lease.c). A vote lease must therefore survive
 * a new term, a change of role or settings, and a restart. It is measured on the lease clock, which
 * includes suspend and is never adjusted, and its maximum length is stored in the hard state.
 *
 * Only the leader can override a vote lease, by transferring leadership. In doing so, the leader
 * gives up its own lease for the rest of the term (transfer.c).
 */
#include "raft_env.h"
#include "internal.h"

#define KEPT_NS		(RAFT_VOTE_LEASE_KEPT_MS * 1000000ULL)

/*
 * May this node vote without readmission, although its stored vote lease is lost? Readmission makes
 * the leader drop that vote lease (data_loss.c).
 */
static bool may_have_forgotten(const struct raft *r, const struct raft_hard_state *hs)
{
	return !r->cfg.unproven && (hs->reach >= RAFT_REACH_NEW || !hs->term);
}

/* At startup, assume that a vote lease of maximum length was granted just before the restart. */
void raft_vote_lease_start(struct raft *r, const struct raft_hard_state *hs)
{
	u64 ns = r->cfg.check_quorum ? r->cfg.election_timeout : 0;

	r->disk.hs.promise = hs->promise;
	/* A new log has never answered a leader, so no leader relies on an earlier timeout. */
	if (hs->reach == RAFT_REACH_NEW)
		r->disk.hs.promise = 0;
	if (r->cfg.withhold && may_have_forgotten(r, hs))
		r->disk.hs.promise = max(r->disk.hs.promise, KEPT_NS);
	ns = r->cfg.fresh ? min(r->disk.hs.promise, KEPT_NS) : max(ns, r->disk.hs.promise);
	if (r->cfg.withhold)
		r->election.vote_lease_until = r->cfg.withhold + ns;
}

/* Start or extend the vote lease, after a leader's message that is not duplicate or stale. */
void raft_vote_lease_grant(struct raft *r)
{
	if (r->cfg.check_quorum)
		r->election.vote_lease_until = max(r->election.vote_lease_until,
						   r->boot_now + r->cfg.election_timeout);
}

/*
 * After a suspend, extend an active vote lease by the time since the last step. @boot_now is the
 * current time on the lease clock.
 */
void raft_vote_lease_resume(struct raft *r, u64 boot_now)
{
	if (boot_now <= r->boot_now)
		return;
	if (r->boot_now && raft_vote_lease_active(r))
		r->election.vote_lease_until += boot_now - r->boot_now;
	r->boot_now = boot_now;
}

/* Must this node still refuse to vote? */
bool raft_vote_lease_active(const struct raft *r)
{
	return r->boot_now < r->election.vote_lease_until;
}

/*
 * Return the vote lease length to store in the hard state. The length must be durable before such a
 * lease is reported to a leader. If the election timeout was lowered, the old length stays stored
 * for as long as the running lease would outlast a new one.
 */
u64 raft_vote_lease_longest(const struct raft *r)
{
	u64 next = r->cfg.check_quorum ? r->cfg.election_timeout : 0;

	return r->election.vote_lease_until > r->boot_now + next ? max(next, r->disk.hs.promise) :
						     next;
}
