// SPDX-License-Identifier: GPL-2.0
/*
 * heartbeat.c - when a leader sends heartbeats, and which of them need no answer.
 *
 * In a group at rest each answer says the same as the one before.  A leader still needs
 * some: to know that a majority hears it (CheckQuorum), for its lease (trap 43), and to
 * notice a node that came back with less than it had (traps 45, 46).  So it marks a
 * heartbeat QUIET for a peer that
 *
 *   - has the whole log, while nothing goes on for which answers are needed;
 *   - has answered a heartbeat that left less than a quarter of an election timeout
 *     ago: three quarters are left for those that ask again;
 *   - has answered STEADY of them in a row in time: where datagrams get lost, each
 *     heartbeat asks.
 *
 * A follower leaves out the answer only if it would repeat the one before in this term,
 * and has all that the leader believes it to have.  So a node that was restarted, or
 * wiped, speaks at once.  An answer too many does no harm, nor does a forged mark: the
 * leader only hears less.
 *
 * Owns raft.told, and wanted, answered and steady of raft_peer.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

#define HEARTBEAT_PHASE	618	/* of 1000: no common interval makes it a tick */
#define QUIET_STREAK	8U	/* answers in time before the first that is left out */

/* Does anything go on that needs answers? */
static bool answers_awaited(const struct raft *r)
{
	const struct raft_reads *rd = &r->reads;

	if (rd->in_flight || rd->waiting)
		return true;
	if (r->commit != r->log.last)
		return true;
	return r->lead.transfer.target || r->members.promote || r->members.pending.conf.n ||
	       raft_is_joint(&r->members.conf);
}

/* Is a peer a member that has all there is, and wants nothing? */
static bool lacks_nothing(const struct raft *r, const struct raft_peer *p)
{
	return p->member && p->state == RAFT_REPLICATE &&
	       p->match == r->log.last &&
	       !p->wanted_index && !p->loss.reported && !p->loss.noop_index && !p->read.waiting;
}

/* For how long is an answer enough, counted from when the question left? */
static u64 answer_lasts(const struct raft *r, const struct raft_peer *p)
{
	return raft_lease_length(r, p->election_timeout) / 4;
}

/**
 * raft_heartbeat_is_quiet() - need a peer not answer the heartbeat that leaves now?
 * @r: the core, a leader; its round is counted
 * @p: the peer
 *
 * Return: true if not.
 */
bool raft_heartbeat_is_quiet(struct raft *r, struct raft_peer *p)
{
	/* The last one that asked has no answer yet: it may be lost. */
	if (p->heartbeat.acked_round < p->heartbeat.asked_round)
		p->heartbeat.streak = 0;
	if (p->heartbeat.streak >= QUIET_STREAK && lacks_nothing(r, p) && !answers_awaited(r) &&
	    r->boot_now - p->heartbeat.acked_sent_at < answer_lasts(r, p))
		return true;
	p->heartbeat.asked_round = r->lead.round;
	return false;
}

/**
 * raft_heartbeat_answered() - a peer has answered a heartbeat
 * @r: the core, a leader
 * @p: the peer
 * @round: the heartbeat; not from the future
 */
void raft_heartbeat_answered(struct raft *r, struct raft_peer *p, u64 round)
{
	if (!round || round != p->heartbeat.asked_round || r->lead.round - round >= RAFT_ROUNDS)
		return;
	p->heartbeat.acked_sent_at = r->lead.round_sent[round % RAFT_ROUNDS];
	p->heartbeat.streak = min(p->heartbeat.streak + 1, QUIET_STREAK);
}

/**
 * raft_heartbeat_skip_reply() - may a follower leave out its answer to a heartbeat?
 * @r: the core, a follower
 * @m: the heartbeat
 * @out: the answer; what it says counts as said if it is not left out
 * @fresh: the heartbeat is no copy, not late, and not for another boot
 *
 * Return: true if so.
 */
bool raft_heartbeat_skip_reply(struct raft *r, const struct raft_msg *m, const struct raft_msg *out,
			       bool fresh)
{
	struct raft_heartbeat_reply *t = &r->follower.last_reply;

	/* It proves nothing, nor does the answer promise anything. */
	if (!fresh)
		return false;
	if (m->flags & RAFT_MSG_QUIET && out->durable_index >= m->commit && t->term == r->term &&
	    t->flags == out->flags && t->vote_lease_ns == out->vote_lease_ns &&
	    t->wanted_index == out->wanted_index && t->priority == out->priority)
		return true;
	t->term = r->term;
	t->flags = out->flags;
	t->vote_lease_ns = out->vote_lease_ns;
	t->wanted_index = out->wanted_index;
	t->priority = out->priority;
	return false;
}

/**
 * raft_heartbeat_next() - when is the next round of heartbeats?
 * @r: the core
 *
 * At multiples of the interval and a part of it: groups of a node that have the same
 * one are due at the same time, so one wake-up does for all, and one packet for many.
 * The part keeps them off the tick, at which much else on a machine is due.  Never
 * later than an interval from now, for followers count on that.
 *
 * Return: ns, after now.
 */
u64 raft_heartbeat_next(const struct raft *r)
{
	u64 interval = r->cfg.heartbeat;
	u64 phase = div_u64(interval * HEARTBEAT_PHASE, 1000);

	return div64_u64(r->now + interval - phase, interval) * interval + phase;
}

/*
 * Does the answer of a peer help readers?  Not that of a learner, nor of a voter that
 * answers many rounds later than a majority: each read may cost a round, and a slow
 * line would get thousands a second.
 */
static bool helps_readers(const struct raft_peer *p, u64 heard)
{
	return raft_peer_votes(p) && p->heartbeat.acked_round + RAFT_ROUNDS > heard;
}

/**
 * raft_heartbeat_broadcast() - a round of heartbeats
 * @r: the core, a leader
 *
 * One before the next is due is for readers, or for nodes that a change waits for.
 */
void raft_heartbeat_broadcast(struct raft *r)
{
	struct raft_msg m = {
		.type = RAFT_MSG_HEARTBEAT,
		.term = r->term,
		.timeout_ns = r->cfg.election_timeout,
	};
	bool due = r->now >= r->lead.heartbeat_deadline;
	u64 heard = raft_quorum_round(r);
	struct raft_peer *p;

	m.round = ++r->lead.round;
	r->lead.round_sent[r->lead.round % RAFT_ROUNDS] = r->boot_now;
	raft_for_each_peer(r, p) {
		bool awaited = r->members.pending.conf.n && !p->joint.ready;

		if (!p->joint.pending && (!raft_peer_is_replicated_to(r, p) ||
					  (!due && !awaited && !helps_readers(p, heard))))
			continue;
		m.to = p->id;
		/* A follower must not commit what it may not have (trap 10). */
		m.commit = min(p->match, r->commit);
		m.flags = raft_heartbeat_is_quiet(r, p) ? RAFT_MSG_QUIET : 0;
		raft_outbox_send(r, &m);
	}
	if (due)
		r->lead.heartbeat_deadline = raft_heartbeat_next(r);
}
