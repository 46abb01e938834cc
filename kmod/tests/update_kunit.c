// SPDX-License-Identifier: GPL-2.0
/*
 * update_kunit.c - tests how the output of one raft_step() becomes visible to other threads.
 */
#include <kunit/test.h>

#include "core/internal.h"
#include "group/owner.h"
#include "group/update.h"
#include "lib/clock.h"

#define TERM		7
#define LEASE_NS	(3600 * NSEC_PER_SEC)

/*
 * Return a leader with a long lease.  Its fence (the watchdog that restarts the machine after the
 * lease expires) is marked as armed, but the watchdog's timer is not started.
 */
static struct raft_group_priv *new_leader(struct kunit *test)
{
	struct raft_group_priv *p = kunit_kzalloc(test, sizeof(*p), GFP_KERNEL);
	struct raft_group *g = kunit_kzalloc(test, sizeof(*g), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, p);
	KUNIT_ASSERT_NOT_NULL(test, g);
	p->g = g;
	p->link.settings = &g->settings;
	raft_requests_init(&p->requests);
	spin_lock_init(&g->pub_lock);
	raw_spin_lock_init(&g->fence.lock);
	g->params.ioc.node_id = 1;
	g->pub.conf.n = 1;
	g->pub.conf.m[0].id = 2;
	g->pub.st.role = RAFT_LEADER;
	g->pub.st.term = TERM;
	g->pub.st.lease_until = raft_clock_ns() + LEASE_NS;
	g->fence.token = 1;
	g->fence.term = TERM;
	g->fence.until = g->pub.st.lease_until;
	return p;
}

/* Make a leader send a message of @type, and return whether other threads still see its lease. */
static bool keeps_lease(struct kunit *test, u8 type, u8 flags)
{
	struct raft_update *up = kunit_kzalloc(test, sizeof(*up), GFP_KERNEL);
	struct raft_group_priv *p = new_leader(test);
	bool kept;

	KUNIT_ASSERT_NOT_NULL(test, up);
	up->n_msgs = 1;
	/* A message with .lazy set is only queued for later, so the test needs no socket. */
	up->msgs[0] = (struct raft_msg) { .type = type, .flags = flags, .to = 2, .lazy = true };
	raft_update_execute(p, up);
	kept = p->g->pub.st.lease_until;
	KUNIT_EXPECT_TRUE(test, kept == (p->g->fence.until > raft_clock_ns()));
	return kept;
}

/*
 * As soon as a leader sends TimeoutNow, other threads must see that its lease has ended, because
 * the receiver may win an election immediately.
 */
static void raft_update_test_hand_over(struct kunit *test)
{
	KUNIT_EXPECT_TRUE(test, keeps_lease(test, RAFT_MSG_HEARTBEAT, 0));
	KUNIT_EXPECT_FALSE(test, keeps_lease(test, RAFT_MSG_TIMEOUT_NOW, 0));
}

/*
 * As soon as a leader grants a vote, other threads must see that its lease has ended.  Rejecting a
 * vote request does not end the lease.
 */
static void raft_update_test_vote(struct kunit *test)
{
	KUNIT_EXPECT_TRUE(test, keeps_lease(test, RAFT_MSG_VOTE_RESP, RAFT_MSG_REJECT));
	KUNIT_EXPECT_FALSE(test, keeps_lease(test, RAFT_MSG_VOTE_RESP, 0));
}

static void add_core(struct kunit *test, struct raft_group_priv *p)
{
	static const struct raft_config cfg = {
		.id = 1, .n_members = 2, .members = { { .id = 1 }, { .id = 2 } },
		.incarnation = 1, .election_timeout = NSEC_PER_SEC, .heartbeat = NSEC_PER_MSEC,
		.max_inflight = 1, .max_inflight_bytes = 1, .max_batch = 1,
		.max_batch_bytes = 4096, .max_chunk = 4096, .max_uncommitted = 4096,
	};
	struct raft_extent **table = kunit_kcalloc(test, 4, sizeof(*table), GFP_KERNEL);

	p->core = kunit_kzalloc(test, raft_size(), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, table);
	KUNIT_ASSERT_NOT_NULL(test, p->core);
	KUNIT_ASSERT_EQ(test, raft_init(p->core, &cfg, 0, 0, table, 4), 0);
}

/* A sole voter's unlimited lease ends as soon as the configuration gains a second voter. */
static void raft_update_test_second_voter(struct kunit *test)
{
	struct raft_update *up = kunit_kzalloc(test, sizeof(*up), GFP_KERNEL);
	struct raft_group_priv *p = new_leader(test);

	KUNIT_ASSERT_NOT_NULL(test, up);
	add_core(test, p);
	p->g->pub.conf.m[0].id = 1;
	p->g->fence.until = U64_MAX;
	up->flags = RAFT_UP_CONFIG;
	raft_update_execute(p, up);
	KUNIT_EXPECT_EQ(test, p->g->pub.conf.n, 2);
	KUNIT_EXPECT_LE(test, p->g->fence.until, raft_clock_ns());
}

/*
 * A read fails with -ENOTCONN if one raft_step() both accepts the read and removes this node from
 * the group.
 */
static void raft_update_test_read_lost(struct kunit *test)
{
	struct raft_update *up = kunit_kzalloc(test, sizeof(*up), GFP_KERNEL);
	/* Allocate extra space, because read_index.c embeds the waiter in a private struct. */
	struct raft_waiter *w = kunit_kzalloc(test, 2 * sizeof(*w), GFP_KERNEL);
	struct raft_requests *rq = &new_leader(test)->requests;

	KUNIT_ASSERT_NOT_NULL(test, up);
	KUNIT_ASSERT_NOT_NULL(test, w);
	list_add(&w->node, &rq->asked);
	up->flags = RAFT_UP_READ_LOST;
	raft_read_index_taken(rq, up);
	KUNIT_EXPECT_EQ(test, w->result, -ENOTCONN);
}

/*
 * Refusing a proposal normally marks the request queue as full.  It does not if the same
 * raft_step() applies earlier proposals, because that makes room again.
 */
static void raft_update_test_room(struct kunit *test)
{
	struct raft_update *up = kunit_kzalloc(test, sizeof(*up), GFP_KERNEL);
	struct raft_requests *rq = &new_leader(test)->requests;

	KUNIT_ASSERT_NOT_NULL(test, up);
	up->refused = -EAGAIN;
	up->flags = RAFT_UP_APPLIED;
	raft_propose_taken(rq, up);
	KUNIT_EXPECT_FALSE(test, rq->full);
	up->flags = 0;
	raft_propose_taken(rq, up);
	KUNIT_EXPECT_TRUE(test, rq->full);
}

/*
 * When a node stops with a fatal error, it first makes its final state visible to other threads,
 * and only then cancels the pending proposals.
 *
 * Part of a batch of commands may have been applied, and the proposer must be able to read those.
 */
static void raft_update_test_failed(struct kunit *test)
{
	struct raft_update *up = kunit_kzalloc(test, sizeof(*up), GFP_KERNEL);
	struct raft_waiter *w = kunit_kzalloc(test, sizeof(*w), GFP_KERNEL);
	struct raft_requests *rq = &new_leader(test)->requests;

	KUNIT_ASSERT_NOT_NULL(test, up);
	KUNIT_ASSERT_NOT_NULL(test, w);
	init_completion(&w->done);
	refcount_set(&w->ref, 2);
	list_add(&w->node, &rq->pending);
	up->flags = RAFT_UP_FAILED;
	raft_propose_taken(rq, up);
	KUNIT_EXPECT_FALSE(test, completion_done(&w->done));
	/* This flag makes the group's thread update the visible state before it answers callers. */
	KUNIT_EXPECT_TRUE(test, rq->dirty);
	raft_requests_answer(rq);
	KUNIT_EXPECT_TRUE(test, completion_done(&w->done));
	KUNIT_EXPECT_EQ(test, w->result, -ECANCELED);
}

/* The self-check logs a broken invariant once, and does not stop the node. */
static void raft_update_test_self_check(struct kunit *test)
{
	struct raft_group_priv *p = new_leader(test);

	add_core(test, p);
	KUNIT_ASSERT_EQ(test, raft_start(p->core, &(struct raft_hard_state) { }), 0);
	raft_printk_init(&p->printk);
	p->g->settings.election_timeout_ms = 1000;
	raft_self_check(p, 1);
	KUNIT_EXPECT_EQ(test, p->self_check_at, 1 + NSEC_PER_SEC);
	p->core->applied++;
	p->requests.failed = true;
	raft_self_check(p, p->self_check_at);
	KUNIT_EXPECT_EQ(test, p->printk.queued, 0);
	p->requests.failed = false;
	raft_self_check(p, p->self_check_at);
	raft_printk_flush(&p->printk);
	KUNIT_EXPECT_EQ(test, p->printk.queued, 1);
	KUNIT_EXPECT_NOT_NULL(test, strstr(p->printk.line[0].text, "above the commit index"));
	KUNIT_EXPECT_EQ(test, p->self_check_at, U64_MAX);
	KUNIT_EXPECT_FALSE(test, p->core->failed || p->requests.failed);
}

static struct kunit_case raft_update_cases[] = {
	KUNIT_CASE(raft_update_test_hand_over),
	KUNIT_CASE(raft_update_test_vote),
	KUNIT_CASE(raft_update_test_second_voter),
	KUNIT_CASE(raft_update_test_read_lost),
	KUNIT_CASE(raft_update_test_room),
	KUNIT_CASE(raft_update_test_failed),
	KUNIT_CASE(raft_update_test_self_check),
	{}
};

static struct kunit_suite raft_update_suite = {
	.name = "raft_update",
	.test_cases = raft_update_cases,
};

kunit_test_suite(raft_update_suite);
