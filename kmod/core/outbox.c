// SPDX-License-Identifier: GPL-2.0
/*
 * outbox.c - sending messages, either immediately or after a write to disk.
 *
 * raft_outbox_send() adds a message to the output of the current step, struct raft_update. Votes
 * and acknowledgments report state that must survive a crash, so raft_outbox_send_after_persist()
 * holds them back until the write-ahead log (WAL) has made that state durable.
 *
 * A held message is dropped when the term changes, because it is then obsolete. If the queue of
 * held messages is full, one message is dropped, as if the network had lost it.
 */
#include "raft_env.h"
#include "internal.h"

/*
 * A held message waits for the batch of WAL writes whose number is in raft_held.need_seq. This
 * placeholder stands there until the end of the step. raft_outbox_release() then replaces it with
 * disk.hs_seq, the last batch that replaced the log or changed the hard state (other than its
 * commit index).
 */
#define RAFT_HELD_NEW	U64_MAX

static void send_to(struct raft *r, const struct raft_msg *m, u64 to_inc)
{
	struct raft_msg *out;

	if (r->up->n_msgs >= RAFT_STEP_MSGS)
		return;
	out = &r->up->msgs[r->up->n_msgs++];
	*out = *m;
	out->from = r->cfg.id;
	out->seq = ++r->outbox.seq;
	out->from_inc = r->cfg.incarnation;
	out->to_inc = to_inc;
	raft_identity_stamp(r, out);
}

/*
 * Send a copy of @m in this step, filling in the sender, its identity, the sequence number and both
 * nodes' incarnations (the numbers of their latest starts). The message is dropped if the receiver
 * is unknown or the step's output is full.
 */
void raft_outbox_send(struct raft *r, const struct raft_msg *m)
{
	const struct raft_peer *p = raft_peer_find(r, m->to);

	if (p)
		send_to(r, m, p->incarnation);
}

/*
 * Tell the sender of the dropped message @m about this node's log, unless @m is itself a reply. The
 * refusal is a rejected pre-vote of the lowest term: every version accepts that from any member,
 * and it deposes no leader.
 */
void raft_outbox_refuse(struct raft *r, const struct raft_msg *m, u64 to_inc, u64 conflict_index)
{
	const struct raft_msg out = {
		.type = RAFT_MSG_PREVOTE_RESP,
		.flags = RAFT_MSG_REJECT,
		.to = m->from,
		.term = 1,
		.last_index = r->log.last,
		.commit = r->commit,
		.conflict_index = conflict_index,
	};

	if (!raft_msg_is(m, RAFT_KIND_ANSWER))
		send_to(r, &out, to_inc);
}

/* Are the current term and vote on disk? */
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

/*
 * Choose the message to drop from a full queue. Acknowledgments are cumulative, so the next one
 * makes up for the loss. Drop one where they are densest, because the oldest are the next to become
 * durable. Without such an acknowledgment, drop the oldest message.
 */
static u32 least_missed(const struct raft_held *held)
{
	u64 least = U64_MAX;
	u32 i, drop = 0;

	for (i = 1; i < RAFT_MAX_HELD - 1; i++) {
		u64 before = held[i - 1].need_index, after = held[i + 1].need_index;

		if (held[i].need_index && before <= held[i].need_index &&
		    held[i].need_index <= after && after - before <= least) {
			least = after - before;
			drop = i;
		}
	}
	return drop;
}

/*
 * Send a copy of @m once the current hard state and the log up to @need_index are durable. Pass 0
 * for @need_index if the message acknowledges no entries.
 */
void raft_outbox_send_after_persist(struct raft *r, const struct raft_msg *m, u64 need_index)
{
	struct raft_held *h;

	if (r->outbox.n_held == RAFT_MAX_HELD) {
		u32 drop = least_missed(r->outbox.held);

		h = &r->outbox.held[drop];
		memmove(h, h + 1, (--r->outbox.n_held - drop) * sizeof(*h));
	}
	h = &r->outbox.held[r->outbox.n_held++];
	h->msg = *m;
	h->need_seq = RAFT_HELD_NEW;
	h->need_index = need_index;
}

/*
 * Make all held messages wait for disk.hs_seq as it will be at the end of this step. Called when a
 * snapshot replaces the log, so that the messages wait until the replacement is durable.
 */
void raft_outbox_postpone(struct raft *r)
{
	u32 i;

	for (i = 0; i < r->outbox.n_held; i++)
		r->outbox.held[i].need_seq = RAFT_HELD_NEW;
}

/*
 * Send the held messages whose writes have completed, and drop those of an earlier term. Called at
 * the end of a step, after the step's WAL batch has been built.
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

/* Return a reply to @m with its type, receiver, term and ack_seq filled in. */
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

/*
 * The disk is stalled if writes are pending and none has completed for an election timeout. Time
 * counts only up to step.heard_until, because a later completion may still be queued as an event.
 */
bool raft_disk_stalled(const struct raft *r)
{
	return r->disk.persisted_seq < r->disk.submitted_seq &&
	       r->step.heard_until >= r->disk.progress_at + r->cfg.election_timeout;
}
