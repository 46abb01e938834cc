// SPDX-License-Identifier: GPL-2.0
/*
 * nonce_kunit.c - different datagrams get different nonces, even from the same entropy.
 */
#include <kunit/test.h>

#include "net/internal.h"

static const siphash_key_t entropy = { { 1, 2 } };

static void expect_each_byte_counts(struct kunit *test, struct raft_frag_out *frag, u8 *p, u32 len)
{
	u64 nonce = raft_keys_nonce(frag, &entropy);

	while (len--) {
		p[len] ^= 1;
		KUNIT_EXPECT_NE(test, raft_keys_nonce(frag, &entropy), nonce);
		p[len] ^= 1;
	}
}

static void raft_nonce_test_bytes(struct kunit *test)
{
	u8 data[40] = {};
	struct raft_frag_out frag = { .data = { data, data + 30 }, .len = { 30, 10 } };

	expect_each_byte_counts(test, &frag, data, sizeof(data));
	expect_each_byte_counts(test, &frag, (u8 *)&frag.h, offsetof(struct raft_wire_frag, crc));
}

/* A message without entries ends with its own CRC, so all such messages have the same CRC. */
static void raft_nonce_test_trailing_crc(struct kunit *test)
{
	__le32 data[2];
	struct raft_frag_out frag = { .data = { (u8 *)data }, .len = { sizeof(data) } };
	u64 nonce[2];
	u32 i;

	for (i = 0; i < 2; i++) {
		data[0] = cpu_to_le32(i);
		data[1] = cpu_to_le32(raft_command_crc(data, sizeof(data[0])));
		nonce[i] = raft_keys_nonce(&frag, &entropy);
	}
	KUNIT_EXPECT_NE(test, nonce[0], nonce[1]);
}

static struct kunit_case raft_nonce_cases[] = {
	KUNIT_CASE(raft_nonce_test_bytes),
	KUNIT_CASE(raft_nonce_test_trailing_crc),
	{}
};

static struct kunit_suite raft_nonce_suite = {
	.name = "raft_nonce",
	.test_cases = raft_nonce_cases,
};

kunit_test_suite(raft_nonce_suite);
