// SPDX-License-Identifier: GPL-2.0
/*
 * predecessor.c - the next holder waits while the last holder reports that its program is stopping.
 *
 * lead_log_wait() assumes that a killed program is soon gone, but an unmount can take much longer.
 * The keeper there reports the lowest rank meanwhile: see lead_fit_stopping().  The wait for it has
 * a limit, so that a transfer remains a way out for a service that is stuck.
 */
#include "keeper.h"

#include <sys/param.h>

/*
 * Could @p be the last holder?  If the claim is unknown and the group has a state machine, assume
 * not: the state machine's fitness report could be mistaken for a keeper's.
 */
static bool may_have_held(const struct lead *l, const struct raft_ioc_peer *p)
{
	if (l->log.claim)
		return p->id == l->log.node && !l->log.released;
	return l->log.term && !(l->node.snap.st.snapshot_flags & RAFT_SNAPSHOT_STATE_MACHINE);
}

/*
 * Returns the node that reports that its unfenced program is still stopping, or 0.  Only the leader
 * learns the others' ranks, so a follower assumes that an unfit last holder is stopping.
 */
uint32_t lead_predecessor_stopping(const struct lead *l)
{
	uint32_t parts = l->log.claim ? l->log.claim_parts : l->log.traits.parts;
	const struct ctl_snapshot *snap = &l->node.snap;
	const struct raft_ioc_peer *p;

	if ((parts & (LEAD_PART_COMMAND | LEAD_PART_FENCE)) != LEAD_PART_COMMAND ||
	    !(l->features & RAFT_FEATURE_FIT_RANK))
		return 0;
	for (p = snap->peers; p < snap->peers + snap->st.n_peers; p++)
		if (p->id != snap->st.leader && may_have_held(l, p) && p->flags & RAFT_PEER_UNFIT &&
		    p->flags >> RAFT_PEER_RANK_SHIFT == LEAD_LAST)
			return p->id;
	return 0;
}

/* Every standby notes the report, because it may become the leader during the stop. */
void lead_predecessor_observe(struct lead *l)
{
	uint32_t node = lead_predecessor_stopping(l);

	if (!node)
		return;
	l->log.stopping_node = node;
	l->log.stopping_at = raft_clock_ns();
}

/*
 * Returns the node whose stop this leader should wait for, or 0.  If that node falls silent, its
 * report stays valid for one election timeout.  A new leader waits equally long for first contact.
 */
uint32_t lead_predecessor_awaited(const struct lead *l, const struct lead_turn *t)
{
	const struct raft_ioc_peer *p = ctl_peer(&l->node.snap, l->log.stopping_node);
	uint64_t age = raft_clock_ns() - MAX(l->log.stopping_at, t->here_at);

	if (p && may_have_held(l, p) && !(p->flags & (RAFT_PEER_FIT | RAFT_PEER_UNFIT)) &&
	    age < l->node.snap.st.election_timeout_ms * RAFT_NS_PER_MS)
		return p->id;
	return lead_predecessor_stopping(l);
}
