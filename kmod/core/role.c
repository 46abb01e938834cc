// SPDX-License-Identifier: GPL-2.0
/*
 * role.c - role, term, vote and leader of this node, and its random election time-out.
 *
 * All changes of them go through here, but two: election.c makes a candidate,
 * leader.c a leader.  Never calls the files that ask something of a leader.  It
 * notes the change in raft.new_leader, and raft_step() tells them.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/* splitmix64: the event brings the entropy, this only stretches it. */
static u32 next_random(struct raft *r)
{
	u64 z = (r->random += 0x9e3779b97f4a7c15ULL);

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return (u32)(z >> 32);
}

/**
 * raft_reset_election_timer() - draw a new election deadline
 * @r: the core
 *
 * From [T, 2T), T the election timeout (Raft 5.2, 9.3); later if this node stands back.
 */
void raft_reset_election_timer(struct raft *r)
{
	u64 us = div_u64(r->cfg.election_timeout, 1000);
	u64 jitter = ((u64)next_random(r) * (us & U32_MAX) >> 32) * 1000;

	r->election.deadline = max(r->now, r->election.stall.until) + r->cfg.election_timeout +
			       jitter;
}

/**
 * raft_clear_votes() - a ballot begins, or ends
 * @r: the core
 *
 * A tally must not leak into the next ballot (trap 32).
 */
void raft_clear_votes(struct raft *r)
{
	struct raft_peer *p;

	raft_for_each_peer(r, p)
		p->vote = 0;
	r->election.trial_term = 0;
}

/**
 * raft_set_term() - another term, or a vote in this one
 * @r: the core
 * @term: the term
 * @vote: node that is voted for, 0 if none
 */
void raft_set_term(struct raft *r, u64 term, u32 vote)
{
	if (term != r->term) {
		r->follower.verified = 0;
		raft_reorder_drop(r);
	}
	r->term = term;
	r->vote = vote;
	r->step.state_changed = true;
}

/**
 * raft_set_leader() - who leads in the current term?
 * @r: the core
 * @leader: node id, 0 if that is not known
 */
void raft_set_leader(struct raft *r, u32 leader)
{
	struct raft_new_leader *new = &r->step.new_leader;

	if (r->leader == leader)
		return;
	r->leader = leader;
	r->step.state_changed = true;
	new->changed = true;
	if (leader) {
		new->id = leader;
		new->term = r->term;
	}
}

/**
 * raft_become_follower() - step down, or learn of a newer term (Raft 5.1)
 * @r: the core
 * @term: at least the current term; the vote is kept within a term (trap 5)
 * @leader: its leader, 0 if not known
 *
 * A follower that merely learns of a term keeps its timer; one that steps down
 * starts it (trap 35).
 */
void raft_become_follower(struct raft *r, u64 term, u32 leader)
{
	if (r->role != RAFT_FOLLOWER) {
		r->role = RAFT_FOLLOWER;
		r->step.state_changed = true;
		raft_reset_election_timer(r);
		memset(&r->lead.transfer, 0, sizeof(r->lead.transfer));
		raft_pending_voters_clear(r);
		raft_clear_votes(r);
	}
	if (term > r->term)
		raft_set_term(r, term, 0);
	raft_set_leader(r, leader);
}

/**
 * raft_leader_seen() - a message of the leader of the current term came
 * @r: the core
 * @leader: its id
 * @fresh: not a copy or a late one: only that proves that it lives (trap 36)
 *
 * A candidate of the same term falls back (Raft 5.2, trap 37).
 */
void raft_leader_seen(struct raft *r, u32 leader, bool fresh)
{
	if (fresh) {
		if (r->role != RAFT_FOLLOWER)
			raft_become_follower(r, r->term, leader);
		raft_vote_lease_grant(r);
		raft_reset_election_timer(r);
	}
	if (r->role == RAFT_FOLLOWER)
		raft_set_leader(r, leader);
}

/**
 * raft_fail() - fail-stop: answer nobody any more, keep the data
 * @r: the core
 * @why: the reason
 * @error: errno with RAFT_FAIL_DISK, else 0
 */
void raft_fail(struct raft *r, enum raft_fail why, int error)
{
	r->failed = why;
	r->error = error;
	r->role = RAFT_FOLLOWER;
	r->leader = 0;
	r->step.state_changed = true;
	r->outbox.n_held = 0;
	r->up->n_msgs = 0;
}
