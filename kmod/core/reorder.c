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
 * it leads, so they are true until the term ends.  They take spare chunks, and no more
 * bytes than may be on their way to a node.
 *
 * Owns raft.early.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

static u64 chunk_of(u64 index)
{
	return (index - 1) / RAFT_CHUNK_ENTRIES;
}

static struct raft_log_chunk **part_of(struct raft_early *early, u64 index)
{
	return &early->extents[chunk_of(index) % RAFT_EARLY_PARTS];
}

/* NULL if there is none. */
static struct raft_entry *entry_at(struct raft_early *early, u64 index)
{
	struct raft_log_chunk *c = *part_of(early, index);
	struct raft_entry *e;

	if (!c || index < early->first || index > early->last)
		return NULL;
	e = &c->entries[(index - 1) % RAFT_CHUNK_ENTRIES];
	return e->term ? e : NULL;
}

/* Those up to an index are not needed any more. */
static void drop_to(struct raft *r, u64 index)
{
	struct raft_early *early = &r->follower.reorder;
	struct raft_log_chunk **part;
	struct raft_entry *e;

	while (early->last && early->first <= index) {
		e = entry_at(early, early->first);
		if (e) {
			early->bytes -= e->len;
			if (e->payload)
				raft_payload_put(e->payload);
			e->term = 0;
		}
		part = part_of(early, early->first);
		if (early->first == early->last)
			early->last = 0;
		else if (early->first % RAFT_CHUNK_ENTRIES)
			part = NULL;
		early->first++;
		if (part && *part) {
			raft_chunk_put(&r->log, *part);
			*part = NULL;
		}
	}
}

/**
 * raft_early_drop() - forget what came early
 * @r: the core
 */
void raft_early_drop(struct raft *r)
{
	drop_to(r, U64_MAX);
}

/*
 * Memory for an entry that the log has room for; what the log itself may need in a step
 * stays.
 */
static struct raft_entry *room_for(struct raft *r, u64 index, u32 len)
{
	struct raft_log_chunk **part = part_of(&r->follower.reorder, index);
	u32 i;

	if (raft_entry_disk_bytes(len) > r->step.log_room)
		return NULL;
	if (!*part) {
		if (r->log.spare->n <= RAFT_LOG_SPARE)
			return NULL;
		*part = raft_chunk_get(&r->log);
		for (i = 0; i < RAFT_CHUNK_ENTRIES; i++)
			(*part)->entries[i].term = 0;
	}
	return &(*part)->entries[(index - 1) % RAFT_CHUNK_ENTRIES];
}

/**
 * raft_early_keep() - keep an APPEND for which entries are missing
 * @r: the core, a follower
 * @m: the message, plausible
 *
 * A leader that has verified nothing here in this term looks for where the logs
 * match, and waits for the answer.  So may one that sends no entries, unless there are
 * others on the way.
 *
 * Return: false if it is to be refused at once.
 */
bool raft_early_keep(struct raft *r, const struct raft_msg *m)
{
	struct raft_early *early = &r->follower.reorder;
	u64 index = m->prev_index, end;
	struct raft_entry *to;
	u32 i;

	if (!r->follower.verified || index <= r->follower.verified ||
	    (!m->n_entries && !early->last) || early->bytes >= r->cfg.max_inflight_bytes)
		return false;
	if (!early->last) {
		early->first = r->follower.verified + 1;
		early->gap = 0;
		early->commit = 0;
	}
	end = (chunk_of(early->first) + RAFT_EARLY_PARTS) * RAFT_CHUNK_ENTRIES;
	if (index < early->first || index + m->n_entries > end)
		return false;
	early->last = max(early->last, index);
	for (i = 0; i < m->n_entries; i++) {
		index++;
		if (entry_at(early, index))
			continue;
		to = room_for(r, index, m->entries[i].len);
		if (!to)
			return false;
		*to = m->entries[i];
		if (to->payload)
			raft_payload_get(to->payload);
		early->bytes += to->len;
		early->last = max(early->last, index);
	}
	early->commit = max(early->commit, m->commit);
	early->prev_index = m->prev_index;
	early->seq = m->seq;
	/* It was told, and perhaps did not hear it. */
	if (early->report_at == U64_MAX)
		early->report_at = r->now + RAFT_EARLY_NS;
	return true;
}

/**
 * raft_early_has() - is an entry kept that came early?
 * @r: the core, a follower
 * @index: of the entry
 *
 * Return: true if so.
 */
bool raft_early_has(struct raft *r, u64 index)
{
	return entry_at(&r->follower.reorder, index);
}

/* Who asks for votes may go back to the same leader. */
static bool follows_leader(const struct raft *r)
{
	return r->role == RAFT_FOLLOWER && r->leader;
}

/* The leader does not know what is missing. */
static void tell_early_gap(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_APPEND_RESP);

	out.flags = RAFT_MSG_REJECT;
	out.reject_index = r->follower.reorder.prev_index;
	out.hint_index = r->follower.verified;
	out.hint_term = raft_log_term(&r->log, r->follower.verified);
	raft_hold(r, &out, 0);
	r->follower.reorder.report_at = U64_MAX;
}

/**
 * raft_early_next() - what was early, and is not any more?
 * @r: the core, a follower
 * @m: filled: an APPEND with it, as much as one message has
 *
 * Return: false if there is nothing, or this step has appended something: the next one
 * goes on.
 */
bool raft_early_next(struct raft *r, struct raft_msg *m)
{
	struct raft_early *early = &r->follower.reorder;

	*m = (struct raft_msg) {
		.from = r->leader,
		.term = r->term,
		.seq = early->seq,
		.commit = early->commit,
	};

	if (!follows_leader(r))
		return false;
	raft_commit_to(r, min(early->commit, r->follower.verified));
	drop_to(r, r->follower.verified);
	if (!early->last)
		return false;
	m->prev_index = r->follower.verified;
	m->prev_term = raft_log_term(&r->log, m->prev_index);
	m->entries = entry_at(early, m->prev_index + 1);
	if (!m->entries) {
		if (early->gap != r->follower.verified) {
			early->gap = r->follower.verified;
			early->report_at = r->now + RAFT_EARLY_NS;
		} else if (r->now >= early->report_at) {
			tell_early_gap(r, m);
		}
		return false;
	}
	early->report_at = U64_MAX;
	r->up->flags |= RAFT_UP_AGAIN;
	if (r->step.append_first)
		return false;
	do
		m->n_entries++;
	while ((m->prev_index + m->n_entries) % RAFT_CHUNK_ENTRIES &&
	       entry_at(early, m->prev_index + m->n_entries + 1));
	return true;
}

/**
 * raft_early_deadline() - when must the leader be told what is missing?
 * @r: the core
 *
 * Return: ns, U64_MAX if it need not.
 */
u64 raft_early_deadline(const struct raft *r)
{
	return r->follower.reorder.last && follows_leader(r) ? r->follower.reorder.report_at :
							       U64_MAX;
}
