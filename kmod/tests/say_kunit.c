// SPDX-License-Identifier: GPL-2.0
/*
 * say_kunit.c - what the owner says is kept for a worker, and no group hides another's.
 */
#include <kunit/test.h>
#include <linux/module.h>
#include <linux/string.h>

#include "lib/say.h"

static struct raft_say *say(struct kunit *test)
{
	struct raft_say *s = kunit_kzalloc(test, sizeof(*s), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, s);
	raft_say_init(s);
	return s;
}

/* Noise in one group, and in one sentence of it. */
static void raft_say_test_limits(struct kunit *test)
{
	struct raft_say *noisy = say(test), *other = say(test);
	static const char noise[] = "kunit: noise %d\n";
	static const char news[] = "kunit: news %d\n";
	int i, n = 0;

	for (i = 0; i < 100; i++)
		n += raft_say_seldom(noisy, LOGLEVEL_INFO, noise, i);
	KUNIT_EXPECT_GT(test, n, 0);
	KUNIT_EXPECT_LT(test, n, 100);
	KUNIT_EXPECT_TRUE(test, raft_say_seldom(noisy, LOGLEVEL_INFO, news, 1));
	KUNIT_EXPECT_TRUE(test, raft_say_seldom(other, LOGLEVEL_INFO, noise, 2));
	raft_say_end(noisy);
	raft_say_end(other);
}

/* A group with many kinds of trouble is told each. */
static void raft_say_test_topics(struct kunit *test)
{
	/* The address stands for the sentence, so each letter begins another one. */
	static const char many[] = "kunit: one of more sentences than places: %d\n";
	struct raft_say *s = say(test);
	int i;

	for (i = 0; i < RAFT_SAY_TOPICS + 4; i++)
		KUNIT_EXPECT_TRUE(test, raft_say_seldom(s, LOGLEVEL_INFO, many + i, i));
	raft_say_end(s);
}

/* The worker waits: what is too much is left out, and nothing else. */
static void raft_say_test_full(struct kunit *test)
{
	struct raft_say *s = say(test);
	int i;

	/* Nobody queues work that is pending already. */
	KUNIT_ASSERT_FALSE(test, test_and_set_bit(WORK_STRUCT_PENDING_BIT,
						  work_data_bits(&s->work)));
	for (i = 0; i < RAFT_SAY_LINES + 2; i++)
		raft_say(s, LOGLEVEL_INFO, "kunit: line %d\n", i);
	KUNIT_EXPECT_EQ(test, s->said, RAFT_SAY_LINES);
	KUNIT_EXPECT_EQ(test, atomic_read(&s->lost), 2);
	KUNIT_EXPECT_STREQ(test, s->line[1].text, "kunit: line 1\n");
	clear_bit(WORK_STRUCT_PENDING_BIT, work_data_bits(&s->work));
	raft_say_end(s);
	KUNIT_EXPECT_EQ(test, s->printed, RAFT_SAY_LINES);
	KUNIT_EXPECT_EQ(test, atomic_read(&s->lost), 0);
}

static struct kunit_case raft_say_cases[] = {
	KUNIT_CASE(raft_say_test_limits),
	KUNIT_CASE(raft_say_test_topics),
	KUNIT_CASE(raft_say_test_full),
	{}
};

static struct kunit_suite raft_say_suite = {
	.name = "raft_say",
	.test_cases = raft_say_cases,
};

kunit_test_suite(raft_say_suite);
