/* SPDX-License-Identifier: GPL-2.0 */
/*
 * wal_ring_cases.h - tests a WAL that fills up, is compacted and wraps around.
 * Part of wal_cases.h.
 */
#ifndef _RAFT_WAL_RING_CASES_H
#define _RAFT_WAL_RING_CASES_H

/* Submit entries 1 to @n, and wait until the log is full.  Return the last durable index. */
static u64 wal_fill(struct wal_env *env, struct raft *core, u64 n)
{
	unsigned long end = jiffies + msecs_to_jiffies(WAL_WAIT_MS);
	struct raft_wal_stat st;
	u64 i;

	for (i = 1; i <= n; i++)
		wal_case_submit(env, core, 0, i, i, 1);
	do {
		CASE_EXPECT(env, time_before(jiffies, end));
		msleep(20);
		raft_wal_stat(env->wal, &st);
	} while (!st.full);
	CASE_EXPECT(env, !env->errors && raft_wal_room(env->wal) == 0);
	CASE_EXPECT(env, env->done_index > 50 && env->done_index < n);
	return env->done_index;
}

/* Entries that do not fit into a full log are written once compaction frees space. */
static void wal_full(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 90, 1, 91, 1, WAL_CASE_LARGE);
	u64 last;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	last = wal_fill(env, core, 90);
	/* The compaction must overtake the queued entries, which need the space that it frees. */
	wal_case_compact(env, last, 1);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors);
	CASE_EXPECT(env, env->done_index == 0 && !env->order_bad);
	CASE_EXPECT(env, raft_wal_room(env->wal) > WAL_CASE_LARGE);
	wal_reopen(env, last, 90);
}

/* A full log can be closed and reopened, and accepts entries again after a compaction. */
static void wal_full_closed(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 90, 1, 91, 1, WAL_CASE_LARGE);
	u64 last;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	last = wal_fill(env, core, 90);
	wal_reopen(env, 0, last);
	CASE_EXPECT(env, raft_wal_room(env->wal) == 0);
	wal_case_compact(env, 10, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, raft_wal_room(env->wal) > WAL_CASE_LARGE);
	wal_case_submit(env, core, 0, last + 1, last + 5, 1);
	CASE_EXPECT(env, wal_case_wait(env) && env->done_index == last + 5);
	wal_reopen(env, 10, last + 5);
}

/* A full log can be compacted up to an entry that is still waiting to be written. */
static void wal_full_compact_queued(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 90, 1, 91, 1, WAL_CASE_LARGE);
	u64 last;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	last = wal_fill(env, core, 85) + 3;
	wal_case_compact(env, last, 1);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors && !env->order_bad);
	wal_case_submit(env, core, 0, 86, 90, 1);
	CASE_EXPECT(env, wal_case_wait(env) && env->done_index == 90);
	wal_reopen(env, last, 90);
}

static void wal_close_committed(struct wal_env *env, u64 commit)
{
	struct raft_hard_state hs = { .commit = commit };

	raft_wal_close(env->wal, &hs);
	env->wal = NULL;
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
}

/* Closing the log stores the commit index, unless entries are still waiting for space. */
static void wal_committed(struct wal_env *env)
{
	struct raft *a = wal_case_core(env, 90, 1, 91, 1, WAL_CASE_LARGE);
	struct raft *b = wal_case_core(env, 90, 1, 40, 2, 0);
	u64 last;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, a, 0, 1, 5, 1);
	wal_close_committed(env, 4);
	CASE_EXPECT(env, env->boot.hs.commit == 4);
	/* A lower commit index does not replace the stored one. */
	wal_close_committed(env, 0);
	CASE_EXPECT(env, env->boot.hs.commit == 4);
	wal_case_submit(env, a, 1, 0, 0, 1);
	last = wal_fill(env, a, 90);
	/* The committed entry is still queued, and the disk has an older entry at its index. */
	wal_case_submit(env, b, last, last, last, 2);
	wal_close_committed(env, last);
	CASE_EXPECT(env, env->boot.last_index == last && env->boot.hs.commit < last);
}

/*
 * A full log can be compacted up to an entry that is still waiting to be written, even if that
 * entry replaces another one that a queued truncation discards.
 */
static void wal_full_truncate_queued(struct wal_env *env)
{
	struct raft *a = wal_case_core(env, 90, 1, 91, 1, WAL_CASE_LARGE);
	struct raft *b = wal_case_core(env, 90, 1, 40, 3, 0);
	u64 last;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	last = wal_fill(env, a, 90);
	wal_case_submit(env, NULL, last + 3, 0, 0, 2);
	wal_case_submit(env, b, last + 1, last + 1, last + 2, 3);
	wal_case_compact(env, last + 1, 3);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors && !env->order_bad);
	wal_reopen(env, last + 1, last + 2);
	CASE_EXPECT(env, env->boot.base_term == 3);
	wal_case_submit(env, b, 0, last + 3, 90, 3);
	CASE_EXPECT(env, wal_case_wait(env) && env->done_index == 90);
	wal_reopen(env, last + 1, 90);
}

/* With regular compaction, the log wraps around several times and loses no entry. */
static void wal_wraps(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, WAL_CASE_MAX, 1, 2000, 2, 3000);
	u64 i, base = 0;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	for (i = 1; i + 24 <= WAL_CASE_MAX; i += 25) {
		CASE_EXPECT(env, raft_wal_room(env->wal) > 25 * 4096);
		wal_case_submit(env, core, 0, i, i + 24, 2);
		CASE_EXPECT(env, wal_case_wait(env) && env->done_index == i + 24);
		if (i > 700) {
			base = i - 650 - i % 50;
			wal_case_compact(env, base, base < 2000 ? 1 : 2);
			CASE_EXPECT(env, wal_case_wait(env));
		}
		if (i % 1000 == 1)
			wal_reopen(env, base, i + 24);
	}
	wal_reopen(env, base, i - 1);
	wal_case_compact(env, i - 1, 2);
	wal_case_submit(env, core, 0, i, i, 2);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_reopen(env, i - 1, i);
}

/*
 * Compaction and truncation work at any index, although the WAL keeps the file offsets of only some
 * records in memory.
 */
static void wal_compact_truncate(struct wal_env *env)
{
	struct raft *a = wal_case_core(env, 1500, 1, 1501, 1, 0);
	struct raft *b = wal_case_core(env, 1500, 1, 1200, 2, 0);
	struct raft *c = wal_case_core(env, 1500, 1, 701, 3, 0);

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, a, 0, 1, 1500, 1);
	wal_case_compact(env, 700, 1);
	wal_case_submit(env, b, 1200, 1200, 1400, 2);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_reopen(env, 700, 1400);
	wal_case_submit(env, b, 1399, 1399, 1420, 2);
	wal_case_compact(env, 700, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_reopen(env, 700, 1420);
	wal_case_submit(env, c, 701, 701, 701, 3);
	wal_case_submit(env, c, 0, 702, 900, 3);
	CASE_EXPECT(env, wal_case_wait(env) && env->done_index == 900);
	wal_reopen(env, 700, 900);
	wal_case_compact(env, 800, 3);
	/* Truncate all remaining entries, and then truncate beyond the end of the log. */
	wal_case_submit(env, c, 801, 0, 0, 3);
	wal_case_submit(env, c, 950, 0, 0, 3);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors);
	wal_reopen(env, 800, 800);
	wal_case_submit(env, c, 0, 801, 810, 3);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_reopen(env, 800, 810);
}

/*
 * If the log is compacted up to an entry that it does not contain, all its entries are discarded.
 * This happens when a snapshot from the leader is installed.
 */
static void wal_reset(struct wal_env *env)
{
	struct raft *a = wal_case_core(env, 300, 1, 301, 1, 0);
	struct raft *b = wal_case_core(env, 300, 4, 301, 4, 0);

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, a, 0, 1, 50, 1);
	wal_case_compact(env, 80, 4);
	wal_case_submit(env, b, 0, 81, 90, 4);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, env->done_index == 90 && env->done_term == 4);
	wal_reopen(env, 80, 90);
	CASE_EXPECT(env, env->boot.base_term == 4);
	/* The log has an entry 200, but its term differs from the snapshot's. */
	wal_case_submit(env, b, 0, 91, 300, 4);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_case_compact(env, 200, 5);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_reopen(env, 200, 200);
	CASE_EXPECT(env, env->boot.base_term == 5);
	/* Compacting up to an index that is already compacted changes nothing. */
	wal_case_compact(env, 100, 4);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_reopen(env, 200, 200);
}

#ifdef RAFT_FAULTS
/*
 * After a crash during compaction, the log starts at either its old or its new first index, and has
 * no gap.
 */
static void wal_crash_compact(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 1400, 1, 1401, 1, 15000);
	u64 last = 200, base = 0;
	u32 round;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, core, 0, 1, last, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	for (round = 0; round < 24; round++) {
		if (round % 3 != 2)
			raft_wal_fault(env->wal, "stall", 0);
		wal_case_compact(env, base + 30, 1);
		wal_case_submit(env, core, 0, last + 1, last + 30, 1);
		if (round % 3 == 2)
			udelay(100 * round);
		raft_wal_crash(env->wal, round & 1);
		env->wal = NULL;
		CASE_EXPECT(env, wal_case_open(env, false) == 0);
		CASE_EXPECT(env, !((env->boot.base - base) % 30) && env->boot.base - base <= 30);
		CASE_EXPECT(env, env->boot.last_index - last <= 30);
		CASE_EXPECT(env, env->boot.last_index == env->boot.base + env->loaded);
		base = env->boot.base;
		last = env->boot.last_index;
		wal_case_compact(env, last - 200, 1);
		wal_case_submit(env, core, 0, last + 1, last + 20, 1);
		CASE_EXPECT(env, wal_case_wait(env));
		base = max(base, last - 200);
		last += 20;
	}
}
#endif

#endif /* _RAFT_WAL_RING_CASES_H */
