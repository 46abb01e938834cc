// SPDX-License-Identifier: GPL-2.0
/*
 * restarts.c - notices that a member has restarted, and so may have forgotten its vote lease.
 *
 * The short failover wait relies on the voters' vote leases.  A module of 0.10 drops its vote lease
 * when it starts with --fresh or --lost-nothing, and the other nodes can tell neither its version
 * nor its options.  But each start has a new incarnation, which they do see.
 */
#include "keeper.h"

/* Call on a standby after lead_look(). */
void lead_restarts_observe(struct lead *l)
{
	const struct ctl_snapshot *snap = &l->node.snap;
	const struct raft_ioc_peer *p;
	uint64_t digest = 0;

	for (p = snap->peers; p < snap->peers + snap->st.n_peers; p++)
		digest += p->id + p->incarnation;
	if (digest != l->restarts.digest)
		l->restarts = (struct lead_restarts) { digest, raft_clock_ns() };
}

/* On the leader: is it certain that no member has restarted within @ms before the election? */
bool lead_restarts_are_ruled_out(const struct lead *l, uint32_t ms)
{
	const struct ctl_snapshot *snap = &l->node.snap;
	const struct raft_ioc_peer *p;

	if (l->restarts.changed_at + ms * RAFT_NS_PER_MS > l->log.superseded_at)
		return false;
	/* The first leader after the claim has heard every voter that ended the holder's term. */
	if (snap->st.term == l->log.term + 1)
		return true;
	for (p = snap->peers; p < snap->peers + snap->st.n_peers; p++)
		if (p->id != l->log.node && !p->match)
			return false;
	return true;
}
