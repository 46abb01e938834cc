/* SPDX-License-Identifier: GPL-2.0 */
/*
 * wal_cases.h - tests the write-ahead log (WAL) on a real file.
 *
 * Each case acts as the thread that runs a Raft group: it submits batches of entries from the
 * in-memory log of a struct raft, and collects the WAL's completion reports.  wal_kunit.c supplies
 * the file.
 */
#ifndef _RAFT_WAL_CASES_H
#define _RAFT_WAL_CASES_H

#include <linux/completion.h>
#include <linux/delay.h>
#include <linux/fs.h>
#include <linux/ktime.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "format/disk.h"
#include "lib/payload.h"
#include "wal/internal.h"
#include "expect.h"

#define WAL_CASE_SIZE	(4 << 20)	/* size of the log file, in bytes */
#define WAL_CASE_MAX	4096		/* maximum number of entries in a struct raft */
#define WAL_CASE_LARGE	61440		/* a command size; about 67 of these fill the file */
#define WAL_GROUP	0x77ULL
#define WAL_NODE	2
#define WAL_WAIT_MS	60000

/**
 * struct wal_env - the state of one case
 * @ctx: identifies the running test for CASE_EXPECT()
 * @file: a blank file of at least WAL_CASE_SIZE bytes
 * @wal: the open log, or NULL
 * @boot: the state that the last wal_case_open() recovered from the file
 * @cores: Raft instances, whose in-memory logs hold the entries to submit
 * @n_cores: number of @cores in use
 * @tables: for each Raft instance, the pointers to the memory blocks that hold its entries
 * @seq: sequence number of the last batch submitted
 * @loaded: number of entries that the last wal_case_open() read back
 * @first: index of the first loaded entry
 * @lock: protects the fields below
 * @done_seq: sequence number of the last batch reported as durable
 * @done_index: index of that batch's last entry, or 0
 * @done_term: term of that entry
 * @reports: number of completion reports
 * @errors: number of reports with an error
 * @error: the last error reported
 * @order_bad: true if a success was reported out of order, or after an error
 * @wake: completed on each report
 */
struct wal_env {
	void *ctx;
	struct file *file;

	struct raft_wal *wal;
	struct raft_wal_boot boot;
	struct raft *cores[8];
	u32 n_cores;
	struct raft_extent *tables[8][2 * WAL_CASE_MAX / RAFT_EXTENT_ENTRIES];
	u64 seq;
	u64 loaded;
	u64 first;

	spinlock_t lock;	/* protects the fields below */
	u64 done_seq;
	u64 done_index;
	u64 done_term;
	u32 reports;
	u32 errors;
	int error;
	bool order_bad;
	struct completion wake;
};

struct wal_case {
	const char *name;
	void (*run)(struct wal_env *env);
};

static u8 wal_byte(u64 index, u64 term, u32 i)
{
	return (u8)(index * 13 + term * 5 + i);
}

static u32 wal_len(u64 index)
{
	return index % 7 ? (u32)(index * 37 % 900) + 1 : 0;
}

static int wal_case_load(void *ctx, u64 index, const struct raft_entry *e,
			 const u8 *data)
{
	struct wal_env *env = ctx;
	u32 i;

	if (!env->loaded++)
		env->first = e->serial;
	CASE_EXPECT(env, e->serial == env->first + env->loaded - 1);
	CASE_EXPECT(env, index == e->serial);
	for (i = 0; i < e->len; i++)
		if (data[i] != wal_byte(e->serial, e->term, i))
			break;
	CASE_EXPECT(env, i == e->len);
	return 0;
}

/* Read and verify all entries that recovery found. */
static void wal_case_load_all(struct wal_env *env)
{
	struct raft_wal_reader *rd = raft_wal_reader_new();
	u64 n = env->boot.last_index - env->boot.base, done;
	int got = 1;

	CASE_EXPECT(env, rd);
	raft_wal_hold(env->wal);
	for (done = 0; done < n && got > 0; done += got)
		got = raft_wal_read(env->wal, rd, env->boot.base + 1 + done, INT_MAX,
				    U32_MAX, wal_case_load, env);
	raft_wal_release(env->wal);
	raft_wal_reader_free(rd);
	CASE_EXPECT(env, env->loaded == n);
	CASE_EXPECT(env, !n || env->first == env->boot.base + 1);
}

static void wal_case_done(void *ctx, u64 seq, u64 index, u64 term, int error)
{
	struct wal_env *env = ctx;
	unsigned long flags;

	spin_lock_irqsave(&env->lock, flags);
	env->reports++;
	if (error) {
		env->errors++;
		env->error = error;
	} else {
		env->order_bad |= seq <= env->done_seq || env->errors;
		env->done_seq = seq;
		env->done_index = index;
		env->done_term = term;
	}
	spin_unlock_irqrestore(&env->lock, flags);
	complete(&env->wake);
}

static const struct raft_wal_ops wal_case_ops = {
	.done = wal_case_done,
};

static int wal_case_open(struct wal_env *env, bool create)
{
	struct raft_wal_params params = {
		.name = "kunit",
		.group_id = WAL_GROUP,
		.node_id = WAL_NODE,
		.create = create,
		.wall_clock = 5000,
	};
	int err;

	env->loaded = 0;
	env->seq = 0;
	env->done_seq = 0;
	env->done_index = 0;
	env->reports = 0;
	env->errors = 0;
	err = raft_wal_open(&env->wal, env->file, &params, &wal_case_ops, env,
			    &env->boot);
	if (err)
		env->wal = NULL;
	else
		wal_case_load_all(env);
	return err;
}

static void wal_case_close(struct wal_env *env)
{
	raft_wal_close(env->wal, NULL);
	env->wal = NULL;
}

static void wal_reopen(struct wal_env *env, u64 base, u64 last)
{
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->boot.base == base && !env->boot.torn);
	CASE_EXPECT(env, env->loaded == last - base);
	CASE_EXPECT(env, env->boot.last_index == last);
}

static u64 wal_case_writes(struct wal_env *env)
{
	struct raft_wal_stat st;

	raft_wal_stat(env->wal, &st);
	return st.writes;
}

static void wal_core_free(struct raft_extent *c)
{
	kfree(c);
}

/*
 * Return a Raft instance with @n entries in its in-memory log.  Entries before index @change have
 * term @t1, and the others have term @t2.  Each command has @len bytes, or a varying size if @len
 * is 0.
 */
static struct raft *wal_case_core(struct wal_env *env, u64 n, u64 t1,
				  u64 change, u64 t2, u32 len)
{
	struct raft_config cfg = {
		.id = 1, .n_members = 1, .members = { { .id = 1 } },
		.incarnation = 1, .election_timeout = 1000000000,
		.heartbeat = 100000000, .max_inflight = 1,
		.max_inflight_bytes = 1 << 20, .max_batch = 1,
		.max_batch_bytes = 1 << 16, .max_chunk = 4096,
		.max_uncommitted = 1 << 20,
	};
	u32 k = env->n_cores++;
	struct raft *r;
	u64 i;

	CASE_EXPECT(env, k < ARRAY_SIZE(env->cores));
	r = kzalloc(raft_size(), GFP_KERNEL);
	env->cores[k] = r;
	CASE_EXPECT(env, r && !raft_init(r, &cfg, 0, 0, env->tables[k],
					 ARRAY_SIZE(env->tables[k])));
	for (i = 1; i <= n; i++) {
		struct raft_entry e = {
			.term = i < change ? t1 : t2,
			.serial = i,
			.incarnation = 9,
			.origin = 1,
			.type = RAFT_ENTRY_COMMAND,
			.len = len ? len : wal_len(i),
		};
		struct raft_payload *p = NULL;
		u32 b;

		while (raft_extent_needed(r))
			raft_extent_refill(r, kzalloc(raft_extent_size(), GFP_KERNEL));
		if (e.len) {
			p = raft_payload_alloc(e.len, GFP_KERNEL);
			CASE_EXPECT(env, p);
			for (b = 0; b < e.len; b++)
				p->data[b] = wal_byte(i, e.term, b);
		}
		e.payload = p;
		CASE_EXPECT(env, !raft_log_load(r, &e));
		if (p)
			raft_payload_put(p);
	}
	return r;
}

static void wal_case_submit(struct wal_env *env, const struct raft *core,
			    u64 truncate, u64 first, u64 last, u64 term)
{
	struct raft_persist b = {
		.seq = ++env->seq,
		.what = RAFT_PERSIST_HARD_STATE,
		.hs = { .term = term, .vote = 1 },
		.truncate_from = truncate,
		.first = first,
		.last = last,
	};

	if (truncate)
		b.what |= RAFT_PERSIST_TRUNCATE;
	if (first)
		b.what |= RAFT_PERSIST_ENTRIES;
	raft_wal_submit(env->wal, core, &b);
}

static void wal_case_compact(struct wal_env *env, u64 base, u64 term)
{
	struct raft_persist b = {
		.seq = ++env->seq,
		.what = RAFT_PERSIST_BASE,
		.base = base,
		.base_term = term,
	};

	raft_wal_submit(env->wal, NULL, &b);
}

/* Wait until all submitted batches are durable or one has failed.  Return false on a timeout. */
static bool wal_case_wait(struct wal_env *env)
{
	unsigned long end = jiffies + msecs_to_jiffies(WAL_WAIT_MS);

	while (READ_ONCE(env->done_seq) != env->seq && !READ_ONCE(env->errors))
		if (time_after(jiffies, end) ||
		    !wait_for_completion_timeout(&env->wake,
						 msecs_to_jiffies(WAL_WAIT_MS)))
			return false;
	return true;
}

static void wal_env_init(struct wal_env *env)
{
	spin_lock_init(&env->lock);
	init_completion(&env->wake);
}

static void wal_env_exit(struct wal_env *env)
{
	if (env->wal)
		raft_wal_close(env->wal, NULL);
	while (env->n_cores--) {
		raft_destroy(env->cores[env->n_cores], wal_core_free);
		kfree(env->cores[env->n_cores]);
	}
}

/* --- the cases ---------------------------------------------------------- */

/*
 * A log that is already open cannot be opened again.  Opening also fails if the node id or group id
 * differs from the one stored in the log.
 */
static void wal_open_twice(struct wal_env *env)
{
	struct raft_wal_params params = {
		.name = "kunit", .group_id = WAL_GROUP, .node_id = WAL_NODE, .create = true,
	};
	struct raft_wal_boot boot;
	struct raft_wal *other;

	CASE_EXPECT(env, wal_case_open(env, false) == -EMEDIUMTYPE);
	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	CASE_EXPECT(env, env->boot.fresh && env->boot.incarnation == 5000);
	CASE_EXPECT(env, raft_wal_open(&other, env->file, &params, &wal_case_ops,
				       env, &boot) == -EBUSY);
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	CASE_EXPECT(env, !env->boot.fresh && env->boot.incarnation == 5001);
	wal_case_close(env);
	params.node_id++;
	CASE_EXPECT(env, raft_wal_open(&other, env->file, &params, &wal_case_ops,
				       env, &boot) == -ESTALE);
	params.node_id--;
	params.group_id++;
	CASE_EXPECT(env, raft_wal_open(&other, env->file, &params, &wal_case_ops,
				       env, &boot) == -ESTALE);
}

/* A file that is read-only or opened with O_APPEND is refused as a log. */
static void wal_open_refused(struct wal_env *env)
{
	env->file->f_flags |= O_APPEND;
	CASE_EXPECT(env, wal_case_open(env, true) == -EINVAL);
	env->file->f_flags &= ~O_APPEND;
	env->file->f_mode &= ~FMODE_WRITE;
	CASE_EXPECT(env, wal_case_open(env, true) == -EINVAL);
	env->file->f_mode |= FMODE_WRITE;
	CASE_EXPECT(env, wal_case_open(env, true) == 0);
}

/* Many small batches complete in order, and are all there after the log is reopened. */
static void wal_append(struct wal_env *env)
{
	struct raft_wal_stat st;
	struct raft *core = wal_case_core(env, 500, 3, 501, 3, 0);
	u64 i;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	for (i = 1; i <= 500; i++)
		wal_case_submit(env, core, 0, i, i, 3);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, !env->errors && !env->order_bad);
	CASE_EXPECT(env, env->done_index == 500 && env->done_term == 3);
	raft_wal_stat(env->wal, &st);
	CASE_EXPECT(env, st.writes < 1010 && !st.error);
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->loaded == 500 && env->boot.last_index == 500);
	CASE_EXPECT(env, env->boot.hs.term == 3 && env->boot.hs.vote == 1);
	CASE_EXPECT(env, !env->boot.torn);
}

/* A batch that needs several writes gets a single completion report. */
static void wal_large(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 40, 1, 41, 1, WAL_CASE_LARGE);

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, core, 0, 1, 40, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, env->reports == 1 && env->done_index == 40);
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->loaded == 40);
}

/* Commands of the maximum size take one write each, and are read back intact. */
static void wal_largest(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 3, 1, 4, 1, RAFT_MAX_COMMAND);
	u64 writes;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	writes = wal_case_writes(env);
	wal_case_submit(env, core, 0, 1, 3, 1);
	CASE_EXPECT(env, wal_case_wait(env) && !env->errors);
	CASE_EXPECT(env, env->reports == 1 && env->done_index == 3);
	CASE_EXPECT(env, wal_case_writes(env) >= writes + 3);
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->loaded == 3);
}

/*
 * To write large commands, a WAL takes a large buffer from a global pool.  No two WALs hold the
 * same buffer.  Once a WAL is idle, the buffer goes back to the pool.
 */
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

/* Truncation replaces entries, whether they are already on disk or still queued. */
static void wal_truncate(struct wal_env *env)
{
	struct raft *a = wal_case_core(env, 100, 1, 101, 1, 0);
	struct raft *b = wal_case_core(env, 60, 1, 50, 2, 0);
	struct raft *c = wal_case_core(env, 57, 1, 50, 2, 0);
	struct raft *d = wal_case_core(env, 80, 4, 81, 4, 0);

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, a, 0, 1, 100, 1);
	wal_case_submit(env, b, 50, 50, 60, 2);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, env->done_index == 60 && env->done_term == 2);
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0 && env->loaded == 60);
	wal_case_submit(env, c, 55, 55, 57, 3);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0 && env->loaded == 57);
	wal_case_submit(env, d, 1, 1, 80, 4);
	CASE_EXPECT(env, wal_case_wait(env) && !env->order_bad);
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0 && env->loaded == 80);
	CASE_EXPECT(env, env->boot.hs.term == 4);
}

/* A batch without entries still writes the hard state, and is reported as done with index 0. */
static void wal_state_only(struct wal_env *env)
{
	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, NULL, 0, 0, 0, 7);
	CASE_EXPECT(env, wal_case_wait(env) && env->done_index == 0);
	wal_case_submit(env, NULL, 0, 0, 0, 8);
	wal_case_submit(env, NULL, 0, 0, 0, 9);
	CASE_EXPECT(env, wal_case_wait(env) && env->done_index == 0);
	wal_case_close(env);
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->boot.hs.term == 9 && env->boot.last_index == 0);
}

#ifdef RAFT_FAULTS
/* A write error is reported once, and no later batch is written. */
static void wal_error_once(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 20, 1, 21, 1, 0);
	u64 i;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, core, 0, 1, 10, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, raft_wal_fault(env->wal, "error", 0) == 0);
	for (i = 11; i <= 20; i++)
		wal_case_submit(env, core, 0, i, i, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	wal_case_close(env);
	CASE_EXPECT(env, env->errors == 1 && env->error == -EIO);
	CASE_EXPECT(env, !env->order_bad && env->done_index == 10);
	CASE_EXPECT(env, wal_case_open(env, false) == 0 && env->loaded == 10);
}

/* After a failed flush, the WAL reports no more entries as durable, and stops writing. */
static void wal_sync_error(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 30, 1, 31, 1, 0);
	u64 i;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, core, 0, 1, 10, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, raft_wal_fault(env->wal, "sync", 0) == 0);
	for (i = 11; i <= 20; i++)
		wal_case_submit(env, core, 0, i, i, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	/* Repair the disk.  The WAL must not retry, although a flush would now succeed. */
	raft_wal_fault(env->wal, "ok", 0);
	for (; i <= 30; i++)
		wal_case_submit(env, core, 0, i, i, 1);
	wal_case_close(env);
	CASE_EXPECT(env, env->errors == 1 && env->error == -EIO);
	CASE_EXPECT(env, !env->order_bad && env->done_index == 10);
	/* Entries 11 to 20 may have reached the disk, but the later ones were never written. */
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->loaded >= 10 && env->loaded <= 20);
	CASE_EXPECT(env, !env->boot.hs.reach);
}

static void wal_case_append(struct wal_env *env, const struct raft *core, u64 index)
{
	struct raft_persist b = {
		.seq = ++env->seq,
		.what = RAFT_PERSIST_ENTRIES,
		.first = index,
		.last = index,
	};

	raft_wal_submit(env->wal, core, &b);
}

/* Corrupt record @index, crash, and reopen the log. */
static int wal_case_corrupt_and_crash(struct wal_env *env, u64 index)
{
	int err = raft_wal_fault(env->wal, "corrupt", index);

	raft_wal_crash(env->wal, false);
	env->wal = NULL;
	CASE_EXPECT(env, err == 0);
	return wal_case_open(env, false);
}

/*
 * Once a second, the WAL writes the index of its last durable entry to disk.  Recovery then knows
 * that a bad record up to that index is damage, and not a torn write.
 */
static void wal_durable_index(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 600, 1, 601, 1, 300);
	unsigned long begin, end = jiffies + msecs_to_jiffies(WAL_WAIT_MS);
	u64 i, writes;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_append(env, core, 1);
	wal_case_append(env, core, 2);
	CASE_EXPECT(env, wal_case_wait(env));
	/* Until the durable index is stored, damage in the last write looks like a torn write. */
	raft_wal_fault(env->wal, "stall", 0);
	CASE_EXPECT(env, wal_case_corrupt_and_crash(env, 2) == 0);
	CASE_EXPECT(env, env->loaded < 2 && env->boot.torn && !env->boot.hs.reach);
	for (i = env->loaded + 1; i <= 10; i++)
		wal_case_append(env, core, i);
	CASE_EXPECT(env, wal_case_wait(env));
	writes = wal_case_writes(env);
	while (wal_case_writes(env) == writes && time_before(jiffies, end))
		msleep(20);
	/* An idle log stores its durable index only once. */
	msleep(2 * RAFT_WAL_REFRESH_MS + 200);
	CASE_EXPECT(env, wal_case_writes(env) == writes + 1);
	CASE_EXPECT(env, wal_case_corrupt_and_crash(env, 10) == 0);
	CASE_EXPECT(env, env->loaded == 9 && !env->boot.torn);
	CASE_EXPECT(env, env->boot.hs.reach == 10);
	/* Under load, storing the durable index costs at most one extra write per second. */
	writes = wal_case_writes(env);
	begin = jiffies;
	end = begin + msecs_to_jiffies(3 * RAFT_WAL_REFRESH_MS + 200);
	for (i = 10; i <= 600 && time_before(jiffies, end); i++) {
		wal_case_append(env, core, i);
		CASE_EXPECT(env, wal_case_wait(env));
		msleep(20);
	}
	writes = wal_case_writes(env) - writes - (i - 10);
	CASE_EXPECT(env, writes >= 1 &&
		    writes <= jiffies_to_msecs(jiffies - begin) / RAFT_WAL_REFRESH_MS + 1);
}

/*
 * raft_wal_submit() never blocks on a stalled disk.  When the disk resumes, the queued batches are
 * combined into a few writes.
 */
static void wal_stall(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 1000, 1, 1001, 1, 0);
	u64 i, t = ktime_get_ns();

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	raft_wal_fault(env->wal, "stall", 0);
	for (i = 1; i <= 1000; i++)
		wal_case_submit(env, core, 0, i, i, 1);
	CASE_EXPECT(env, env->reports == 0);
	raft_wal_fault(env->wal, "stall", 300 * NSEC_PER_MSEC);
	raft_wal_fault(env->wal, "ok", 0);
	CASE_EXPECT(env, wal_case_wait(env) && env->done_index == 1000);
	CASE_EXPECT(env, wal_case_writes(env) < 100);
	raft_wal_fault(env->wal, "stall", 300 * NSEC_PER_MSEC);
	t = ktime_get_ns();
	wal_case_submit(env, NULL, 0, 0, 0, 2);
	CASE_EXPECT(env, wal_case_wait(env));
	CASE_EXPECT(env, ktime_get_ns() - t >= 250 * NSEC_PER_MSEC);
}

/*
 * After a crash with a torn write, recovery finds a prefix of the entries and a valid hard state.
 */
static void wal_crash_torn(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 60, 1, 61, 1, 500);
	u32 reports;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	wal_case_submit(env, core, 0, 1, 10, 1);
	CASE_EXPECT(env, wal_case_wait(env));
	raft_wal_fault(env->wal, "stall", 0);
	wal_case_submit(env, core, 0, 11, 60, 2);
	reports = env->reports;
	raft_wal_crash(env->wal, true);
	env->wal = NULL;
	CASE_EXPECT(env, env->reports == reports);
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->boot.torn);
	CASE_EXPECT(env, env->loaded > 20 && env->loaded < 60);
	/* The new term survived, because a batch writes its hard state before its records. */
	CASE_EXPECT(env, env->boot.hs.term == 2);
	/* After a torn hard state write, recovery finds either the old or the new term. */
	raft_wal_fault(env->wal, "stall", 0);
	wal_case_submit(env, NULL, 0, 0, 0, 5);
	raft_wal_crash(env->wal, true);
	env->wal = NULL;
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->boot.hs.term == 2 || env->boot.hs.term == 5);
	/* A write that never started leaves no sign of a torn write. */
	raft_wal_fault(env->wal, "stall", 0);
	wal_case_submit(env, NULL, 0, 0, 0, 6);
	raft_wal_crash(env->wal, false);
	env->wal = NULL;
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->boot.hs.term < 6 && !env->boot.torn);
}

/* A crash with writes in flight loses no entry that was reported as durable. */
static void wal_crash_busy(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 300, 1, 301, 1, 0);
	u64 i, first = 1, done;
	u32 round;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	for (round = 0; round < 10; round++) {
		for (i = first; i < first + 25; i++)
			wal_case_submit(env, core, 0, i, i, 1);
		if (round & 1)
			udelay(50 * round);
		raft_wal_crash(env->wal, round & 2);
		env->wal = NULL;
		done = env->done_index;
		CASE_EXPECT(env, wal_case_open(env, false) == 0);
		CASE_EXPECT(env, env->loaded >= done && env->loaded < i);
		first = env->loaded + 1;
	}
}

/*
 * A log with a corrupt record or a corrupt hard state can still be opened.  It keeps the entries
 * before the damage, and notes in the hard state that data was lost.
 */
static void wal_corrupt(struct wal_env *env)
{
	struct raft *core = wal_case_core(env, 30, 1, 31, 1, 0);
	u64 i;

	CASE_EXPECT(env, wal_case_open(env, true) == 0);
	for (i = 1; i <= 30; i++) {
		wal_case_submit(env, core, 0, i, i, 1);
		CASE_EXPECT(env, wal_case_wait(env));
	}
	CASE_EXPECT(env, raft_wal_fault(env->wal, "corrupt", 31) == -ENOENT);
	CASE_EXPECT(env, raft_wal_fault(env->wal, "corrupt", 12) == 0);
	raft_wal_crash(env->wal, false);
	env->wal = NULL;
	/* Each reopen finds the 11 valid entries, and knows that the log used to end at 30. */
	for (i = 0; i < 2; i++) {
		CASE_EXPECT(env, wal_case_open(env, i) == 0);
		CASE_EXPECT(env, env->loaded == 11 && !env->boot.fresh);
		CASE_EXPECT(env, env->boot.hs.reach == 30);
		CASE_EXPECT(env, env->boot.hs.reach_term == 1);
		wal_case_close(env);
	}
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, raft_wal_fault(env->wal, "corrupt", 0) == 0);
	raft_wal_crash(env->wal, false);
	env->wal = NULL;
	CASE_EXPECT(env, wal_case_open(env, false) == 0);
	CASE_EXPECT(env, env->loaded == 11);
	CASE_EXPECT(env, env->boot.hs.reach == RAFT_REACH_LOST);
}
#endif

#include "wal_read_cases.h"
#include "wal_ring_cases.h"

static const struct wal_case wal_cases[] = {
	{ "format, identity, one log per file", wal_open_twice },
	{ "files that cannot be a log", wal_open_refused },
	{ "append, order, read back", wal_append },
	{ "a batch larger than a write", wal_large },
	{ "the largest commands", wal_largest },
	{ "the large buffer is borrowed and returned", wal_large_buffer },
	{ "truncation", wal_truncate },
	{ "hard state alone", wal_state_only },
	{ "full until compacted", wal_full },
	{ "closed while full", wal_full_closed },
	{ "full, and compacted up to a queued entry", wal_full_compact_queued },
	{ "full, with queued truncations and a compaction", wal_full_truncate_queued },
	{ "the commit index is stored on close", wal_committed },
	{ "many laps with compaction", wal_wraps },
	{ "compaction and truncation", wal_compact_truncate },
	{ "reset by a snapshot", wal_reset },
	{ "read back", wal_read_back },
	{ "read during compaction and truncation", wal_read_concurrent },
#ifdef RAFT_FAULTS
	{ "an error is reported once", wal_error_once },
	{ "a failed flush", wal_sync_error },
	{ "the durable index is stored periodically", wal_durable_index },
	{ "stall", wal_stall },
	{ "crash with a torn write", wal_crash_torn },
	{ "crash with writes in flight", wal_crash_busy },
	{ "damage in the middle", wal_corrupt },
	{ "crash during compaction", wal_crash_compact },
	{ "read a damaged log", wal_read_damaged },
#endif
};

#endif /* _RAFT_WAL_CASES_H */
