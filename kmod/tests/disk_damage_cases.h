/* SPDX-License-Identifier: GPL-2.0 */
/*
 * disk_damage_cases.h - tests how a node starts from a damaged log.  Part of disk_cases.h.
 *
 * The node keeps the valid prefix of the log.  It also stores the "reach", which is the index at
 * which the log ended before it was damaged, or RAFT_REACH_LOST if that index is unknown.
 */

/*
 * Expect recovery to find repairable damage after record @last, and to report that the log used to
 * end with an entry of index @reach and term @term.
 */
static void expect_mends(struct disk_env *env, u64 last, u64 reach, u64 term)
{
	CASE_EXPECT(env, img_recover(env) == -EILSEQ);
	CASE_EXPECT(env, env->s.mends);
	CASE_EXPECT(env, env->s.tail.index == last);
	CASE_EXPECT(env, env->s.reach == reach && env->s.reach_term == term);
}

/* Like expect_mends(), and check that a restart repairs the log and stores @reach. */
static void expect_boots(struct disk_env *env, u64 last, u64 reach, u64 term)
{
	struct raft_disk_state was;

	expect_mends(env, last, reach, term);
	was = env->s.state;
	raft_disk_boot(&env->s, 1000, &env->st);
	CASE_EXPECT(env, env->st.generation == was.generation + 1);
	CASE_EXPECT(env, env->st.incarnation > was.incarnation);
	CASE_EXPECT(env, env->st.epoch > env->s.seen_epoch);
	CASE_EXPECT(env, env->st.commit == (last < was.durable ? was.base.index :
					    min(was.commit, last)));
	CASE_EXPECT(env, env->st.term >= term && env->st.term >= was.term);
	img_state(env);
	env->tail = env->s.tail;
	expect_clean(env, last);
	CASE_EXPECT(env, env->s.state.reach == reach);
	CASE_EXPECT(env, env->s.state.reach_term == term);
	/* Recovery must not confuse new records with the old ones beyond the damaged record. */
	img_write(env, 1, 9, 10);
	expect_clean(env, last + 1);
	img_write(env, 2, 9, 500);
	img_boot(env);
	expect_clean(env, last + 3);
	CASE_EXPECT(env, env->s.state.reach == reach);
}

/* After damage in the middle, recovery keeps the valid prefix and finds the log's former end. */
static void damage_middle(struct disk_env *env)
{
	u64 i, block;

	for (block = 512; block <= 4096; block += 3584) {
		for (i = 1; i <= 3; i++) {
			img_small(env, (u32)block);
			env->st.commit = 1;
			img_next_state(env);
			env->p[img_pos(env, i) + 130] ^= 1;
			expect_boots(env, i - 1, 6, 2);
			img_small(env, (u32)block);
			env->p[img_pos(env, i) + 50] ^= 1;
			expect_boots(env, i - 1, 6, 2);
		}
	}
	/* With two corrupt records, the valid prefix ends before the first. */
	img_small(env, 512);
	env->p[img_pos(env, 2) + 130] ^= 1;
	env->p[img_pos(env, 4) + 130] ^= 1;
	expect_boots(env, 1, 6, 2);
	/*
	 * The header of the last durable record is corrupt too, so recovery cannot tell where the
	 * log used to end.
	 */
	img_small(env, 512);
	img_durable(env);
	img_next_state(env);
	env->p[img_pos(env, 2) + 130] ^= 1;
	env->p[img_pos(env, 6) + 10] ^= 1;
	expect_boots(env, 1, RAFT_REACH_LOST, 0);
}

/*
 * If the last records are damaged, recovery can tell where the log used to end only if the header
 * of the very last record is intact.
 */
static void damage_end(struct disk_env *env)
{
	/* Erase records 4 to 6, which the hard state marks as durable. */
	img_small(env, 512);
	img_durable(env);
	img_next_state(env);
	memset(env->p + img_pos(env, 4), 0, 4096);
	expect_boots(env, 3, RAFT_REACH_LOST, 0);
	/* Corrupt the last record's command, but not its header. */
	img_small(env, 512);
	img_durable(env);
	img_next_state(env);
	env->p[img_pos(env, 6) + 200] ^= 1;
	expect_boots(env, 5, 6, 2);
	/* The last record's checksum differs from the one in the hard state. */
	img_small(env, 512);
	img_durable(env);
	env->st.durable_crc ^= 1;
	img_next_state(env);
	expect_boots(env, 5, RAFT_REACH_LOST, 0);
}

/*
 * If damage ends the log before the last record that is marked as durable, the node resets its
 * commit index.  In place of the damaged record, recovery may have picked up an uncommitted record
 * that a log truncation left on disk.
 */
static void damage_stale(struct disk_env *env)
{
	img_small(env, 512);
	img_truncate(env, 4);
	img_write(env, 3, 3, 300);
	env->st.commit = 6;
	img_durable(env);
	img_next_state(env);
	expect_clean(env, 6);
	env->p[img_pos(env, 4) + 130] ^= 1;
	expect_boots(env, 3, 6, 3);
	/* The new records go into the next block, so the truncated ones stay on disk. */
	img_format(env, 4096, 65536);
	img_boot(env);
	img_write(env, 4, 1, 20);
	img_truncate(env, 3);
	img_write(env, 2, 3, 20);
	env->st.commit = 4;
	img_durable(env);
	img_next_state(env);
	expect_clean(env, 4);
	env->p[img_pos(env, 3) + 128] ^= 1;
	CASE_EXPECT(env, img_recover(env) == -EILSEQ && env->s.mends);
	if (env->s.reach != RAFT_REACH_LOST)
		CASE_EXPECT(env, env->s.reach == 4 && env->s.reach_term == 3);
	raft_disk_boot(&env->s, 1000, &env->st);
	CASE_EXPECT(env, env->st.commit == 0);
}

static void state_truncated_lost(struct disk_env *env, u64 index)
{
	img_small(env, 512);
	img_truncate(env, index);
	img_write(env, 1, 3, 10);
	memset(env->p + raft_disk_state_pos(env->st.generation), 0xff,
	       RAFT_DISK_SLOT);
	expect_boots(env, index - 1, RAFT_REACH_LOST, 0);
}

/*
 * A node can start after losing one of the two slots that hold its hard state, but it cannot tell
 * where its log used to end.
 */
static void damage_state(struct disk_env *env)
{
	u32 slot;

	for (slot = 0; slot < 2; slot++) {
		img_small(env, 512);
		env->st.term = 5;
		env->st.vote = 2;
		img_next_state(env);
		memset(env->p + raft_disk_state_pos(env->st.generation + slot),
		       0xff, RAFT_DISK_SLOT);
		expect_boots(env, 6, RAFT_REACH_LOST, 0);
	}
	/*
	 * Destroy the hard state that recorded a truncation.  Recovery drops the record that was
	 * appended after the truncation.
	 */
	state_truncated_lost(env, 5);
	/* Repeat at index 3.  The truncated record is then still on disk, but must not return. */
	state_truncated_lost(env, 3);
	/* If both slots are lost, the log cannot be repaired. */
	img_small(env, 512);
	memset(env->p + RAFT_DISK_STATE_POS, 0xff, 2 * RAFT_DISK_SLOT);
	expect_bad(env, RAFT_DISK_STATE, 0);
	CASE_EXPECT(env, !env->s.mends);
}

/*
 * After damage, the hard state records where the log used to end (the "reach").  Further damage
 * never lowers that position, which is compared by term first and then by index.
 */
static void damage_reach(struct disk_env *env)
{
	img_small(env, 512);
	env->st.reach = 3;
	env->st.reach_term = 4;
	img_next_state(env);
	env->p[img_pos(env, 2) + 130] ^= 1;
	expect_mends(env, 1, 6, 2);
	raft_disk_boot(&env->s, 1000, &env->st);
	CASE_EXPECT(env, env->st.reach == 3 && env->st.reach_term == 4);
	img_small(env, 512);
	env->st.reach = RAFT_REACH_LOST;
	img_next_state(env);
	env->p[img_pos(env, 2) + 130] ^= 1;
	expect_mends(env, 1, 6, 2);
	raft_disk_boot(&env->s, 1000, &env->st);
	CASE_EXPECT(env, env->st.reach == RAFT_REACH_LOST);
}

static int img_unread(void *ctx, u64 pos, void *buf, u32 len)
{
	struct disk_env *env = ctx;

	if (pos < env->start + 512 && env->start < pos + len)
		return -EIO;
	return img_read(ctx, pos, buf, len);
}

static int unread_at(struct disk_env *env, u64 pos)
{
	struct raft_disk_scan *s = &env->s;

	env->start = pos;
	img_recover(env);
	s->read = img_unread;
	s->entry = NULL;
	return raft_disk_recover(s);
}

/* An unreadable record or hard state counts as damage, and an unreadable superblock is fatal. */
static void damage_unread(struct disk_env *env)
{
	img_format(env, 4096, 65536);
	img_boot(env);
	img_write(env, 1, 1, 3000);
	img_write(env, 1, 1, 3000);
	img_write(env, 1, 2, 3000);
	CASE_EXPECT(env, unread_at(env, img_pos(env, 2)) == -EILSEQ);
	CASE_EXPECT(env, env->s.mends && env->s.bad.reason == RAFT_DISK_UNREAD);
	CASE_EXPECT(env, env->s.tail.index == 1);
	CASE_EXPECT(env, env->s.reach == 3 && env->s.reach_term == 2);
	/*
	 * An unreadable block at the tail may hold any number of records, so recovery cannot tell
	 * where the log used to end.
	 */
	CASE_EXPECT(env, unread_at(env, img_pos(env, 3)) == -EILSEQ);
	CASE_EXPECT(env, env->s.mends && env->s.reach == RAFT_REACH_LOST);
	/* An unreadable block in the free space far beyond the tail is harmless. */
	CASE_EXPECT(env, unread_at(env, env->sb.data_end - 512) == 0);
	CASE_EXPECT(env, unread_at(env, RAFT_DISK_STATE_POS) == -EILSEQ);
	CASE_EXPECT(env, env->s.mends && env->s.reach == RAFT_REACH_LOST);
	CASE_EXPECT(env, unread_at(env, 0) == -EIO);
}

/*
 * In a log that has wrapped around the end of the file, recovery finds where the log used to end,
 * even if the damaged record comes before the wraparound.
 */
static void damage_ring(struct disk_env *env)
{
	u64 i, last, term;

	ring_small(env);
	last = env->tail.index;
	term = env->tail.term;
	for (i = env->st.base.index + 1; i < last - 1; i++) {
		u8 *at = env->p + img_pos(env, i) + 40;

		*at ^= 1;
		expect_mends(env, i - 1, last, term);
		*at ^= 1;
	}
	expect_clean(env, last);
	/* Lose the newest hard state.  The older one refers to records that were overwritten. */
	memset(env->p + raft_disk_state_pos(env->st.generation), 0xff,
	       RAFT_DISK_SLOT);
	CASE_EXPECT(env, img_recover(env) == -EILSEQ);
	CASE_EXPECT(env, !env->s.mends || env->s.reach == RAFT_REACH_LOST);
}
