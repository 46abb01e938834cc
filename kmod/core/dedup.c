// SPDX-License-Identifier: GPL-2.0
/*
 * dedup.c - deduplication of retransmitted proposals.
 *
 * The node on which a command is proposed is its origin. The dedup table records the last applied
 * proposal of each origin. All nodes apply the same entries, so they have the same table and
 * drop the same duplicates. For that reason this file must use the applied configuration, never the
 * current one, which may differ between nodes.
 *
 * A removed node keeps its record, because it may be added again without restarting. When the table
 * is full, the least recently used record of a non-member is evicted. A node whose record was
 * evicted must catch up before it proposes again, to learn whether its first proposal was already
 * applied (proposal.c).
 */
#include "raft_env.h"
#include "internal.h"

/*
 * Does @e directly follow its origin's last proposal, (@inc, @serial)? An incarnation identifies
 * one start of the origin, and a serial numbers the proposals of that start. @e must have the next
 * serial of the same incarnation, or serial 1 of a newer incarnation. Any other entry is a
 * duplicate or follows a gap. @inc is 0 if the origin has no earlier proposal.
 */
bool raft_dedup_is_next(u64 inc, u64 serial, const struct raft_entry *e)
{
	if (e->incarnation == inc)
		return e->serial == serial + 1;
	return e->incarnation > inc && e->serial == 1;
}

/* Return the record of @origin, or NULL. An @origin of 0 finds an unused record. */
struct raft_dedup_record *raft_dedup_find(struct raft_tables *t, u32 origin)
{
	u32 i;

	for (i = 0; i < RAFT_MAX_ORIGINS; i++)
		if (t->origins[i].origin == origin)
			return &t->origins[i];
	return NULL;
}

/*
 * Could an origin's record have been evicted? A duplicate of its first proposal would then be
 * applied again. @inc is the incarnation of the origin's last known proposal, or 0 if none is
 * known.
 */
bool raft_dedup_forgotten(struct raft_tables *t, u64 inc)
{
	return !inc && !raft_dedup_find(t, 0);
}

/* Pick the record to evict. There is always one, as members fill at most half the table. */
static struct raft_dedup_record *oldest_non_member(struct raft_tables *t,
						   const struct raft_membership *conf)
{
	struct raft_dedup_record *best = NULL, *s;
	u32 i;

	for (i = 0; i < RAFT_MAX_ORIGINS; i++) {
		s = &t->origins[i];
		if (raft_member_of(conf, s->origin))
			continue;
		if (!best || s->index < best->index)
			best = s;
	}
	return best;
}

static noinline struct raft_dedup_record *record_new(struct raft_tables *t,
						     const struct raft_membership *conf, u32 origin)
{
	struct raft_dedup_record *s = raft_dedup_find(t, 0);

	if (!s)
		s = oldest_non_member(t, conf);
	memset(s, 0, sizeof(*s));
	s->origin = origin;
	return s;
}

/*
 * Record the committed proposal @e and return true, or return false if it is a duplicate or follows
 * a gap. Called in log order; @conf is the last configuration before @index.
 */
bool raft_dedup_apply(struct raft_tables *t, const struct raft_membership *conf,
		      const struct raft_entry *e, u64 index)
{
	struct raft_dedup_record *s = raft_dedup_find(t, e->origin);

	if (!s)
		s = record_new(t, conf, e->origin);
	if (!raft_dedup_is_next(s->incarnation, s->serial, e))
		return false;
	s->incarnation = e->incarnation;
	s->serial = e->serial;
	s->index = index;
	return true;
}

/*
 * A leader tracks each peer's last proposal in the log, to avoid appending duplicates. Start from
 * the peer's last applied proposal; the caller then passes the unapplied entries to
 * raft_dedup_logged().
 */
void raft_dedup_init_peer(struct raft *r, struct raft_peer *p)
{
	const struct raft_dedup_record *s = raft_dedup_find(&r->tables, p->id);

	p->appended.incarnation = s ? s->incarnation : 0;
	p->appended.serial = s ? s->serial : 0;
}

/* If the unapplied entry @e is the next proposal of @p, record it. Called in log order. */
void raft_dedup_logged(struct raft_peer *p, const struct raft_entry *e)
{
	if (!raft_entry_is_proposal(e) ||
	    !raft_dedup_is_next(p->appended.incarnation, p->appended.serial, e))
		return;
	p->appended.incarnation = e->incarnation;
	p->appended.serial = e->serial;
}
