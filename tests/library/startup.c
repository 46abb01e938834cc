// SPDX-License-Identifier: GPL-2.0
/*
 * startup.c - unit tests of libraftko: what a new replica tells the kernel about itself.
 */
#include "partners.h"

static struct raftko *start_beside_two(void)
{
	struct raftko *r = start_with_partners();

	begin_run(2, 0, RKO_NOTE_PROVEN);
	begin_run(3, 0, RKO_NOTE_PROVEN);
	return r;
}

static void the_wait_has_no_limit_and_costs_no_fitness(void)
{
	struct raftko *r = start_beside_two();

	CHECK(told.uncompared && call(r, "1", 0, 0) == 1);
	rounds(5000);
	CHECK(!settle(r) && told.uncompared && r->fit);
	compare(0, 0);
	CHECK(!told.uncompared && !told.verdict);
}

static void the_wait_ends_with_the_verdict(void)
{
	start_beside_two();
	compare(1, 1);
	CHECK(!told.uncompared && told.verdict == RAFT_STATUS_DRIFTED);
}

/* In a larger group, one other digest gives no verdict yet. */
static void one_other_digest_does_not_end_the_wait(void)
{
	start_beside_two();
	compare(1, -1);
	CHECK(told.uncompared);
}

static void a_majority_does_not_wait_for_the_rest(void)
{
	start_beside_two();
	compare(0, -1);
	CHECK(!told.uncompared);
}

static void the_wait_does_not_return_after_a_snapshot(void)
{
	struct raftko *r = start_beside_two();

	compare(0, 0);
	rko_drift_new_run(r);
	rounds(2);
	CHECK(!told.uncompared);
}

/* The node is at index 3, but the replay stops at 2, where the others took their last digest. */
static void an_old_check_does_not_cover_a_replay(void)
{
	struct raftko *r = start_beside_two();

	CHECK(call(r, "1", 0, 0) == 1 && call(r, "1", 0, 0) == 2);
	r = open_with_partners();
	notes[2].check = 2;
	rounds(1);
	CHECK(!settle(r) && r->drift.own.check == 2 && r->drift.own.digest);
	notes[2].digest = r->drift.own.digest;
	rounds(1);
	CHECK(told.uncompared && r->drift.checks.is_wanted);
	compare(0, 0);
	CHECK(!told.uncompared);
}

/* After a reboot, the node itself may not know yet how far the group is. */
static void an_old_check_does_not_cover_what_others_have(void)
{
	start_beside_two();
	notes[2].index = 3;
	compare(0, 0);
	CHECK(nodes[1].r->applied == 2 && told.uncompared);
	compare(0, 0);
	CHECK(!told.uncompared);
}

/* The log ends with an election's entry, which changes no state. */
static void an_idle_group_needs_no_new_check(void)
{
	struct raftko *r = start_beside_two();

	CHECK(call(r, "1", 0, 0) == 1);
	inject(2, RAFTKO_TEST_LEAD);
	CHECK(!settle(r) && r->applied == 3);
	notes[2].index = 3;
	compare_at(2, 0, 0);
	CHECK(!told.uncompared);
}

static void silent_voters_are_awaited_only_briefly(void)
{
	CHECK(!settle(start_with_partners()));
	rounds(5);
	CHECK(told.uncompared);
	rounds(2);
	CHECK(!told.uncompared);
	begin_run(2, 0, 0);
	rounds(1);
	CHECK(told.uncompared);
}

static void a_node_that_is_cut_off_keeps_waiting(void)
{
	CHECK(!settle(start_with_partners()));
	inject(1, RAFTKO_TEST_CUT);
	CHECK(!settle(nodes[1].r));
	rounds(20);
	CHECK(told.uncompared);
}

static void other_versions_are_not_awaited(void)
{
	start_beside_two();
	notes[2].kind ^= RKO_NOTE_VERSION;
	notes[3].kind &= ~RKO_NOTE_HAS_DIGEST;
	rounds(1);
	CHECK(!told.uncompared);
}

static void the_first_round_plans_no_check(void)
{
	struct raftko *r = start_beside_two();

	CHECK(call(r, "1", 0, 0) == 1);
	CHECK(!settle(open_with_partners()) && nodes[1].sum == 1 && !notes[1].check);
	rounds(1);
	CHECK(notes[1].check);
}

static void the_kernel_learns_the_release(void)
{
	machine.release = UINT32_MAX;
	start_beside_two();
	CHECK(told.release == UINT32_MAX);
}

static void too_large_a_release_is_refused(void)
{
	machine.release = UINT32_MAX + 1ull;
	CHECK(raftko_test_open(&nodes[1].r, group, 1, &machine, &nodes[1]) == -EINVAL);
}

void test_startup(void)
{
	RUN(the_wait_has_no_limit_and_costs_no_fitness);
	RUN(the_wait_ends_with_the_verdict);
	RUN(one_other_digest_does_not_end_the_wait);
	RUN(a_majority_does_not_wait_for_the_rest);
	RUN(the_wait_does_not_return_after_a_snapshot);
	RUN(an_old_check_does_not_cover_a_replay);
	RUN(an_old_check_does_not_cover_what_others_have);
	RUN(an_idle_group_needs_no_new_check);
	RUN(silent_voters_are_awaited_only_briefly);
	RUN(a_node_that_is_cut_off_keeps_waiting);
	RUN(other_versions_are_not_awaited);
	RUN(the_first_round_plans_no_check);
	RUN(the_kernel_learns_the_release);
	RUN(too_large_a_release_is_refused);
}
