// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_kunit.c - tests races between the threads that handle snapshots: the thread that runs
 * the Raft group (the "owner thread"), the worker that does snapshot I/O, and processes that take a
 * snapshot or compact the log.
 *
 * No case uses a disk.  The worker refuses an incoming snapshot by reporting 0 stored bytes.
 */
#include <kunit/test.h>
#include <linux/anon_inodes.h>
#include <linux/completion.h>
#include <linux/delay.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/jiffies.h>
#include <linux/mutex.h>
#include <linux/rcupdate.h>
#include <linux/rwsem.h>
#include <linux/sched.h>
#include <linux/sizes.h>
#include <linux/spinlock.h>
#include <linux/workqueue.h>

#include "group/owner.h"
#include "lib/payload.h"
#include "snapshot/internal.h"

static void no_work(struct work_struct *work)
{
}

/*
 * Return a minimal Raft group.  The test takes the place of the group's thread, and calls the
 * snapshot worker's function directly.
 */
static struct raft_group *new_group(struct kunit *test)
{
	struct raft_group_priv *p = kunit_kzalloc(test, sizeof(*p), GFP_KERNEL);
	struct raft_snapshots *s = kunit_kzalloc(test, sizeof(*s), GFP_KERNEL);
	struct raft_group *g = kunit_kzalloc(test, sizeof(*g), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, p);
	KUNIT_ASSERT_NOT_NULL(test, s);
	KUNIT_ASSERT_NOT_NULL(test, g);
	p->owner = kunit_kzalloc(test, sizeof(*p->owner), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, p->owner);
	p->owner->thread.task = current;
	raft_wakeup_init(&p->wakeup, &p->owner->thread, 1);
	p->g = g;
	g->priv = p;
	g->floor = 1;
	g->snapshots = s;
	spin_lock_init(&g->pub_lock);
	s->name = "test";
	s->wakeup = &p->wakeup;
	s->floor = &g->floor;
	s->wq = system_unbound_wq;
	INIT_WORK(&s->work, no_work);
	INIT_LIST_HEAD(&s->chunks);
	INIT_LIST_HEAD(&s->sends);
	INIT_LIST_HEAD(&s->ready);
	mutex_init(&s->fill);
	init_rwsem(&s->sem);
	spin_lock_init(&s->lock);
	return g;
}

/* Linux 7.3 renamed this type.  Kbuild detects which name the kernel's headers use. */
#ifndef RAFT_HAS_RCU_GP_SEQ
#define rcu_gp_seq rcu_gp_oldstate
#endif

/*
 * raft_snapshots_floor() always waits for RCU readers, and never lowers the first readable index.
 */
static void snapshot_floor(struct kunit *test)
{
	static const u64 floors[] = { 600, 550, 600, 601 };
	struct raft_group *g = new_group(test);
	struct rcu_gp_seq reader;
	u64 highest = 0;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(floors); i++) {
		/*
		 * Use the _full variant, because the plain one can miss an expedited grace period.
		 */
		get_state_synchronize_rcu_full(&reader);
		raft_snapshots_floor(g->snapshots, floors[i], i % 2);
		KUNIT_EXPECT_TRUE(test, poll_state_synchronize_rcu_full(&reader));
		highest = max(highest, floors[i]);
		KUNIT_EXPECT_EQ(test, g->floor, highest);
	}
}

/*
 * Simulate receiving the snapshot chunk at @offset while the worker's queue is full, so that the
 * chunk is dropped.
 */
static void lose_chunk(struct raft_group *g, const struct raft_snapshot *of,
		       u64 offset)
{
	static struct raft_entry chunk;
	static const struct raft_msg m = { .entries = &chunk };
	struct raft_update *up = &g->priv->owner->up;
	struct raft_snapshots *s = g->snapshots;

	g->priv->owner->msg = &m;
	up->flags = RAFT_UP_CHUNK;
	up->snapshot = *of;
	up->chunk = (struct raft_chunk) {
		.offset = offset,
		.total = of->total,
		.len = of->total - offset,
	};
	/* Pretend that the queue of chunks is full. */
	s->n_chunks = RAFT_MAX_CHUNKS;
	raft_snapshot_update(g->priv, up);
	s->n_chunks = 0;
}

/*
 * If one snapshot chunk is stored and the next is dropped, the worker reports the loss, and not the
 * earlier success.
 *
 * Otherwise the leader would never resend the last chunk of a snapshot.
 */
static void snapshot_lost_chunk(struct kunit *test)
{
	static const struct raft_snapshot of = {
		.index = 9, .term = 2, .id = 7, .total = 400,
	}, earlier = {
		.index = 5, .term = 2, .id = 6, .total = 400,
	}, *before[] = { &of, &earlier };
	struct raft_group *g = new_group(test);
	struct raft_snapshots *s = g->snapshots;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(before); i++) {
		s->done.stored = false;
		lose_chunk(g, &of, before[i] == &of ? 300 : 0);
		s->done.stored = true;
		s->done.of = *before[i];
		s->done.bytes = 300;
		raft_snapshot_worker(&s->work);
		KUNIT_EXPECT_TRUE(test, s->done.stored);
		KUNIT_EXPECT_EQ(test, s->done.of.index, of.index);
		KUNIT_EXPECT_EQ(test, s->done.bytes, 0ULL);
	}
	flush_work(&s->work);
}

/*
 * A snapshot from the leader is refused once the node has begun to write a snapshot of its own, but
 * not while that attempt may still fail with -EBUSY.
 */
static void snapshot_local_and_incoming(struct kunit *test)
{
	static const struct raft_snapshot of = {
		.index = 9, .term = 2, .id = 7, .total = 400,
	};
	struct raft_group *g = new_group(test);
	struct raft_snapshots *s = g->snapshots;
	u64 bytes;

	s->incoming = of;
	s->install = true;
	s->slot[1].head.state = RAFT_SLOT_PARTIAL;
	s->slot[1].head.of = of;
	/*
	 * A reader still has the spare snapshot file open, and the log is not short of room, so an
	 * attempt to take a snapshot fails with -EBUSY.
	 */
	s->slot[1].opens = 1;
	g->priv->wal_last.size = SZ_64M;
	g->priv->wal_last.room = SZ_64M;
	g->priv->wal_last.command_room = SZ_32M;
	KUNIT_EXPECT_EQ(test, raft_snapshot_take(g, NULL, false, 5, 0, &bytes), -EBUSY);
	KUNIT_EXPECT_FALSE(test, s->taking);

	/*
	 * Hold the mutex, like a process that is about to start a local snapshot.  Meanwhile, the
	 * worker must neither install nor refuse the leader's snapshot.
	 */
	mutex_lock(&s->fill);
	INIT_WORK(&s->work, raft_snapshot_worker);
	queue_work(s->wq, &s->work);
	msleep(100);
	KUNIT_EXPECT_FALSE(test, s->done.stored);
	KUNIT_EXPECT_TRUE(test, s->install);
	/* Now the local snapshot begins, so the worker refuses the incoming one. */
	raft_snapshots_progress(s, &of, 0, true);
	flush_work(&s->work);
	mutex_unlock(&s->fill);
	KUNIT_EXPECT_TRUE(test, s->done.stored);
	KUNIT_EXPECT_EQ(test, s->done.bytes, 0ULL);
	KUNIT_EXPECT_FALSE(test, s->install);
	KUNIT_EXPECT_TRUE(test, s->taking);
}

/* An incoming snapshot is refused if the node already has a newer one. */
static void snapshot_older_refused(struct kunit *test)
{
	static const struct raft_snapshot of = {
		.index = 12, .term = 2, .id = 7, .total = 400,
	};
	struct raft_payload *chunk = raft_payload_alloc(of.total, GFP_KERNEL);
	struct raft_snapshots *s = new_group(test)->snapshots;

	KUNIT_ASSERT_NOT_NULL(test, chunk);
	s->slot[0].head.state = RAFT_SLOT_COMPLETE;
	s->slot[0].head.of.index = 20;
	raft_snapshot_store(s, &of, 0, chunk);
	raft_payload_put(chunk);
	raft_snapshot_worker(&s->work);
	flush_work(&s->work);
	KUNIT_EXPECT_TRUE(test, s->done.stored);
	KUNIT_EXPECT_EQ(test, s->done.bytes, 0ULL);
	KUNIT_EXPECT_EQ(test, s->slot[1].content, 0);
}

/*
 * After the worker has refused a snapshot, requests to store or install that snapshot are ignored
 * until the protocol code has been told of the refusal.
 */
static void snapshot_refusal_pending(struct kunit *test)
{
	static const struct raft_snapshot of = {
		.index = 12, .term = 2, .id = 7, .total = 400,
	};
	struct raft_group *g = new_group(test);
	struct raft_snapshots *s = g->snapshots;

	lose_chunk(g, &of, 0);
	raft_snapshot_worker(&s->work);
	raft_snapshot_store(s, &of, 0, NULL);
	raft_snapshot_install(s, &of);
	KUNIT_EXPECT_EQ(test, s->n_chunks, 0);
	KUNIT_EXPECT_FALSE(test, s->install);
	/*
	 * A chunk of another snapshot clears the refusal, so a request to install the refused
	 * snapshot is accepted again.
	 */
	lose_chunk(g, &(struct raft_snapshot) { .index = 11, .total = 400 }, 0);
	raft_snapshot_install(s, &of);
	KUNIT_EXPECT_TRUE(test, s->install);
	flush_work(&s->work);
}

static ssize_t read_canceled(struct kiocb *iocb, struct iov_iter *to)
{
	return -ECANCELED;
}

/*
 * The worker reports a failed snapshot installation even if the file system's error is -ECANCELED.
 *
 * That errno also means that the group is stopping, in which case no report is needed.
 */
static void snapshot_install_canceled(struct kunit *test)
{
	static const struct file_operations fops = { .read_iter = read_canceled };
	static const struct raft_snapshot of = {
		.index = 12, .term = 2, .id = 7, .total = 400,
	};
	struct raft_snapshots *s = new_group(test)->snapshots;
	struct raft_slot_file *slot = &s->slot[1];

	slot->file = anon_inode_getfile("slot", &fops, NULL, O_RDONLY);
	KUNIT_ASSERT_NOT_ERR_OR_NULL(test, slot->file);
	slot->head.state = RAFT_SLOT_PARTIAL;
	slot->head.of = of;
	slot->head.stored = of.total;
	raft_snapshot_install(s, &of);
	raft_snapshot_worker(&s->work);
	flush_work(&s->work);
	KUNIT_EXPECT_TRUE(test, s->done.stored);
	KUNIT_EXPECT_EQ(test, s->done.bytes, 0ULL);
	/* Release the file now, because its file operations belong to this module. */
	__fput_sync(slot->file);
}

/*
 * The sender verifies a snapshot's checksum even if it sends only the Raft metadata, as it does to
 * a witness.  Once the corrupt file has been rewritten, the old mismatch no longer fails the
 * transfer.
 */
static void snapshot_image_repaired(struct kunit *test)
{
	struct raft_snapshots *s = new_group(test)->snapshots;
	struct raft_snapshot_chunk chunk = {
		.of = { .index = 9, .term = 2, .total = 200 },
		.payload = raft_payload_alloc(100, GFP_KERNEL),
		.m.to = 3,
	};
	struct raft_slot_file *slot = &s->slot[0];

	KUNIT_ASSERT_NOT_NULL(test, chunk.payload);
	memset(chunk.payload->data, 0, 100);
	slot->head.of.id = 7ULL << 32;
	KUNIT_EXPECT_TRUE(test, raft_snapshot_check_sent(s, &chunk, slot));
	chunk.offset = 100;
	KUNIT_EXPECT_FALSE(test, raft_snapshot_check_sent(s, &chunk, slot));
	slot->content++;
	KUNIT_EXPECT_TRUE(test, raft_snapshot_check_sent(s, &chunk, slot));
	raft_payload_put(chunk.payload);
}

struct asking {
	struct work_struct work;
	struct completion answered;
	struct raft_snapshots *s;
	struct raft_snapshot of;
};

static void ask(struct work_struct *work)
{
	struct asking *a = container_of(work, struct asking, work);

	if (raft_snapshots_current(a->s, &a->of))
		complete(&a->answered);
}

/* A status query does not block while a snapshot waits for a hung disk. */
static void snapshot_disk_hangs(struct kunit *test)
{
	struct asking *a = kunit_kzalloc(test, sizeof(*a), GFP_KERNEL);
	struct raft_snapshots *s = new_group(test)->snapshots;

	KUNIT_ASSERT_NOT_NULL(test, a);
	s->current_of.index = 9;
	a->s = s;
	init_completion(&a->answered);
	INIT_WORK(&a->work, ask);
	down_write(&s->sem);
	queue_work(s->wq, &a->work);
	KUNIT_EXPECT_NE(test, wait_for_completion_timeout(&a->answered, 30 * HZ), 0UL);
	up_write(&s->sem);
	flush_work(&a->work);
	KUNIT_EXPECT_EQ(test, a->of.index, 9ULL);
}

static struct kunit_case snapshot_cases[] = {
	KUNIT_CASE(snapshot_floor),
	KUNIT_CASE(snapshot_lost_chunk),
	KUNIT_CASE(snapshot_local_and_incoming),
	KUNIT_CASE(snapshot_older_refused),
	KUNIT_CASE(snapshot_refusal_pending),
	KUNIT_CASE(snapshot_install_canceled),
	KUNIT_CASE(snapshot_image_repaired),
	KUNIT_CASE(snapshot_disk_hangs),
	{}
};

static struct kunit_suite snapshot_suite = {
	.name = "raft_snapshots",
	.test_cases = snapshot_cases,
};

kunit_test_suite(snapshot_suite);
