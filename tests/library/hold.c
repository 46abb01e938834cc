// SPDX-License-Identifier: GPL-2.0
/*
 * hold.c - unit tests of libraftko: group commit for the clients of a replica.
 */
#include "fixture.h"

#include <poll.h>

#define MS		1000000ull
#define LATENCY		(2 * MS)
#define LONG_ENOUGH	20	/* rounds, to gain or lose all credit */

/* A replica without a log, whose clock the test advances. */
static struct raftko bare;

static void bare_start(uint64_t write_ns)
{
	bare = (struct raftko){ .now_ns = 1000 * MS, .status.disk_last_ns = write_ns };
}

/* @n commands arrive after @delay.  Returns true if they are held. */
static bool arrive(uint32_t n, uint64_t delay)
{
	bare.now_ns += delay;
	bare.hold.added = n;
	return rko_hold_poll(&bare);
}

/* Two clients are answered, and return after @delay.  Returns true if the first has to wait. */
static bool round_of_two(uint64_t delay)
{
	const struct rko_request q = { .sent_ns = bare.now_ns };
	bool waited;

	bare.now_ns += LATENCY;
	rko_hold_answered(&bare, &q);
	rko_hold_answered(&bare, &q);
	waited = arrive(1, LATENCY / 16);
	CHECK(!arrive(1, delay));
	return waited;
}

static bool waits_in_the_end(uint64_t delay)
{
	for (int i = 0; i < LONG_ENOUGH; i++)
		round_of_two(delay);
	return round_of_two(delay);
}

static void only_punctual_clients_are_awaited(void)
{
	bare_start(LATENCY / 2);
	CHECK(!round_of_two(LATENCY / 16));
	CHECK(waits_in_the_end(LATENCY / 16));
	CHECK(!waits_in_the_end(LATENCY));
	CHECK(waits_in_the_end(LATENCY / 16));
}

static void a_fast_disk_needs_no_hold(void)
{
	bare_start(LATENCY / 10);
	CHECK(!waits_in_the_end(LATENCY / 16));
}

/* Returns how many of the commands are held. */
static int burst_of_five(uint64_t gap)
{
	int held = arrive(1, 1000 * MS);

	for (int i = 1; i < 5; i++)
		held += arrive(1, gap);
	return held;
}

static void a_third_burst_is_awaited(void)
{
	bare_start(MS);
	CHECK(!burst_of_five(MS / 50));
	CHECK(!burst_of_five(MS / 50));
	CHECK(burst_of_five(MS / 50) == 4);
}

static void a_burst_within_one_iteration_delays_no_later_command(void)
{
	bare_start(MS);
	for (int i = 0; i < 3; i++)
		CHECK(!arrive(5, 1000 * MS));
	CHECK(!arrive(1, 1000 * MS));
}

/* Start a replica that waits up to @ns for a burst of @n commands. */
static struct raftko *expecting(uint32_t n, uint64_t ns)
{
	struct raftko *r = start(1);

	CHECK(!settle(r));
	r->hold.rule.burst.is_expected = true;
	r->hold.rule.expected = n;
	r->hold.rule.expected_until = r->now_ns + ns;
	return r;
}

static void the_last_client_ends_the_hold(void)
{
	struct raftko *r = expecting(2, 3600000 * MS);
	struct answer first = {}, second = {};

	propose(r, "1", &first);
	CHECK(!settle(r) && !first.calls);
	propose(r, "2", &second);
	CHECK(!settle(r) && first.result == 1 && second.result == 3);
}

static void a_full_batch_ends_the_hold(void)
{
	struct raftko *r = expecting(1000, 3600000 * MS);
	struct answer answers[RAFT_BATCH_MAX] = {};

	for (int i = 0; i < RAFT_BATCH_MAX; i++) {
		CHECK(!settle(r) && !answers[0].calls);
		propose(r, "1", &answers[i]);
	}
	CHECK(!settle(r) && answers[0].calls);
}

static void the_timer_ends_the_hold(void)
{
	struct raftko *r = expecting(2, 50 * MS);
	struct pollfd readable = { raftko_fd(r), POLLIN };
	struct answer answer = {};

	propose(r, "1", &answer);
	CHECK(!settle(r) && (answer.calls || r->timer_ns <= r->hold.rule.expected_until));
	while (!answer.calls)
		CHECK(poll(&readable, 1, -1) == 1 && !settle(r));
	CHECK(answer.result == 1);
}

static void a_blocking_call_is_not_held(void)
{
	struct raftko *r = expecting(2, 3600000 * MS);

	CHECK(is(raftko_call(r, "1", 1, REQUEST(.timeout_ms = 5000)), RAFTKO_DONE, 0));
}

void test_hold(void)
{
	RUN(only_punctual_clients_are_awaited);
	RUN(a_fast_disk_needs_no_hold);
	RUN(a_third_burst_is_awaited);
	RUN(a_burst_within_one_iteration_delays_no_later_command);
	RUN(the_last_client_ends_the_hold);
	RUN(a_full_batch_ends_the_hold);
	RUN(the_timer_ends_the_hold);
	RUN(a_blocking_call_is_not_held);
}
