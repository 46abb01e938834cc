// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_lost.c - requesting a replacement for a damaged or missing snapshot.
 *
 * If only the snapshot is damaged, the log and the hard state are still valid, so the node keeps
 * voting and acknowledging entries. It needs a new snapshot from another node, however. There are
 * two cases:
 *
 * - The snapshot is damaged: the state machine's data is corrupt, but the core has its own metadata
 *   from the snapshot (image.c) and runs normally. Only a restarting state machine is blocked.
 * - The snapshot is lost: startup found no valid snapshot metadata that covers the log base, the
 *   last compacted index. The configuration and the tables that detect duplicate commands are
 *   unknown, so the node applies nothing and does not campaign, and reads wait.
 *
 * The node sets RAFT_MSG_WANTS in its heartbeat replies, with the index that a snapshot must cover.
 * The leader sends its snapshot (snapshot.c) alongside normal replication, and the node keeps its
 * log. If the leader's snapshot is too old, the leader asks its state machine for a new one
 * (raft_status.asked). If the leader's snapshot is damaged, it transfers leadership to a node with
 * an intact snapshot. If no node has one, the group waits until some state machine can supply one.
 *
 * A new node with a full log requests its first snapshot in the same way.
 */
#include "raft_env.h"
#include "internal.h"

/* Is the snapshot that covers the log base missing? No entry can be applied without it. */
bool raft_snapshot_lost(const struct raft *r)
{
	return r->log.base > r->snap.latest.index;
}

/* Does this node evict entries before it has applied them? */
bool raft_evicts_unapplied(const struct raft *r)
{
	return raft_snapshot_lost(r) || r->applied < r->log.evicted;
}

/* If the snapshot is damaged or lost, return the index that a replacement must cover, else 0. */
u64 raft_snapshot_wants(const struct raft *r)
{
	if (raft_snapshot_lost(r))
		return r->log.base;
	return r->snap.damaged ? r->snap.latest.index : 0;
}

/*
 * Return the index that a snapshot requested from the leader must cover, or 0 if none is needed.
 *
 * Besides replacing a bad snapshot, this rescues a new node whose log fills up before it has
 * applied any configuration. Without a configuration, the node cannot take a snapshot of its own to
 * free space.
 */
u64 raft_snapshot_needed(const struct raft *r)
{
	u64 from = raft_snapshot_wants(r);

	if (from || !r->disk.was_full || r->members.applied.n || r->snap.image.conf.n)
		return from;
	return r->applied;
}

/* Handle RAFT_EV_SNAPSHOT_DAMAGED. The event is ignored if @s is no longer current. */
void raft_snapshot_damaged(struct raft *r, const struct raft_snapshot *s)
{
	if (s->index != r->snap.latest.index || s->term != r->snap.latest.term ||
	    s->id != r->snap.latest.id || !s->index)
		return;
	r->snap.damaged = true;
	r->step.state_changed = true;
}

/* Record whether the heartbeat reply @m requests a snapshot. */
void raft_snapshot_note_wants(struct raft_peer *p, const struct raft_msg *m)
{
	p->wanted_index = m->flags & RAFT_MSG_WANTS ? m->wanted_index : 0;
}

/* Has @p requested a snapshot that this leader can send alongside normal replication? */
bool raft_snapshot_serves(const struct raft *r, const struct raft_peer *p)
{
	return p->wanted_index && p->wanted_index <= r->snap.latest.index &&
	       p->state != RAFT_SNAPSHOT;
}

/* Return the highest index for which any member requests a snapshot, or 0 if none does. */
u64 raft_snapshot_asked(const struct raft *r)
{
	const struct raft_peer *p;
	u64 asked = 0;

	raft_for_each_peer(r, p)
		if (p->member)
			asked = max(asked, p->wanted_index);
	return asked;
}

/* A leader with a damaged snapshot should hand over to a node with an intact one. */
bool raft_snapshot_unfit(const struct raft *r)
{
	return raft_snapshot_wants(r);
}
