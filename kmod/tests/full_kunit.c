// SPDX-License-Identifier: GPL-2.0
/*
 * full_kunit.c - a log is called full, and has room again, whenever that room comes.
 */
#include <kunit/test.h>
#include <linux/module.h>

#include "group/full.h"

#define SIZE	1000

static void raft_full_test_turns(struct kunit *test)
{
	struct raft_full f = { };

	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, 0, 5));
	raft_full_refused(&f, 100);
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, 100, 5));
	KUNIT_EXPECT_TRUE(test, f.told);
	/* The log has grown, and refuses again.  Any freed space ends that. */
	raft_full_refused(&f, 50);
	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, 50, 5));
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, 51, 5));
	KUNIT_EXPECT_FALSE(test, f.told);
	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, 0, 5));
}

/* A snapshot makes room between the refusal and the look: then there is none to wait for. */
static void raft_full_test_room_before_look(struct kunit *test)
{
	struct raft_full f = { };

	raft_full_refused(&f, 100);
	KUNIT_EXPECT_FALSE(test, raft_full_turned(&f, SIZE, 5));
	KUNIT_EXPECT_FALSE(test, f.told);
	raft_full_refused(&f, 100);
	KUNIT_EXPECT_TRUE(test, raft_full_turned(&f, 100, 5));
}

/* A large entry was refused, but smaller ones are taken. */
static void raft_full_test_takes_others(struct kunit *test)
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
	KUNIT_CASE(raft_full_test_turns),
	KUNIT_CASE(raft_full_test_room_before_look),
	KUNIT_CASE(raft_full_test_takes_others),
	{}
};

static struct kunit_suite raft_full_suite = {
	.name = "raft_full",
	.test_cases = raft_full_cases,
};

kunit_test_suite(raft_full_suite);
