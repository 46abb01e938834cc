/* SPDX-License-Identifier: GPL-2.0 */
/*
 * wal_read_cases.h - tests reading entries back from the WAL.  Part of wal_cases.h.
 */
#ifndef _RAFT_WAL_READ_CASES_H
#define _RAFT_WAL_READ_CASES_H

#include <linux/kthread.h>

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
	struct wal_read_thread reader = { .env = env };
	struct task_struct *t;
	u64 i, base = 0;
	u32 reads, ms;
	bool ok = true;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	t = kthread_run(wal_read_thread_fn, &reader, "raft_wal_reader");
	CASE_EXPECT(env, !IS_ERR(t));
	/*
	 * Assert nothing in this loop: a failure would end the case with the thread still running.
	 */
	for (i = 1; ok && i + 40 < WAL_CASE_MAX; i += 40) {
		wal_case_submit(env, a, 0, i, i + 39, 2);
		/* Truncate the second half of the batch, and write it again. */
		wal_case_submit(env, a, i + 20, i + 20, i + 39, 2);
		ok = wal_case_wait(env) && !env->errors;
		WRITE_ONCE(reader.last, i + 39);
		if (i < 600)
			continue;
		base = i - 520 - i % 7;
		reads = READ_ONCE(reader.reads);
		for (ms = 0; ms < 50 && READ_ONCE(reader.reads) == reads; ms++)
			msleep(20);
		wal_case_compact(env, base, 1);
		ok &= wal_case_wait(env);
	}
	kthread_stop(t);
	CASE_EXPECT(env, ok && reader.ret == 0);
	CASE_EXPECT(env, reader.reads > 10 && env->done_index < i);
	wal_reopen(env, base, i - 1);
}

#ifdef RAFT_FAULTS
/*
 * A read of several records stops before a corrupt or unreadable one.  A read that starts at the
 * bad record fails.
 */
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
	/* Record 301 is intact, but can be located only by walking over the corrupt record 300. */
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

#endif /* _RAFT_WAL_READ_CASES_H */
