// SPDX-License-Identifier: GPL-2.0
/*
 * raftko_test.c - the fixture and the main program of libraftko's unit tests.  TAP on stdout.
 */
#include "fixture.h"

#include <poll.h>

#include "tap.h"

struct raftko_test *group;
struct raftko_machine machine;
struct sum nodes[4];

static int apply(void *state, const struct raftko_command *c, FILE *result)
{
	struct sum *s = state;
	int len;

	CHECK(!c->data[c->len]);
	if (!strcmp(c->data, "fail"))
		return -EDOM;
	s->applies++;
	s->last_len = c->len;
	if (s->r)
		raftko_position(s->r, &s->position);
	if (!strcmp(c->data, "stop"))
		raftko_stop(s->r);
	if (sscanf(c->data, "long %d", &len) == 1)
		fprintf(result, "%*s", len, "");
	else
		fprintf(result, "%ld", s->sum += atol(c->data));
	return 0;
}

static int save(void *state, FILE *out)
{
	fprintf(out, "%ld", ((struct sum *)state)->sum);
	return 0;
}

static int load(void *state, FILE *in)
{
	struct sum *s = state;

	s->loads++;
	return fscanf(in, "%ld", &s->sum) == 1 ? 0 : -EBADMSG;
}

static void leader_changed(void *state, const struct raftko_status *status)
{
	((struct sum *)state)->leader = status->leader;
}

void check(bool good, const char *text, const char *file, int line)
{
	if (good)
		return;
	printf("# %s:%d\n", file, line);
	ok(false, text);
}

static void stop(int node)
{
	raftko_close(nodes[node].r);
	nodes[node] = (struct sum){};
}

void run(void (*test)(void), const char *name)
{
	machine = (struct raftko_machine){
		sizeof(machine), "sum", apply, save, load, leader_changed };
	CHECK(!raftko_test_create(&group, 3));
	test();
	for (int node = 1; node <= 3; node++)
		stop(node);
	raftko_test_destroy(group);
	ok(true, name);
}

/* Start or restart a replica. */
struct raftko *start(int node)
{
	stop(node);
	CHECK(!raftko_test_open(&nodes[node].r, group, node, &machine, &nodes[node]));
	return nodes[node].r;
}

/* Run as an event loop would: a missing wake-up and a busy loop both fail the test. */
int settle(struct raftko *r)
{
	struct pollfd readable = { raftko_fd(r), POLLIN };
	int error = 0;

	for (int iterations = 0; !error && poll(&readable, 1, 0); iterations++) {
		CHECK(iterations < 1000);
		error = raftko_process(r);
	}
	return error;
}

void inject(int node, enum raftko_test_event event)
{
	CHECK(!raftko_test_inject(group, node, event));
}

void record_answer(void *arg, const struct raftko_reply *reply)
{
	struct answer *answer = arg;

	CHECK(!answer->calls++);
	answer->reply = *reply;
	answer->result = atol(reply->result);
}

void propose(struct raftko *r, const char *command, struct answer *answer)
{
	CHECK(!raftko_propose(r, command, strlen(command), REQUEST(record_answer, answer)));
	CHECK(!answer->calls);
}

/* Returns the sum, or the error. */
long call(struct raftko *r, const char *command, uint64_t session, uint64_t number)
{
	const struct raftko_reply *reply = raftko_call(r, command, strlen(command),
						       REQUEST(NULL, NULL, 0, session, number));

	return reply->outcome == RAFTKO_DONE ? atol(reply->result) : reply->error;
}

uint64_t open_session(struct raftko *r)
{
	struct answer answer = {};

	CHECK(!raftko_session(r, REQUEST(record_answer, &answer)) && !raftko_wait(r));
	CHECK(answer.reply.index);
	return answer.reply.index;
}

void take_snapshot(struct raftko *r)
{
	struct raftko_status status = { sizeof(status) };

	raftko_snapshot(r);
	CHECK(!settle(r) && !raftko_status(r, &status) && status.snapshot == status.last);
}

bool is(const struct raftko_reply *reply, enum raftko_outcome outcome, int error)
{
	return reply->outcome == outcome && reply->error == error;
}

int main(void)
{
	setlinebuf(stdout);
	test_requests();
	test_barriers();
	test_storage();
	test_batches();
	test_hold();
	test_drift();
	test_startup();
	test_owner();
	return tap_done();
}
