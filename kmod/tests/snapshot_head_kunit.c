// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_head_kunit.c - runs the cases of snapshot_head_cases.h in the kernel.
 */
#include <kunit/test.h>
#include <linux/string.h>

#include "snapshot_head_cases.h"

static void case_name(const struct slot_case *c, char *desc)
{
	strscpy(desc, c->name, KUNIT_PARAM_DESC_SIZE);
}

KUNIT_ARRAY_PARAM(raft_snapshot_head, slot_cases, case_name);

static void slot_case_run(struct kunit *test)
{
	const struct slot_case *c = test->param_value;
	struct slot_env env = {
		.ctx = test,
		.buf = kunit_kzalloc(test, RAFT_SNAPSHOT_HEAD_BYTES, GFP_KERNEL),
	};

	KUNIT_ASSERT_NOT_NULL(test, env.buf);
	c->run(&env);
}

/* The kernel encodes the sample header to the bytes in tests/golden/slot.hex. */
static void slot_golden(struct kunit *test)
{
	u8 *buf = kunit_kzalloc(test, RAFT_SNAPSHOT_HEAD_BYTES, GFP_KERNEL);
	struct raft_snapshot_head sample = slot_sample();

	KUNIT_ASSERT_NOT_NULL(test, buf);
	raft_snapshot_head_encode(&sample, buf);
	KUNIT_EXPECT_EQ(test, raft_snapshot_crc(0, buf, RAFT_SNAPSHOT_HEAD_BYTES),
			SLOT_GOLDEN_CRC);
}

static struct kunit_case slot_test_cases[] = {
	KUNIT_CASE_PARAM(slot_case_run, raft_snapshot_head_gen_params),
	KUNIT_CASE(slot_golden),
	{}
};

static struct kunit_suite raft_snapshot_head_suite = {
	.name = "raft_snapshot_head",
	.test_cases = slot_test_cases,
};

kunit_test_suite(raft_snapshot_head_suite);
