// SPDX-License-Identifier: GPL-2.0
/*
 * pending_voters.c - delaying a joint configuration until its new voters are ready.
 *
 * A node with an empty log may have lost its data. It neither votes nor acknowledges entries until
 * a leader has readmitted it, that is, told it that it can safely count again (data_loss.c). If a
 * joint configuration were appended before that, C_new might have no working majority. The leader
 * could not commit the configuration, and if the leader failed, no successor could be elected.
 *
 * The leader therefore first sends heartbeats to these pending voters and readmits them, and only
 * then appends the configuration. Until then the new nodes are not members and receive no entries,
 * and the group runs as before.
 *
 * All pending voters must reply, not just a majority. Otherwise a later change could leave half of
 * the votes with nodes that were never readmitted, and no majority would remain to readmit them.
 *
 * A pending change exists only in the leader's memory, and is lost when the leader steps down.
 */
#include "raft_env.h"
#include "internal.h"

/* A pending change fails if its voters are not ready within this many election timeouts. */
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
			return p == r->self || (p->joint.ready && raft_peer_responds(r, p));
	return false;
}

static bool gains_vote(const struct raft_member *m)
{
	return will_vote(m) && !(m->flags & RAFT_MEMBER_OLD);
}

/* Return the first new voter in @c that is not ready, or 0 if all are ready. */
static u32 missing_voter(const struct raft *r, const struct raft_membership *c)
{
	u32 i;

	for (i = 0; i < c->n; i++)
		if (gains_vote(&c->m[i]) && !voter_ready(r, c->m[i].id))
			return c->m[i].id;
	return 0;
}

/*
 * Start waiting for the new voters of the joint change @w. Returns false if there are none to wait
 * for, in which case the configuration can be appended immediately.
 */
bool raft_pending_voters_await(struct raft *r, const struct raft_pending_voters *w)
{
	struct raft_peer *p;
	u32 i;

	/* Earlier replies do not count, because any node may have lost its disk since. */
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

/*
 * Update the readiness of @p from @m, a reply that is not duplicate, stale or a rejection.
 *
 * Only the reply to a heartbeat sent after the change began makes a peer ready. An older reply
 * could describe a log that has since been lost. A peer that has entries without their commands can
 * only become a witness, a voter that stores no commands.
 *
 * If p->loss.reported is still set, the peer has only just been readmitted. Send a heartbeat
 * immediately, so that the change need not wait for the next periodic one.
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

/*
 * Return 0 if the pending configuration can be appended, -EAGAIN if a voter is not ready yet, or
 * -ETIMEDOUT if the wait has lasted too long.
 */
int raft_pending_voters_ready(const struct raft *r)
{
	const struct raft_pending_voters *w = &r->members.pending;

	if (!missing_voter(r, &w->conf))
		return 0;
	return r->now - w->since > PENDING_TIMEOUTS * r->cfg.election_timeout ?
	       -ETIMEDOUT : -EAGAIN;
}

/* Return the first node that the pending change is waiting for, or 0 if there is none. */
u32 raft_pending_voters_missing(const struct raft *r)
{
	return missing_voter(r, &r->members.pending.conf);
}

/* Discard the pending change, if any. */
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

/*
 * Return the nodes whose addresses the core's caller needs. This is the pending joint configuration
 * if there is one, since it includes all current members, and otherwise the current configuration.
 */
const struct raft_membership *raft_contacts(const struct raft *r)
{
	return r->members.pending.conf.n ? &r->members.pending.conf : &r->members.conf;
}
