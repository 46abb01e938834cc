// SPDX-License-Identifier: GPL-2.0
/*
 * network_time_test.c - which round trips count as the network's share of a commit. TAP.
 */
#include "core/internal.h"
#include "core_env.h"
#include "tap.h"

/* The estimate of the leader, node 1, with these round trips to its followers. 0 is unknown. */
static u64 on_leader(u64 to_2, u64 to_3, u32 flags_of_3)
{
	struct raft *r = case_led_by_1(core_env("leader"))->nodes[0].r;

	raft_window_to(r, 2)->path.smoothed = to_2;
	raft_window_to(r, 3)->path.smoothed = to_3;
	raft_peer_find(r, 3)->flags = flags_of_3;
	return raft_network_time(r);
}

/* The estimate of node 2, after its leader has taken @round_trip to send back a proposal. */
static u64 on_follower(u64 round_trip)
{
	struct case_cluster *c = case_led_by_1(core_env("follower"));

	case_propose(c, 2, 10);
	c->now += round_trip;
	case_settle(c);
	return raft_network_time(c->nodes[1].r);
}

int main(void)
{
	ok(on_leader(200, 9000, 0) == 200, "a distant minority does not count");
	ok(on_leader(9000, 200, RAFT_MEMBER_LEARNER) == 9000, "nor does a near learner");
	ok(on_leader(9000, 0, 0) == 9000, "nor does a silent voter");
	ok(on_leader(0, 0, 0) == U64_MAX, "without a sample, the time is unknown");
	ok(on_follower(CASE_MS) == 2 * CASE_MS, "a follower needs two round trips");
	return tap_done();
}
