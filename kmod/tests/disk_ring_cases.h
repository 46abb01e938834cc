/* SPDX-License-Identifier: GPL-2.0 */
/*
 * disk_ring_cases.h - tests a log that is compacted and wraps around.  Part of disk_cases.h.
 *
 * The log file is a ring buffer.  A lap is one pass through it, and the base is the last record
 * that compaction has dropped.
 */
#ifndef _RAFT_DISK_RING_CASES_H
#define _RAFT_DISK_RING_CASES_H

#define RING_BLOCK	512
#define RING_BYTES	8192

/*
 * Build a log that wraps around the end of the file.  Records 13 to 17 are written in lap 2 (a lap
 * is one pass through the file), and records 18 and 19 in lap 3.  Two blocks stay unused at the end
 * of lap 2, because record 18 needs three.
 */
static void ring_small(struct disk_env *env)
{
	u64 i;

	img_format(env, RING_BLOCK, RING_BYTES);
	img_boot(env);
	for (i = 1; i <= 14; i++) {
		if (!img_fits(env, 1300))
			img_cut(env, i - 3);
		img_write(env, 1, 1 + i / 8, 1300);
	}
	img_cut(env, 12);
	img_write(env, 3, 2, 100);
	CASE_EXPECT(env, env->st.base.lap == 2 && env->tail.lap == 2);
	img_write(env, 1, 3, 1300);
	img_write(env, 1, 3, 600);
	CASE_EXPECT(env, env->tail.lap == 3 && env->tail.index == 19);
}

/*
 * The log recovers cleanly after each write and each compaction, while it wraps around the end of
 * the file more than ten times.
 */
static void ring_wraps(struct disk_env *env)
{
	u64 i;

	img_format(env, RING_BLOCK, RING_BYTES);
	img_boot(env);
	for (i = 1; i < IMG_ENTRIES; i++) {
		if (!img_fits(env, 1300)) {
			expect_clean(env, i - 1);
			img_cut(env, i - 1 - i % 4);
			expect_clean(env, i - 1);
		}
		img_write(env, 1, 1, 1300);
		expect_clean(env, i);
	}
	CASE_EXPECT(env, env->tail.lap > 10);
	img_boot(env);
	expect_clean(env, IMG_ENTRIES - 1);
	/* A fully compacted log keeps its last index. */
	img_cut(env, IMG_ENTRIES - 1);
	expect_clean(env, IMG_ENTRIES - 1);
	img_boot(env);
	CASE_EXPECT(env, env->tail.index == IMG_ENTRIES - 1 && !env->s.records);
}

/*
 * Recovery handles a record that ends exactly at the end of the ring buffer, even after the log has
 * been compacted up to that record.
 */
static void ring_exact(struct disk_env *env)
{
	u64 i;

	img_format(env, RING_BLOCK, 4 * RING_BLOCK);
	img_boot(env);
	for (i = 1; i < 30; i++) {
		while (!img_fits(env, 384))
			img_cut(env, env->st.base.index + 1);
		img_write(env, 1, 1, 384);
		CASE_EXPECT(env, env->at[i].pos == env->start + RING_BLOCK);
		expect_clean(env, i);
		if (i % 4 == 0)
			CASE_EXPECT(env, env->at[i].pos == env->sb.data_end);
	}
	img_cut(env, 28);
	CASE_EXPECT(env, env->st.base.pos == env->sb.data_end);
	expect_clean(env, 29);
	img_truncate(env, 29);
	expect_clean(env, 28);
	for (i = 29; i < 33; i++)
		img_write(env, 1, 2, 384);
	expect_clean(env, 32);
	CASE_EXPECT(env, !img_fits(env, 0));
}

/* Records of any sizes fit into the space that raft_disk_room() reports. */
static void ring_room(struct disk_env *env)
{
	u32 seed = 1, len, bytes, round;
	u64 room;

	for (round = 0; round < 400; round++) {
		img_format(env, RING_BLOCK, 262144);
		img_boot(env);
		env->st.base.lap = 5;
		env->st.base.pos += (round * 7919 % 262144) & ~63U;
		env->tail = env->st.base;
		env->tail.lap += round & 1;
		if (round & 1)
			env->tail.pos = env->sb.data_start;
		room = raft_disk_room(&env->sb, &env->st.base, &env->tail);
		CASE_EXPECT(env, round & 1 || room >= 65536);
		for (;;) {
			seed = seed * 1103515245 + 12345;
			len = seed >> 8 & 3 ? seed >> 16 & 0xfff : seed >> 15;
			len %= RAFT_MAX_COMMAND + 1;
			bytes = (u32)raft_disk_round_up(raft_disk_record_bytes(len),
							RING_BLOCK);
			if (bytes > room)
				break;
			CASE_EXPECT(env, raft_disk_place(&env->sb, &env->st.base,
							 &env->tail, bytes));
			env->tail.pos += bytes;
			room -= bytes;
			CASE_EXPECT(env, raft_disk_room(&env->sb, &env->st.base,
							&env->tail) >= room);
		}
	}
}

/* A wrapped log can be truncated at any record, and then appended to. */
static void ring_truncate(struct disk_env *env)
{
	u64 i;

	for (i = 13; i <= 19; i++) {
		ring_small(env);
		img_truncate(env, i);
		expect_clean(env, i - 1);
		img_write(env, 1, 4, 700);
		expect_clean(env, i);
		img_cut(env, i - 1);
		img_write(env, 1, 4, 1300);
		img_boot(env);
		expect_clean(env, i + 1);
		img_truncate(env, i + 1);
		img_cut(env, i);
		img_write(env, 2, 5, 900);
		expect_clean(env, i + 2);
	}
	/*
	 * Truncate the log to before the wraparound.  A small record still fits at the end of the
	 * file, but a large record goes to the start.
	 */
	ring_small(env);
	img_truncate(env, 18);
	img_write(env, 1, 4, 100);
	CASE_EXPECT(env, env->tail.lap == 2);
	expect_clean(env, 18);
	img_truncate(env, 18);
	img_write(env, 1, 5, 2000);
	CASE_EXPECT(env, env->tail.lap == 3 && !img_fits(env, 0));
	expect_clean(env, 18);
	img_cut(env, 17);
	img_boot(env);
	img_write(env, 1, 5, 100);
	expect_clean(env, 19);
}

/* After a snapshot has replaced the log, recovery ignores all old records. */
static void ring_reset(struct disk_env *env)
{
	ring_small(env);
	/* The new records reuse the indexes 16 to 19 of old records that are still on disk. */
	img_reset(env, 15, 7);
	expect_clean(env, 15);
	img_boot(env);
	CASE_EXPECT(env, env->st.term >= 7 && env->tail.index == 15);
	expect_clean(env, 15);
	img_write(env, 1, 7, 1300);
	img_write(env, 3, 7, 40);
	expect_clean(env, 19);
	img_reset(env, 40, 8);
	expect_clean(env, 40);
	while (env->tail.index < 45)
		img_write(env, 45 - (u32)env->tail.index, 8, 1200);
	expect_clean(env, 45);
	env->p[img_pos(env, 45) + 130] ^= 1;
	expect_torn(env, 44);
}

/* Write record 18 with @len bytes, and then tear the next write in every possible way. */
static void ring_tear_after(struct disk_env *env, u32 len)
{
	u32 i, sectors, bytes;
	u8 *copy = env->p + IMG_SIZE / 2;
	u64 mask, last;

	ring_small(env);
	img_truncate(env, 18);
	img_write(env, 1, 4, len);
	img_cut(env, 17);
	memcpy(copy, env->p, IMG_SIZE / 4);
	last = env->tail.index;
	bytes = img_write(env, 6, 5, 700);
	CASE_EXPECT(env, env->tail.lap == 3 && env->tail.index > last + 2);
	sectors = bytes / 512;
	CASE_EXPECT(env, sectors >= 4 && sectors < 12);
	memcpy(copy + IMG_SIZE / 4, env->p, IMG_SIZE / 4);
	for (mask = 0; mask < (1ULL << sectors); mask++) {
		memcpy(env->p, copy, env->sb.data_end);
		for (i = 0; i < sectors; i++)
			if (mask >> i & 1)
				memcpy(env->p + env->start + i * 512,
				       copy + IMG_SIZE / 4 + env->start + i * 512,
				       512);
		CASE_EXPECT(env, img_recover(env) == 0);
		CASE_EXPECT(env, env->s.tail.index >= last);
		CASE_EXPECT(env, (env->s.tail.index == env->tail.index) ==
				 (mask + 1 == 1ULL << sectors));
	}
}

/*
 * A torn write over old, compacted records loses none of the log's earlier records, whichever
 * sectors of the write are missing.
 */
static void ring_torn(struct disk_env *env)
{
	/* Tear the first write after the log wraps around, and then the second write. */
	ring_tear_after(env, 100);
	CASE_EXPECT(env, env->start == env->sb.data_start);
	ring_tear_after(env, 1300);
	CASE_EXPECT(env, env->start > env->sb.data_start);
}

/* Recovery reports the index of a damaged record on either side of the wraparound. */
static void ring_damaged(struct disk_env *env)
{
	u64 i;

	/* Skip the last record, where corruption looks like a torn write. */
	for (i = 13; i < 19; i++) {
		ring_small(env);
		env->p[img_pos(env, i) + 128] ^= 1;
		expect_bad(env, RAFT_DISK_DATA, i);
		ring_small(env);
		memset(env->p + img_pos(env, i), 0, 128);
		expect_bad(env, RAFT_DISK_NO_RECORD, i);
	}
	/*
	 * Simulate a lost write of record 20: its blocks keep their data from before the log
	 * wrapped around.
	 */
	ring_small(env);
	img_cut(env, 17);
	i = raft_disk_round_up(env->at[19].pos, 512);
	memcpy(env->p + IMG_SIZE / 2, env->p + i, 1536);
	img_write(env, 1, 3, 1300);
	img_write(env, 1, 3, 10);
	memcpy(env->p + i, env->p + IMG_SIZE / 2, 1536);
	CASE_EXPECT(env, img_recover(env) == -EILSEQ && env->s.bad.index == 20);
}

/*
 * Recovery detects a lost hard state write if the surviving hard state places the start of the log
 * at records that have since been overwritten.
 */
static void ring_state_lost(struct disk_env *env)
{
	u8 *copy = env->p + IMG_SIZE / 2;
	u64 i;

	img_format(env, RING_BLOCK, RING_BYTES);
	img_boot(env);
	for (i = 0; i < 16; i++)
		img_write(env, 1, 1, 300);
	img_cut(env, 4);
	memcpy(copy, env->p, RAFT_DISK_DATA_POS);
	img_cut(env, 8);
	for (i = 0; i < 6; i++)
		img_write(env, 1, 1, 300);
	expect_clean(env, 22);
	memcpy(env->p, copy, RAFT_DISK_DATA_POS);
	expect_bad(env, RAFT_DISK_STATE_LOST, 5);
}

/*
 * Recovery rejects a hard state that has a valid checksum but impossible values for the start of
 * the log (the "base").
 */
static void ring_base_bad(struct disk_env *env)
{
	ring_small(env);
	env->st.base.pos = env->sb.data_end + 64;
	img_next_state(env);
	expect_bad(env, RAFT_DISK_STATE, 0);
	env->st.base.pos = env->sb.data_start - 64;
	img_next_state(env);
	expect_bad(env, RAFT_DISK_STATE, 0);
	env->st.base.pos = env->sb.data_start + 1;
	img_next_state(env);
	expect_bad(env, RAFT_DISK_STATE, 0);
	ring_small(env);
	env->st.base.epoch = env->st.epoch + 1;
	img_next_state(env);
	expect_bad(env, RAFT_DISK_STATE, 0);
	ring_small(env);
	env->st.base.lap = 1ULL << 62;
	img_next_state(env);
	expect_bad(env, RAFT_DISK_STATE, 0);
	ring_small(env);
	env->st.base.crc ^= 1;
	img_next_state(env);
	expect_bad(env, RAFT_DISK_CHAIN, 13);
	/*
	 * The records claim that the log has wrapped around three times more often than the hard
	 * state says.  In addition, the first record is missing.
	 */
	img_format(env, 512, 32768);
	img_boot(env);
	env->st.base.lap = 3;
	env->tail.lap = 3;
	img_write(env, 1, 1, 300);
	img_write(env, 1, 1, 300);
	env->st.base.lap = 0;
	img_durable(env);
	img_next_state(env);
	memset(env->p + RAFT_DISK_DATA_POS, 0, 512);
	CASE_EXPECT(env, img_recover(env) == -EILSEQ && !env->s.mends);
	/*
	 * The hard state counts one wraparound too many, so the durable records look like leftovers
	 * from an earlier pass through the file.
	 */
	ring_small(env);
	env->st.base.lap++;
	img_next_state(env);
	CASE_EXPECT(env, img_recover(env) == -EILSEQ);
}

#endif /* _RAFT_DISK_RING_CASES_H */
