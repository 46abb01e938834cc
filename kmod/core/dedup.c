// SPDX-License-Identifier: GPL-2.0
/*
 * dedup.c - which proposals of each origin are applied.
 *
 * Replicated state: each replica applies the same entries, so each has the same table,
 * and drops the same copies.  Never ask the configuration in force here: it may be
 * ahead of what is applied.
 *
 * An origin that left keeps its session, for it may come back in the same boot.  When a
 * slot is needed, the origin loses it that is no member by the last applied
 * configuration, and proposed longest ago.  Such an origin must catch up before it proposes
 * again, so that it knows what became of its first proposal: proposal.c.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_entry_is_proposal() - does an entry have a place in its origin's session?
 * @e: the entry
 *
 * Context: any.
 * Return: true for commands and what opens a client session.
 */
bool raft_entry_is_proposal(const struct raft_entry *e)
{
	return e->type == RAFT_ENTRY_COMMAND || e->type == RAFT_ENTRY_OPEN;
}

/**
 * raft_dedup_is_next() - is this the next entry of its session?
 * @inc: boot of the last one, 0 if none
 * @serial: its serial
 * @e: the entry
 *
 * The next serial of the newest boot of the origin, or the first one of a newer
 * boot; all else is a duplicate or follows a gap.
 *
 * Return: true if so.
 */
bool raft_dedup_is_next(u64 inc, u64 serial, const struct raft_entry *e)
{
	if (e->incarnation == inc)
		return e->serial == serial + 1;
	return e->incarnation > inc && e->serial == 1;
}

/**
 * raft_dedup_find() - what is applied of an origin
 * @t: the tables
 * @origin: node id; 0: a free slot
 *
 * Return: its session, NULL if there is none.
 */
struct raft_dedup_record *raft_dedup_find(struct raft_tables *t, u32 origin)
{
	u32 i;

	for (i = 0; i < RAFT_MAX_ORIGINS; i++)
		if (t->origins[i].origin == origin)
			return &t->origins[i];
	return NULL;
}

/**
 * raft_dedup_forgotten() - may the session of an origin have been given away?
 * @t: the tables
 * @inc: boot of its last proposal as far as is known, 0 if none
 *
 * Return: true if so: a copy of its first proposal would be applied again.
 */
bool raft_dedup_forgotten(struct raft_tables *t, u64 inc)
{
	return !inc && !raft_dedup_find(t, 0);
}

/* Never NULL: there are twice as many slots as members. */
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

static struct raft_dedup_record *record_get(struct raft_tables *t,
					    const struct raft_membership *conf, u32 origin)
{
	struct raft_dedup_record *s = raft_dedup_find(t, origin);

	if (s)
		return s;
	s = raft_dedup_find(t, 0);
	if (!s)
		s = oldest_non_member(t, conf);
	memset(s, 0, sizeof(*s));
	s->origin = origin;
	return s;
}

/**
 * raft_dedup_apply() - decide a committed command
 * @t: the tables before it
 * @conf: the last configuration before it
 * @e: the entry
 * @index: its index
 *
 * Context: in the order of the log.
 * Return: true if it is to be applied, false if it is a duplicate.
 */
bool raft_dedup_apply(struct raft_tables *t, const struct raft_membership *conf,
		      const struct raft_entry *e, u64 index)
{
	struct raft_dedup_record *s = record_get(t, conf, e->origin);

	if (!raft_dedup_is_next(s->incarnation, s->serial, e))
		return false;
	s->incarnation = e->incarnation;
	s->serial = e->serial;
	s->index = index;
	return true;
}

/**
 * raft_dedup_init_peer() - a leader begins to learn what its log holds
 * @r: the core, a leader
 * @p: slot of an origin: what is applied of it
 */
void raft_dedup_init_peer(struct raft *r, struct raft_peer *p)
{
	const struct raft_dedup_record *s = raft_dedup_find(&r->tables, p->id);

	p->appended.incarnation = s ? s->incarnation : 0;
	p->appended.serial = s ? s->serial : 0;
}

/**
 * raft_dedup_logged() - ... and goes on with an entry that is not applied yet
 * @p: slot of its origin
 * @e: the entry
 *
 * Context: in the order of the log.
 */
void raft_dedup_logged(struct raft_peer *p, const struct raft_entry *e)
{
	if (!raft_entry_is_proposal(e) ||
	    !raft_dedup_is_next(p->appended.incarnation, p->appended.serial, e))
		return;
	p->appended.incarnation = e->incarnation;
	p->appended.serial = e->serial;
}
