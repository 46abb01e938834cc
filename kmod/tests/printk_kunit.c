// SPDX-License-Identifier: GPL-2.0
/*
 * printk_kunit.c - tests the deferred, rate-limited printk() of the thread that runs a Raft group.
 */
#include <kunit/test.h>
#include <linux/module.h>
#include <linux/string.h>

#include "lib/printk.h"

static struct raft_printk *new_printk(struct kunit *test)
{
	struct raft_printk *s = kunit_kzalloc(test, sizeof(*s), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, s);
	raft_printk_init(s);
	return s;
}

/* The rate limit applies separately to each group and each format string. */
static void raft_printk_test_limits(struct kunit *test)
{
	struct raft_printk *noisy = new_printk(test), *other = new_printk(test);
	static const char noise[] = "kunit: noise %d\n";
	static const char news[] = "kunit: news %d\n";
	int i, n = 0;

	for (i = 0; i < 100; i++)
		n += raft_printk_ratelimited(noisy, LOGLEVEL_INFO, noise, i);
	KUNIT_EXPECT_GT(test, n, 0);
	KUNIT_EXPECT_LT(test, n, 100);
	KUNIT_EXPECT_TRUE(test, raft_printk_ratelimited(noisy, LOGLEVEL_INFO, news, 1));
	KUNIT_EXPECT_TRUE(test, raft_printk_ratelimited(other, LOGLEVEL_INFO, noise, 2));
	raft_printk_flush(noisy);
	raft_printk_flush(other);
}

/* A message with a new format string is printed even if the table of rate limits is full. */
static void raft_printk_test_topics(struct kunit *test)
{
	/* Formats are compared by address, so each suffix of this string is a new format. */
	static const char many[] = "kunit: one of more sentences than places: %d\n";
	struct raft_printk *s = new_printk(test);
	int i;

	for (i = 0; i < RAFT_PRINTK_TOPICS + 4; i++)
		KUNIT_EXPECT_TRUE(test, raft_printk_ratelimited(s, LOGLEVEL_INFO, many + i, i));
	raft_printk_flush(s);
}

/* A full queue drops and counts new messages, and still prints the queued ones. */
static void raft_printk_test_full(struct kunit *test)
{
	struct raft_printk *s = new_printk(test);
	int i;

	/* Mark the work as pending, so that the worker does not run and drain the queue. */
	KUNIT_ASSERT_FALSE(test, test_and_set_bit(WORK_STRUCT_PENDING_BIT,
						  work_data_bits(&s->work)));
	for (i = 0; i < RAFT_PRINTK_LINES + 2; i++)
		raft_printk(s, LOGLEVEL_INFO, "kunit: line %d\n", i);
	KUNIT_EXPECT_EQ(test, s->queued, RAFT_PRINTK_LINES);
	KUNIT_EXPECT_EQ(test, atomic_read(&s->lost), 2);
	KUNIT_EXPECT_STREQ(test, s->line[1].text, "kunit: line 1\n");
	clear_bit(WORK_STRUCT_PENDING_BIT, work_data_bits(&s->work));
	raft_printk_flush(s);
	KUNIT_EXPECT_EQ(test, s->printed, RAFT_PRINTK_LINES);
	KUNIT_EXPECT_EQ(test, atomic_read(&s->lost), 0);
}

static struct kunit_case raft_printk_cases[] = {
	KUNIT_CASE(raft_printk_test_limits),
	KUNIT_CASE(raft_printk_test_topics),
	KUNIT_CASE(raft_printk_test_full),
	{}
};

static struct kunit_suite raft_printk_suite = {
	.name = "raft_printk",
	.test_cases = raft_printk_cases,
};

kunit_test_suite(raft_printk_suite);
