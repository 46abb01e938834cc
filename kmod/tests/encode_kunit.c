// SPDX-License-Identifier: GPL-2.0
/*
 * encode_kunit.c - tests the cache of encoded APPEND messages.
 */
#include <kunit/test.h>

#include "core/internal.h"
#include "lib/payload.h"
#include "net/internal.h"

/*
 * A leader that has read three entries back from disk.  Node 2 is a witness, so it is sent the
 * entries without their commands.
 */
struct leader {
	struct raft core;
	struct raft_extent fetched;
	struct raft_endpoint ep;
	struct raft_link link;
	u8 fresh[1024];
};

static void expect_same(struct kunit *test, struct leader *l, u32 to, u64 prev, u32 n)
{
	struct raft_msg m = { .type = RAFT_MSG_APPEND, .to = to, .n_entries = n };
	struct raft_encoded fresh = { }, cached = { };

	m.prev_index = prev;
	KUNIT_ASSERT_TRUE(test, raft_encode(&l->link, &m, &fresh));
	memcpy(l->fresh, fresh.head, fresh.total);
	KUNIT_ASSERT_TRUE(test, raft_encode_cached(&l->link, &m, &cached));
	KUNIT_EXPECT_EQ(test, cached.total, fresh.total);
	KUNIT_EXPECT_EQ(test, memcmp(cached.head, l->fresh, fresh.total), 0);
}

/* An APPEND from the cache equals a newly encoded one, for each receiver and range of entries. */
static void raft_encode_test_cache(struct kunit *test)
{
	struct leader *l = kunit_kzalloc(test, sizeof(*l), GFP_KERNEL);
	struct raft_payload command = { .len = 5, .data = (u8 *)"hello" };
	u32 i;

	KUNIT_ASSERT_NOT_NULL(test, l);
	l->link.core = &l->core;
	l->link.ep = &l->ep;
	l->core.role = RAFT_LEADER;
	l->core.n_slots = 1;
	l->core.peers[0].id = 2;
	l->core.peers[0].flags = RAFT_MEMBER_WITNESS;
	l->core.log.evicted = 3;
	l->core.lead.fetch = (struct raft_fetch_state) { .first = 1, .n = 3, .mem = &l->fetched };
	for (i = 0; i < 3; i++)
		l->fetched.entries[i] = (struct raft_entry) {
			.type = RAFT_ENTRY_COMMAND, .serial = i, .payload = &command, .len = 5,
		};
	for (i = 1; i <= 3; i++) {
		expect_same(test, l, i, 0, 2);
		expect_same(test, l, i, 1, 2);
		expect_same(test, l, i, 0, 3);
	}
	KUNIT_EXPECT_EQ(test, l->ep.appends.n, 3);
}

static struct kunit_case raft_encode_cases[] = {
	KUNIT_CASE(raft_encode_test_cache),
	{}
};

static struct kunit_suite raft_encode_suite = {
	.name = "raft_encode",
	.test_cases = raft_encode_cases,
};

kunit_test_suite(raft_encode_suite);
