// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_lost.c - this node lacks a snapshot: it is damaged, gone, or cannot be taken.
 *
 * A disk may damage the snapshot that the log begins with.  The rest of the log is
 * good, and so are the promises of the node: it votes and confirms entries as before.
 * But another node must give it what only the snapshot had:
 *
 *   its content  the bytes of the state machine.  The core has the image, and goes on.
 *                A state machine that starts anew has nothing to start from
 *   all of it    a boot found no image that reaches to the log: LOST.  Sessions and
 *                configuration are not known, so nothing is applied, the node does not
 *                lead, and readers wait
 *
 * Each answer to a heartbeat says from which index on a snapshot is of use (WANTS).
 * The leader sends its own one beside the entries, as to a node that lags (snapshot.c),
 * and the log of the node is not cut.  If the snapshot of the leader is older, its
 * state machine is asked for another one (raft_status.asked).  A leader whose own one
 * is damaged hands over to a node with a whole one.  If no node has one, all wait for a
 * state machine that can give one: nothing is made up.
 *
 * A new node with a full log asks for its first snapshot in the same way.
 *
 * Owns raft.snap_bad and raft_peer.wants.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_snapshot_lost() - does the log begin after a snapshot that is lost?
 * @r: the core
 *
 * Return: true if so: nothing can be applied.
 */
bool raft_snapshot_lost(const struct raft *r)
{
	return r->log.base > r->snap.latest.index;
}

/**
 * raft_snapshot_wants() - does this node want a snapshot in place of a damaged one?
 * @r: the core
 *
 * Return: lowest last index of one that is of use, 0: it wants none.
 */
u64 raft_snapshot_wants(const struct raft *r)
{
	if (raft_snapshot_lost(r))
		return r->log.base;
	return r->snap.damaged ? r->snap.latest.index : 0;
}

/**
 * raft_snapshot_needed() - which snapshot does this node ask the leader for?
 * @r: the core
 *
 * One in place of a damaged one, or its first one.  A new node knows no configuration before it
 * has applied one, and can take no snapshot.  If its log is full by then, it cannot make room.
 *
 * Return: lowest last index of one that is of use, 0: it asks for none.
 */
u64 raft_snapshot_needed(const struct raft *r)
{
	u64 from = raft_snapshot_wants(r);

	if (from || !r->disk.was_full || r->members.applied.n || r->snap.image.conf.n)
		return from;
	return r->applied;
}

/**
 * raft_snapshot_damaged() - a RAFT_EV_SNAPSHOT_DAMAGED
 * @r: the core
 * @s: which; nothing happens if another one is current by now
 */
void raft_snapshot_damaged(struct raft *r, const struct raft_snapshot *s)
{
	if (s->index != r->snap.latest.index || s->term != r->snap.latest.term ||
	    s->id != r->snap.latest.id || !s->index)
		return;
	r->snap.damaged = true;
	r->step.state_changed = true;
}

/**
 * raft_snapshot_note_wants() - a peer says whether it wants a snapshot
 * @p: the peer
 * @m: a HEARTBEAT_RESP of it
 */
void raft_snapshot_note_wants(struct raft_peer *p, const struct raft_msg *m)
{
	p->wanted_index = m->flags & RAFT_MSG_WANTS ? m->wanted_index : 0;
}

/**
 * raft_snapshot_serves() - is a peer sent a snapshot beside its entries?
 * @r: the core, a leader
 * @p: the peer
 *
 * Return: true if so.
 */
bool raft_snapshot_serves(const struct raft *r, const struct raft_peer *p)
{
	return p->wanted_index && p->wanted_index <= r->snap.latest.index &&
	       p->state != RAFT_SNAPSHOT;
}

/**
 * raft_snapshot_asked() - from where on do peers want a snapshot?
 * @r: the core, a leader
 *
 * Return: the highest index that one of them wants it from, 0: none wants one.
 */
u64 raft_snapshot_asked(const struct raft *r)
{
	const struct raft_peer *p;
	u64 asked = 0;

	raft_for_each_peer(r, p)
		if (p->member)
			asked = max(asked, p->wanted_index);
	return asked;
}

/**
 * raft_snapshot_unfit() - should a node with a whole snapshot lead instead?
 * @r: the core, a leader
 *
 * Only after all members that are heard have told about their snapshots.
 *
 * Return: true if so.
 */
bool raft_snapshot_unfit(const struct raft *r)
{
	return raft_snapshot_wants(r);
}
