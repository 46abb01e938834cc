// SPDX-License-Identifier: GPL-2.0
/*
 * batch_kunit.c - which proposals are kept back, until when, and who wakes the
 * owner.
 */
#include <kunit/test.h>
#include <linux/limits.h>
#include <linux/module.h>
#include <linux/string.h>

#include "request/internal.h"

#define T0	1000000ULL

static struct raft_waiter waiters[RAFT_BATCH_FULL + 1];

static struct raft_waiter *waiter(int i, bool batchable)
{
	memset(&waiters[i], 0, sizeof(waiters[i]));
	waiters[i].kind = RAFT_WAITER_PROPOSAL;
	waiters[i].batchable = batchable;
	return &waiters[i];
}

/* One who is alone goes at once, and so does what nobody is in front of. */
static void raft_batch_test_alone(struct kunit *test)
{
	struct raft_batch batch;

	raft_batch_init(&batch);
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, false, T0));
	raft_batch_begin(&batch);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, false, T0));
	KUNIT_EXPECT_TRUE(test, raft_batch_needs_wake(&batch, &waiters[0], 1));
	KUNIT_EXPECT_EQ(test, batch.until, U64_MAX);
}

/* Behind one in flight they wait together, and the first one's time is theirs. */
static void raft_batch_test_together(struct kunit *test)
{
	struct raft_batch batch;

	raft_batch_init(&batch);
	KUNIT_EXPECT_TRUE(test, raft_batch_needs_wake(&batch, waiter(0, true), 1));
	raft_batch_begin(&batch);
	raft_batch_add(&batch, &waiters[0]);
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, true, T0));
	KUNIT_EXPECT_EQ(test, batch.until, T0 + RAFT_BATCH_HOLD_NS);
	/* The owner comes back without being woken. */
	KUNIT_EXPECT_FALSE(test, raft_batch_needs_wake(&batch, waiter(1, true), 1));
	raft_batch_begin(&batch);
	raft_batch_add(&batch, &waiters[1]);
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, true, batch.until - 1));
	KUNIT_EXPECT_EQ(test, batch.until, T0 + RAFT_BATCH_HOLD_NS);
	raft_batch_begin(&batch);
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, false, T0 + 1));
	KUNIT_EXPECT_PTR_EQ(test, batch.held.next, &waiters[0].node);
	KUNIT_EXPECT_PTR_EQ(test, batch.held.prev, &waiters[1].node);
	KUNIT_EXPECT_TRUE(test, raft_batch_needs_wake(&batch, &waiters[0], 1));
}

/* What is in flight may never be committed. */
static void raft_batch_test_time(struct kunit *test)
{
	struct raft_batch batch;

	raft_batch_init(&batch);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, true, T0));
	raft_batch_begin(&batch);
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, true, T0 + RAFT_BATCH_HOLD_NS));
	KUNIT_EXPECT_EQ(test, batch.until, U64_MAX);
}

/* Who does not wait for a commit takes those before him along. */
static void raft_batch_test_urgent(struct kunit *test)
{
	struct raft_batch batch;

	raft_batch_init(&batch);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, true, T0));
	KUNIT_EXPECT_TRUE(test, raft_batch_needs_wake(&batch, waiter(1, false), 1));
	raft_batch_begin(&batch);
	raft_batch_add(&batch, &waiters[1]);
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, true, T0));
	INIT_LIST_HEAD(&batch.held);
	/* It did not wait for its commit, so it will not be back for more. */
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, false, T0 + 1));
	INIT_LIST_HEAD(&batch.held);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, true, T0 + 2));
}

/* A step's worth need not wait for more, and wakes the owner itself. */
static void raft_batch_test_full(struct kunit *test)
{
	struct raft_batch batch;
	int i;

	raft_batch_init(&batch);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, true, T0));
	KUNIT_EXPECT_FALSE(test, raft_batch_needs_wake(&batch, &waiters[0],
						       RAFT_BATCH_FULL - 2));
	KUNIT_EXPECT_TRUE(test, raft_batch_needs_wake(&batch, &waiters[0],
						      RAFT_BATCH_FULL - 1));
	for (i = 1; i < RAFT_BATCH_FULL; i++)
		raft_batch_add(&batch, waiter(i, true));
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, true, T0));
	KUNIT_EXPECT_EQ(test, batch.n, 0u);
}

/* @n go, and are committed @took later. */
static void hand_over(struct kunit *test, struct raft_batch *batch, int n, u64 took)
{
	int i;

	for (i = 0; i < n; i++)
		raft_batch_add(batch, waiter(i, true));
	batch->until = 0;
	KUNIT_ASSERT_TRUE(test, raft_batch_end(batch, true, T0));
	INIT_LIST_HEAD(&batch->held);
	KUNIT_ASSERT_FALSE(test, raft_batch_end(batch, true, T0 + took - 1));
	KUNIT_ASSERT_FALSE(test, raft_batch_end(batch, false, T0 + took));
}

/* Those who have their answers at the same time go together again. */
static void raft_batch_test_back(struct kunit *test)
{
	u64 took = RAFT_BATCH_HOLD_NS / 10, now = T0 + 2 * took;
	struct raft_batch batch;

	raft_batch_init(&batch);
	hand_over(test, &batch, 3, took);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, false, now));
	KUNIT_EXPECT_EQ(test, batch.until, now + took);
	/* The last one wakes the owner. */
	KUNIT_EXPECT_FALSE(test, raft_batch_needs_wake(&batch, waiter(1, true), 1));
	KUNIT_EXPECT_TRUE(test, raft_batch_needs_wake(&batch, waiter(2, true), 2));
	raft_batch_begin(&batch);
	raft_batch_add(&batch, &waiters[1]);
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, false, now + 1));
	KUNIT_EXPECT_EQ(test, batch.until, now + took);
	raft_batch_add(&batch, &waiters[2]);
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, false, now + 2));
}

/* Who does not come back is waited for once, as long as the last ones took. */
static void raft_batch_test_gone(struct kunit *test)
{
	struct raft_batch batch;

	raft_batch_init(&batch);
	hand_over(test, &batch, 2, 100);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, false, T0 + 100));
	raft_batch_begin(&batch);
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, false, T0 + 199));
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, false, T0 + 200));
	INIT_LIST_HEAD(&batch.held);
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, false, T0 + 300));
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_TRUE(test, raft_batch_end(&batch, false, T0 + 300));
}

/* However long the last ones took. */
static void raft_batch_test_slow(struct kunit *test)
{
	struct raft_batch batch;

	raft_batch_init(&batch);
	hand_over(test, &batch, 2, 100 * RAFT_BATCH_HOLD_NS);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, false, T0));
	KUNIT_EXPECT_EQ(test, batch.until, T0 + RAFT_BATCH_HOLD_NS);
}

/* Who waited behind those in flight waits no longer than those took from then on. */
static void raft_batch_test_landed(struct kunit *test)
{
	struct raft_batch batch;

	raft_batch_init(&batch);
	hand_over(test, &batch, 2, 100);
	raft_batch_add(&batch, waiter(0, true));
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, true, T0));
	KUNIT_EXPECT_EQ(test, batch.until, T0 + 200);
	KUNIT_EXPECT_FALSE(test, raft_batch_end(&batch, false, T0 + 1));
	KUNIT_EXPECT_EQ(test, batch.until, T0 + 101);
}

/* A caller whose request is held would wait for its whole time-out. */
static void raft_batch_test_stop(struct kunit *test)
{
	struct raft_requests *rq = kunit_kzalloc(test, sizeof(*rq), GFP_KERNEL);
	int i;

	KUNIT_ASSERT_NOT_NULL(test, rq);
	raft_requests_init(rq);
	for (i = 0; i < 2; i++) {
		init_completion(&waiter(i, true)->done);
		refcount_set(&waiters[i].ref, 2);
		raft_batch_add(i ? &rq->read_batch : &rq->batch, &waiters[i]);
	}
	raft_requests_end(rq);
	for (i = 0; i < 2; i++)
		KUNIT_EXPECT_EQ(test, waiters[i].result, -ECANCELED);
}

static struct kunit_case raft_batch_cases[] = {
	KUNIT_CASE(raft_batch_test_alone),
	KUNIT_CASE(raft_batch_test_together),
	KUNIT_CASE(raft_batch_test_time),
	KUNIT_CASE(raft_batch_test_urgent),
	KUNIT_CASE(raft_batch_test_full),
	KUNIT_CASE(raft_batch_test_back),
	KUNIT_CASE(raft_batch_test_gone),
	KUNIT_CASE(raft_batch_test_slow),
	KUNIT_CASE(raft_batch_test_landed),
	KUNIT_CASE(raft_batch_test_stop),
	{}
};

static struct kunit_suite raft_batch_suite = {
	.name = "raft_batch",
	.test_cases = raft_batch_cases,
};

kunit_test_suite(raft_batch_suite);
