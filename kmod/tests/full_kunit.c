// SPDX-License-Identifier: GPL-2.0
/*
 * full_kunit.c - tests when the log is reported as full.
 */
#include <kunit/test.h>
#include <linux/module.h>

#include "group/full.h"

#define SIZE	1000

/* A log is reported as full from the time that it refuses an entry until space is freed. */
static void raft_full_test_transitions(struct kunit *test)
{
	struct raft_full f = { };

	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, 0, 5));
	raft_full_refused(&f, 100);
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, 100, 5));
	KUNIT_EXPECT_TRUE(test, f.told);
	/* The log counts as full until it has more room than at the most recent refusal. */
	raft_full_refused(&f, 50);
	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, 50, 5));
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, 51, 5));
	KUNIT_EXPECT_FALSE(test, f.told);
	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, 0, 5));
}

/* A log is not reported as full if space is freed between the refusal and the next check. */
static void raft_full_test_freed_before_check(struct kunit *test)
{
	struct raft_full f = { };

	raft_full_refused(&f, 100);
	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, SIZE, 5));
	KUNIT_EXPECT_FALSE(test, f.told);
	raft_full_refused(&f, 100);
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, 100, 5));
}

/*
 * After refusing a large entry, a log stops counting as full if it accepts another entry and still
 * has at least RAFT_FULL_LOW bytes free.
 */
static void raft_full_test_small_entries_fit(struct kunit *test)
{
	struct raft_full f = { };

	raft_full_refused(&f, 2 * RAFT_FULL_LOW);
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, 2 * RAFT_FULL_LOW, 5));
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, RAFT_FULL_LOW, 6));
	KUNIT_EXPECT_TRUE(test, f.refused && !f.told);
	raft_full_refused(&f, RAFT_FULL_LOW);
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, RAFT_FULL_LOW, 6));
	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, RAFT_FULL_LOW - 1, 7));
	KUNIT_EXPECT_TRUE(test, f.told);
}

static struct kunit_case raft_full_cases[] = {
	KUNIT_CASE(raft_full_test_transitions),
	KUNIT_CASE(raft_full_test_freed_before_check),
	KUNIT_CASE(raft_full_test_small_entries_fit),
	{}
};

static struct kunit_suite raft_full_suite = {
	.name = "raft_full",
	.test_cases = raft_full_cases,
};

kunit_test_suite(raft_full_suite);
