// SPDX-License-Identifier: GPL-2.0
/*
 * reorder.c - entries that arrive before those in front of them.
 *
 * A leader sends many AppendEntries without waiting.  A network may change their order,
 * or lose a part of one, which is sent again a moment later.  If a follower refused the
 * later ones, the leader would send all of them again.  So the follower keeps them.  If
 * the missing entries do not come within RAFT_EARLY_NS, it tells the leader where its
 * log ends.  The leader sends the missing message, and goes on after those that are
 * kept.
 *
 * The kept entries are of the leader's log, at their index.  That log only grows while
 * it leads, so they are true until the term ends.  They take spare extents, and no more
 * bytes than may be on their way to a node.
 *
 * Owns raft.early.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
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

/* NULL if there is none. */
static struct raft_entry *entry_at(struct raft_reorder_buffer *buf, u64 index)
{
	struct raft_extent *c = *extent_slot(buf, index);
	struct raft_entry *e;

	if (!c || index < buf->first || index > buf->last)
		return NULL;
	e = &c->entries[(index - 1) % RAFT_EXTENT_ENTRIES];
	return e->term ? e : NULL;
}

/* Those up to an index are not needed any more. */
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

/**
 * raft_reorder_drop() - forget what came early
 * @r: the core
 */
void raft_reorder_drop(struct raft *r)
{
	drop_to(r, U64_MAX);
}

/*
 * Memory for an entry that the log has room for; what the log itself may need in a step
 * stays.
 */
static struct raft_entry *room_for(struct raft *r, u64 index, u32 len)
{
	struct raft_extent **extent = extent_slot(&r->follower.reorder, index);
	u32 i;

	if (raft_entry_disk_bytes(len) > r->step.log_room)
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

/**
 * raft_reorder_add() - keep an APPEND for which entries are missing
 * @r: the core, a follower
 * @m: the message, plausible
 *
 * A leader that has verified nothing here in this term looks for where the logs
 * match, and waits for the answer.  So may one that sends no entries, unless there are
 * others on the way.
 *
 * Return: false if it is to be refused at once.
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
	buf->commit = max(buf->commit, m->commit);
	buf->prev_index = m->prev_index;
	buf->seq = m->seq;
	/* It was told, and perhaps did not hear it. */
	if (buf->report_at == U64_MAX)
		buf->report_at = r->now + RAFT_REORDER_NS;
	return true;
}

/**
 * raft_reorder_has() - is an entry kept that came early?
 * @r: the core, a follower
 * @index: of the entry
 *
 * Return: true if so.
 */
bool raft_reorder_has(struct raft *r, u64 index)
{
	return entry_at(&r->follower.reorder, index);
}

/* Who asks for votes may go back to the same leader. */
static bool follows_leader(const struct raft *r)
{
	return r->role == RAFT_FOLLOWER && r->leader;
}

/* The leader does not know what is missing. */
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

/**
 * raft_reorder_next() - what was early, and is not any more?
 * @r: the core, a follower
 * @m: filled: an APPEND with it, as much as one message has
 *
 * Return: false if there is nothing, or this step has appended something: the next one
 * goes on.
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

/**
 * raft_reorder_deadline() - when must the leader be told what is missing?
 * @r: the core
 *
 * Return: ns, U64_MAX if it need not.
 */
u64 raft_reorder_deadline(const struct raft *r)
{
	return r->follower.reorder.last && follows_leader(r) ? r->follower.reorder.report_at :
							       U64_MAX;
}
