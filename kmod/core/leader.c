// SPDX-License-Identifier: GPL-2.0
/*
 * leader.c - the leader's side: AppendEntries, and what is committed.
 *
 * Decides what each peer is sent and when an entry is committed (Raft 5.3,
 * 5.4.2, thesis 10.2.1: the own disk write runs beside replication).
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"
#include "format/wire.h"

/* Leave room for the messages that are not appends. */
#define APPEND_MSGS	(RAFT_STEP_MSGS - 2 * RAFT_MAX_NODES)

/**
 * raft_become_leader() - the ballot is won (Raft 5.2)
 * @r: the core, a candidate whose own vote is durable
 *
 * Begins the term with a no-op: until it is committed, entries of earlier terms
 * cannot be (Raft 5.4.2, 8; traps 1, 2).
 */
void raft_become_leader(struct raft *r)
{
	struct raft_entry noop = { .type = RAFT_ENTRY_NOOP, .term = r->term };
	u64 next = r->log.last + 1;
	struct raft_peer *p;

	r->role = RAFT_LEADER;
	raft_set_leader(r, r->cfg.id);
	r->lead.lease_off = false;
	raft_data_loss_ruled_out(r);
	r->lead.durable_before = 0;
	r->lead.durable_sample = 0;
	r->lead.sampled_at = r->now;
	raft_for_each_peer(r, p) {
		raft_progress_reset(r, p, next);
		/* A vote is an answer.  The next one may take as long, up to two time-outs. */
		p->active = p->vote > 0;
	}
	r->self->match = r->durable;
	memset(&r->members.catch_up, 0, sizeof(r->members.catch_up));
	memset(&r->lead.transfer, 0, sizeof(r->lead.transfer));
	raft_proposal_lead(r);
	/*
	 * Without memory for one more entry it cannot lead: the term stays
	 * without a leader, CheckQuorum of the others is not concerned.
	 */
	if (!raft_append_local(r, &noop)) {
		raft_become_follower(r, r->term, 0);
		return;
	}
	/* The append with the no-op is the first sign of life. */
	r->lead.heartbeat_deadline = raft_heartbeat_next(r);
	r->lead.quorum_deadline = r->now + r->cfg.election_timeout;
	raft_commit_stall_reset(r);
	raft_proposal_append_pending(r);
}

/**
 * raft_leader_tick() - a deadline of the leader may have passed
 * @r: the core, a leader
 *
 * Heartbeats never wait for the disk; but a leader whose disk does not answer
 * for an election timeout steps down, as one does that a majority has not
 * answered (thesis 6.2, traps 34, 35).  Then is also the time to look whether
 * somebody with a higher priority could lead.
 */
void raft_leader_tick(struct raft *r)
{
	struct raft_peer *p;

	/* The time-out may have been lowered since. */
	r->lead.quorum_deadline = min(r->lead.quorum_deadline, r->now + r->cfg.election_timeout);
	if (r->step.heard_until >= r->lead.quorum_deadline) {
		if (raft_disk_stalled(r) ||
		    (r->cfg.check_quorum && !raft_quorum_active(r))) {
			raft_become_follower(r, r->term, 0);
			return;
		}
		if (raft_commit_stall_check(r)) {
			raft_become_follower(r, r->term, 0);
			return;
		}
		raft_for_each_peer(r, p)
			p->active = false;
		r->lead.quorum_deadline = r->now + r->cfg.election_timeout;
		raft_transfer_offer(r, raft_snapshot_unfit(r));
		raft_incarnation_check(r);
	}
	if (r->now >= r->lead.heartbeat_deadline)
		raft_heartbeat_broadcast(r);
}

/* How far a full voter could lead.  One that lacks the configuration may not know that it votes. */
static u64 leads_up_to(const struct raft *r, const struct raft_peer *p)
{
	return p->match >= r->members.conf.index ? p->match : min(p->match, r->lead.durable_before);
}

/*
 * A witness must not get ahead of the full voters: it would refuse its vote to every
 * node that can lead.  So it gets only entries that two full voters have.  If the second is
 * slow, it gets what one has and was durable here a heartbeat ago.  If no second one is heard,
 * the witness is needed at once.  A leader that is no voter any more will be gone soon, and
 * does not count as a full voter.
 */
static u64 last_for_witness(const struct raft *r)
{
	u64 best = 0, second = 0, has;
	const struct raft_peer *p;
	u32 heard = 0;

	raft_for_each_peer(r, p) {
		if (!raft_peer_votes(p) || p->flags & RAFT_MEMBER_WITNESS)
			continue;
		heard += p == r->self || raft_peer_heard(r, p);
		has = p == r->self ? r->durable : min(leads_up_to(r, p), r->durable);
		second = max(second, min(best, has));
		best = max(best, has);
	}
	return heard < 2 ? best : max(second, min(best, r->lead.durable_before));
}

/*
 * A node that left gets no entry after the one by which it left.  It may have been a
 * witness, and a later boot of it has no flags here: so it gets entries no sooner than
 * a witness.
 */
static u64 last_for(const struct raft *r, const struct raft_peer *p)
{
	u64 last = p->member ? r->log.last : min(r->log.last, p->leave.index);

	if (!p->member || p->flags & RAFT_MEMBER_WITNESS)
		last = min(last, last_for_witness(r));
	return last;
}

/* Bytes of an entry that a peer gets: a witness gets no commands. */
static u32 len_for(const struct raft_peer *p, const struct raft_entry *e)
{
	return p->flags & RAFT_MEMBER_WITNESS &&
	       e->type == RAFT_ENTRY_COMMAND ? 0 : e->len;
}

/*
 * How many entries up to @last are in memory and fit into one message; sets their
 * size.
 */
static u32 batch_size(const struct raft *r, const struct raft_peer *p, u64 last,
		      u32 *bytes)
{
	u32 n = 0, wire = 0, len, more;
	const struct raft_entry *e;

	*bytes = 0;
	while (n < r->cfg.max_batch && p->next + n <= last) {
		e = raft_entry_cache_get(r, p->next + n);
		if (!e)
			break;
		len = len_for(p, e);
		more = (u32)raft_wire_entry_bytes(len);
		if (n && wire + more > r->cfg.max_batch_bytes)
			break;
		wire += more;
		*bytes += len;
		n++;
	}
	return n;
}

static void send_append(struct raft *r, struct raft_peer *p, u32 n, u32 bytes,
			bool lazy)
{
	struct raft_msg m = {
		.type = RAFT_MSG_APPEND,
		.to = p->id,
		.term = r->term,
		.prev_index = p->next - 1,
		.prev_term = raft_log_term(&r->log, p->next - 1),
		.commit = r->commit,
		.commit_term = raft_log_term(&r->log, r->commit),
		.n_entries = n,
		.lazy = lazy,
	};

	if (raft_data_loss_may_readmit(r, p))
		m.flags = RAFT_MSG_LOST;
	raft_outbox_send(r, &m);
	p->commit_sent = r->commit;
	if (n || p->state == RAFT_PROBE)
		raft_progress_sent(r, p, m.prev_index + n, bytes);
}

/*
 * Does a caller at a peer wait for this commit?  The peer proposed one of the entries,
 * or is to learn that it left.  If they are many, do not look at each.
 */
static bool is_waited_for(const struct raft *r, const struct raft_peer *p)
{
	const struct raft_entry *e;
	u64 i;

	if (!p->member || r->commit - p->commit_sent > RAFT_MAX_BATCH)
		return true;
	for (i = p->commit_sent + 1; i <= r->commit; i++) {
		e = raft_log_entry(&r->log, i);
		if (!e || e->origin == p->id)
			return true;
	}
	return false;
}

/*
 * A candidate may count a learner or a node that left as a voter, by a configuration that this
 * leader lacks.  That node must not have the best log while it does not campaign.  Entries could
 * give it that log, and the commit index could end its campaigns.  So it gets neither until a
 * majority has an entry of this term.
 */
static bool gets_log(const struct raft *r, const struct raft_peer *p)
{
	return raft_peer_is_replicated_to(r, p) && (raft_peer_votes(p) || raft_leader_confirmed(r));
}

/* Returns false if the step has no room for more messages. */
static bool replicate_to(struct raft *r, struct raft_peer *p)
{
	u64 last = last_for(r, p);
	u32 n, bytes;

	/*
	 * The peer lacks entries that were dropped from the log: it needs a snapshot
	 * (Raft 7).
	 */
	if (p->next <= r->log.base && !p->member && p->next > p->leave.index)
		return true;
	if (p->next <= r->log.base)
		return raft_snapshot_send(r, p);
	if (raft_snapshot_serves(r, p) && !raft_snapshot_send(r, p))
		return false;
	while (!raft_progress_full(r, p)) {
		n = batch_size(r, p, last, &bytes);
		/* Nothing is left for it, or it must be read from disk. */
		if (!n && (p->state == RAFT_REPLICATE || p->next <= last))
			break;
		if (r->up->n_msgs >= APPEND_MSGS)
			return false;
		send_append(r, p, n, bytes, false);
	}
	/* No entries are left that could tell of the commit. */
	if (p->state == RAFT_REPLICATE && p->next > last &&
	    p->commit_sent < r->commit) {
		if (r->up->n_msgs >= APPEND_MSGS)
			return false;
		send_append(r, p, 0, 0, !is_waited_for(r, p));
	}
	return true;
}

/* A newcomer gets no entries: an empty append lets it in. */
static void send_readmission(struct raft *r, struct raft_peer *p)
{
	if (raft_data_loss_may_readmit(r, p) && !raft_progress_full(r, p) &&
	    r->up->n_msgs < APPEND_MSGS)
		send_append(r, p, 0, 0, false);
}

/* Must the next entry for a peer be read from disk?  Sets the last one it may have. */
static bool needs_fetch(const struct raft *r, const struct raft_peer *p, u64 *last)
{
	if (!gets_log(r, p) || p->next <= r->log.base ||
	    p->next > r->log.evicted || raft_progress_full(r, p) ||
	    raft_entry_cache_get(r, p->next))
		return false;
	*last = min(last_for(r, p), r->log.evicted);
	return p->next <= *last;
}

/* One peer at a time, in turn. */
static void fetch_next(struct raft *r)
{
	u32 i, slot = r->lead.fetch.turn;
	u64 last;

	if (!r->log.evicted || !raft_entry_cache_can_fetch(r))
		return;
	for (i = 0; i < r->n_slots; i++) {
		slot = (slot + 1) % r->n_slots;
		if (needs_fetch(r, &r->peers[slot], &last)) {
			raft_entry_cache_fetch(r, r->peers[slot].next, last);
			r->lead.fetch.turn = slot;
			break;
		}
	}
}

/**
 * raft_leader_replicate() - send every peer what it lacks and may get
 * @r: the core, a leader
 *
 * Context: at the end of a step.
 */
void raft_leader_replicate(struct raft *r)
{
	struct raft_peer *p;

	if (r->now >= r->lead.sampled_at + r->cfg.heartbeat) {
		r->lead.durable_before = r->lead.durable_sample;
		r->lead.durable_sample = r->durable;
		r->lead.sampled_at = r->now;
	}
	raft_for_each_peer(r, p) {
		if (p->joint.pending)
			send_readmission(r, p);
		else if (gets_log(r, p) && !replicate_to(r, p))
			r->up->flags |= RAFT_UP_AGAIN;
	}
	fetch_next(r);
}

/**
 * raft_leader_commit() - advance the commit index (Raft 5.4.2)
 * @r: the core, a leader
 *
 * Only an entry of the own term is committed by counting; older ones ride along
 * (trap 1).  The own slot counts what is durable (trap 17).
 */
void raft_leader_commit(struct raft *r)
{
	u64 match, before = r->commit;

	r->self->match = r->durable;
	match = raft_quorum_match(r);
	if (match <= r->commit)
		return;
	if (raft_log_term(&r->log, match) != r->term)
		return;
	raft_commit_to(r, match);
	raft_data_loss_committed(r, before);
}

/*
 * The peer was a witness, and is none by this configuration.  It acknowledges entries
 * without their commands, so it must not count as a full voter.
 */
static bool lacks_commands(const struct raft_peer *p, const struct raft_msg *m)
{
	return m->flags & RAFT_MSG_BARE && !(p->flags & RAFT_MEMBER_WITNESS);
}

static void handle_reject(struct raft *r, struct raft_peer *p,
			  const struct raft_msg *m)
{
	u64 hint;

	/* An answer to something older than what is known (traps 14, 15). */
	if (m->reject_index <= p->match)
		return;
	if (p->state == RAFT_SNAPSHOT ||
	    (p->state == RAFT_PROBE && m->reject_index != p->next - 1))
		return;
	/*
	 * The follower's log may match up to @index at best, and there it has
	 * @log_term: skip what is newer here (Raft 5.3).
	 */
	hint = raft_log_find_by_term(&r->log,
				     min(m->hint_index, m->reject_index - 1),
				     m->hint_term);
	raft_progress_probe(r, p, hint + 1);
}

/**
 * raft_handle_append_resp() - APPEND_RESP of the current term
 * @r: the core, a leader
 * @p: the peer
 * @m: the message
 */
void raft_handle_append_resp(struct raft *r, struct raft_peer *p,
			     const struct raft_msg *m)
{
	bool grew;

	if (lacks_commands(p, m))
		return;
	if (m->flags & RAFT_MSG_REJECT) {
		handle_reject(r, p, m);
		return;
	}
	if (m->match_index > r->log.last)
		return;
	grew = raft_progress_ack(r, p, m->match_index);
	raft_snapshot_reconnect(r, p);
	if (p->state != RAFT_PROBE)
		return;
	/*
	 * It matches but took nothing: it has no room.  More would go round and
	 * round; the next sign of life is time to ask again.
	 */
	if (!grew && m->match_index < p->probe.last) {
		p->probe.no_room = min_t(u32, p->probe.no_room + 1, RAFT_NO_ROOM);
		return;
	}
	p->state = RAFT_REPLICATE;
	p->next = p->match + 1;
	p->probe.sent = false;
}

/*
 * A peer asks only for a snapshot of committed entries.  A new leader may not know of them, and
 * may need that peer to commit anything.  Only a majority commits the own term, or the
 * configuration that takes the vote of this leader.
 */
static void learn_commit(struct raft *r, const struct raft_peer *p)
{
	u64 index = min(p->wanted_index, p->match);

	if (index > r->commit && (index < r->members.conf.index || raft_peer_votes(r->self)) &&
	    raft_log_term(&r->log, index) != r->term)
		raft_commit_to(r, index);
}

/**
 * raft_handle_heartbeat_resp() - HEARTBEAT_RESP of the current term
 * @r: the core, a leader
 * @p: the peer
 * @m: index: verified there in this term, commit: of that durable, serial: the
 *	round that is answered, reject_index: for how long it refuses votes
 * @fresh: newer than all that came before from this peer
 */
void raft_handle_heartbeat_resp(struct raft *r, struct raft_peer *p,
				const struct raft_msg *m, bool fresh)
{
	if (m->verified_index > r->log.last || m->durable_index > m->verified_index ||
	    m->round > r->lead.round)
		return;
	p->heartbeat.acked_round = max(p->heartbeat.acked_round, m->round);
	p->priority = m->priority;
	/* 0 is no promise; it says nothing of the setting. */
	if (fresh && m->vote_lease_ns)
		p->election_timeout = m->vote_lease_ns;
	if (fresh) {
		raft_snapshot_note_wants(p, m);
		raft_heartbeat_answered(r, p, m->round);
	}
	raft_lease_renew(r, p, m->round, m->vote_lease_ns);
	if (!lacks_commands(p, m))
		raft_progress_ack(r, p, m->durable_index);
	learn_commit(r, p);
	raft_snapshot_reconnect(r, p);
	if (p->state == RAFT_SNAPSHOT || !fresh)
		return;
	if (p->state == RAFT_PROBE) {
		p->probe.sent = false;
		return;
	}
	/*
	 * It has not seen all that was sent.  Perhaps it is still on the way;
	 * an append without entries finds out, even with a full window (trap
	 * 45): what was lost makes it be refused.
	 */
	if (m->verified_index < p->next - 1)
		send_append(r, p, 0, 0, false);
}
