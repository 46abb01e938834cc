// SPDX-License-Identifier: GPL-2.0
/*
 * payload_kunit.c - payloads of each size hold their bytes, and waste little memory.
 */
#include <kunit/test.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "core/raft_core.h"
#include "lib/payload.h"

/* KASAN and kmemleak judge, too. */
static void raft_payload_test_sizes(struct kunit *test)
{
	static const int beside[] = { -64, -1, 0, 1 };
	struct raft_payload *p;
	u32 power, len, i;

	for (power = 128; power <= SZ_1M; power *= 2) {
		for (i = 0; i < ARRAY_SIZE(beside); i++) {
			len = power + beside[i];
			p = raft_payload_alloc(len, GFP_KERNEL);
			KUNIT_ASSERT_NOT_NULL(test, p);
			memset(p->data, 0xff, len);
			KUNIT_EXPECT_EQ(test, p->len, len);
			KUNIT_EXPECT_EQ(test, refcount_read(&p->ref), 1);
			raft_payload_put(p);
		}
	}
}

static void raft_payload_test_page(struct kunit *test)
{
	struct raft_payload *p = raft_payload_alloc(SZ_4K, GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, p);
	KUNIT_EXPECT_LT(test, ksize(p), (size_t)SZ_4K);
	raft_payload_put(p);
}

static struct kunit_case raft_payload_cases[] = {
	KUNIT_CASE(raft_payload_test_sizes),
	KUNIT_CASE(raft_payload_test_page),
	{}
};

static struct kunit_suite raft_payload_suite = {
	.name = "raft_payload",
	.test_cases = raft_payload_cases,
};

kunit_test_suite(raft_payload_suite);
