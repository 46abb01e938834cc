// SPDX-License-Identifier: GPL-2.0
/*
 * read_index.c - read barriers: ReadIndex (thesis 6.4, traps 41 to 44).
 *
 * A read is decided when this node has applied all that was acknowledged before the
 * read began.  The leader takes its commit index as read index, once it has committed
 * in its term.  Then it asks a majority whether it still leads, by a round of
 * heartbeats.  Each round has a number, and an answer to an older one confirms nothing
 * (trap 42).
 *
 * Readers share rounds.  While one is under way, all new readers gather in the next
 * batch: a thousand readers cost two rounds.  Other nodes ask the leader for a batch,
 * and again if no answer comes.  A late answer, or a copy, is still true: the reads of
 * the batch began before it was asked for.
 *
 * A lease saves the round: lease.c.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

static bool has_lease(const struct raft *r)
{
	u64 until = raft_lease_until(r);

	return r->boot_now < until;
}

/* Nothing is there to be read. */
static bool nothing_to_read(const struct raft *r)
{
	return r->first_bare || r->self->flags & RAFT_MEMBER_WITNESS;
}

/**
 * raft_read_index_request() - a RAFT_EV_READ
 * @r: the core
 * @lease: the reader takes the answer of a lease
 */
void raft_read_index_request(struct raft *r, bool lease)
{
	struct raft_reads *rd = &r->reads;

	if (!r->self->member) {
		r->up->refused = -ENOTCONN;
		return;
	}
	if (nothing_to_read(r)) {
		r->up->refused = -EOPNOTSUPP;
		return;
	}
	if (lease && has_lease(r) && r->applied == r->commit) {
		r->up->lease_until = raft_lease_until(r);
		r->up->lease_index = r->commit;
		return;
	}
	r->up->read_id = rd->tail;
	rd->waiting_lease = lease && (!rd->waiting || rd->waiting_lease);
	rd->waiting = true;
}

static void confirm_reads(struct raft *r, u64 index)
{
	struct raft_reads *rd = &r->reads;
	u32 last = rd->n_confirmed;

	/* The later index holds for the earlier batch, too. */
	if (last == RAFT_READS_CONFIRMED)
		last--;
	else
		rd->n_confirmed++;
	rd->confirmed[last].id = rd->in_flight;
	rd->confirmed[last].index = index;
	rd->in_flight = 0;
	rd->round = 0;
}

static void answer_reads(struct raft *r, struct raft_peer *p, u64 batch, u64 index)
{
	struct raft_msg m = {
		.type = RAFT_MSG_READ_INDEX_RESP,
		.to = p->id,
		.term = r->term,
		.read_batch = batch,
		.read_index = index,
	};

	raft_outbox_send(r, &m);
}

static void start_read_batch(struct raft_reads *rd)
{
	rd->in_flight = rd->tail++;
	rd->in_flight_lease = rd->waiting_lease;
	rd->waiting = false;
	rd->waiting_lease = false;
	rd->retry_at = 0;
}

/* Leader: own readers and those of others in one round. */
static void begin_read_round(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	bool others = false;
	struct raft_peer *p;

	if (rd->round)
		return;
	raft_for_each_peer(r, p)
		others |= p->read.waiting;
	if ((!rd->in_flight && !rd->waiting && !others) || !raft_leader_confirmed(r))
		return;
	if (!rd->in_flight)
		start_read_batch(rd);
	raft_for_each_peer(r, p) {
		p->read.in_flight = p->read.waiting;
		p->read.waiting = 0;
	}
	rd->index = r->commit;
	raft_heartbeat_broadcast(r);
	rd->round = r->lead.round;
	rd->rounds++;
}

static void end_read_round(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	struct raft_peer *p;

	if (!rd->round || raft_quorum_round(r) < rd->round)
		return;
	raft_for_each_peer(r, p) {
		if (p->read.in_flight)
			answer_reads(r, p, p->read.in_flight, rd->index);
		p->read.in_flight = 0;
	}
	confirm_reads(r, rd->index);
}

static void ask_read_index(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	struct raft_msg m = {
		.type = RAFT_MSG_READ_INDEX,
		.to = r->leader,
		.term = r->term,
	};

	if (!rd->in_flight && rd->waiting)
		start_read_batch(rd);
	if (!rd->in_flight || !r->leader || r->now < rd->retry_at)
		return;
	m.read_batch = rd->in_flight;
	m.flags = rd->in_flight_lease ? RAFT_MSG_LEASE : 0;
	raft_outbox_send(r, &m);
	rd->retry_at = r->now + 2 * r->cfg.heartbeat;
}

/* Trap 44: not before what they shall see is applied here. */
static void finish_reads(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	u32 i;

	for (i = 0; i < rd->n_confirmed; i++) {
		if (rd->confirmed[i].index > r->applied)
			break;
		r->up->flags |= RAFT_UP_READ;
		r->up->read_done = rd->confirmed[i].id;
		r->up->read_index = rd->confirmed[i].index;
	}
	rd->n_confirmed -= i;
	memmove(&rd->confirmed[0], &rd->confirmed[i],
		rd->n_confirmed * sizeof(rd->confirmed[0]));
}

/*
 * A node that was removed has no leader to ask, and may never get the entries that it was
 * promised.  A leader that removes itself can still answer, until that is committed.  A node that
 * came back as a witness gets the entries without the commands.
 */
static bool reads_lost(const struct raft *r)
{
	if (nothing_to_read(r))
		return true;
	return !r->self->member && r->role != RAFT_LEADER;
}

static void give_up_reads(struct raft *r)
{
	struct raft_reads *rd = &r->reads;

	if (!rd->in_flight && !rd->waiting && !rd->n_confirmed)
		return;
	rd->in_flight = 0;
	rd->waiting = false;
	rd->waiting_lease = false;
	rd->n_confirmed = 0;
	r->up->flags |= RAFT_UP_READ_LOST;
}

/**
 * raft_read_index_advance() - begin, confirm and finish reads
 * @r: the core; entries of this step are applied
 *
 * Context: towards the end of a step.
 */
void raft_read_index_advance(struct raft *r)
{
	if (r->role == RAFT_LEADER) {
		end_read_round(r);
		begin_read_round(r);
		/* A leader that is a majority by itself needs no answers. */
		end_read_round(r);
	} else {
		ask_read_index(r);
	}
	if (!nothing_to_read(r) && !raft_snapshot_lost(r))
		finish_reads(r);
	if (reads_lost(r))
		give_up_reads(r);
}

/**
 * raft_read_index_restart() - there is another leader, or none is known any more
 * @r: the core
 *
 * Reads under way at this node are asked again.  Other nodes do the same with theirs.
 */
void raft_read_index_restart(struct raft *r)
{
	struct raft_peer *p;

	r->reads.round = 0;
	r->reads.retry_at = 0;
	raft_for_each_peer(r, p) {
		p->read.waiting = 0;
		p->read.in_flight = 0;
	}
}

/**
 * raft_read_index_deadline() - when must the leader be asked again?
 * @r: the core
 *
 * Return: absolute ns, U64_MAX if never.
 */
u64 raft_read_index_deadline(const struct raft *r)
{
	if (r->role == RAFT_LEADER || !r->leader || !r->reads.in_flight)
		return U64_MAX;
	return r->reads.retry_at;
}

/**
 * raft_handle_read_index() - READ_INDEX: a node asks for a read index
 * @r: the core
 * @p: the node
 * @m: the message
 */
void raft_handle_read_index(struct raft *r, struct raft_peer *p,
			    const struct raft_msg *m)
{
	if (r->role != RAFT_LEADER || !m->read_batch)
		return;
	if (m->flags & RAFT_MSG_LEASE && has_lease(r))
		answer_reads(r, p, m->read_batch, r->commit);
	else
		p->read.waiting = max(p->read.waiting, m->read_batch);
}

/**
 * raft_handle_read_index_resp() - READ_INDEX_RESP: the leader gives one
 * @r: the core
 * @m: the message
 */
void raft_handle_read_index_resp(struct raft *r, const struct raft_msg *m)
{
	if (r->role != RAFT_LEADER && m->read_batch == r->reads.in_flight && m->read_batch)
		confirm_reads(r, m->read_index);
}
