// SPDX-License-Identifier: GPL-2.0
/*
 * reorder.c - a follower's buffer for entries that arrive out of order.
 *
 * The leader pipelines AppendEntries messages. The network may reorder them, or delay one while a
 * lost datagram of that message is retransmitted. If the follower rejected the messages after the
 * gap, the leader would have to resend them all, so the follower buffers their entries instead. If
 * the gap is not filled within RAFT_REORDER_NS, or if the leader asks, the follower reports where
 * its log ends. The leader then resends the missing message and continues after the buffered
 * entries.
 *
 * A leader never overwrites its own log, so buffered entries stay valid until the term ends. The
 * buffer uses spare extents (16 KiB blocks of memory), and accepts no more messages once it holds
 * cfg.max_inflight_bytes.
 */
#include "raft_env.h"
#include "internal.h"

static u64 extent_of(u64 index)
{
	return (index - 1) / RAFT_EXTENT_ENTRIES;
}

static struct raft_extent **extent_slot(struct raft_reorder_buffer *buf, u64 index)
{
	return &buf->extents[extent_of(index) % RAFT_REORDER_EXTENTS];
}

/* Return the buffered entry at @index, or NULL. */
static struct raft_entry *entry_at(struct raft_reorder_buffer *buf, u64 index)
{
	struct raft_extent *c = *extent_slot(buf, index);
	struct raft_entry *e;

	if (!c || index < buf->first || index > buf->last)
		return NULL;
	e = &c->entries[(index - 1) % RAFT_EXTENT_ENTRIES];
	return e->term ? e : NULL;
}

/* Discard the buffered entries up to @index. */
static void drop_to(struct raft *r, u64 index)
{
	struct raft_reorder_buffer *buf = &r->follower.reorder;
	struct raft_extent **extent;
	struct raft_entry *e;

	while (buf->last && buf->first <= index) {
		e = entry_at(buf, buf->first);
		if (e) {
			buf->bytes -= e->len;
			if (e->payload)
				raft_payload_put(e->payload);
			e->term = 0;
		}
		extent = extent_slot(buf, buf->first);
		if (buf->first == buf->last)
			buf->last = 0;
		else if (buf->first % RAFT_EXTENT_ENTRIES)
			extent = NULL;
		buf->first++;
		if (extent && *extent) {
			raft_extent_put(&r->log, *extent);
			*extent = NULL;
		}
	}
}

/* Empty the reorder buffer. */
void raft_reorder_drop(struct raft *r)
{
	drop_to(r, U64_MAX);
}

/*
 * Return the place in the buffer for entry @index. Returns NULL if the entry would not fit on disk,
 * or if the only free extents are those reserved for the log.
 */
static struct raft_entry *room_for(struct raft *r, u64 index, u32 len)
{
	struct raft_extent **extent = extent_slot(&r->follower.reorder, index);
	u32 i;

	if (raft_append_cost(r, len) > r->step.log_room)
		return NULL;
	if (!*extent) {
		if (r->log.spare->n <= RAFT_LOG_SPARE)
			return NULL;
		*extent = raft_extent_get(&r->log);
		for (i = 0; i < RAFT_EXTENT_ENTRIES; i++)
			(*extent)->entries[i].term = 0;
	}
	return &(*extent)->entries[(index - 1) % RAFT_EXTENT_ENTRIES];
}

/*
 * Buffer a validated APPEND that follows a gap. Returns false if the message must be rejected
 * instead.
 *
 * A leader that is probing for the end of the matching log sends one APPEND at a time and waits for
 * the reply, so probes are not buffered. A message may be a probe if no entry has matched yet in
 * this term, or if both the message and the buffer are empty.
 */
bool raft_reorder_add(struct raft *r, const struct raft_msg *m)
{
	struct raft_reorder_buffer *buf = &r->follower.reorder;
	u64 index = m->prev_index, end;
	struct raft_entry *to;
	u32 i;

	if (!r->follower.verified || index <= r->follower.verified ||
	    (!m->n_entries && !buf->last) || buf->bytes >= r->cfg.max_inflight_bytes)
		return false;
	if (!buf->last) {
		buf->first = r->follower.verified + 1;
		buf->gap = 0;
		buf->commit = 0;
	}
	end = (extent_of(buf->first) + RAFT_REORDER_EXTENTS) * RAFT_EXTENT_ENTRIES;
	if (index < buf->first || index + m->n_entries > end)
		return false;
	buf->last = max(buf->last, index);
	for (i = 0; i < m->n_entries; i++) {
		index++;
		if (entry_at(buf, index))
			continue;
		to = room_for(r, index, m->entries[i].len);
		if (!to)
			return false;
		*to = m->entries[i];
		if (to->payload)
			raft_payload_get(to->payload);
		buf->bytes += to->len;
		buf->last = max(buf->last, index);
	}
	/* Without any news, the leader is asking because its acknowledgment is overdue. */
	if (!m->n_entries && m->commit <= buf->commit)
		buf->report_at = r->now;
	buf->commit = max(buf->commit, m->commit);
	buf->prev_index = m->prev_index;
	buf->seq = m->seq;
	/* An earlier report of the gap may have been lost, so schedule another. */
	if (buf->report_at == U64_MAX)
		buf->report_at = r->now + RAFT_REORDER_NS;
	return true;
}

/* Is the entry at @index in the buffer? */
bool raft_reorder_has(struct raft *r, u64 index)
{
	return entry_at(&r->follower.reorder, index);
}

/* A pre-candidate keeps its buffer without using it, in case it returns to the same leader. */
static bool follows_leader(const struct raft *r)
{
	return r->role == RAFT_FOLLOWER && r->leader;
}

/* Reject the last buffered APPEND, so that the leader resends the missing entries. */
static void report_gap(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_APPEND_RESP);

	out.flags = RAFT_MSG_REJECT;
	out.reject_index = r->follower.reorder.prev_index;
	out.hint_index = r->follower.verified;
	out.hint_term = raft_log_term(&r->log, r->follower.verified);
	raft_outbox_send_after_persist(r, &out, 0);
	r->follower.reorder.report_at = U64_MAX;
}

/*
 * If buffered entries now directly follow the log, fill @m with an APPEND that carries up to one
 * extent of them, and return true. If a gap remains, report it to the leader when that is due.
 *
 * If this step has already appended entries, return false and request another step to continue.
 */
bool raft_reorder_next(struct raft *r, struct raft_msg *m)
{
	struct raft_reorder_buffer *buf = &r->follower.reorder;

	*m = (struct raft_msg) {
		.from = r->leader,
		.term = r->term,
		.seq = buf->seq,
		.commit = buf->commit,
	};

	if (!follows_leader(r))
		return false;
	raft_commit_to(r, min(buf->commit, r->follower.verified));
	drop_to(r, r->follower.verified);
	if (!buf->last)
		return false;
	m->prev_index = r->follower.verified;
	m->prev_term = raft_log_term(&r->log, m->prev_index);
	m->entries = entry_at(buf, m->prev_index + 1);
	if (!m->entries) {
		if (buf->gap != r->follower.verified) {
			buf->gap = r->follower.verified;
			buf->report_at = r->now + RAFT_REORDER_NS;
		} else if (r->now >= buf->report_at) {
			report_gap(r, m);
		}
		return false;
	}
	buf->report_at = U64_MAX;
	r->up->flags |= RAFT_UP_AGAIN;
	if (r->step.append_first)
		return false;
	do
		m->n_entries++;
	while ((m->prev_index + m->n_entries) % RAFT_EXTENT_ENTRIES &&
	       entry_at(buf, m->prev_index + m->n_entries + 1));
	return true;
}

/* Return when to report the gap to the leader, or U64_MAX for never. */
u64 raft_reorder_deadline(const struct raft *r)
{
	return r->follower.reorder.last && follows_leader(r) ? r->follower.reorder.report_at :
							       U64_MAX;
}
