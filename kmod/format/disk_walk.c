// SPDX-License-Identifier: GPL-2.0
/*
 * disk_walk.c - finds and validates the next record of a log.
 *
 * Checks a record's position, lap, epoch, index, chain and checksums, both for recovery
 * (disk_recover.c) and for readers of a live log.  The caller decides whether a missing record
 * means damage or the end of the log.
 *
 * Runs in any thread, unless a function says otherwise.
 */
#include "disk.h"

/* These errors mean that the device has lost the data.  Any other error aborts recovery. */
static bool is_unread(int err)
{
	return err == -EIO || err == -ENODATA || err == -EILSEQ;
}

/* Retry a failed read block by block.  Unreadable blocks are zeroed, and marked in win_bad. */
static int read_pieces(struct raft_disk_scan *s, u64 start, u32 n)
{
	u32 at, len;
	int err;

	for (at = 0; at < n; at += RAFT_DISK_BLOCK_MAX) {
		len = n - at;
		if (len > RAFT_DISK_BLOCK_MAX)
			len = RAFT_DISK_BLOCK_MAX;
		err = s->read(s->ctx, start + at, s->buf + at, len);
		/* Recovery cannot go on without the superblock. */
		if (err && (!is_unread(err) || !(start + at)))
			return err;
		if (!err)
			continue;
		memset(s->buf + at, 0, len);
		s->win_bad[at / RAFT_DISK_BLOCK_MAX] = 1;
	}
	return 0;
}

/* Does this range of the window overlap an unreadable block? */
bool raft_disk_window_unread(const struct raft_disk_scan *s, u64 pos, u32 len)
{
	u32 first = (u32)(pos - s->win_pos) / RAFT_DISK_BLOCK_MAX;
	u32 last = (u32)(pos + len - 1 - s->win_pos) / RAFT_DISK_BLOCK_MAX;

	for (; first <= last; first++)
		if (s->win_bad[first])
			return true;
	return false;
}

/* If the next window, @n bytes from @start, begins inside the present one, reuse those bytes. */
static u32 keep_overlap(struct raft_disk_scan *s, u64 start, u32 n)
{
	u64 end = s->win_pos + s->win_len;
	u32 kept = (u32)(end - start);

	if (start < s->win_pos || start >= end || kept >= n ||
	    raft_disk_window_unread(s, start, kept))
		return 0;
	memmove(s->buf, s->buf + (start - s->win_pos), kept);
	return kept;
}

/**
 * raft_disk_window() - bring a range of the file into the buffer, reading ahead
 * @s: a recovery or a walk in progress
 * @pos: byte position of the range
 * @len: length of the range, which must fit in the buffer
 * @p: out: pointer to the bytes, valid until the next call
 *
 * Reads are block-aligned and cover whole blocks, except at the end of the file.  Unreadable blocks
 * appear as zeros.
 *
 * Context: Calls @s->read.
 * Return: 0, or an error from @s->read.
 */
int raft_disk_window(struct raft_disk_scan *s, u64 pos, u32 len, const u8 **p)
{
	/* A reader may return to the tail, so a window just after the tail includes it. */
	u64 from = pos - s->tail.pos < RAFT_DISK_BLOCK_MAX ? s->tail.pos : pos;
	u64 start = from & ~((u64)RAFT_DISK_BLOCK_MAX - 1);
	u32 kept, n = RAFT_DISK_AHEAD;
	int err;

	if (pos < s->win_pos || pos + len > s->win_pos + s->win_len) {
		len += (u32)(pos - start);
		n = max_t(u32, n, (u32)raft_disk_round_up(len, RAFT_DISK_BLOCK_MAX));
		if (n > s->size - start)
			n = (u32)(s->size - start);
		kept = keep_overlap(s, start, n);
		s->win_len = 0;
		s->win_checked = 0;
		memset(s->win_bad, 0, sizeof(s->win_bad));
		err = s->read(s->ctx, start + kept, s->buf + kept, n - kept);
		if (is_unread(err))
			err = read_pieces(s, start, n);
		if (err)
			return err;
		s->win_pos = start;
		s->win_len = n;
	}
	*p = s->buf + (pos - s->win_pos);
	return 0;
}

/* Is @rec left over from a truncation, or from a tail that an earlier recovery dropped? */
static bool record_stale(const struct raft_disk_scan *s,
			 const struct raft_disk_record *rec)
{
	return rec->epoch < s->tail.epoch ||
	       (rec->index >= s->state.stale_from &&
		rec->epoch != s->state.epoch);
}

static bool record_type_ok(const struct raft_disk_record *rec)
{
	if (rec->type == RAFT_ENTRY_CONFIG)
		return rec->len == RAFT_CONFIG_BYTES;
	return rec->type == RAFT_ENTRY_NOOP ||
	       rec->type == RAFT_ENTRY_COMMAND || rec->type == RAFT_ENTRY_OPEN;
}

static u64 lap_limit(const struct raft_disk_scan *s, u64 lap)
{
	return raft_disk_limit(&s->super, &s->state.base, lap);
}

/* @rec has a valid header CRC, and was read at @pos in @lap.  Is it the successor of the tail? */
static enum raft_disk_reason record_judge(const struct raft_disk_scan *s,
					  const struct raft_disk_record *rec,
					  u64 lap, u64 pos)
{
	const struct raft_disk_point *tail = &s->tail;

	if (rec->pos != pos)
		return RAFT_DISK_PLACE;
	if (rec->epoch > s->state.epoch || rec->lap > lap)
		return RAFT_DISK_STATE_LOST;
	if (rec->lap < lap)
		return RAFT_DISK_LAP;
	if (rec->index != tail->index + 1)
		return RAFT_DISK_INDEX;
	if (record_stale(s, rec))
		return RAFT_DISK_EPOCH;
	if (rec->chain != tail->crc)
		return RAFT_DISK_CHAIN;
	if (rec->term < tail->term || !rec->term ||
	    rec->term > RAFT_MAX_TERM || rec->index > RAFT_MAX_INDEX ||
	    rec->len > RAFT_MAX_COMMAND ||
	    !record_type_ok(rec) ||
	    pos + raft_disk_record_bytes(rec->len) > lap_limit(s, lap))
		return RAFT_DISK_FIELD;
	return RAFT_DISK_OK;
}

/*
 * Read and decode the record header at @pos.  @rec and @reason are set as by
 * raft_disk_record_decode(), or @reason is RAFT_DISK_UNREAD.  Returns 0, or an error from @s->read.
 */
int raft_disk_header(struct raft_disk_scan *s, u64 pos,
		     struct raft_disk_record *rec,
		     enum raft_disk_reason *reason)
{
	const u8 *p;
	int err;

	err = raft_disk_window(s, pos, sizeof(struct raft_disk_record_le), &p);
	if (err)
		return err;
	raft_disk_record_decode(&s->super, p, rec, reason);
	if (raft_disk_window_unread(s, pos, sizeof(struct raft_disk_record_le)))
		*reason = RAFT_DISK_UNREAD;
	return 0;
}

static int data_check(struct raft_disk_scan *s,
		      const struct raft_disk_record *rec,
		      enum raft_disk_reason *reason)
{
	const u8 *p;
	int err;

	err = raft_disk_window(s, rec->pos, raft_disk_record_bytes(rec->len), &p);
	if (err)
		return err;
	p += sizeof(struct raft_disk_record_le);
	if (raft_disk_window_unread(s, rec->pos, raft_disk_record_bytes(rec->len)))
		*reason = RAFT_DISK_UNREAD;
	else if (rec->data_crc != raft_command_crc(p, rec->len))
		*reason = RAFT_DISK_DATA;
	else
		s->win_checked = rec->pos;
	return 0;
}

/* Look for the next record at @pos.  If it is not there, @reason says why. */
static int record_try(struct raft_disk_scan *s, u64 pos,
		      struct raft_disk_record *rec,
		      enum raft_disk_reason *reason)
{
	u64 lap = s->tail.lap;
	int err;

	memset(rec, 0, sizeof(*rec));
	*reason = RAFT_DISK_END;
	if (pos + sizeof(struct raft_disk_record_le) > lap_limit(s, lap))
		return 0;
	err = raft_disk_header(s, pos, rec, reason);
	if (err || *reason != RAFT_DISK_OK)
		return err;
	*reason = record_judge(s, rec, lap, pos);
	return *reason == RAFT_DISK_OK ? data_check(s, rec, reason) : 0;
}

/*
 * Look for the next record at the start of the ring, in the next lap.  It belongs there only if it
 * did not fit before the end (raft_disk_place()).  This runs for every record, so the header is
 * cached.
 */
static int first_try(struct raft_disk_scan *s, struct raft_disk_record *rec,
		     enum raft_disk_reason *reason)
{
	u64 start = s->super.data_start;
	u64 pos = raft_disk_round_up(s->tail.pos, s->super.block);
	int err;

	memset(rec, 0, sizeof(*rec));
	*reason = RAFT_DISK_END;
	if (s->tail.lap != s->state.base.lap ||
	    start + sizeof(struct raft_disk_record_le) > lap_limit(s, s->tail.lap + 1))
		return 0;
	if (!s->first_read) {
		err = raft_disk_header(s, start, &s->first, &s->first_reason);
		if (err)
			return err;
		s->first_read = true;
	}
	*rec = s->first;
	*reason = s->first_reason;
	if (*reason != RAFT_DISK_OK)
		return 0;
	*reason = record_judge(s, rec, s->tail.lap + 1, start);
	if (*reason == RAFT_DISK_OK &&
	    pos + raft_disk_record_bytes(rec->len) <= s->super.data_end)
		*reason = RAFT_DISK_PLACE;
	return *reason == RAFT_DISK_OK ? data_check(s, rec, reason) : 0;
}

/* These reasons mean only that the record is not at this position.  They suggest no damage. */
static bool is_silent(enum raft_disk_reason reason)
{
	return reason == RAFT_DISK_NO_RECORD || reason == RAFT_DISK_EPOCH ||
	       reason == RAFT_DISK_LAP || reason == RAFT_DISK_INDEX ||
	       reason == RAFT_DISK_END;
}

/*
 * Choose between the candidates @rec and @other.  After a truncation, two positions may hold a
 * record with the same index, and the higher epoch wins.  The old record loses even if the hard
 * state of that truncation was lost, because the next recovery would find the new record.
 */
static void choose_record(struct raft_disk_record *rec, struct raft_disk_bad *bad,
			  const struct raft_disk_record *other,
			  enum raft_disk_reason reason, u64 pos)
{
	bool better = reason == RAFT_DISK_OK || reason == RAFT_DISK_STATE_LOST;

	if (bad->reason == RAFT_DISK_OK)
		better = reason == RAFT_DISK_OK ? other->epoch > rec->epoch :
			 better && other->index == rec->index;
	else if (is_silent(bad->reason) && !is_silent(reason))
		better = true;
	if (!better || bad->reason == RAFT_DISK_STATE_LOST)
		return;
	*rec = *other;
	bad->reason = reason;
	bad->pos = pos;
}

/*
 * Within a write, the next record directly follows its predecessor.  A new write starts at the next
 * block or at the start of the ring.  Try all three positions.
 */
static int find_next(struct raft_disk_scan *s, struct raft_disk_record *rec)
{
	u64 block_pos = raft_disk_round_up(s->tail.pos, s->super.block);
	struct raft_disk_bad *bad = &s->bad;
	struct raft_disk_record other;
	enum raft_disk_reason reason;
	int err;

	bad->index = s->tail.index + 1;
	bad->pos = s->tail.pos;
	err = record_try(s, s->tail.pos, rec, &bad->reason);
	if (err)
		return err;
	if (block_pos != s->tail.pos) {
		err = record_try(s, block_pos, &other, &reason);
		if (err)
			return err;
		choose_record(rec, bad, &other, reason, block_pos);
	}
	err = first_try(s, &other, &reason);
	if (!err)
		choose_record(rec, bad, &other, reason, s->super.data_start);
	return err;
}

/**
 * raft_disk_walk() - prepare to iterate over records with raft_disk_next()
 * @s: the walk; the caller has set @s->read, @s->ctx and @s->buf
 * @sb: superblock
 * @st: a durable hard state
 * @from: where to start: the end of a valid record
 */
void raft_disk_walk(struct raft_disk_scan *s,
		    const struct raft_disk_super *sb,
		    const struct raft_disk_state *st,
		    const struct raft_disk_point *from)
{
	s->super = *sb;
	s->state = *st;
	s->size = sb->data_end;
	s->tail = *from;
	s->win_len = 0;
	s->first_read = false;
}

/**
 * raft_disk_next() - read and verify the next record
 * @s: a walk set up by raft_disk_walk(); @s->tail advances to the end of the record
 * @rec: out: the record's header.  After -ENOENT, the header found at @s->bad.pos, if any
 * @data: out: the record's command, valid until the next call
 *
 * Context: Calls @s->read.
 * Return: 0; -ENOENT if no valid record follows (@s->bad says why); or an error from @s->read.
 */
int raft_disk_next(struct raft_disk_scan *s, struct raft_disk_record *rec,
		   const u8 **data)
{
	int err;

	err = find_next(s, rec);
	/* Trying other positions may have moved the window.  If so, reread and verify again. */
	if (!err && s->bad.reason == RAFT_DISK_OK && s->win_checked != rec->pos)
		err = data_check(s, rec, &s->bad.reason);
	if (err)
		return err;
	if (s->bad.reason != RAFT_DISK_OK)
		return -ENOENT;
	*data = s->buf + (rec->pos - s->win_pos) + sizeof(struct raft_disk_record_le);
	s->tail = raft_disk_point(rec);
	return 0;
}

/* raft_disk_next() has found no record.  Could an unreadable block be the reason? */
bool raft_disk_next_is_unread(const struct raft_disk_scan *s)
{
	/* The start of the ring matters only for a record that may not fit before the end. */
	bool may_wrap = s->tail.pos + RAFT_DISK_BUF > s->super.data_end;

	if (s->bad.reason == RAFT_DISK_UNREAD)
		return may_wrap || s->bad.pos >= s->tail.pos;
	return may_wrap && s->first_read && s->first_reason == RAFT_DISK_UNREAD;
}
