// SPDX-License-Identifier: GPL-2.0
/*
 * address_kunit.c - tests the encoding of members' addresses in a configuration entry.
 */
#include <kunit/test.h>
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/string.h>

#include "../../uapi/linux/raft.h"
#include "core/raft_core.h"
#include "lib/address.h"

static const struct raft_ioc_member ip4_member = {
	.id = 3,
	.family = AF_INET,
	.port = 7003,
	.addr = { 10, 0, 0, 9 },
};

/* An IPv4 address has the expected encoding, and converts back to the same socket address. */
static void raft_address_test_ip4(struct kunit *test)
{
	static const u8 wire[RAFT_ADDR_BYTES] = {
		4, 0, 0x5b, 0x1b, 0, 0, 0, 0, 10, 0, 0, 9
	};
	struct raft_ioc_member m = ip4_member, back = { .id = 3 };
	struct sockaddr_storage ss;
	struct sockaddr_in *in = (struct sockaddr_in *)&ss;
	u8 addr[RAFT_ADDR_BYTES];

	raft_address_encode(addr, &m);
	KUNIT_EXPECT_EQ(test, memcmp(addr, wire, sizeof(addr)), 0);
	KUNIT_EXPECT_EQ(test, raft_address_decode(&back, addr), 0);
	KUNIT_EXPECT_EQ(test, memcmp(&back, &m, sizeof(m)), 0);
	KUNIT_EXPECT_EQ(test, raft_address_sockaddr(&ss, &back),
			(int)sizeof(*in));
	KUNIT_EXPECT_EQ(test, in->sin_family, AF_INET);
	KUNIT_EXPECT_EQ(test, ntohs(in->sin_port), 7003);
	KUNIT_EXPECT_EQ(test, ntohl(in->sin_addr.s_addr), 0x0a000009);
}

/* A link-local IPv6 address keeps its scope id through encoding and decoding. */
static void raft_address_test_ip6(struct kunit *test)
{
	struct raft_ioc_member m = {
		.id = 3,
		.family = AF_INET6,
		.port = 7000,
		.scope_id = 5,
		.addr = { 0xfe, 0x80, [15] = 7 },
	};
	struct raft_ioc_member back = { .id = 3 };
	struct sockaddr_storage ss;
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&ss;
	u8 addr[RAFT_ADDR_BYTES];

	raft_address_encode(addr, &m);
	KUNIT_EXPECT_EQ(test, raft_address_decode(&back, addr), 0);
	KUNIT_EXPECT_EQ(test, memcmp(&back, &m, sizeof(m)), 0);
	KUNIT_EXPECT_EQ(test, raft_address_sockaddr(&ss, &back),
			(int)sizeof(*in6));
	KUNIT_EXPECT_EQ(test, in6->sin6_scope_id, 5);
	KUNIT_EXPECT_EQ(test, in6->sin6_addr.s6_addr[15], 7);
}

/* Decoding rejects an invalid family, scope, address or port, and clears its output. */
static void raft_address_test_bad(struct kunit *test)
{
	static const struct {
		int at;
		u8 value;
	} bad[] = {
		{ 0, 0 }, { 0, AF_INET6 }, { 1, 1 },	/* invalid family or padding */
		{ 4, 1 },				/* IPv4 has no scope id */
		{ 8, 0 }, { 8, 224 }, { 12, 1 },	/* not unicast, or too long */
	};
	struct raft_ioc_member m = ip4_member, back, nowhere = { .id = 3 };
	struct sockaddr_storage ss;
	u8 addr[RAFT_ADDR_BYTES];
	int i;

	for (i = 0; i < ARRAY_SIZE(bad); i++) {
		raft_address_encode(addr, &m);
		addr[bad[i].at] = bad[i].value;
		memset(&back, 0xff, sizeof(back));
		back.id = 3;
		KUNIT_EXPECT_EQ(test, raft_address_decode(&back, addr), -EINVAL);
		KUNIT_EXPECT_EQ(test, memcmp(&back, &nowhere, sizeof(back)), 0);
		KUNIT_EXPECT_EQ(test, raft_address_sockaddr(&ss, &back), 0);
	}
	raft_address_encode(addr, &m);
	addr[2] = 0;
	addr[3] = 0;
	KUNIT_EXPECT_EQ(test, raft_address_decode(&back, addr), -EINVAL);
}

static struct kunit_case raft_address_cases[] = {
	KUNIT_CASE(raft_address_test_ip4),
	KUNIT_CASE(raft_address_test_ip6),
	KUNIT_CASE(raft_address_test_bad),
	{}
};

static struct kunit_suite raft_address_suite = {
	.name = "raft_address",
	.test_cases = raft_address_cases,
};

kunit_test_suite(raft_address_suite);
