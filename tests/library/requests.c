// SPDX-License-Identifier: GPL-2.0
/*
 * requests.c - unit tests of libraftko: proposals, barriers, sessions, and the determinism check.
 */
#include "fixture.h"

#define MANY	10000
#define BRIEF	REQUEST(.timeout_ms = 5)

static uint64_t entries_for_many(void)
{
	struct answer *answers = calloc(MANY, sizeof(*answers));
	struct raftko *r = start(2);

	for (int i = 0; i < MANY; i++)
		propose(r, "1", &answers[i]);
	CHECK(!settle(r));
	for (int i = 0; i < MANY; i++)
		CHECK(answers[i].result == i + 1);
	free(answers);
	machine.flags = 0;
	CHECK(!settle(start(3)) && nodes[3].sum == MANY);
	return group->group->last - 1;
}

static void commands_keep_their_order(void)
{
	CHECK(entries_for_many() == MANY);
}

static void packed_commands_have_their_own_results(void)
{
	machine.flags = RAFTKO_PACK;
	CHECK(entries_for_many() == 2);
}

static void commands_of_sessions_are_not_packed(void)
{
	struct raftko *r = start(1);
	uint64_t session = open_session(r);
	struct answer a[5] = {};

	raftko_set_flags(r, RAFTKO_PACK);
	for (int i = 0; i < 5; i++)
		raftko_propose(r, "1", 1,
			       REQUEST(record_answer, &a[i], 0, session * (i == 2), i == 2));
	CHECK(!settle(r) && a[1].reply.part == 2 && !a[2].reply.part && a[3].reply.part == 1);
	CHECK(a[2].result == 3 && call(r, "1", session, 1) == 3);
}

static void timeouts_tell_whether_a_command_may_be_applied(void)
{
	struct raftko *r = start(1);

	inject(1, RAFTKO_TEST_FULL);
	CHECK(is(raftko_call(r, "1", 1, BRIEF), RAFTKO_NOT_DONE, -ENOSPC));
	inject(1, RAFTKO_TEST_CUT);
	CHECK(is(raftko_call(r, "2", 1, BRIEF), RAFTKO_NOT_DONE, -ENOLINK) && !nodes[1].leader);
	CHECK(!strcmp(raftko_why(r), "the request had no effect: no leader is known"));
	inject(1, RAFTKO_TEST_HEAL);
	inject(1, RAFTKO_TEST_DEAF);
	CHECK(is(raftko_call(r, "4", 1, BRIEF), RAFTKO_UNKNOWN, -ETIMEDOUT));
	inject(1, RAFTKO_TEST_HEAL);
	CHECK(call(r, "8", 0, 0) == 12 && nodes[1].leader == 2);
}

static const struct raftko_reply *attempt(struct raftko *r, uint64_t session, uint64_t number)
{
	return raftko_call(r, "1", 1, REQUEST(.timeout_ms = 5, .session = session, number));
}

static void a_refused_retry_stays_unknown(void)
{
	struct raftko *r = start(1);
	uint64_t session = open_session(r), other = open_session(r);

	inject(1, RAFTKO_TEST_DEAF);
	for (int number = 1; number <= 2; number++)
		CHECK(is(attempt(r, session, number), RAFTKO_UNKNOWN, -ETIMEDOUT));
	inject(1, RAFTKO_TEST_CUT);
	for (int number = 1; number <= 2; number++)
		CHECK(is(attempt(r, session, number), RAFTKO_UNKNOWN, -ENOLINK));
	CHECK(!strcmp(raftko_why(r), "the outcome is unknown: no leader is known"));
	/* First attempts still get a clear refusal. */
	CHECK(is(attempt(r, session, 3), RAFTKO_NOT_DONE, -ENOLINK));
	CHECK(is(attempt(r, other, 1), RAFTKO_NOT_DONE, -ENOLINK));
	inject(1, RAFTKO_TEST_HEAL);
	CHECK(call(r, "1", session, 2) == 2);
}

static void a_retry_loop_gets_past_pending_requests(void)
{
	const struct raftko_reply *reply;
	struct answer answer = {};
	struct raftko *r;
	uint64_t session;

	machine.pending_max = 1;
	r = start(1);
	session = open_session(r);
	inject(1, RAFTKO_TEST_DEAF);
	CHECK(is(attempt(r, session, 1), RAFTKO_UNKNOWN, -ETIMEDOUT));
	inject(1, RAFTKO_TEST_HEAL);
	propose(r, "1", &answer);
	reply = attempt(r, session, 1);
	CHECK(is(reply, RAFTKO_UNKNOWN, -EAGAIN));
	for (int tries = 0; tries < MANY && reply->outcome == RAFTKO_UNKNOWN; tries++)
		reply = attempt(r, session, 1);
	CHECK(reply->outcome == RAFTKO_DONE && nodes[1].sum == 2);
}

static void a_retry_loop_ends_with_its_node(void)
{
	struct raftko *r = start(1);
	uint64_t session = open_session(r);

	inject(1, RAFTKO_TEST_DEAF);
	CHECK(is(attempt(r, session, 1), RAFTKO_UNKNOWN, -ETIMEDOUT));
	rko_fail(r, -ENOSPC, "the replica's disk is full");
	CHECK(attempt(r, session, 1)->outcome == RAFTKO_NOT_DONE);
}

static void commands_wait_for_room_up_to_a_limit(void)
{
	static const char large[1000] = "1";
	struct answer answer = {};
	struct raftko *r;

	machine.pending_max = sizeof(large);
	r = start(1);
	inject(1, RAFTKO_TEST_FULL);
	propose(r, "1", &answer);
	CHECK(raftko_propose(r, large, sizeof(large), NULL) == -EAGAIN);
	CHECK(!settle(r) && !answer.calls);
	inject(1, RAFTKO_TEST_HEAL);
	CHECK(!settle(r) && answer.result == 1 && !raftko_propose(r, large, sizeof(large), NULL));
}

static void note_sum(void *seen, const struct raftko_reply *reply)
{
	*(long *)seen = reply->error ?: nodes[2].sum;
}

/* The backlog takes several iterations, and its last entry has no record. */
static void a_barrier_waits_for_the_state_machine(void)
{
	static const char largest[RAFTKO_COMMAND_MAX] = "1";
	struct raftko *writer = start(1), *reader = start(2);
	long seen = -1, by_lease = -1;

	inject(2, RAFTKO_TEST_CUT);
	for (int i = 0; i < 5; i++)
		raftko_call(writer, largest, sizeof(largest), NULL);
	open_session(writer);
	raftko_barrier(reader, REQUEST(note_sum, &seen));
	raftko_barrier(reader, REQUEST(note_sum, &by_lease, .flags = RAFTKO_LEASE));
	CHECK(!settle(reader) && seen == -1 && by_lease == -1);
	inject(2, RAFTKO_TEST_HEAL);
	CHECK(!settle(reader) && seen == 5 && by_lease == 5);
}

static void a_barrier_does_not_share_an_earlier_round(void)
{
	struct raftko *writer = start(1), *reader = start(2);
	long first = -1, second = -1;

	raftko_barrier(reader, REQUEST(note_sum, &first));
	raftko_process(reader);
	inject(2, RAFTKO_TEST_DEAF);
	call(writer, "1", 0, 0);
	raftko_barrier(reader, REQUEST(note_sum, &second, 5));
	CHECK(!raftko_wait(reader) && first == 0 && second == -ETIMEDOUT);
}

static void a_retry_gets_its_result_after_a_snapshot(void)
{
	struct raftko *r = start(1), *lagging = start(2);
	uint64_t session = open_session(r);
	struct answer retry = {}, plain = {};

	inject(2, RAFTKO_TEST_DEAF);
	CHECK(call(r, "5", session, 1) == 5);
	raftko_propose(lagging, "5", 1, REQUEST(record_answer, &retry, 0, session, 1));
	propose(lagging, "1", &plain);
	settle(lagging);
	take_snapshot(r);
	inject(2, RAFTKO_TEST_HEAL);
	CHECK(!raftko_wait(lagging) && retry.result == 5 && !nodes[2].applies);
	CHECK(is(&plain.reply, RAFTKO_DONE_NO_RESULT, -ENODATA));
	CHECK(call(start(1), "5", session, 1) == 5 && nodes[1].sum == 6 && !nodes[1].applies);
}

static void a_snapshot_can_hide_the_outcome_of_an_older_number(void)
{
	struct raftko *r = start(1), *lagging = start(2);
	uint64_t session = open_session(r);
	struct answer old = {};

	inject(2, RAFTKO_TEST_DEAF);
	raftko_propose(lagging, "1", 1, REQUEST(record_answer, &old, 0, session, 1));
	settle(lagging);
	CHECK(call(r, "1", session, 2) == 2);
	take_snapshot(r);
	inject(2, RAFTKO_TEST_HEAL);
	CHECK(!raftko_wait(lagging) && is(&old.reply, RAFTKO_UNKNOWN, -EKEYEXPIRED));
}

static void old_numbers_and_closed_sessions_are_refused(void)
{
	struct raftko *r = start(1);
	uint64_t session = open_session(r), oldest;

	CHECK(call(r, "1", session, 2) == 1 && call(r, "1", session, 1) == -EKEYEXPIRED);
	oldest = open_session(r);
	call(r, "1", oldest, 1);
	for (int i = 1; i < RAFT_SESSIONS_MAX; i++)
		call(r, "1", open_session(r), 1);
	CHECK(call(r, "1", session, 2) == -EKEYEXPIRED && call(r, "1", oldest, 1) == 2);
}

static void a_long_result_is_whole_or_absent(void)
{
	struct raftko *r = start(1);

	CHECK(raftko_call(r, "long 1048576", 12, NULL)->len == RAFTKO_RESULT_MAX);
	CHECK(is(raftko_call(r, "long 1048577", 12, NULL), RAFTKO_DONE_NO_RESULT, -EMSGSIZE));
	CHECK(call(r, "7", 0, 0) == 7);
}

static void failure_and_close_end_all_requests(void)
{
	struct raftko *r = start(1);
	struct answer a[3] = {};

	propose(r, "fail", &a[0]);
	propose(r, "1", &a[1]);
	CHECK(raftko_run(r) == -EDOM && strstr(raftko_why(r), "failed at index 2"));
	CHECK(is(&a[1].reply, RAFTKO_UNKNOWN, -EDOM) && a[0].calls && !nodes[1].applies);
	CHECK(raftko_barrier(r, NULL) == -EDOM);
	propose(start(2), "1", &a[2]);
	start(2);
	CHECK(is(&a[2].reply, RAFTKO_NOT_DONE, -ECANCELED));
}

static void nest(void *r, const struct raftko_reply *reply)
{
	CHECK(!reply->error && raftko_wait(r) == -EDEADLK && call(r, "1", 0, 0) == -EDEADLK);
	raftko_propose(r, "2", 1, NULL);
}

static bool is_refused(struct raftko_machine m, const char *why)
{
	struct raftko *r;
	bool refused = raftko_test_open(&r, group, 1, &m, NULL) && strstr(raftko_why(r), why);

	raftko_close(r);
	return refused;
}

static void misuse_is_refused(void)
{
	struct raftko_request newer[2] = { { sizeof(newer) } };
	struct raftko *r = start(1);

	CHECK(raftko_propose(r, "", 0, NULL) == -EMSGSIZE);
	CHECK(raftko_propose(r, "too long", RAFTKO_COMMAND_MAX + 1, NULL) == -EMSGSIZE);
	CHECK(call(r, "1", 2, 0) == -EINVAL && raftko_barrier(r, REQUEST(.flags = 4)) == -EINVAL);
	CHECK(!raftko_barrier(r, newer) && raftko_barrier(r, newer + 1) == -EINVAL);
	newer[1].size = 1;
	CHECK(raftko_barrier(r, newer) == -E2BIG);
	CHECK(raftko_barrier(r, REQUEST(.history = 1)) == -E2BIG);
	CHECK(strstr(raftko_why(r), "only to a session"));
	CHECK(!raftko_barrier(r, REQUEST(nest, r)) && !settle(r) && nodes[1].sum == 2);
	machine.snapshot_dir = "/nonexistent";
	CHECK(is_refused(machine, "/nonexistent"));
	machine.flags = RAFTKO_SAVE_RAW;
	CHECK(is_refused(machine, "needs RAFTKO_LOAD_RAW"));
	machine.name = "";
	CHECK(is_refused(machine, "name"));
	machine.load = NULL;
	CHECK(is_refused(machine, "apply, save and load"));
}

static int load_nothing(void *state, FILE *in)
{
	return state && in ? 0 : -EINVAL;
}

static int apply_address(void *state, const struct raftko_command *c, FILE *result)
{
	return fprintf(result, "%s %p", c->data, state) < 0;
}

static int with_twin(int commands)
{
	struct sum state = {}, twin = {};
	struct raftko *r;
	int error;

	CHECK(!raftko_open_test(&r, &machine, &state, &twin));
	for (int i = 0; i < commands; i++)
		raftko_propose(r, "1", 1, NULL);
	error = settle(r);
	CHECK(error || (state.sum == commands && twin.loads && twin.applies >= commands / 2));
	raftko_close(r);
	return error;
}

static void the_twin_finds_mistakes(void)
{
	const struct raftko_machine good = machine;

	CHECK(!with_twin(500));
	machine.flags = RAFTKO_PACK;
	CHECK(!with_twin(500));
	machine = good;
	machine.load = load_nothing;
	CHECK(with_twin(2) == -ENOTRECOVERABLE);
	machine.flags = RAFTKO_PACK;
	CHECK(with_twin(2) == -ENOTRECOVERABLE);
	machine = good;
	machine.apply = apply_address;
	CHECK(with_twin(2) == -ENOTRECOVERABLE);
}

static void a_client_gets_results_of_up_to_4096_bytes(void)
{
	struct raftko *replica = start(1), *client;
	struct answer fits = {}, too_long = {}, barrier = {};

	CHECK(!raftko_test_open(&client, group, 1, NULL, NULL));
	propose(client, "long 4096", &fits);
	propose(client, "long 4097", &too_long);
	CHECK(!settle(client) && !raftko_barrier(client, REQUEST(record_answer, &barrier)));
	CHECK(!settle(client) && !fits.calls && !barrier.calls);
	CHECK(!settle(replica) && !settle(client) && barrier.calls);
	CHECK(is(&fits.reply, RAFTKO_DONE, 0) && fits.reply.len == 4096);
	CHECK(!settle(replica) && !settle(client));
	CHECK(is(&too_long.reply, RAFTKO_DONE_NO_RESULT, -ENODATA));
	raftko_close(client);
}

void test_requests(void)
{
	RUN(commands_keep_their_order);
	RUN(packed_commands_have_their_own_results);
	RUN(commands_of_sessions_are_not_packed);
	RUN(timeouts_tell_whether_a_command_may_be_applied);
	RUN(a_refused_retry_stays_unknown);
	RUN(a_retry_loop_gets_past_pending_requests);
	RUN(a_retry_loop_ends_with_its_node);
	RUN(commands_wait_for_room_up_to_a_limit);
	RUN(a_barrier_waits_for_the_state_machine);
	RUN(a_barrier_does_not_share_an_earlier_round);
	RUN(a_retry_gets_its_result_after_a_snapshot);
	RUN(a_snapshot_can_hide_the_outcome_of_an_older_number);
	RUN(old_numbers_and_closed_sessions_are_refused);
	RUN(a_long_result_is_whole_or_absent);
	RUN(a_client_gets_results_of_up_to_4096_bytes);
	RUN(failure_and_close_end_all_requests);
	RUN(misuse_is_refused);
	RUN(the_twin_finds_mistakes);
}
