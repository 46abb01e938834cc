// SPDX-License-Identifier: GPL-2.0
/*
 * read_index.c - linearizable reads with ReadIndex (thesis 6.4, pitfalls 41 to 44).
 *
 * A read completes when this node has applied every entry that was acknowledged before the read
 * began. Once the leader has committed an entry of its term, it uses its commit index as the read
 * index. It then confirms with a round of heartbeats that it is still leader. Rounds are numbered,
 * so that replies to an earlier round do not count (pitfall 42).
 *
 * Reads are batched. A batch is closed before its round or request is sent, so a confirmation is
 * valid for that batch and all earlier ones, however late it arrives. A few batches may be in
 * flight, so that a read need not wait for the round trip of an earlier read. A follower asks the
 * leader for one read index per batch, and repeats its newest request if it gets no reply.
 *
 * The leader skips the round if it holds a lease (lease.c), or if a follower's request is proof
 * enough: see request_confirms_leader().
 */
#include "raft_env.h"
#include "internal.h"

static bool has_lease(const struct raft *r)
{
	u64 until = raft_lease_until(r);

	return r->boot_now < until;
}

/*
 * A witness votes but stores no commands, so it has no state to read. Neither has a former witness
 * that still has entries without their commands.
 */
static bool nothing_to_read(const struct raft *r)
{
	return r->first_bare || r->self->flags & RAFT_MEMBER_WITNESS;
}

/* Handle RAFT_EV_READ. If @lease is set, the read may be served from the leader's lease. */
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
	rd->waiting = true;
	if (!lease)
		rd->last_without_lease = rd->tail;
}

/* Return the position of batch @id in the arrays of batches in flight. */
static u32 slot_of(u64 id)
{
	return id & (RAFT_READS_IN_FLIGHT - 1);
}

/* Confirm the batches up to @id, which is in flight. */
static void confirm_reads(struct raft *r, u64 id, u64 index)
{
	struct raft_reads *rd = &r->reads;
	u32 last = rd->n_confirmed;

	/* If the queue is full, merge with the last batch. A later read index is valid for both. */
	if (last == RAFT_READS_CONFIRMED)
		last--;
	else
		rd->n_confirmed++;
	rd->confirmed[last].id = id;
	rd->confirmed[last].index = index;
	r->up->flags |= RAFT_UP_READ_CONFIRMED;
	r->up->confirmed_id = id;
	r->up->confirmed_index = index;
	rd->last_confirmed = id;
	rd->head = id + 1;
	rd->round_trip = r->now - rd->in_flight[slot_of(id)].sent_at;
	raft_retry_answered(&rd->retry, rd->round_trip);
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

/*
 * Close the waiting batch and return true, unless it must wait for the batches in flight.
 *
 * Batches are spread evenly over the round trip. Otherwise a burst of reads would fill all slots at
 * once, and the reads after it would wait for a whole round trip.
 */
static bool start_read_batch(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	u64 due;

	if (raft_reads_in_flight(rd)) {
		if (raft_reads_in_flight(rd) == RAFT_READS_IN_FLIGHT || !rd->round_trip)
			return false;
		due = rd->in_flight[slot_of(rd->tail - 1)].sent_at +
		      rd->round_trip / RAFT_READS_IN_FLIGHT;
		if (r->now < due) {
			raft_wake_at(r, due);
			return false;
		}
	}
	rd->in_flight[slot_of(rd->tail)].sent_at = r->now;
	rd->in_flight[slot_of(rd->tail)].commit = r->commit;
	rd->in_flight[slot_of(rd->tail)].lowest = U64_MAX;
	raft_retry_arm(&rd->retry, r->now, r->cfg.heartbeat);
	rd->tail++;
	rd->waiting = false;
	return true;
}

/* On a leader, start one heartbeat round for all waiting reads, both local and remote. */
static void begin_read_round(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	u32 slot = slot_of(rd->tail);
	bool waiting = rd->waiting;
	struct raft_peer *p;

	raft_for_each_peer(r, p)
		waiting |= p->read.waiting;
	if (!waiting || !raft_leader_confirmed(r) || !start_read_batch(r))
		return;
	raft_for_each_peer(r, p) {
		p->read.in_flight[slot] = p->read.waiting;
		p->read.waiting = 0;
	}
	raft_heartbeat_broadcast(r);
	rd->in_flight[slot].round = r->lead.round;
	rd->rounds++;
}

static void end_read_rounds(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	struct raft_peer *p;

	while (raft_reads_in_flight(rd)) {
		u32 slot = slot_of(rd->head);
		u64 index = rd->in_flight[slot].commit;

		if (raft_quorum_round(r) < rd->in_flight[slot].round)
			return;
		raft_for_each_peer(r, p)
			if (p->read.in_flight[slot])
				answer_reads(r, p, p->read.in_flight[slot], index);
		confirm_reads(r, rd->head, index);
	}
}

/* A heartbeat or its reply may be lost. Any later round confirms the batches in flight, too. */
static void repeat_read_round(struct raft *r)
{
	if (!raft_reads_in_flight(&r->reads))
		return;
	if (raft_retry_due(&r->reads.retry, r->now, r->cfg.heartbeat))
		raft_heartbeat_broadcast(r);
	raft_wake_at(r, r->reads.retry.at);
}

/* On a follower, request a read index for the waiting batch, or repeat the newest request. */
static void ask_read_index(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	struct raft_msg m = {
		.type = RAFT_MSG_READ_INDEX,
		.to = r->leader,
		.term = r->term,
	};

	if (!r->leader)
		return;
	if (!(rd->waiting && start_read_batch(r)) &&
	    !raft_retry_due(&rd->retry, r->now, r->cfg.heartbeat))
		return;
	m.read_batch = rd->tail - 1;
	/* The reply will confirm the earlier batches too, so all of them must allow a lease. */
	if (rd->last_without_lease <= rd->last_confirmed)
		m.flags = RAFT_MSG_LEASE;
	raft_outbox_send(r, &m);
}

/* Complete the confirmed batches whose read index has been applied locally (pitfall 44). */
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
 * Must the waiting reads fail? A removed node has no leader to ask, and may never receive the
 * entries up to its read index. A node that was added again as a witness receives no commands.
 * However, a leader that is removing itself can serve reads until its removal is committed.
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

	if (!raft_reads_in_flight(rd) && !rd->waiting && !rd->n_confirmed)
		return;
	rd->head = rd->tail;
	rd->waiting = false;
	rd->n_confirmed = 0;
	r->up->flags |= RAFT_UP_READ_LOST;
}

/* Start, confirm and complete reads. Called in every step, after entries have been applied. */
void raft_read_index_advance(struct raft *r)
{
	if (r->role == RAFT_LEADER) {
		end_read_rounds(r);
		begin_read_round(r);
		/* If the leader is the only voter, the new round is already complete. */
		end_read_rounds(r);
		repeat_read_round(r);
	} else if (r->reads.waiting || raft_reads_in_flight(&r->reads)) {
		ask_read_index(r);
	}
	if (!nothing_to_read(r) && !raft_snapshot_lost(r))
		finish_reads(r);
	if (reads_lost(r))
		give_up_reads(r);
}

/*
 * The leader has changed or become unknown, so request the read index for local reads again. Forget
 * the reads of other nodes, which will retry by themselves.
 */
void raft_read_index_restart(struct raft *r)
{
	struct raft_reads *rd = &r->reads;
	struct raft_peer *p;

	/* A new leader's batches have no rounds yet, so they join the waiting batch. */
	if (r->role == RAFT_LEADER && raft_reads_in_flight(rd)) {
		rd->head = rd->tail;
		rd->waiting = true;
	}
	for (u32 i = 0; i < RAFT_READS_IN_FLIGHT; i++)
		rd->in_flight[i].lowest = U64_MAX;
	rd->retry.at = 0;
	rd->retry.backoff = 0;
	raft_for_each_peer(r, p)
		memset(&p->read, 0, sizeof(p->read));
}

/* Return when to resend READ_INDEX to the leader, or U64_MAX for never. */
u64 raft_read_index_deadline(const struct raft *r)
{
	if (r->role == RAFT_LEADER || !r->leader || !raft_reads_in_flight(&r->reads))
		return U64_MAX;
	return r->reads.retry.at;
}

/*
 * Does a READ_INDEX of the current term from @p make a round unnecessary (tests/models/read.pml)?
 *
 * A round shows that a quorum was still in this term after the reads began, so that no later leader
 * had been elected. The request shows the same about @p, because it was sent after its batch was
 * closed. That is enough if @p and this leader are a quorum. The request may be old, so it says
 * nothing about other reads, and renews no lease.
 *
 * However, a wiped node may have voted in a later term and forgotten it. Such a node acknowledges
 * no entries until it is readmitted, which a deposed leader cannot do (data_loss.c). So require a
 * match index, which is reset for each term and for each incarnation of @p. As everywhere, no two
 * starts of a node may share an incarnation, and a disk must not be restored from an older copy.
 */
static bool request_confirms_leader(const struct raft *r, const struct raft_peer *p)
{
	return raft_leader_confirmed(r) && raft_quorum_with(r, p) && p->match;
}

/* Handle READ_INDEX: reply at once if possible, or queue the batch for the next round. */
void raft_handle_read_index(struct raft *r, struct raft_peer *p,
			    const struct raft_msg *m)
{
	if (r->role != RAFT_LEADER || !m->read_batch)
		return;
	if (request_confirms_leader(r, p) || (m->flags & RAFT_MSG_LEASE && has_lease(r)))
		answer_reads(r, p, m->read_batch, r->commit);
	else
		p->read.waiting = max(p->read.waiting, m->read_batch);
}

/* Handle READ_INDEX_RESP: the leader has confirmed a batch of reads. */
void raft_handle_read_index_resp(struct raft *r, const struct raft_msg *m)
{
	bool from_leader = m->from == r->leader && m->from_inc == r->follower.leader_incarnation;
	struct raft_reads *rd = &r->reads;
	u64 *lowest = &rd->in_flight[slot_of(m->read_batch)].lowest;

	if (r->role == RAFT_LEADER || m->read_batch < rd->head || m->read_batch >= rd->tail)
		return;
	/* A leader whose VM was rolled back has forgotten commits, but not its match indexes. */
	if (m->read_index < rd->in_flight[slot_of(m->read_batch)].commit)
		return;
	/* A repeated request gets a later index, although the first one stays valid. */
	if (from_leader)
		*lowest = min(*lowest, m->read_index);
	/* Until the logs are compared, the applied entries may have diverged from the leader's. */
	if (r->follower.verified < min(m->read_index, r->commit))
		return;
	/* The read index is committed. Without a round, no heartbeat brings that news. */
	if (from_leader)
		raft_commit_to(r, min(m->read_index, r->follower.verified));
	confirm_reads(r, m->read_batch, min(*lowest, m->read_index));
}
