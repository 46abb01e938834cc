// SPDX-License-Identifier: GPL-2.0
/*
 * peer.c - the table of nodes that this node exchanges messages with.
 *
 * The table is the array raft.peers, whose elements are called slots. Every member has a slot. The
 * remaining slots hold non-members, such as removed nodes, or leaders and candidates from a newer
 * configuration. Slots never move, so a pointer to a slot stays valid throughout a step.
 */
#include "raft_env.h"
#include "internal.h"

/* Return the slot of node @id, or NULL if it has none. */
struct raft_peer *raft_peer_find(struct raft *r, u32 id)
{
	struct raft_peer *p;

	raft_for_each_peer(r, p)
		if (p->id == id)
			return p;
	return NULL;
}

/* Return the slot of node @id, or NULL if the node is not in the current configuration. */
struct raft_peer *raft_peer_member(struct raft *r, u32 id)
{
	struct raft_peer *p = raft_peer_find(r, id);

	return p && p->member ? p : NULL;
}

/* Pick an unused slot, or else the slot of the non-member that has been silent the longest. */
static struct raft_peer *slot_for(struct raft *r)
{
	struct raft_peer *p, *best = NULL;

	if (r->n_slots < RAFT_MAX_PEERS)
		return &r->peers[r->n_slots++];
	raft_for_each_peer(r, p) {
		if (p->member || p->joint.pending || p == r->self)
			continue;
		if (!best || p->last_heard < best->last_heard)
			best = p;
	}
	return best;
}

/*
 * Find or create the slot of node @id, which must not be 0. This cannot fail: the members, the
 * voters that a pending change will add, and this node occupy at most RAFT_MAX_NODES + 1 slots, and
 * the other slots can be reused.
 */
struct raft_peer *raft_peer_get(struct raft *r, u32 id)
{
	struct raft_peer *p = raft_peer_find(r, id);

	if (p)
		return p;
	p = slot_for(r);
	/* The slot's previous node may have left a ring of unacknowledged APPENDs. Free it. */
	raft_progress_probe(r, p, 0);
	memset(p, 0, sizeof(*p));
	p->id = id;
	p->next = r->log.last + 1;
	return p;
}

/* Is @p a voter? In a joint configuration, the voters of both C_old and C_new count (Raft 6). */
bool raft_peer_votes(const struct raft_peer *p)
{
	return p->member &&
	       (p->flags & RAFT_MEMBER_OLD ||
		!(p->flags & (RAFT_MEMBER_LEARNER | RAFT_MEMBER_GONE)));
}

/* Was @p heard within the last election timeout? Duplicate and stale messages do not count. */
bool raft_peer_heard(const struct raft *r, const struct raft_peer *p)
{
	return p->last_heard && r->now - p->last_heard < r->cfg.election_timeout;
}

/*
 * Can this leader expect acknowledgments from @p? Being heard is not enough: a node that receives
 * nothing still asks for votes, and a node that has lost its log replies but does not count.
 */
bool raft_peer_responds(const struct raft *r, const struct raft_peer *p)
{
	if (p == r->self)
		return true;
	return p->last_reply && r->now - p->last_reply < r->cfg.election_timeout &&
	       !p->loss.reported;
}

/*
 * Does the leader send heartbeats and entries to @p? It replicates to all other members, and for a
 * while to removed nodes, which would otherwise never learn of their removal.
 */
bool raft_peer_is_replicated_to(const struct raft *r, const struct raft_peer *p)
{
	return p != r->self && !p->joint.pending &&
	       (p->member || r->now < p->leave.until);
}
