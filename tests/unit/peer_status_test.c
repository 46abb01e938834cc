// SPDX-License-Identifier: GPL-2.0
/*
 * peer_status_test.c - what a leader reports about its peers, which no scenario can assert. TAP.
 */
#include "core/internal.h"
#include "format/wire.h"
#include "core_env.h"
#include "tap.h"

/* The disk of node 1 stalls, so that node never replies to a vote request or an APPEND. */
static struct case_cluster *led_by_2(void)
{
	struct case_cluster *c = case_cluster_new(core_env("peer status"));

	c->nodes[0].disk_stalls = true;
	case_campaign(c, 2);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->commit == 1);
	return c;
}

int main(void)
{
	struct case_cluster *c = led_by_2();
	struct raft_flow_status before, after;
	struct raft *leader = c->nodes[1].r;

	ok(!case_status(c, 2)->peers[0].lost, "a silent peer has not lost its log");

	raft_flow_status(leader, 3, &before);
	c->now += 1000 * CASE_MS;
	case_propose(c, 2, 100);
	case_settle(c);
	raft_flow_status(leader, 3, &after);
	ok(after.sent - before.sent == raft_wire_header_bytes(1) + 100 && !after.resent,
	   "the bytes of an APPEND are counted once");
	ok(raft_live_quorum_silent(leader) == 1, "only the first member is named as silent");
	return tap_done();
}
