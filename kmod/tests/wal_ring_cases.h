/* SPDX-License-Identifier: GPL-2.0 */
/*
 * wal_ring_cases.h - tests a WAL that fills up, is compacted and wraps around.
 * Part of wal_cases.h.
 */
#ifndef _RAFT_WAL_RING_CASES_H
#define _RAFT_WAL_RING_CASES_H

#include <linux/kthread.h>

static void wal_reopen(struct wal_env *env, u64 base, u64 last)
{
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->boot.base == base && !env->boot.torn);
	CASE_EXPECT(env, env->loaded == last - base);
	CASE_EXPECT(env, env->boot.last_index == last);
}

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
	/* The compaction must overtake the queued entries, which are waiting for its space. */
	wal_case_compact(env, last, 1);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors);
	CASE_EXPECT(env, env->done_index == 0 && !env->order_bad);
	CASE_EXPECT(env, raft_wal_room(env->wal) > 90 - last);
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

/* A full log can be compacted up to an entry that is still queued. */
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

/* A full log can be compacted up to a queued entry that replaces a truncated one. */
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

/* A WAL borrows a buffer of its own for large commands, and returns it when it is idle. */
static void wal_large_buffer(struct wal_env *env)
{
	unsigned long end = jiffies + msecs_to_jiffies(WAL_WAIT_MS);
	struct raft *core = wal_case_core(env, 3, 1, 4, 1, RAFT_MAX_COMMAND);
	struct raft_wal *other = kzalloc(sizeof(*other), GFP_KERNEL);
	bool apart, back;

	CASE_EXPECT(env, other);
	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, core, 0, 1, 2, 1);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors);
	raft_wal_enlarge(other);
	apart = other->area && other->area->size == RAFT_WAL_BUF &&
		other->area != READ_ONCE(env->wal->large);
	raft_wal_shrink(other);
	back = !other->large && other->area == &other->small;
	kfree(other);
	CASE_EXPECT(env, apart && back);
	while (READ_ONCE(env->wal->large) && time_before(jiffies, end))
		msleep(20);
	CASE_EXPECT(env, !READ_ONCE(env->wal->large));
	wal_case_submit(env, core, 0, 3, 3, 1);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors);
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->loaded == 3);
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

/* Compaction and truncation work at any index, although the WAL remembers only some positions. */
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

/* Compacting up to an entry that the log lacks discards the whole log, as a snapshot requires. */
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

/* --- read back ---------------------------------------------------------- */

/**
 * struct wal_check_read - the entries that a read is expected to return
 * @env: the running case
 * @next: the next index expected
 * @left: number of entries to accept before the callback fails; negative for no limit
 * @terms: bitmap of the allowed terms
 * @bad: an entry differed from the expected one
 */
struct wal_check_read {
	struct wal_env *env;
	u64 next;
	int left;
	u32 terms;
	bool bad;
};

static int wal_check_entry(void *ctx, u64 index, const struct raft_entry *e,
			   const u8 *data)
{
	struct wal_check_read *l = ctx;
	u32 i;

	l->bad |= index != l->next++ || e->serial != index || e->payload;
	l->bad |= e->term > 31 || !(l->terms & BIT(e->term));
	for (i = 0; i < e->len; i++)
		l->bad |= data[i] != wal_byte(index, e->term, i);
	return l->left-- ? 0 : -EXFULL;
}

static int wal_check_read(struct wal_env *env, struct raft_wal_reader *rd, u64 first,
			  u32 n, u32 max)
{
	struct wal_check_read l = { env, first, -1, BIT(1) | BIT(2) };
	int ret = raft_wal_read(env->wal, rd, first, n, max, wal_check_entry, &l);

	CASE_EXPECT(env, !l.bad);
	CASE_EXPECT(env, ret < 0 || l.next == first + ret);
	return ret;
}

/* Reads return the requested range of entries, or -ENODATA if the range has been compacted. */
static void wal_read_back(struct wal_env *env)
{
	struct raft *a = wal_case_core(env, 3000, 1, 3001, 1, 0);
	struct raft_wal_reader *rd = raft_wal_reader_new();
	struct wal_check_read l = { env, 1000, 3, BIT(1) };
	u64 i;
	int n;

	CASE_EXPECT(env, rd && wal_case_open(env, true) == 0);
	CASE_EXPECT(env, wal_check_read(env, rd, 1, 10, 1 << 20) == 0);
	wal_case_submit(env, a, 0, 1, 3000, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	for (i = 1; i <= 3000; i += n) {
		n = wal_check_read(env, rd, i, 64, 16384);
		CASE_EXPECT(env, n > 0 && n <= 64);
	}
	CASE_EXPECT(env, wal_check_read(env, rd, 3001, 64, 16384) == 0);
	CASE_EXPECT(env, wal_check_read(env, rd, 0, 64, 16384) == -ENODATA);
	CASE_EXPECT(env, wal_check_read(env, rd, 2999, 64, 16384) == 2);
	CASE_EXPECT(env, wal_check_read(env, rd, 5, 1, 0) == 1);
	CASE_EXPECT(env, wal_check_read(env, rd, 1777, 300, 1 << 20) == 300);
	CASE_EXPECT(env, raft_wal_read(env->wal, rd, 1000, 9, 1 << 20,
				       wal_check_entry, &l) == -EXFULL);
	wal_case_compact(env, 1500, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, wal_check_read(env, rd, 1500, 1, 512) == -ENODATA);
	CASE_EXPECT(env, wal_check_read(env, rd, 1501, 5, 1 << 16) == 5);
	wal_reopen(env, 1500, 3000);
	CASE_EXPECT(env, wal_check_read(env, rd, 1400, 1, 512) == -ENODATA);
	CASE_EXPECT(env, wal_check_read(env, rd, 2500, 500, 1 << 20) == 500);
	wal_case_compact(env, 3500, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, wal_check_read(env, rd, 3500, 1, 512) == -ENODATA);
	CASE_EXPECT(env, wal_check_read(env, rd, 3501, 1, 512) == 0);
	raft_wal_reader_free(rd);
}

/**
 * struct wal_read_thread - a thread that reads the log while the case writes to it
 * @env: the running case
 * @last: index of the last durable entry
 * @ret: the first error that the thread saw, or 0
 * @reads: number of reads that returned entries
 * @missed: number of reads whose entries had been compacted
 */
struct wal_read_thread {
	struct wal_env *env;
	u64 last;
	int ret;
	u32 reads;
	u32 missed;
};

static int wal_read_thread_fn(void *ctx)
{
	struct raft_wal_reader *rd = raft_wal_reader_new();
	struct wal_read_thread *b = ctx;
	struct wal_check_read l = { b->env, 0, -1, BIT(1) | BIT(2) };
	u32 seed = 1;
	u64 last;
	int ret;

	while (rd && !kthread_should_stop()) {
		last = READ_ONCE(b->last);
		seed = seed * 1103515245 + 12345;
		/* Mostly read sequentially, but sometimes jump to a random recent index. */
		if (!l.next || l.next > last || !(seed >> 16 & 7))
			l.next = last - min_t(u64, last, (seed >> 8) % 1200) + 1;
		raft_wal_hold(b->env->wal);
		ret = raft_wal_read(b->env->wal, rd, l.next, 40, 65536,
				    wal_check_entry, &l);
		raft_wal_release(b->env->wal);
		if (ret == -ENODATA) {
			b->missed++;
			l.next = 0;
		} else if (ret < 0 || l.bad) {
			b->ret = ret < 0 ? ret : -EBADMSG;
			goto out;
		}
		b->reads += ret > 0;
		cond_resched();
	}
out:
	raft_wal_reader_free(rd);
	while (!kthread_should_stop())
		msleep(20);
	return 0;
}

/* A concurrent reader sees only valid entries while the log is truncated and compacted. */
static void wal_read_concurrent(struct wal_env *env)
{
	struct raft *a = wal_case_core(env, WAL_CASE_MAX, 1, 4097, 1, 4000);
	struct wal_read_thread beside = { .env = env };
	struct task_struct *t;
	u64 i, base = 0;
	u32 reads, ms;
	bool ok = true;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	t = kthread_run(wal_read_thread_fn, &beside, "raft_wal_beside");
	CASE_EXPECT(env, !IS_ERR(t));
	/*
	 * Assert nothing in this loop: a failure would end the case with the thread still running.
	 */
	for (i = 1; ok && i + 40 < WAL_CASE_MAX; i += 40) {
		wal_case_submit(env, a, 0, i, i + 39, 2);
		/* Truncate the second half of the batch, and write it again. */
		wal_case_submit(env, a, i + 20, i + 20, i + 39, 2);
		ok = wal_case_wait(env) && !env->errors;
		WRITE_ONCE(beside.last, i + 39);
		if (i < 600)
			continue;
		base = i - 520 - i % 7;
		reads = READ_ONCE(beside.reads);
		for (ms = 0; ms < 50 && READ_ONCE(beside.reads) == reads; ms++)
			msleep(20);
		wal_case_compact(env, base, 1);
		ok &= wal_case_wait(env);
	}
	kthread_stop(t);
	CASE_EXPECT(env, ok && beside.ret == 0);
	CASE_EXPECT(env, beside.reads > 10 && env->done_index < i);
	wal_reopen(env, base, i - 1);
}

#ifdef RAFT_FAULTS
/* After a crash during compaction, the log starts at the old or the new base, and has no gap. */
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
		CASE_EXPECT(env, !((env->boot.base - base) % 30) &&
			    env->boot.base - base <= 30);
		CASE_EXPECT(env, env->boot.last_index - last <= 30);
		CASE_EXPECT(env, env->boot.last_index ==
			    env->boot.base + env->loaded);
		base = env->boot.base;
		last = env->boot.last_index;
		wal_case_compact(env, last - 200, 1);
		wal_case_submit(env, core, 0, last + 1, last + 20, 1);
		CASE_EXPECT(env, wal_case_wait(env));
		base = max(base, last - 200);
		last += 20;
	}
}

/* A read stops before a corrupt or unreadable record, and a read of that record fails. */
static void wal_read_damaged(struct wal_env *env)
{
	struct raft *a = wal_case_core(env, 400, 1, 401, 1, 700);
	struct raft *b = wal_case_core(env, 401, 1, 402, 1, 700);
	struct raft_wal_reader *rd = raft_wal_reader_new();

	CASE_EXPECT(env, rd && wal_case_open(env, true) == 0);
	wal_case_submit(env, a, 0, 1, 400, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, raft_wal_fault(env->wal, "corrupt", 300) == 0);
	CASE_EXPECT(env, wal_check_read(env, rd, 290, 100, 1 << 20) == 10);
	CASE_EXPECT(env, wal_check_read(env, rd, 300, 100, 1 << 20) == -EILSEQ);
	CASE_EXPECT(env, wal_check_read(env, rd, 280, 20, 1 << 20) == 20);
	/* Record 301 is intact, but the reader must pass the corrupt record to find it. */
	CASE_EXPECT(env, wal_check_read(env, rd, 301, 1, 1 << 20) == -EILSEQ);
	/* A temporary read error does not stop writes, and reads succeed again afterwards. */
	CASE_EXPECT(env, raft_wal_fault(env->wal, "unread", 0) == 0);
	CASE_EXPECT(env, wal_check_read(env, rd, 280, 20, 1 << 20) == -EILSEQ);
	wal_case_submit(env, b, 0, 401, 401, 1);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors);
	CASE_EXPECT(env, wal_check_read(env, rd, 1, 1, 1 << 20) == -EILSEQ);
	raft_wal_fault(env->wal, "ok", 0);
	CASE_EXPECT(env, wal_check_read(env, rd, 280, 20, 1 << 20) == 20);
	CASE_EXPECT(env, wal_check_read(env, rd, 1, 1, 1 << 20) == 1);
	raft_wal_reader_free(rd);
}
#endif

#endif /* _RAFT_WAL_RING_CASES_H */
