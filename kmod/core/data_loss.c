// SPDX-License-Identifier: GPL-2.0
/*
 * data_loss.c - a node that may have lost its log (trap 27), or a part of it.
 *
 * A new store belongs to a node that never ran, or to one that lost its term, its votes
 * and what it acknowledged.  The node cannot know which.  So it stores nothing,
 * confirms nothing, and votes for no node that has entries.  It may only help to elect
 * a first leader, among logs that are all empty (NEW), until it hears that something is
 * committed (LOST).  Without an initial configuration it is LOST from the start: other
 * nodes may know its id as that of a voter, and not know yet that it was removed.
 *
 * A node is let in again by either proof that the leader knows of its loss:
 *   - It voted for the leader of this term with this store, and the log of that leader
 *     begins in this term.  So the group is as new as the store.
 *   - The leader has committed an entry that it appended after it had heard of this
 *     boot, and without counting this node.  The leader tells its commit index, and the
 *     node counts as having all up to there (raft_election_log_suffices()).
 *
 * A log that is damaged in the middle ends before the damage.  Recovery knows how far
 * it went, and hands that over as the reach of the hard state.  The reach is durable
 * before anything is written over the damaged part (format/disk.c).  The node
 * acknowledged the whole log, so it counts as having the whole: until its log has come
 * as far again, it neither leads nor votes for a node that has less.  If no majority is
 * whole, and the whole nodes have less, the group waits (Alagappan et al., FAST 2018,
 * 3.3).  A leader may rightly have other entries in place of the lost ones.  Its log
 * ends in its own term, which is above all that was lost.
 *
 * A store whose term and vote are illegible has a log, and does not know its votes.  It
 * is LOST, too, with what is left of its log.  The same proofs are enough: the entry
 * that proves it is above all that was ever acknowledged, and no node that got a
 * forgotten vote can win after it.
 *
 * Owns raft.reach.  election.c decides about votes.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_data_loss_unproven() - is this a node that may have lost its log, and not let in?
 * @r: the core
 *
 * Return: true if so.
 */
bool raft_data_loss_unproven(const struct raft *r)
{
	return r->reach >= RAFT_REACH_NEW;
}

/* Is a log as good as what this node, let in, counts as having? */
static bool log_reaches(const struct raft *r, u64 last, u64 last_term)
{
	return last_term != r->reach_term ? last_term > r->reach_term :
					    last >= r->reach;
}

/**
 * raft_data_loss_log_suffices() - has a log all that this node counts as having?
 * @r: the core
 * @last: last index of that log
 * @last_term: its last term
 *
 * Before it is let in, only an empty log is as good as its own.
 *
 * Return: true if so.
 */
bool raft_data_loss_log_suffices(const struct raft *r, u64 last, u64 last_term)
{
	if (raft_data_loss_unproven(r))
		return r->reach == RAFT_REACH_NEW && !last;
	return log_reaches(r, last, last_term);
}

/**
 * raft_data_loss_recovering() - does this node itself lack what it counts as having?
 * @r: the core
 *
 * Return: true if so: it must not lead.
 */
bool raft_data_loss_recovering(const struct raft *r)
{
	if (raft_data_loss_unproven(r))
		return r->reach != RAFT_REACH_NEW || r->log.last;
	return !log_reaches(r, r->log.last, raft_log_term(&r->log, r->log.last));
}

/**
 * raft_data_loss_start() - what the store says of it
 * @r: the core; its log is loaded, its configuration is in force
 * @hs: what was on disk
 *
 * Context: as raft_start().
 */
void raft_data_loss_start(struct raft *r, const struct raft_hard_state *hs)
{
	r->reach = hs->reach;
	r->reach_term = hs->reach_term;
	r->disk.hs.reach = hs->reach;
	if (!r->cfg.unproven) {
		/* The operator knows better. */
		if (raft_data_loss_unproven(r))
			r->reach = 0;
		return;
	}
	if (!r->log.last && !r->self->member &&
	    (!r->reach || raft_data_loss_unproven(r))) {
		r->reach = RAFT_REACH_LOST;
		r->reach_term = 0;
		return;
	}
	if (!hs->term && !hs->vote && !hs->reach && !r->log.last &&
	    r->self->member)
		r->reach = RAFT_REACH_NEW;
}

/**
 * raft_data_loss_ruled_out() - the group is as new as the log of this node
 * @r: the core, elected from an empty log, or a follower of such a leader
 */
void raft_data_loss_ruled_out(struct raft *r)
{
	if (!raft_data_loss_unproven(r))
		return;
	r->reach = 0;
	r->reach_term = 0;
	r->step.state_changed = true;
}

/**
 * raft_data_loss_detect() - does a message say that the group is older than the store?
 * @r: the core
 * @m: a message that speaks of its sender's commit index
 */
void raft_data_loss_detect(struct raft *r, const struct raft_msg *m)
{
	if (r->reach != RAFT_REACH_NEW || !m->commit)
		return;
	/* Whom this store elected began with an empty log: the group is as new. */
	if (r->vote == m->from && r->term == m->term)
		return;
	r->reach = RAFT_REACH_LOST;
	r->step.state_changed = true;
	if (r->role != RAFT_FOLLOWER)
		raft_become_follower(r, r->term, 0);
}

/* This store voted for the leader, which began with an empty log. */
static bool founded_group(const struct raft *r, const struct raft_msg *m)
{
	return r->reach == RAFT_REACH_NEW && r->vote == m->from && !m->prev_index &&
	       m->n_entries && m->entries[0].term == m->term;
}

/**
 * raft_data_loss_accept() - may this node take what a leader sends?
 * @r: the core, a follower of m->from in m->term
 * @m: an APPEND that is plausible
 *
 * A node with an empty log meets old configurations on its way through the log, and may be
 * the majority of one.  Its reach keeps it from leading by that.  If the operator says that it
 * lost nothing, that holds only as far as the leader knows its own commit index.
 *
 * Return: false if it must be refused.
 */
bool raft_data_loss_accept(struct raft *r, const struct raft_msg *m)
{
	if (!raft_data_loss_unproven(r)) {
		if (r->log.last || m->commit <= r->reach ||
		    m->commit_term < r->reach_term)
			return true;
		r->reach = m->commit;
		r->reach_term = m->commit_term;
		return true;
	}
	if (founded_group(r, m)) {
		raft_data_loss_ruled_out(r);
		return true;
	}
	if (!(m->flags & RAFT_MSG_LOST) || m->to_inc != r->cfg.incarnation)
		return false;
	r->reach = m->commit;
	r->reach_term = m->commit_term;
	r->step.state_changed = true;
	return true;
}

/**
 * raft_data_loss_reported() - a member says that it may have lost its log
 * @r: the core, a leader
 * @p: the member
 * @again: it is time to send it something: once a heartbeat is enough
 *
 * An entry for it, once for each of its boots, and the log from the start.  The
 * room of a no-op is left for the term that follows.
 */
void raft_data_loss_reported(struct raft *r, struct raft_peer *p, bool again)
{
	struct raft_entry noop = { .type = RAFT_ENTRY_NOOP, .term = r->term };

	p->loss.reported = true;
	/* Its promise not to vote was in that log. */
	p->heartbeat.lease_until = 0;
	if (!p->loss.noop_index && r->step.log_room >= 2 * raft_entry_disk_bytes(0) &&
	    raft_append_local(r, &noop))
		p->loss.noop_index = r->log.last;
	if (again)
		raft_progress_probe(r, p, 1);
}

/**
 * raft_data_loss_may_readmit() - may a member that lost its log be let in?
 * @r: the core, a leader
 * @p: the member
 *
 * Return: true if an APPEND may say so.
 */
bool raft_data_loss_may_readmit(const struct raft *r, const struct raft_peer *p)
{
	return p->loss.noop_index && r->commit >= p->loss.noop_index;
}

/**
 * raft_data_loss_committed() - tell nodes that wait for an entry that it is committed now
 * @r: the core, a leader
 * @before: the commit index before
 */
void raft_data_loss_committed(struct raft *r, u64 before)
{
	struct raft_peer *p;

	raft_for_each_peer(r, p)
		if (p->loss.reported && p->loss.noop_index > before &&
		    p->loss.noop_index <= r->commit)
			raft_progress_probe(r, p, 1);
}
