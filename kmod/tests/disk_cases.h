/* SPDX-License-Identifier: GPL-2.0 */
/*
 * disk_cases.h - tests the on-disk format and its recovery, in KUnit and in user space.
 *
 * The cases build an image of a log file in memory, with the same order of writes as the module's
 * write-ahead log.  Each leaf of the decision tree in format/disk_recover.c has at least one case.
 */
#ifndef _RAFT_DISK_CASES_H
#define _RAFT_DISK_CASES_H

#include "format/disk.h"
#include "expect.h"

#define IMG_SIZE	0x100000
#define IMG_ENTRIES	64
#define IMG_GROUP	0x1122334455667788ULL
#define IMG_NODE	3

/**
 * struct disk_env - a log image, and a record of the writes to it
 * @ctx: identifies the running test for CASE_EXPECT()
 * @p: the image, of IMG_SIZE bytes; the caller allocates it
 * @buf: a scratch buffer of RAFT_DISK_BUF bytes; the caller allocates it
 *
 * @sb: the image's superblock
 * @st: the last hard state written (term, vote, and the log's own metadata)
 * @at: the end of each record, by index
 * @lens: the length of each command, by index
 * @tail: the end of the last record written
 * @start: byte position of the last write
 * @s: the result of the last recovery
 * @got: number of records that the last recovery returned
 * @wrong: true if a recovered record differed from the record written
 */
struct disk_env {
	void *ctx;
	u8 *p;
	u8 *buf;

	struct raft_disk_super sb;
	struct raft_disk_state st;
	struct raft_disk_point at[IMG_ENTRIES];
	u32 lens[IMG_ENTRIES];
	struct raft_disk_point tail;
	u64 start;
	struct raft_disk_scan s;
	u64 got;
	bool wrong;
};

struct disk_case {
	const char *name;
	void (*run)(struct disk_env *env);
};

/* --- the image ---------------------------------------------------------- */

static u8 img_byte(u64 index, u64 term, u32 i)
{
	return (u8)(index * 31 + term * 7 + i);
}

static int img_read(void *ctx, u64 pos, void *buf, u32 len)
{
	struct disk_env *env = ctx;

	CASE_EXPECT(env, pos + len <= IMG_SIZE && len <= RAFT_DISK_BUF);
	memcpy(buf, env->p + pos, len);
	return 0;
}

/*
 * Compare a recovered record with the last one written at its index.
 *
 * A mismatch is an error only if recovery succeeds.  If a record is damaged, recovery may return an
 * older record with the same index, which a log truncation left on disk.  Recovery notices this
 * mistake only at the last record that the hard state marks as durable.
 */
static int img_entry(void *ctx, const struct raft_disk_record *rec,
		     const u8 *data)
{
	struct disk_env *env = ctx;
	u32 i;

	env->got++;
	CASE_EXPECT(env, rec->index == env->s.state.base.index + env->got);
	CASE_EXPECT(env, rec->index < IMG_ENTRIES);
	env->wrong |= rec->term != env->at[rec->index].term ||
		      rec->len != env->lens[rec->index];
	for (i = 0; i < rec->len; i++)
		env->wrong |= data[i] != img_byte(rec->index, rec->term, i);
	return 0;
}

static int img_recover(struct disk_env *env)
{
	struct raft_disk_scan *s = &env->s;
	int err;

	memset(s, 0, sizeof(*s));
	s->read = img_read;
	s->entry = img_entry;
	s->ctx = env;
	s->buf = env->buf;
	s->size = IMG_SIZE;
	s->group_id = IMG_GROUP;
	s->node_id = IMG_NODE;
	env->got = 0;
	env->wrong = false;
	err = raft_disk_recover(s);
	CASE_EXPECT(env, err || !env->wrong);
	return err;
}

static void img_state(struct disk_env *env)
{
	raft_disk_state_encode(&env->st, env->sb.log_id,
			       env->p + raft_disk_state_pos(env->st.generation));
}

static void img_super(struct disk_env *env)
{
	raft_disk_super_encode(&env->sb, env->p);
}

/* Format an empty log with @bytes of space for records. */
static void img_format(struct disk_env *env, u32 block, u64 bytes)
{
	memset(env->p, 0, IMG_SIZE);
	raft_disk_super_init(&env->sb, IMG_SIZE, block);
	env->sb.group_id = IMG_GROUP;
	env->sb.node_id = IMG_NODE;
	env->sb.log_id = 0xabcdef;
	env->sb.created = 12345;
	env->sb.data_end = env->sb.data_start + bytes;
	raft_disk_state_init(&env->st, &env->sb);
	img_state(env);
	env->st.generation = 1;
	img_state(env);
	img_super(env);
	env->tail = env->st.base;
}

static void img_boot(struct disk_env *env)
{
	CASE_EXPECT(env, img_recover(env) == 0);
	raft_disk_boot(&env->s, 1000, &env->st);
	img_state(env);
	env->tail = env->s.tail;
}

/* Return whether the log has room for a record whose command has @len bytes. */
static bool img_fits(struct disk_env *env, u32 len)
{
	struct raft_disk_point at = env->tail;

	return raft_disk_place(&env->sb, &env->st.base, &at,
			       raft_disk_record_bytes(len));
}

/*
 * Append @n records in one write, or fewer if they do not all fit.  Each has a command of @len
 * bytes.  Set @env->start to the position of the write, and return the write's size.
 */
static u32 img_write(struct disk_env *env, u32 n, u64 term, u32 len)
{
	struct raft_disk_point *tail = &env->tail;
	u64 first = tail->index + 1, top, limit;
	u32 i, k, bytes = raft_disk_record_bytes(len);

	CASE_EXPECT(env, raft_disk_place(&env->sb, &env->st.base, tail, bytes));
	env->start = tail->pos;
	limit = raft_disk_limit(&env->sb, &env->st.base, tail->lap);
	for (i = 0; i < n && tail->pos + bytes <= limit; i++) {
		struct raft_disk_record rec = {
			.lap = tail->lap,
			.pos = tail->pos,
			.index = first + i,
			.term = term,
			.epoch = env->st.epoch,
			.durable_before = first,
			.incarnation = 77,
			.serial = first + i,
			.origin = 2,
			.len = len,
			.chain = tail->crc,
			.type = RAFT_ENTRY_COMMAND,
		};
		u8 *data = env->buf;

		CASE_EXPECT(env, rec.index < IMG_ENTRIES);
		for (k = 0; k < len; k++)
			data[k] = img_byte(rec.index, term, k);
		rec.data_crc = raft_command_crc(data, len);
		rec.crc = raft_disk_record_encode(&env->sb, &rec, data,
						  env->p + rec.pos);
		*tail = raft_disk_point(&rec);
		env->at[rec.index] = *tail;
		env->lens[rec.index] = len;
	}
	top = raft_disk_round_up(tail->pos, env->sb.block);
	memset(env->p + tail->pos, 0, (size_t)(top - tail->pos));
	return (u32)(top - env->start);
}

/* Make the next hard state mark all current records as durable. */
static void img_durable(struct disk_env *env)
{
	env->st.durable = env->tail.index;
	env->st.durable_crc = env->tail.crc;
}

static void img_next_state(struct disk_env *env)
{
	env->st.generation++;
	img_state(env);
}

/*
 * Return the position at which record @index ends.  This also works for the last compacted record
 * (the "base").
 */
static struct raft_disk_point img_at(struct disk_env *env, u64 index)
{
	return index == env->st.base.index ? env->st.base : env->at[index];
}

static void img_truncate(struct disk_env *env, u64 index)
{
	env->tail = img_at(env, index - 1);
	env->st.epoch++;
	env->st.stale_from = index;
	img_durable(env);
	img_next_state(env);
}

/* Compact the log up to and including @index. */
static void img_cut(struct disk_env *env, u64 index)
{
	env->st.base = img_at(env, index);
	img_durable(env);
	img_next_state(env);
}

/* Discard all records and continue after @index, as when a snapshot is installed. */
static void img_reset(struct disk_env *env, u64 index, u64 term)
{
	env->st.epoch++;
	env->tail.index = index;
	env->tail.term = term;
	env->tail.epoch = env->st.epoch;
	env->tail.pos = raft_disk_round_up(env->tail.pos, env->sb.block);
	env->tail.crc = 0;
	env->st.base = env->tail;
	env->st.stale_from = index + 1;
	img_durable(env);
	img_next_state(env);
}

static u64 img_pos(struct disk_env *env, u64 index)
{
	return env->at[index].pos - raft_disk_record_bytes(env->lens[index]);
}

/* Build a log in three writes: records 1, 2-3 and 4-6.  The hard state marks none as durable. */
static void img_small(struct disk_env *env, u32 block)
{
	img_format(env, block, 32768);
	img_boot(env);
	img_write(env, 1, 1, 10);
	img_write(env, 2, 1, 100);
	img_write(env, 3, 2, 300);
}

static void expect_clean(struct disk_env *env, u64 last)
{
	CASE_EXPECT(env, img_recover(env) == 0);
	CASE_EXPECT(env, env->s.tail.index == last);
	CASE_EXPECT(env, env->s.state.base.index + env->got == last);
	CASE_EXPECT(env, !env->s.torn && !env->s.repaired);
}

static void expect_torn(struct disk_env *env, u64 last)
{
	CASE_EXPECT(env, img_recover(env) == 0);
	CASE_EXPECT(env, env->s.tail.index == last);
	CASE_EXPECT(env, env->s.state.base.index + env->got == last);
	CASE_EXPECT(env, env->s.torn && env->s.bad.index == last + 1);
}

static void expect_bad(struct disk_env *env, enum raft_disk_reason reason,
		       u64 index)
{
	CASE_EXPECT(env, img_recover(env) == -EILSEQ);
	CASE_EXPECT(env, env->s.bad.reason == reason);
	CASE_EXPECT(env, env->s.bad.index == index);
	CASE_EXPECT(env, !env->s.torn);
}

/* --- superblock and hard state ------------------------------------------ */

/* Without a superblock, recovery distinguishes a blank file, foreign data and a damaged log. */
static void case_blank(struct disk_env *env)
{
	memset(env->p, 0, IMG_SIZE);
	CASE_EXPECT(env, img_recover(env) == -EMEDIUMTYPE && env->s.blank);
	env->p[5] = 1;
	CASE_EXPECT(env, img_recover(env) == -EMEDIUMTYPE && !env->s.blank);
	/* Foreign data is also detected after leading zeros, up to the minimum size of a log. */
	env->p[5] = 0;
	env->p[65536] = 1;
	CASE_EXPECT(env, img_recover(env) == -EMEDIUMTYPE && !env->s.blank);
	env->p[65536] = 0;
	env->p[RAFT_DISK_SIZE_MIN - 1] = 1;
	CASE_EXPECT(env, img_recover(env) == -EMEDIUMTYPE && !env->s.blank);
	/* Simulate interrupted formatting, which wrote the hard state but not the superblock. */
	img_format(env, 512, 32768);
	memset(env->p, 0, RAFT_DISK_SLOT);
	CASE_EXPECT(env, img_recover(env) == -EMEDIUMTYPE && env->s.blank);
	/* Erase the superblock of a log that already has records. */
	img_small(env, 512);
	memset(env->p, 0, RAFT_DISK_SLOT);
	expect_bad(env, RAFT_DISK_SUPER, 0);
}

/* Recovery needs one valid superblock copy with the right version, features, ids and size. */
static void case_super(struct disk_env *env)
{
	img_small(env, 512);
	expect_clean(env, 6);
	env->p[0] ^= 1;
	CASE_EXPECT(env, img_recover(env) == 0 && env->s.repaired == 1);
	env->p[RAFT_DISK_COPY + 40] ^= 1;
	expect_bad(env, RAFT_DISK_SUPER, 0);
	env->sb.version = RAFT_DISK_VERSION + 1;
	img_super(env);
	CASE_EXPECT(env, img_recover(env) == -EPROTO);
	env->sb.version = 1;	/* obsolete format, not yet a ring buffer */
	img_super(env);
	CASE_EXPECT(env, img_recover(env) == -EPROTO && env->s.super.version == 1);
	env->sb.version = RAFT_DISK_VERSION;
	env->sb.incompat = 1;
	img_super(env);
	CASE_EXPECT(env, img_recover(env) == -EPROTO);
	env->sb.incompat = 0;
	env->sb.compat = 1;
	img_super(env);
	expect_clean(env, 6);
	env->sb.node_id++;
	img_super(env);
	CASE_EXPECT(env, img_recover(env) == -ESTALE);
	env->sb.node_id--;
	env->sb.group_id++;
	img_super(env);
	CASE_EXPECT(env, img_recover(env) == -ESTALE);
	env->sb.group_id--;
	env->sb.data_end = IMG_SIZE + 512;
	img_super(env);
	expect_bad(env, RAFT_DISK_SHORT, 0);
	env->sb.block = 48;
	img_super(env);
	expect_bad(env, RAFT_DISK_SUPER, 0);
}

/*
 * The hard state is written to two slots in turn, and each slot holds two copies.  Recovery uses
 * the newest valid copy, but fails if both copies in one slot are corrupt.
 */
static void case_state(struct disk_env *env)
{
	u64 pos;

	img_small(env, 512);
	env->st.term = 5;
	env->st.vote = 2;
	img_next_state(env);
	pos = raft_disk_state_pos(env->st.generation);
	env->p[pos + 30] ^= 4;
	CASE_EXPECT(env, img_recover(env) == 0 && env->s.repaired);
	CASE_EXPECT(env, env->s.state.term == 5 && env->s.state.vote == 2);
	env->p[pos + RAFT_DISK_COPY + 30] ^= 4;
	expect_bad(env, RAFT_DISK_STATE, 0);
	/* Simulate a torn write: one copy has the new term, and the other the old term. */
	img_state(env);
	env->st.term = 6;
	env->st.generation += 2;
	raft_disk_state_encode(&env->st, env->sb.log_id, env->buf);
	memcpy(env->p + pos, env->buf, 512);
	CASE_EXPECT(env, img_recover(env) == 0 && env->s.state.term == 6);
	/*
	 * Losing the older slot also counts as damage, because recovery cannot tell whether the
	 * lost slot held the older or the newer hard state.
	 */
	pos = raft_disk_state_pos(env->st.generation + 1);
	memset(env->p + pos, 0, RAFT_DISK_SLOT);
	expect_bad(env, RAFT_DISK_STATE, 0);
}

/*
 * Startup corrects the stored term and commit index to agree with the records.  It also increments
 * the epoch, a counter that distinguishes new records from leftovers on disk.
 */
static void case_boot(struct disk_env *env)
{
	u64 epoch;

	img_small(env, 512);
	epoch = env->st.epoch;
	env->st.commit = 99;
	env->st.term = 1;
	env->st.vote = 3;
	env->st.promise = 300000000;
	img_next_state(env);
	img_boot(env);
	/* The node adopts the last record's term, which is higher, and clears its vote. */
	CASE_EXPECT(env, env->st.term == 2 && env->st.vote == 0);
	CASE_EXPECT(env, env->st.commit == 6 && env->st.incarnation == 1001);
	CASE_EXPECT(env, env->st.epoch == epoch + 1 && env->st.stale_from == 7);
	CASE_EXPECT(env, env->st.durable == 6);
	/* The length of time for which the node has promised not to vote survives the restart. */
	CASE_EXPECT(env, env->st.promise == 300000000);
	expect_clean(env, 6);
	/*
	 * The incarnation is a timestamp that identifies one run of the node.  If it lies far in
	 * the future (here by over a century), startup resets it to the current time.
	 */
	env->st.incarnation = 6150000000000000000ULL;
	env->st.history = 77;
	env->st.conflict = 5;
	env->st.vm_id = 9;
	img_next_state(env);
	img_boot(env);
	CASE_EXPECT(env, env->st.incarnation == 1000);
	CASE_EXPECT(env, env->st.history == 77 && env->st.conflict == 5 && env->st.vm_id == 9);
	expect_clean(env, 6);
}

/* --- recovery: clean, torn or damaged ----------------------------------- */

/* Recovery finds all records of an undamaged log, and reports a clean end. */
static void case_clean(struct disk_env *env)
{
	img_format(env, 512, 32768);
	expect_clean(env, 0);
	img_boot(env);
	expect_clean(env, 0);
	img_write(env, 1, 1, 0);
	img_write(env, 1, 1, RAFT_DISK_ALIGN);
	img_boot(env);
	img_write(env, 4, 2, 1);
	expect_clean(env, 6);
	/* Garbage after the last record is not mistaken for a torn write. */
	memset(env->p + raft_disk_round_up(env->tail.pos, 512), 0xee, 512);
	expect_clean(env, 6);
}

/* A log that fills its whole data area recovers cleanly. */
static void case_full(struct disk_env *env)
{
	img_format(env, 512, 4096);
	img_boot(env);
	while (img_fits(env, 300))
		img_write(env, 1, 1, 300);
	expect_clean(env, 8);
}

/*
 * If only a prefix of the last write is on disk, recovery keeps the complete records in that
 * prefix, and drops the rest of the write.
 */
static void case_torn_prefix(struct disk_env *env)
{
	u32 bytes, cut, block = 512;
	u64 start, last;
	u8 *copy;

	for (; block <= 4096; block += 3584) {
		img_small(env, block);
		bytes = img_write(env, 5, 2, 700);
		start = env->start;
		copy = env->p + IMG_SIZE / 2;	/* scratch space beyond data_end */
		memcpy(copy, env->p + start, bytes);
		for (cut = 0; cut < bytes; cut += 512) {
			memset(env->p + start, 0, bytes);
			memcpy(env->p + start, copy, cut);
			for (last = 6; last < 11; last++)
				if (env->at[last + 1].pos > start + cut)
					break;
			CASE_EXPECT(env, img_recover(env) == 0);
			CASE_EXPECT(env, env->s.tail.index == last);
			CASE_EXPECT(env, env->s.torn == (cut && last < 11));
		}
	}
}

/* Recovery succeeds and keeps all earlier records, whichever sectors of the last write are lost. */
static void case_torn_sectors(struct disk_env *env)
{
	u32 bytes, i, sectors;
	u64 mask, start;
	u8 *copy;

	img_small(env, 512);
	bytes = img_write(env, 5, 2, 700);
	start = env->start;
	sectors = bytes / 512;
	CASE_EXPECT(env, sectors < 12);
	copy = env->p + IMG_SIZE / 2;
	memcpy(copy, env->p + start, bytes);
	for (mask = 0; mask < (1ULL << sectors); mask++) {
		for (i = 0; i < sectors; i++)
			if (mask >> i & 1)
				memcpy(env->p + start + i * 512, copy + i * 512,
				       512);
			else
				memset(env->p + start + i * 512, 0, 512);
		CASE_EXPECT(env, img_recover(env) == 0);
		CASE_EXPECT(env, env->s.tail.index >= 6);
		CASE_EXPECT(env, (env->s.tail.index == 11) == (mask + 1 == 1ULL << sectors));
	}
}

/*
 * Recovery treats a corrupt record in the last write as a torn write, even if valid records follow
 * the corrupt one.
 */
static void case_torn_middle(struct disk_env *env)
{
	img_small(env, 512);
	env->p[img_pos(env, 5) + 130] ^= 1;
	expect_torn(env, 4);		/* record 6 belongs to the same write */
	img_small(env, 512);
	env->p[img_pos(env, 4)] ^= 1;
	expect_torn(env, 3);
	/* After a restart, the leftover records 5 and 6 are stale, and recovery ignores them. */
	img_boot(env);
	expect_clean(env, 3);
	img_write(env, 1, 3, 10);
	expect_clean(env, 4);
}

/*
 * If a later write follows a bad record, that record must have been durable.  Recovery therefore
 * reports damage, and not a torn write.
 */
static void case_damaged_middle(struct disk_env *env)
{
	img_small(env, 512);
	env->p[img_pos(env, 2) + 130] ^= 1;
	expect_bad(env, RAFT_DISK_DATA, 2);	/* record 4 proves that 2 was durable */
	img_small(env, 512);
	env->p[img_pos(env, 3) + 50] ^= 1;
	expect_bad(env, RAFT_DISK_HEADER, 3);
	img_small(env, 512);
	memset(env->p + img_pos(env, 2), 0, 1024);
	expect_bad(env, RAFT_DISK_NO_RECORD, 2);
	/* Simulate a lost write, which leaves zeros in place of record 1. */
	img_small(env, 512);
	memset(env->p + img_pos(env, 1), 0, 512);
	expect_bad(env, RAFT_DISK_NO_RECORD, 1);
	/* Simulate misdirected writes: a record of another log, then one at the wrong position. */
	img_small(env, 512);
	env->p[img_pos(env, 1) + 8] ^= 1;
	expect_bad(env, RAFT_DISK_FOREIGN, 1);
	img_small(env, 512);
	memcpy(env->p + img_pos(env, 1), env->p + img_pos(env, 2), 512);
	expect_bad(env, RAFT_DISK_PLACE, 1);
}

/*
 * If the hard state marks a bad record as durable, recovery reports damage and not a torn write,
 * even though the record belongs to the last write.
 */
static void case_damaged_durable(struct disk_env *env)
{
	img_small(env, 512);
	img_durable(env);
	img_next_state(env);
	expect_clean(env, 6);
	env->p[img_pos(env, 6) + 200] ^= 1;
	expect_bad(env, RAFT_DISK_DATA, 6);
	memset(env->p + img_pos(env, 4), 0, 4096);
	expect_bad(env, RAFT_DISK_NO_RECORD, 4);
	/* Record 6 is valid, but its checksum differs from the one in the hard state. */
	img_small(env, 512);
	img_durable(env);
	env->st.durable_crc ^= 1;
	img_next_state(env);
	expect_bad(env, RAFT_DISK_CHAIN, 6);
}

/*
 * Each record contains the previous record's checksum.  An otherwise intact record counts as damage
 * if that checksum is wrong, or if its term is below the previous record's term.
 */
static void case_damaged_chain(struct disk_env *env)
{
	img_small(env, 512);
	env->tail.crc ^= 1;
	img_write(env, 1, 2, 10);
	expect_bad(env, RAFT_DISK_CHAIN, 7);
	img_small(env, 512);
	img_write(env, 1, 1, 10);	/* term 1 follows term 2 */
	expect_bad(env, RAFT_DISK_FIELD, 7);
}

/*
 * Each restart or truncation increments the epoch in the hard state, and later records carry that
 * epoch.  A record with a higher epoch than the hard state thus reveals a lost hard state write.
 */
static void case_state_lost(struct disk_env *env)
{
	img_small(env, 512);
	env->st.epoch++;
	img_write(env, 1, 2, 10);	/* no hard state has this epoch */
	expect_bad(env, RAFT_DISK_STATE_LOST, 7);
	/*
	 * Recovery also finds a record with too high an epoch if a gap separates it from the log.
	 */
	img_small(env, 512);
	env->st.epoch++;
	env->tail.pos = raft_disk_round_up(env->tail.pos, 512) + 512;
	img_write(env, 1, 2, 10);
	expect_bad(env, RAFT_DISK_STATE_LOST, 7);
}

/* Truncating the log leaves the discarded records on disk.  Recovery ignores them. */
static void case_stale(struct disk_env *env)
{
	u32 block;

	for (block = 512; block <= 4096; block += 3584) {
		/* Truncate without overwriting the old records. */
		img_small(env, block);
		img_truncate(env, 5);
		expect_clean(env, 4);
		/* Write fewer records than were truncated. */
		img_write(env, 1, 3, 10);
		expect_clean(env, 5);
		/* Restart, append, and truncate again at a higher index. */
		img_boot(env);
		img_write(env, 4, 3, 10);
		img_truncate(env, 7);
		img_write(env, 2, 4, 20);
		expect_clean(env, 8);
		img_boot(env);
		expect_clean(env, 8);
		/* Truncate the whole log. */
		img_truncate(env, 1);
		expect_clean(env, 0);
		img_write(env, 3, 5, 20);
		expect_clean(env, 3);
	}
}

/*
 * If the log is truncated in the middle of a block, the discarded records stay in that block.
 * Recovery does not mistake them for the new records with the same indexes.
 */
static void case_stale_in_block(struct disk_env *env)
{
	img_format(env, 4096, 65536);
	img_boot(env);
	img_write(env, 4, 1, 20);
	img_truncate(env, 3);
	img_write(env, 2, 1, 20);	/* same terms and commands as before */
	expect_clean(env, 4);
	img_boot(env);			/* raises stale_from above records 3 and 4 */
	expect_clean(env, 4);
	env->p[img_pos(env, 4) + 128] ^= 1;
	expect_bad(env, RAFT_DISK_DATA, 4);
}

#include "disk_ring_cases.h"
#include "disk_damage_cases.h"

static const struct disk_case disk_cases[] = {
	{ "blank, not a log, half formatted", case_blank },
	{ "superblock: copies, version, features, identity", case_super },
	{ "hard state: copies, torn, illegible", case_state },
	{ "boot: term, commit, incarnation, epoch", case_boot },
	{ "leaf: clean", case_clean },
	{ "leaf: clean and full", case_full },
	{ "leaf: torn, every prefix", case_torn_prefix },
	{ "leaf: torn, every subset of sectors", case_torn_sectors },
	{ "leaf: torn, bad record within the last write", case_torn_middle },
	{ "leaf: damaged, a later write follows", case_damaged_middle },
	{ "leaf: damaged, marked as durable", case_damaged_durable },
	{ "leaf: damaged, broken chain or falling term", case_damaged_chain },
	{ "leaf: damaged, hard state lost", case_state_lost },
	{ "truncation and stale records", case_stale },
	{ "truncation in the middle of a block", case_stale_in_block },
	{ "ring: many laps with compaction", ring_wraps },
	{ "ring: full to the last block", ring_exact },
	{ "ring: the reported room is usable", ring_room },
	{ "ring: truncation across the wrap", ring_truncate },
	{ "ring: reset by a snapshot", ring_reset },
	{ "ring: torn write, every subset of sectors", ring_torn },
	{ "ring: damaged in either lap", ring_damaged },
	{ "ring: the hard state of a compaction is lost", ring_state_lost },
	{ "ring: impossible bases", ring_base_bad },
	{ "damage: in the middle", damage_middle },
	{ "damage: at the end", damage_end },
	{ "damage: after a truncation", damage_stale },
	{ "damage: a hard state", damage_state },
	{ "damage: a second time", damage_reach },
	{ "damage: blocks that cannot be read", damage_unread },
	{ "damage: in a wrapped log", damage_ring },
};

#endif /* _RAFT_DISK_CASES_H */
