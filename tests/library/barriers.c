// SPDX-License-Identifier: GPL-2.0
/*
 * barriers.c - unit tests of libraftko: barriers whose calls of RAFT_IOC_READ overlap.
 */
#include "fixture.h"

#define CALLS_MAX	8

/* Each RAFT_IOC_READ takes its index at once, and returns when the test has set its result. */
static struct {
	void *arg;
	int result;
} calls[CALLS_MAX];
static int n_calls;
static const struct rko_log *real_log;

static int slow_call(struct raftko *r, unsigned long request, void *arg)
{
	if (request != RAFT_IOC_READ)
		return real_log->call(r, request, arg);
	for (int i = 0; i < n_calls; i++) {
		if (calls[i].arg != arg)
			continue;
		if (calls[i].result != -EINPROGRESS)
			calls[i].arg = NULL;
		return calls[i].result;
	}
	CHECK(n_calls < CALLS_MAX && !real_log->call(r, request, arg));
	calls[n_calls].arg = arg;
	calls[n_calls++].result = -EINPROGRESS;
	return -EINPROGRESS;
}

/* Requests @n barriers, each after another commit. */
static struct raftko *start_barriers(struct answer *answers, int n)
{
	struct raftko *writer = start(1), *r = start(2);
	static struct rko_log slow_log;

	real_log = r->log;
	slow_log = *real_log;
	slow_log.call = slow_call;
	r->log = &slow_log;
	n_calls = 0;
	for (int i = 0; i < n; i++) {
		CHECK(call(writer, "1", 0, 0) == i + 1);
		CHECK(!raftko_barrier(r, REQUEST(record_answer, &answers[i])) && !settle(r));
	}
	return r;
}

static void call_returns(struct raftko *r, int i, int result)
{
	calls[i].result = result;
	CHECK(!raftko_process(r) && !settle(r));
}

static bool has_passed(const struct answer *a)
{
	return a->calls == 1 && is(&a->reply, RAFTKO_DONE, 0);
}

static void a_barrier_shares_no_earlier_call(void)
{
	struct answer a[2] = {};
	struct raftko *r = start_barriers(a, 2);

	CHECK(n_calls == 2);
	call_returns(r, 0, 0);
	CHECK(has_passed(&a[0]) && !a[1].calls);
	call_returns(r, 1, 0);
	CHECK(has_passed(&a[1]) && a[1].reply.index == group->group->last && n_calls == 2);
}

static void a_later_call_answers_earlier_barriers(void)
{
	struct answer a[6] = {};
	struct raftko *r = start_barriers(a, 6);

	CHECK(n_calls == 4);
	call_returns(r, 1, 0);
	CHECK(has_passed(&a[0]) && has_passed(&a[1]) && n_calls == 5);
	call_returns(r, 0, 0);
	CHECK(!a[2].calls);
	call_returns(r, 4, 0);
	for (int i = 0; i < 6; i++)
		CHECK(has_passed(&a[i]));
}

static void a_failed_call_is_repeated(void)
{
	struct answer a[2] = {};
	struct raftko *r = start_barriers(a, 2);

	call_returns(r, 1, -ETIMEDOUT);
	call_returns(r, 0, 0);
	CHECK(has_passed(&a[0]) && !a[1].calls && n_calls == 3);
	call_returns(r, 2, 0);
	CHECK(has_passed(&a[1]));
}

void test_barriers(void)
{
	RUN(a_barrier_shares_no_earlier_call);
	RUN(a_later_call_answers_earlier_barriers);
	RUN(a_failed_call_is_repeated);
}
