// SPDX-License-Identifier: GPL-2.0
/*
 * net_peer_kunit.c - addresses in a configuration, and the table of other nodes:
 * what a configuration, a non-member and want of memory make of it.
 */
#include <kunit/test.h>
#include <linux/bitops.h>
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/ktime.h>
#include <linux/module.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "../../uapi/linux/raft.h"
#include "lib/address.h"
#include "net/internal.h"

static struct raft_ioc_member ip4(u32 id, u8 last)
{
	return (struct raft_ioc_member) {
		.id = id,
		.family = AF_INET,
		.port = 7000 + id,
		.addr = { 10, 0, 0, last },
	};
}

static void raft_address_test_ip4(struct kunit *test)
{
	static const u8 wire[RAFT_ADDR_BYTES] = {
		4, 0, 0x5b, 0x1b, 0, 0, 0, 0, 10, 0, 0, 9
	};
	struct raft_ioc_member m = ip4(3, 9), back = { .id = 3 };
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

/* It came over the network: one byte set to what nobody may give. */
static void raft_address_test_bad(struct kunit *test)
{
	static const struct {
		int at;
		u8 value;
	} bad[] = {
		{ 0, 0 }, { 0, AF_INET6 }, { 1, 1 },	/* family */
		{ 4, 1 },				/* scope of IPv4 */
		{ 8, 0 }, { 8, 224 }, { 12, 1 },	/* address */
	};
	struct raft_ioc_member m = ip4(3, 9), back, nowhere = { .id = 3 };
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

static struct raft_net_peers *new_table(struct kunit *test)
{
	struct raft_net_peers *rs;

	rs = kunit_kzalloc(test, sizeof(*rs), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, rs);
	rs->self = 1;
	return rs;
}

/* Nodes @first to @last, where they are. */
static struct raft_membership *members(struct kunit *test, u32 first, u32 last)
{
	struct raft_membership *c;
	struct raft_ioc_member m;

	c = kunit_kzalloc(test, sizeof(*c), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, c);
	for (; first <= last; first++, c->n++) {
		m = ip4(first, first);
		c->m[c->n].id = first;
		raft_address_encode(c->m[c->n].addr, &m);
	}
	return c;
}

static u32 count(const struct raft_net_peers *rs, bool member)
{
	u32 i, n = 0;

	for (i = 0; i < RAFT_MAX_PEERS; i++)
		n += rs->slot[i].id && rs->slot[i].member == member;
	return n;
}

static void raft_net_peer_test_configure(struct kunit *test)
{
	struct raft_membership *c = members(test, 1, 3);
	struct raft_net_peers *rs = new_table(test);
	struct raft_net_peer *three;
	struct raft_ioc_member m = ip4(3, 99);

	raft_net_peer_configure(rs, c);
	KUNIT_EXPECT_EQ(test, count(rs, true), 2);
	KUNIT_EXPECT_NULL(test, raft_net_peer_find(rs, 1));
	KUNIT_EXPECT_NULL(test, raft_net_peer_find(rs, 0));
	KUNIT_EXPECT_EQ(test, rs->families, BIT(RAFT_FAMILY_IP4));
	three = raft_net_peer_find(rs, 3);
	KUNIT_ASSERT_NOT_NULL(test, three);
	three->heard = 77;

	/* It moved: what is known of it stays. */
	raft_address_encode(c->m[2].addr, &m);
	raft_net_peer_configure(rs, c);
	KUNIT_EXPECT_PTR_EQ(test, raft_net_peer_find(rs, 3), three);
	KUNIT_EXPECT_EQ(test, three->heard, 77);
	KUNIT_EXPECT_EQ(test,
			ntohl(((struct sockaddr_in *)&three->addr)->sin_addr.s_addr),
			0x0a000063);

	/* It left: it is told, so it keeps its address. */
	raft_net_peer_configure(rs, members(test, 1, 2));
	KUNIT_EXPECT_EQ(test, count(rs, true), 1);
	KUNIT_EXPECT_PTR_EQ(test, raft_net_peer_find(rs, 3), three);
	KUNIT_EXPECT_FALSE(test, three->member);
	KUNIT_EXPECT_GT(test, three->addr_len, 0);

	/* Nobody understands its address: it is a member, and nowhere. */
	c->m[2].addr[0] = 9;
	raft_net_peer_configure(rs, c);
	KUNIT_EXPECT_TRUE(test, three->member);
	KUNIT_EXPECT_EQ(test, three->addr_len, 0);
}

static void raft_net_peer_test_nonmembers(struct kunit *test)
{
	struct raft_net_peers *rs = new_table(test);
	u32 id;

	raft_net_peer_configure(rs, members(test, 1, 3));
	for (id = 100; id < 100 + RAFT_NONMEMBERS; id++)
		raft_net_peer_add_nonmember(rs, id, id);
	KUNIT_EXPECT_EQ(test, count(rs, false), RAFT_NONMEMBERS);
	/* The first was heard again, so the second goes. */
	raft_net_peer_find(rs, 100)->last_seen = 1000;
	raft_net_peer_add_nonmember(rs, 200, 2000);
	KUNIT_EXPECT_EQ(test, count(rs, false), RAFT_NONMEMBERS);
	KUNIT_EXPECT_NOT_NULL(test, raft_net_peer_find(rs, 100));
	KUNIT_EXPECT_NULL(test, raft_net_peer_find(rs, 101));
	KUNIT_EXPECT_EQ(test, count(rs, true), 2);
}

/* All places taken: non-members make room for members, never the reverse. */
static void raft_net_peer_test_full(struct kunit *test)
{
	struct raft_net_peers *rs = new_table(test);
	u32 id;

	raft_net_peer_configure(rs, members(test, 2, 17));
	for (id = 100; id < 150; id++)
		raft_net_peer_add_nonmember(rs, id, id);
	KUNIT_EXPECT_EQ(test, count(rs, true), RAFT_MAX_NODES);
	KUNIT_EXPECT_EQ(test, count(rs, false), RAFT_NONMEMBERS);
	raft_net_peer_configure(rs, members(test, 52, 67));
	KUNIT_EXPECT_EQ(test, count(rs, true), RAFT_MAX_NODES);
	for (id = 52; id <= 67; id++)
		KUNIT_EXPECT_NOT_NULL(test, raft_net_peer_find(rs, id));
	/* Those that left are non-members now: the next one takes a place. */
	raft_net_peer_add_nonmember(rs, 300, 300);
	KUNIT_EXPECT_NOT_NULL(test, raft_net_peer_find(rs, 300));
	KUNIT_EXPECT_EQ(test, count(rs, true), RAFT_MAX_NODES);
}

/* A table whose nodes may get and send messages of several fragments. */
static struct raft_net_peers *new_table_with_pool(struct kunit *test)
{
	struct raft_frag_pool *pool = kunit_kzalloc(test, sizeof(*pool),
						    GFP_KERNEL);
	struct raft_net_peers *rs = new_table(test);

	KUNIT_ASSERT_NOT_NULL(test, pool);
	KUNIT_ASSERT_EQ(test, raft_frag_pool_init(pool), 0);
	rs->pool = pool;
	return rs;
}

static void raft_net_peer_test_memory(struct kunit *test)
{
	struct raft_net_peers *rs = new_table_with_pool(test);
	struct raft_frag_pool *pool = rs->pool;
	struct raft_net_peer *two, *three;
	struct raft_frag_buf *frags;

	raft_net_peer_configure(rs, members(test, 1, 3));
	two = raft_net_peer_find(rs, 2);
	three = raft_net_peer_find(rs, 3);
	KUNIT_EXPECT_TRUE(test, raft_net_peer_get_frags(rs, two));
	KUNIT_EXPECT_TRUE(test, raft_net_peer_get_frags(rs, three));
	frags = two->frags;
	KUNIT_EXPECT_NOT_NULL(test, frags);
	KUNIT_EXPECT_PTR_NE(test, frags, three->frags);
	/* More than what is kept is there only when a worker has fetched it. */
	flush_work(&pool->work);
	KUNIT_EXPECT_NOT_NULL(test, pool->spare[0]);

	/* Another node in its place has it, and nothing of what was in it. */
	frags->state.clock = 9;
	raft_net_peer_configure(rs, members(test, 1, 1));
	raft_net_peer_add_nonmember(rs, 100, 1);
	raft_net_peer_add_nonmember(rs, 101, 2);
	two->last_seen = 0;
	raft_net_peer_add_nonmember(rs, 102, 3);
	KUNIT_EXPECT_EQ(test, two->id, 102);
	KUNIT_EXPECT_PTR_EQ(test, two->frags, frags);
	KUNIT_EXPECT_EQ(test, frags->state.clock, 0);
	KUNIT_EXPECT_TRUE(test, raft_net_peer_get_frags(rs, two));
	raft_net_peer_free(rs);
	raft_frag_pool_exit(pool);
}

/* What other groups had in memory that is lent again is not seen; what is too much goes. */
static void raft_frag_pool_test_lent(struct kunit *test)
{
	struct raft_frag_pool *pool = new_table_with_pool(test)->pool;
	struct raft_frag_buf *frags[RAFT_FRAG_POOL_SPARE + 2] = {};
	u32 i;

	for (i = 0; i < ARRAY_SIZE(frags); i++) {
		if (pool->spare[0])
			pool->spare[0]->state.clock = 9;
		frags[i] = raft_frag_pool_get(pool, RAFT_FRAG_DATA);
		KUNIT_EXPECT_TRUE(test, frags[i] && !frags[i]->state.clock);
		/* The next one has what a worker fetches. */
		flush_work(&pool->work);
	}
	for (i = 0; i < ARRAY_SIZE(frags); i++)
		if (frags[i])
			raft_frag_pool_put(pool, frags[i]);
	flush_work(&pool->work);
	KUNIT_EXPECT_TRUE(test, llist_empty(&pool->unused));
	raft_frag_pool_exit(pool);
}

/* Memory that nobody has needed for a while is there for others. */
static void raft_net_peer_test_rest(struct kunit *test)
{
	struct raft_net_peers *rs = new_table_with_pool(test);
	struct raft_frag_pool *pool = rs->pool;
	struct raft_net_peer *two, *three;
	u64 now = ktime_get_ns();

	rs->rest_at = U64_MAX;
	raft_net_peer_configure(rs, members(test, 1, 3));
	two = raft_net_peer_find(rs, 2);
	three = raft_net_peer_find(rs, 3);
	KUNIT_EXPECT_TRUE(test, raft_net_peer_get_frags(rs, two));
	KUNIT_EXPECT_TRUE(test, raft_net_peer_get_frags(rs, three));
	KUNIT_EXPECT_GE(test, rs->rest_at, now + RAFT_FRAG_LIFE);
	three->frags->state.sent[0].total = 5000;
	three->frags->state.sent[0].when = rs->rest_at;
	raft_net_peer_rest(rs, rs->rest_at - 1);
	KUNIT_EXPECT_NOT_NULL(test, two->frags);
	raft_net_peer_rest(rs, rs->rest_at);
	KUNIT_EXPECT_NULL(test, two->frags);
	KUNIT_EXPECT_NOT_NULL(test, three->frags);
	raft_net_peer_rest(rs, rs->rest_at);
	KUNIT_EXPECT_NULL(test, three->frags);
	KUNIT_EXPECT_EQ(test, rs->rest_at, U64_MAX);
	flush_work(&pool->work);
	KUNIT_EXPECT_TRUE(test, llist_empty(&pool->unused));
	raft_net_peer_free(rs);
	raft_frag_pool_exit(pool);
}

/* Entry 7 is committed: what tells the node as much? */
static void raft_net_peer_test_commit_notify(struct kunit *test)
{
	static const struct {
		struct raft_msg m;
		bool told;
	} cases[] = {
		{ { .type = RAFT_MSG_HEARTBEAT, .term = 3, .commit = 7 }, true },
		/* It has not said yet that it has entry 7. */
		{ { .type = RAFT_MSG_HEARTBEAT, .term = 3, .commit = 6 }, false },
		{ { .type = RAFT_MSG_APPEND, .term = 3, .commit = 7, .index = 7,
		    .n_entries = 1 }, true },
		{ { .type = RAFT_MSG_APPEND, .term = 3, .commit = 8, .index = 5,
		    .n_entries = 2 }, true },
		/* By which it does not see that its entry 7 is the leader's. */
		{ { .type = RAFT_MSG_APPEND, .term = 3, .commit = 8, .index = 5,
		    .n_entries = 1 }, false },
		{ { .type = RAFT_MSG_APPEND, .term = 3, .commit = 6, .index = 7,
		    .n_entries = 1 }, false },
		{ { .type = RAFT_MSG_READ_INDEX_RESP, .term = 3, .index = 7 },
		  false },
		{ { .type = RAFT_MSG_HEARTBEAT, .term = 2, .commit = 7 }, false },
	};
	struct raft_net_peer *peer;
	u32 i;

	peer = kunit_kzalloc(test, sizeof(*peer), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, peer);
	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		peer->notify.m = (struct raft_msg) {
			.type = RAFT_MSG_APPEND,
			.term = 3,
			.commit = 7,
			.index = 7,
		};
		raft_commit_notify_told(peer, &cases[i].m);
		KUNIT_EXPECT_EQ_MSG(test, !peer->notify.m.type, cases[i].told,
				    "case %u", i);
	}
}

/* Else a node with the whole log would go on answering a leader that has moved unknown. */
static void raft_net_peer_test_overruled(struct kunit *test)
{
	struct raft_net_peer *peer = kunit_kzalloc(test, sizeof(*peer), GFP_KERNEL);
	struct raft_net_rx *rx = kunit_kzalloc(test, sizeof(*rx), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, peer);
	KUNIT_ASSERT_NOT_NULL(test, rx);
	peer->moved.term = 3;
	peer->moved.ahead = 1000;
	rx->msg = (struct raft_msg) { .type = RAFT_MSG_APPEND, .term = 3, .commit = 500 };
	raft_moved_heard(NULL, peer, rx);
	KUNIT_EXPECT_EQ(test, peer->moved.ahead, 1000ULL);
	rx->msg.term = 5;
	raft_moved_heard(NULL, peer, rx);
	KUNIT_EXPECT_EQ(test, peer->moved.ahead, 500ULL);
}

static struct kunit_case raft_net_peer_cases[] = {
	KUNIT_CASE(raft_address_test_ip4),
	KUNIT_CASE(raft_address_test_ip6),
	KUNIT_CASE(raft_address_test_bad),
	KUNIT_CASE(raft_net_peer_test_configure),
	KUNIT_CASE(raft_net_peer_test_nonmembers),
	KUNIT_CASE(raft_net_peer_test_full),
	KUNIT_CASE(raft_net_peer_test_memory),
	KUNIT_CASE(raft_frag_pool_test_lent),
	KUNIT_CASE(raft_net_peer_test_rest),
	KUNIT_CASE(raft_net_peer_test_commit_notify),
	KUNIT_CASE(raft_net_peer_test_overruled),
	{}
};

static struct kunit_suite raft_net_peer_suite = {
	.name = "raft_net_peer",
	.test_cases = raft_net_peer_cases,
};

kunit_test_suite(raft_net_peer_suite);
