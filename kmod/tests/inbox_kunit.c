// SPDX-License-Identifier: GPL-2.0
/*
 * inbox_kunit.c - tests two input queues of the thread that runs a Raft group (the "owner thread"):
 * the inbox of requests, and the ring buffer in which the write-ahead log reports completed writes.
 */
#include <kunit/test.h>
#include <linux/completion.h>
#include <linux/errno.h>
#include <linux/kthread.h>
#include <linux/module.h>
#include <linux/slab.h>

#include "group/reports.h"
#include "request/internal.h"

#define POSTS	1000

struct post {
	struct llist_node node;
	int n;
};

static struct post posts[POSTS];

/* The inbox returns requests in the order in which they were posted. */
static void raft_inbox_test_order(struct kunit *test)
{
	struct raft_inbox inbox;
	struct llist_node *node;
	bool full;
	int i;

	raft_inbox_init(&inbox, POSTS);
	for (i = 0; i < POSTS; i++) {
		posts[i].n = i;
		KUNIT_EXPECT_EQ(test, raft_inbox_post(&inbox, &posts[i].node),
				0);
	}
	node = raft_inbox_take(&inbox, &full);
	for (i = 0; node; node = node->next, i++)
		KUNIT_EXPECT_EQ(test,
				llist_entry(node, struct post, node)->n, i);
	KUNIT_EXPECT_EQ(test, i, POSTS);
	KUNIT_EXPECT_TRUE(test, !raft_inbox_take(&inbox, &full));
}

/* A full inbox refuses a request, and the next raft_inbox_take() reports the overflow. */
static void raft_inbox_test_bound(struct kunit *test)
{
	struct raft_inbox inbox;
	bool full;

	raft_inbox_init(&inbox, 2);
	KUNIT_EXPECT_EQ(test, raft_inbox_post(&inbox, &posts[0].node), 0);
	raft_inbox_take(&inbox, &full);
	KUNIT_EXPECT_FALSE(test, full);
	KUNIT_EXPECT_EQ(test, raft_inbox_post(&inbox, &posts[0].node), 0);
	KUNIT_EXPECT_EQ(test, raft_inbox_post(&inbox, &posts[1].node), 0);
	KUNIT_EXPECT_EQ(test, raft_inbox_post(&inbox, &posts[2].node), -EAGAIN);
	raft_inbox_take(&inbox, &full);
	KUNIT_EXPECT_TRUE(test, full);
	KUNIT_EXPECT_EQ(test, raft_inbox_post(&inbox, &posts[2].node), 0);
	raft_inbox_take(&inbox, &full);
	KUNIT_EXPECT_FALSE(test, full);
}

/* Posting to a closed inbox returns -ECANCELED, and no request is lost. */
static void raft_inbox_test_close(struct kunit *test)
{
	struct raft_inbox inbox;
	bool full;

	raft_inbox_init(&inbox, 4);
	KUNIT_EXPECT_EQ(test, raft_inbox_post(&inbox, &posts[0].node), 0);
	raft_inbox_close(&inbox);
	KUNIT_EXPECT_TRUE(test, raft_inbox_take(&inbox, &full) == &posts[0].node);
	/* A request posted after the close stays in the inbox, and its sender must take it out. */
	KUNIT_EXPECT_EQ(test, raft_inbox_post(&inbox, &posts[1].node),
			-ECANCELED);
	KUNIT_EXPECT_TRUE(test, raft_inbox_take(&inbox, &full) == &posts[1].node);
}

struct race {
	struct raft_inbox inbox;
	int taken;
	struct completion done;
};

/* Post up to POSTS requests.  If the inbox is closed meanwhile, stop and drain it. */
static int race_poster(void *arg)
{
	struct race *r = arg;
	struct llist_node *node;
	int i, taken = 0, err = 0;
	bool full;

	for (i = 0; i < POSTS && !err; i++) {
		err = raft_inbox_post(&r->inbox, &posts[i].node);
		cond_resched();
	}
	for (node = err ? raft_inbox_take(&r->inbox, &full) : NULL; node;
	     node = node->next)
		taken++;
	r->taken = taken;
	posts[0].n = i;
	complete(&r->done);
	return 0;
}

/* When posting races with closing, the two threads take out as many requests as were posted. */
static void raft_inbox_test_race(struct kunit *test)
{
	struct task_struct *task;
	struct llist_node *node;
	struct race *r = kunit_kzalloc(test, sizeof(*r), GFP_KERNEL);
	int taken = 0;
	bool full;

	KUNIT_ASSERT_NOT_ERR_OR_NULL(test, r);
	raft_inbox_init(&r->inbox, POSTS);
	init_completion(&r->done);
	task = kthread_run(race_poster, r, "raft_inbox_test");
	KUNIT_ASSERT_NOT_ERR_OR_NULL(test, task);
	cond_resched();
	raft_inbox_close(&r->inbox);
	for (node = raft_inbox_take(&r->inbox, &full); node; node = node->next)
		taken++;
	wait_for_completion(&r->done);
	/* race_poster() has stored its number of posts in posts[0].n. */
	KUNIT_EXPECT_EQ(test, taken + r->taken, posts[0].n);
}

static struct raft_reports *reports_new(struct kunit *test)
{
	struct raft_reports *r = kunit_kzalloc(test, sizeof(*r), GFP_KERNEL);

	KUNIT_ASSERT_NOT_ERR_OR_NULL(test, r);
	raft_reports_init(r);
	return r;
}

static bool reports_put(struct raft_reports *r, u64 seq, u64 index, int error)
{
	struct raft_report report = {
		.seq = seq,
		.index = index,
		.term = index ? 1 : 0,
		.error = error,
	};

	return raft_reports_put(r, &report);
}

static void reports_expect(struct kunit *test, struct raft_reports *r, u64 seq,
			   u64 index)
{
	struct raft_report report = {};

	KUNIT_ASSERT_TRUE(test, raft_reports_take(r, &report));
	KUNIT_EXPECT_EQ(test, report.seq, seq);
	KUNIT_EXPECT_EQ(test, report.index, index);
	KUNIT_EXPECT_EQ(test, report.term, (u64)(index ? 1 : 0));
	KUNIT_EXPECT_EQ(test, report.error, 0);
}

/*
 * Reports of completed writes leave the ring buffer in order.  If the ring is full, a new report
 * replaces the newest one in the ring.
 */
static void raft_inbox_test_reports(struct kunit *test)
{
	struct raft_reports *r = reports_new(test);
	struct raft_report report = {};
	u64 i;

	KUNIT_EXPECT_FALSE(test, raft_reports_take(r, &report));
	for (i = 1; i <= RAFT_REPORTS_MAX + 8; i++)
		reports_put(r, i, 100 + i, 0);
	for (i = 1; i < RAFT_REPORTS_MAX; i++)
		reports_expect(test, r, i, 100 + i);
	reports_expect(test, r, RAFT_REPORTS_MAX + 8, RAFT_REPORTS_MAX + 108);
	KUNIT_EXPECT_FALSE(test, raft_reports_take(r, &report));
}

/*
 * raft_reports_quiet() suppresses the wakeup for completed writes up to a given sequence number.  A
 * failed write always causes a wakeup.
 */
static void raft_inbox_test_reports_quiet(struct kunit *test)
{
	struct raft_reports *r = reports_new(test);

	KUNIT_EXPECT_FALSE(test, raft_reports_quiet(r, 2));
	KUNIT_EXPECT_FALSE(test, reports_put(r, 1, 101, 0));
	/*
	 * Lowering the limit returns true, because a report that caused no wakeup is still unread.
	 */
	KUNIT_EXPECT_TRUE(test, raft_reports_quiet(r, 0));
	KUNIT_EXPECT_TRUE(test, reports_put(r, 2, 102, 0));
	KUNIT_EXPECT_FALSE(test, raft_reports_quiet(r, 3));
	KUNIT_EXPECT_FALSE(test, reports_put(r, 3, 103, 0));
	KUNIT_EXPECT_TRUE(test, reports_put(r, 4, 104, 0));
	KUNIT_EXPECT_TRUE(test, reports_put(r, 0, 0, -EIO));
}

/*
 * If the ring is full, a completion report that names a log entry stays separate from a later
 * report that names none.
 *
 * A merged report would declare the entry durable, although the later write may have truncated it.
 */
static void raft_inbox_test_reports_unmerged(struct kunit *test)
{
	struct raft_reports *r = reports_new(test);
	struct raft_report report = {};
	u64 i, n = RAFT_REPORTS_MAX;

	for (i = 1; i <= n; i++)
		reports_put(r, i, 100 + i, 0);
	reports_put(r, n + 1, 0, 0);
	reports_put(r, n + 2, 0, 0);
	for (i = 1; i < n - 1; i++)
		reports_expect(test, r, i, 100 + i);
	reports_expect(test, r, n, 100 + n);
	reports_expect(test, r, n + 2, 0);
	KUNIT_EXPECT_FALSE(test, raft_reports_take(r, &report));
}

/* An error report is queued even if the ring is full, and no later report replaces the error. */
static void raft_inbox_test_reports_error(struct kunit *test)
{
	struct raft_reports *r = reports_new(test);
	struct raft_report report = {};
	u64 i, n = RAFT_REPORTS_MAX;

	for (i = 1; i <= n; i++)
		reports_put(r, i, 100 + i, 0);
	reports_put(r, 0, 0, -EIO);
	reports_put(r, n + 1, 101 + n, 0);
	for (i = 1; i <= n; i++)
		KUNIT_ASSERT_TRUE(test, raft_reports_take(r, &report));
	KUNIT_EXPECT_EQ(test, report.error, -EIO);
	KUNIT_EXPECT_FALSE(test, raft_reports_take(r, &report));
}

static struct kunit_case raft_inbox_cases[] = {
	KUNIT_CASE(raft_inbox_test_order),
	KUNIT_CASE(raft_inbox_test_bound),
	KUNIT_CASE(raft_inbox_test_close),
	KUNIT_CASE(raft_inbox_test_race),
	KUNIT_CASE(raft_inbox_test_reports),
	KUNIT_CASE(raft_inbox_test_reports_quiet),
	KUNIT_CASE(raft_inbox_test_reports_unmerged),
	KUNIT_CASE(raft_inbox_test_reports_error),
	{}
};

static struct kunit_suite raft_inbox_suite = {
	.name = "raft_inbox",
	.test_cases = raft_inbox_cases,
};

kunit_test_suite(raft_inbox_suite);
