// SPDX-License-Identifier: GPL-2.0
/*
 * disk_boot.c - the hard state after a boot, and how far a damaged log once went.
 *
 * A durable entry was promised to the group, and the promise holds even if the entry cannot be
 * read.  So a boot keeps the good records before the damage, and the last entry that the log is
 * known to have had.  That entry is the reach of the log: core/data_loss.c says what follows from
 * it.
 *
 * The records after the damage tell the reach.  They count if they lead up to the entries that the
 * hard state noted as durable, or if they were written later.  A record that was truncated does no
 * harm, because it only makes the reach too high.
 *
 * The reach is unknown, and so are the promises of the node (RAFT_REACH_LOST),
 *   - if there is no such record: the damage goes on to the end;
 *   - if a slot of the hard state cannot be read, or is older than the records: it may have had a
 *     later term, vote and reach.
 *
 * The log is refused,
 *   - if no copy of the superblock or of the hard state can be read, or if the file ends too early;
 *   - if the lost hard state had moved the base, and the ring has overwritten the space before it.
 *
 * disk_recover.c decides which records are good, and this file never does.
 *
 * Runs in any thread, unless a function says otherwise.
 */
#include "disk.h"

/* Clocks may go back by this, ns, and an incarnation is still the largest. */
#define CLOCK_SLACK	1000000000000ULL

static u64 lap_at(const struct raft_disk_scan *s, u64 pos)
{
	const struct raft_disk_point *base = &s->state.base;

	return pos >= (base->pos & ~((u64)s->super.block - 1)) ? base->lap :
								 base->lap + 1;
}

/* Does it prove that all records up to it were there after the hard state? */
static bool is_anchor(const struct raft_disk_state *st,
		      const struct raft_disk_record *rec)
{
	return rec->index == st->durable ? rec->crc == st->durable_crc :
		rec->index > st->durable && rec->epoch == st->epoch;
}

static void note_record(struct raft_disk_scan *s, const struct raft_disk_record *rec)
{
	const struct raft_disk_state *st = &s->state;
	u64 lap = lap_at(s, rec->pos);

	/* What cannot be was written by a bug, or by malice. */
	if (rec->lap > lap || rec->epoch >> 61)
		s->beyond = true;
	if (rec->epoch > s->seen_epoch)
		s->seen_epoch = rec->epoch;
	if (rec->lap != lap || rec->epoch > st->epoch ||
	    rec->index <= s->tail.index || rec->index > RAFT_MAX_INDEX ||
	    rec->term > RAFT_MAX_TERM ||
	    (rec->index >= st->stale_from && rec->epoch != st->epoch))
		return;
	if (is_anchor(st, rec))
		s->anchored = true;
	if (rec->term > s->reach_term ||
	    (rec->term == s->reach_term && rec->index > s->reach)) {
		s->reach_term = rec->term;
		s->reach = rec->index;
	}
}

/**
 * raft_disk_damage() - a log is damaged: how far did it go?
 * @s: a recovery that found that; @s->bad, @s->tail are set
 *
 * Sets @s->mends, and then @s->reach and @s->reach_term.
 *
 * Context: As @s->read.  Takes time linear in the size of the log.
 * Return: -EILSEQ, or what @s->read returned.
 */
int raft_disk_damage(struct raft_disk_scan *s)
{
	const struct raft_disk_state *st = &s->state;
	struct raft_disk_record rec;
	enum raft_disk_reason reason;
	u64 pos;
	int err;

	for (pos = s->super.data_start;
	     pos + sizeof(struct raft_disk_record_le) <= s->super.data_end;
	     pos += RAFT_DISK_ALIGN) {
		err = raft_disk_header(s, pos, &rec, &reason);
		if (err)
			return err;
		if (reason == RAFT_DISK_OK && rec.pos == pos)
			note_record(s, &rec);
	}
	/* The first question of the tree, of all records. */
	if (s->bad.reason == RAFT_DISK_STATE ||
	    s->bad.reason == RAFT_DISK_STATE_LOST ||
	    s->seen_epoch > st->epoch)
		s->forgot = true;
	/* A log that was closed in order has nothing after the entries that it noted. */
	if (st->flags & RAFT_DISK_CLEAN && s->tail.index == st->durable)
		s->anchored = true;
	s->mends = !s->beyond;
	if (s->forgot || !s->anchored ||
	    (s->bad.reason == RAFT_DISK_CHAIN && s->bad.index == st->durable)) {
		s->reach = RAFT_REACH_LOST;
		s->reach_term = 0;
	}
	return -EILSEQ;
}

static void boot_damaged(const struct raft_disk_scan *s,
			 struct raft_disk_state *st)
{
	/*
	 * The chain proves the records up to what was noted as durable, if it is
	 * there.  Else one that was truncated may lie in a damaged one's place.
	 */
	if (s->tail.index < s->state.durable && st->commit > st->base.index)
		st->commit = st->base.index;
	if (s->reach == RAFT_REACH_LOST) {
		/* A hard state that is lost may have announced one more. */
		st->epoch++;
		if (st->epoch <= s->seen_epoch)
			st->epoch = s->seen_epoch + 1;
		st->incarnation += CLOCK_SLACK;
		st->reach = RAFT_REACH_LOST;
		st->reach_term = 0;
		return;
	}
	if (st->term < s->reach_term) {
		st->term = s->reach_term;
		st->vote = 0;
	}
	/* Who is not let in yet stays so. */
	if (st->reach >= RAFT_REACH_NEW || s->reach_term < st->reach_term ||
	    (s->reach_term == st->reach_term && s->reach <= st->reach))
		return;
	st->reach = s->reach;
	st->reach_term = s->reach_term;
}

/**
 * raft_disk_boot() - the hard state that a boot must make durable first
 * @s: a recovery that returned 0, or -EILSEQ with @s->mends
 * @wall_clock: ns since 1970
 * @st: out: the next hard state, with another incarnation and epoch; all bytes after the last
 *	record are stale from here on
 *
 * If the last record has a later term, the term is raised to it.  The entries were then durable
 * before the hard state of the same batch, so the vote in it was never durable and never sent.
 */
void raft_disk_boot(const struct raft_disk_scan *s, u64 wall_clock,
		    struct raft_disk_state *st)
{
	*st = s->state;
	st->flags = 0;
	st->generation++;
	st->incarnation++;
	st->epoch++;
	st->stale_from = s->tail.index + 1;
	st->durable = s->tail.index;
	st->durable_crc = s->tail.crc;
	if (st->term < s->tail.term) {
		st->term = s->tail.term;
		st->vote = 0;
	}
	if (st->commit > s->tail.index)
		st->commit = s->tail.index;
	if (s->mends)
		boot_damaged(s, st);
	if (st->incarnation < wall_clock)
		st->incarnation = wall_clock;
}
