// SPDX-License-Identifier: GPL-2.0
/*
 * payload_kunit.c - tests the allocation and checksums of payloads, the buffers that hold commands.
 */
#include <kunit/test.h>
#include <linux/random.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "core/raft_core.h"
#include "lib/payload.h"

/* Payloads with sizes around each power of two are fully writable.  KASAN detects any overrun. */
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

/* A 4 KiB payload has a separate header, so its allocation is not rounded up to 8 KiB. */
static void raft_payload_test_page(struct kunit *test)
{
	struct raft_payload *p = raft_payload_alloc(SZ_4K, GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, p);
	KUNIT_EXPECT_LT(test, ksize(p), (size_t)SZ_4K);
	raft_payload_put(p);
}

/*
 * Payloads that are carved from one allocation do not overlap, and each stays valid when its
 * neighbors are freed.
 */
static void raft_payload_test_carve(struct kunit *test)
{
	struct raft_payload *p[64], *block = NULL;
	u32 i, n = ARRAY_SIZE(p);

	for (i = 0; i < n; i++) {
		p[i] = raft_payload_carve(&block, 1 + i * 37 % 600, (n - i) * 100, GFP_KERNEL);
		KUNIT_ASSERT_NOT_NULL(test, p[i]);
		memset(p[i]->data, i, p[i]->len);
	}
	raft_payload_put(block);
	for (i = 0; i < n; i++) {
		KUNIT_EXPECT_EQ(test, p[i]->len, 1 + i * 37 % 600);
		KUNIT_EXPECT_NULL(test, memchr_inv(p[i]->data, i, p[i]->len));
		raft_payload_put(p[i]);
	}
}

/*
 * raft_payload_carve() allocates a shared block of memory only if more payloads will follow.  Each
 * payload in the block holds a reference to the block.
 */
static void raft_payload_test_block(struct kunit *test)
{
	struct raft_payload *a, *b, *block = NULL;
	u32 small = raft_payload_carved(16);

	raft_payload_put(raft_payload_carve(&block, 16, small, GFP_KERNEL));
	KUNIT_EXPECT_NULL(test, block);
	a = raft_payload_carve(&block, 512, raft_payload_carved(512) + small, GFP_KERNEL);
	b = raft_payload_carve(&block, 16, small, GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, block);
	KUNIT_EXPECT_EQ(test, block->len, 0);
	KUNIT_EXPECT_EQ(test, refcount_read(&block->ref), 3);
	raft_payload_put(a);
	raft_payload_put(b);
	KUNIT_EXPECT_EQ(test, refcount_read(&block->ref), 1);
	raft_payload_put(block);
}

/* The module's checksum equals the kernel's, at every length and alignment. */
static void raft_payload_test_crc(struct kunit *test)
{
	u8 buf[600];
	u32 at, len;

	get_random_bytes(buf, sizeof(buf));
	for (at = 0; at < 8; at++)
		for (len = 0; at + len <= sizeof(buf); len++)
			KUNIT_ASSERT_EQ(test, raft_crc32c(~len, buf + at, len),
					(crc32c)(~len, buf + at, len));
}

static struct kunit_case raft_payload_cases[] = {
	KUNIT_CASE(raft_payload_test_sizes),
	KUNIT_CASE(raft_payload_test_page),
	KUNIT_CASE(raft_payload_test_carve),
	KUNIT_CASE(raft_payload_test_block),
	KUNIT_CASE(raft_payload_test_crc),
	{}
};

static struct kunit_suite raft_payload_suite = {
	.name = "raft_payload",
	.test_cases = raft_payload_cases,
};

kunit_test_suite(raft_payload_suite);
