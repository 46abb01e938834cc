// SPDX-License-Identifier: GPL-2.0
/*
 * net_peer_kunit.c - tests the table of peers, and the network state that it keeps for each peer.
 */
#include <kunit/test.h>
#include <linux/bitops.h>
#include <linux/in.h>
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

static struct raft_net_peers *new_table(struct kunit *test)
{
	struct raft_net_peers *rs;

	rs = kunit_kzalloc(test, sizeof(*rs), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, rs);
	rs->self = 1;
	return rs;
}

/* Return a member list with the ids @first to @last.  Node N has the address 10.0.0.N. */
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

/* The peer table follows the configuration as members are added, moved and removed. */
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

	/* A member keeps its state when its address changes. */
	raft_address_encode(c->m[2].addr, &m);
	raft_net_peer_configure(rs, c);
	KUNIT_EXPECT_PTR_EQ(test, raft_net_peer_find(rs, 3), three);
	KUNIT_EXPECT_EQ(test, three->heard, 77);
	KUNIT_EXPECT_EQ(test,
			ntohl(((struct sockaddr_in *)&three->addr)->sin_addr.s_addr),
			0x0a000063);

	/*
	 * The table keeps a removed member's address, so that the node can be told of its removal.
	 */
	raft_net_peer_configure(rs, members(test, 1, 2));
	KUNIT_EXPECT_EQ(test, count(rs, true), 1);
	KUNIT_EXPECT_PTR_EQ(test, raft_net_peer_find(rs, 3), three);
	KUNIT_EXPECT_FALSE(test, three->member);
	KUNIT_EXPECT_GT(test, three->addr_len, 0);

	/* A member with an invalid address stays in the table, but has no socket address. */
	c->m[2].addr[0] = 9;
	raft_net_peer_configure(rs, c);
	KUNIT_EXPECT_TRUE(test, three->member);
	KUNIT_EXPECT_EQ(test, three->addr_len, 0);
}

/*
 * The peer table admits RAFT_NONMEMBERS nodes from outside the configuration.  A further non-member
 * replaces the one that was seen least recently.
 */
static void raft_net_peer_test_nonmembers(struct kunit *test)
{
	struct raft_net_peers *rs = new_table(test);
	u32 id;

	raft_net_peer_configure(rs, members(test, 1, 3));
	for (id = 100; id < 100 + RAFT_NONMEMBERS; id++)
		raft_net_peer_add_nonmember(rs, id, id);
	KUNIT_EXPECT_EQ(test, count(rs, false), RAFT_NONMEMBERS);
	/* Node 100 is seen again, so node 101 becomes the oldest. */
	raft_net_peer_find(rs, 100)->last_seen = 1000;
	raft_net_peer_add_nonmember(rs, 200, 2000);
	KUNIT_EXPECT_EQ(test, count(rs, false), RAFT_NONMEMBERS);
	KUNIT_EXPECT_NOT_NULL(test, raft_net_peer_find(rs, 100));
	KUNIT_EXPECT_NULL(test, raft_net_peer_find(rs, 101));
	KUNIT_EXPECT_EQ(test, count(rs, true), 2);
}

/* In a full table, members replace non-members, but never the reverse. */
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
	/* The removed members now count as non-members, so a new non-member can replace one. */
	raft_net_peer_add_nonmember(rs, 300, 300);
	KUNIT_EXPECT_NOT_NULL(test, raft_net_peer_find(rs, 300));
	KUNIT_EXPECT_EQ(test, count(rs, true), RAFT_MAX_NODES);
}

/* Return a peer table with a pool of buffers for fragmented messages. */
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

/*
 * Each peer gets its own buffer for fragmented messages.  The buffer is reset when another node
 * takes over the peer's slot in the table.
 */
static void raft_net_peer_test_frag_buffers(struct kunit *test)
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
	/* A worker refills the pool's spare buffers. */
	flush_work(&pool->work);
	KUNIT_EXPECT_NOT_NULL(test, pool->spare[0]);

	/* Node 102 takes over node 2's slot and buffer, but must not see the buffer's old state. */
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

/* The leader of the largest group finds a buffer for each peer at once, also after a pause. */
static void raft_frag_pool_test_large_group(struct kunit *test)
{
	struct raft_net_peers *rs = new_table_with_pool(test);
	struct raft_frag_pool *pool = rs->pool;
	u32 i, spare = 0;

	raft_net_peer_configure(rs, members(test, 1, RAFT_MAX_NODES));
	/* A smaller group on the same port takes no buffer away. */
	raft_net_peer_configure(rs, members(test, 1, 3));
	flush_work(&pool->work);
	for (i = 0; i < ARRAY_SIZE(pool->spare); i++)
		spare += !!pool->spare[i];
	KUNIT_EXPECT_EQ(test, spare, RAFT_MAX_NODES - 1);
	raft_frag_pool_exit(pool);
}

/* The pool resets each buffer that it hands out, and frees surplus buffers that are returned. */
static void raft_frag_pool_test_reuse(struct kunit *test)
{
	struct raft_frag_pool *pool = new_table_with_pool(test)->pool;
	struct raft_frag_buf *frags[RAFT_FRAG_POOL_SPARE + 2] = {};
	u32 i;

	for (i = 0; i < ARRAY_SIZE(frags); i++) {
		if (pool->spare[0])
			pool->spare[0]->state.clock = 9;
		frags[i] = raft_frag_pool_get(pool, RAFT_FRAG_DATA);
		KUNIT_EXPECT_TRUE(test, frags[i] && !frags[i]->state.clock);
		/* Let the worker refill the pool for the next iteration. */
		flush_work(&pool->work);
	}
	for (i = 0; i < ARRAY_SIZE(frags); i++)
		if (frags[i])
			raft_frag_pool_put(pool, frags[i]);
	flush_work(&pool->work);
	KUNIT_EXPECT_TRUE(test, llist_empty(&pool->unused));
	raft_frag_pool_exit(pool);
}

/* A fragment buffer that a peer has not used for RAFT_FRAG_LIFE goes back to the pool. */
static void raft_net_peer_test_idle_buffers(struct kunit *test)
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

/*
 * A leader may delay a message that only announces a new commit index.  The delayed message is
 * canceled only if another message lets the follower commit up to that index.
 */
static void raft_net_peer_test_commit_notify(struct kunit *test)
{
	static const struct {
		struct raft_msg m;
		bool told;
	} cases[] = {
		{ { .type = RAFT_MSG_HEARTBEAT, .term = 3, .commit = 7 }, true },
		/* The heartbeat's commit index is too low to announce entry 7. */
		{ { .type = RAFT_MSG_HEARTBEAT, .term = 3, .commit = 6 }, false },
		{ { .type = RAFT_MSG_APPEND, .term = 3, .commit = 7, .index = 7,
		    .n_entries = 1 }, true },
		{ { .type = RAFT_MSG_APPEND, .term = 3, .commit = 8, .index = 5,
		    .n_entries = 2 }, true },
		/* This APPEND ends at entry 6, so the follower cannot commit entry 7. */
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

/*
 * A new term resets peer->moved.ahead, the highest index that the peer is known to have.
 *
 * If a leader sends from an address other than its configured one, a follower that lags behind this
 * index also sends its replies to that address.  With an index left over from an earlier term, even
 * a follower with a complete log would keep doing so.
 */
static void raft_net_peer_test_new_term(struct kunit *test)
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
	KUNIT_CASE(raft_net_peer_test_configure),
	KUNIT_CASE(raft_net_peer_test_nonmembers),
	KUNIT_CASE(raft_net_peer_test_full),
	KUNIT_CASE(raft_net_peer_test_frag_buffers),
	KUNIT_CASE(raft_frag_pool_test_large_group),
	KUNIT_CASE(raft_frag_pool_test_reuse),
	KUNIT_CASE(raft_net_peer_test_idle_buffers),
	KUNIT_CASE(raft_net_peer_test_commit_notify),
	KUNIT_CASE(raft_net_peer_test_new_term),
	{}
};

static struct kunit_suite raft_net_peer_suite = {
	.name = "raft_net_peer",
	.test_cases = raft_net_peer_cases,
};

kunit_test_suite(raft_net_peer_suite);
