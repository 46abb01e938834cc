// SPDX-License-Identifier: GPL-2.0
/*
 * pending_voters.c - a joint configuration waits for the voters that it adds.
 *
 * A node with an empty log does not vote, and confirms no entry, until a leader has let it in
 * (data_loss.c).  If the joint configuration were in the log before that, its new half might have
 * no majority that votes.  Then the leader could not commit it, and after its death no node could
 * be elected.  So the leader first sends heartbeats to the newcomers, lets them in, and then
 * appends the configuration.  Until then they are no members and get no entries, and the group
 * works on as it is.
 *
 * All of them must answer, not just a majority.  Otherwise the next change could leave half of the
 * votes to the missing ones, and no other node could let them in.  Only the leader knows of a
 * change that waits, and the change ends with it.
 *
 * Owns raft.newcomers, and newcomer and trusted of raft_peer.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/* Election time-outs after which missing newcomers are given up. */
#define PENDING_TIMEOUTS	50

static bool will_vote(const struct raft_member *m)
{
	return !(m->flags & (RAFT_MEMBER_LEARNER | RAFT_MEMBER_GONE));
}

static bool voter_ready(const struct raft *r, u32 id)
{
	const struct raft_peer *p;

	raft_for_each_peer(r, p)
		if (p->id == id)
			return p == r->self || p->joint.ready;
	return false;
}

static bool gains_vote(const struct raft_member *m)
{
	return will_vote(m) && !(m->flags & RAFT_MEMBER_OLD);
}

/* The first node that is to vote, does not yet, and was not let in; 0: none. */
static u32 missing_voter(const struct raft *r, const struct raft_membership *c)
{
	u32 i;

	for (i = 0; i < c->n; i++)
		if (gains_vote(&c->m[i]) && !voter_ready(r, c->m[i].id))
			return c->m[i].id;
	return 0;
}

/**
 * raft_pending_voters_await() - must a joint configuration wait for the voters that it adds?
 * @r: the core, a leader
 * @w: the configuration, and the request that it comes from
 *
 * Return: false if it can be appended at once.
 */
bool raft_pending_voters_await(struct raft *r, const struct raft_pending_voters *w)
{
	struct raft_peer *p;
	u32 i;

	/* Each node may have got a new disk since its last answer. */
	raft_for_each_peer(r, p)
		p->joint.ready = false;
	if (!missing_voter(r, &w->conf))
		return false;
	r->members.pending = *w;
	r->members.pending.since = r->now;
	r->members.pending.round = r->lead.round;
	for (i = 0; i < w->conf.n; i++) {
		if (!will_vote(&w->conf.m[i]) ||
		    raft_peer_member(r, w->conf.m[i].id))
			continue;
		p = raft_peer_get(r, w->conf.m[i].id);
		p->joint.pending = true;
		raft_progress_reset(r, p, 1);
	}
	r->up->flags |= RAFT_UP_CONFIG;
	r->step.state_changed = true;
	raft_heartbeat_broadcast(r);
	return true;
}

/**
 * raft_pending_voters_heard() - a peer answers as one that is let in
 * @r: the core, a leader
 * @p: the peer; still marked as lost if this is its first such answer
 * @m: the answer, fresh and no refusal
 *
 * Only an answer to a heartbeat that left after the change began counts.  Another one may be late,
 * and of a log that is gone.  Bare entries count only for a node that is to be a witness.  A node
 * that was just let in is asked at once, so that the change need not wait for the next heartbeat.
 */
void raft_pending_voters_heard(struct raft *r, struct raft_peer *p, const struct raft_msg *m)
{
	const struct raft_pending_voters *w = &r->members.pending;
	const struct raft_member *to_be = raft_member_of(&w->conf, p->id);

	if (!to_be)
		return;
	if (m->flags & RAFT_MSG_BARE && !(to_be->flags & RAFT_MEMBER_WITNESS))
		p->joint.ready = false;
	else if (m->type == RAFT_MSG_HEARTBEAT_RESP && m->round > w->round)
		p->joint.ready = true;
	else if (p->loss.reported)
		raft_heartbeat_broadcast(r);
}

/**
 * raft_pending_voters_ready() - can the configuration that waits be appended?
 * @r: the core, a leader with r->members.pending.conf
 *
 * Return: 0 if so, -EAGAIN: not yet, -ETIMEDOUT: somebody did not come.
 */
int raft_pending_voters_ready(const struct raft *r)
{
	const struct raft_pending_voters *w = &r->members.pending;

	if (!missing_voter(r, &w->conf))
		return 0;
	return r->now - w->since > PENDING_TIMEOUTS * r->cfg.election_timeout ?
	       -ETIMEDOUT : -EAGAIN;
}

/**
 * raft_pending_voters_missing() - the node that a change waits for
 * @r: the core, a leader
 *
 * Return: the first of them, 0 if no change waits.
 */
u32 raft_pending_voters_missing(const struct raft *r)
{
	return missing_voter(r, &r->members.pending.conf);
}

/**
 * raft_pending_voters_clear() - no configuration waits any more
 * @r: the core
 */
void raft_pending_voters_clear(struct raft *r)
{
	struct raft_peer *p;

	if (!r->members.pending.conf.n)
		return;
	memset(&r->members.pending, 0, sizeof(r->members.pending));
	raft_for_each_peer(r, p)
		p->joint.pending = false;
	r->up->flags |= RAFT_UP_CONFIG;
	r->step.state_changed = true;
}

/**
 * raft_contacts() - the nodes that messages may go to
 * @r: the core
 *
 * Return: the configuration in force, or one that waits and has all members of that.
 */
const struct raft_membership *raft_contacts(const struct raft *r)
{
	return r->members.pending.conf.n ? &r->members.pending.conf : &r->members.conf;
}
