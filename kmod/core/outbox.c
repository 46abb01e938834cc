// SPDX-License-Identifier: GPL-2.0
/*
 * outbox.c - messages that leave a node: now, or when what they promise is on disk.
 *
 * raft_outbox_send() puts a message into the update of this step.  raft_outbox_send_after_persist() keeps one back
 * that promises something: a vote, or an acknowledgment.  It leaves when the
 * write-ahead log says that the promise is durable, else a crash could break it.
 *
 * A held message of an older term is dropped, for its receiver would ignore it.  When
 * the queue is full the oldest one goes, as if the network had lost it: acknowledgments
 * are cumulative, so the newest one says all.
 *
 * Owns raft.held.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/* The batch with the hard state is not numbered before the step ends. */
#define RAFT_HELD_NEW	U64_MAX

/**
 * raft_outbox_send() - send a message now
 * @r: the core
 * @m: copied; gets its sequence number and incarnations here
 */
void raft_outbox_send(struct raft *r, const struct raft_msg *m)
{
	const struct raft_peer *p = raft_peer_find(r, m->to);
	struct raft_msg *out;

	if (!p || r->up->n_msgs >= RAFT_STEP_MSGS)
		return;
	out = &r->up->msgs[r->up->n_msgs++];
	*out = *m;
	out->from = r->cfg.id;
	out->seq = ++r->outbox.seq;
	out->from_inc = r->cfg.incarnation;
	out->to_inc = p->incarnation;
}

/**
 * raft_hard_state_durable() - are the current term and vote on disk?
 * @r: the core
 *
 * Return: true if so.
 */
bool raft_hard_state_durable(const struct raft *r)
{
	return r->disk.hs.term == r->term && r->disk.hs.vote == r->vote &&
	       r->disk.persisted_seq >= r->disk.hs_seq;
}

static bool is_durable(const struct raft *r, const struct raft_held *h)
{
	return r->disk.persisted_seq >= h->need_seq &&
	       r->durable >= h->need_index;
}

/**
 * raft_outbox_send_after_persist() - send a message as soon as what it promises is durable
 * @r: the core
 * @m: copied; speaks of the current term and vote
 * @need_index: log index that it promises, 0 if none
 *
 * Context: in a step; raft_outbox_release() ends the step.
 */
void raft_outbox_send_after_persist(struct raft *r, const struct raft_msg *m, u64 need_index)
{
	struct raft_held *h;

	if (r->outbox.n_held == RAFT_MAX_HELD) {
		memmove(&r->outbox.held[0], &r->outbox.held[1],
			(RAFT_MAX_HELD - 1) * sizeof(r->outbox.held[0]));
		r->outbox.n_held--;
	}
	h = &r->outbox.held[r->outbox.n_held++];
	h->msg = *m;
	h->need_seq = RAFT_HELD_NEW;
	h->need_index = need_index;
}

/**
 * raft_outbox_postpone() - what is held waits for the batch of this step, too
 * @r: the core
 */
void raft_outbox_postpone(struct raft *r)
{
	u32 i;

	for (i = 0; i < r->outbox.n_held; i++)
		r->outbox.held[i].need_seq = RAFT_HELD_NEW;
}

/**
 * raft_outbox_release() - send the promises that became true
 * @r: the core; hs_seq is that of this step's batch, if it has one
 *
 * Context: at the end of a step.
 */
void raft_outbox_release(struct raft *r)
{
	u32 i, kept = 0;

	for (i = 0; i < r->outbox.n_held; i++) {
		struct raft_held *h = &r->outbox.held[i];

		if (h->msg.term != r->term)
			continue;
		if (h->need_seq == RAFT_HELD_NEW)
			h->need_seq = r->disk.hs_seq;
		if (is_durable(r, h))
			raft_outbox_send(r, &h->msg);
		else
			r->outbox.held[kept++] = *h;
	}
	r->outbox.n_held = kept;
}

/**
 * raft_reply() - begin the answer to a message
 * @r: the core
 * @m: what is answered
 * @type: type of the answer
 *
 * Return: the answer with the current term.
 */
struct raft_msg raft_reply(const struct raft *r, const struct raft_msg *m,
			   enum raft_msg_type type)
{
	return (struct raft_msg) {
		.type = type,
		.to = m->from,
		.term = r->term,
		.ack_seq = m->seq,
	};
}

/**
 * raft_disk_stalled() - has the log stopped making progress?
 * @r: the core
 *
 * Return: true if work is outstanding and nothing completed for an election
 * timeout.
 */
bool raft_disk_stalled(const struct raft *r)
{
	return r->disk.persisted_seq < r->disk.submitted_seq &&
	       r->step.heard_until >= r->disk.progress_at + r->cfg.election_timeout;
}
