// SPDX-License-Identifier: GPL-2.0
/*
 * batches.c - unit tests of libraftko: iterations, commit, and the position after errors.
 */
#include "fixture.h"

#include <fcntl.h>

static struct raftko_machine plain;
static struct raftko_position committed;
static struct answer answers[3];
static int commits, commit_error;

static int commit(void *state, const struct raftko_position *position)
{
	struct raftko *r = ((struct sum *)state)->r;

	CHECK(!answers[0].calls && r->reported < position->index);
	committed = *position;
	commits++;
	return commit_error;
}

static struct raftko *start_batch(const char *second)
{
	struct raftko *r = start(1);

	commits = 0;
	memset(answers, 0, sizeof(answers));
	propose(r, "1", &answers[0]);
	propose(r, second, &answers[1]);
	propose(r, "4", &answers[2]);
	return r;
}

/* Move the iteration's start into the future, so that it never times out, even on a busy host. */
static int apply_in_time(void *state, const struct raftko_command *c, FILE *result)
{
	((struct sum *)state)->r->now += 5000;
	return plain.apply(state, c, result);
}

static void use_commit(int error)
{
	plain = machine;
	machine.apply = apply_in_time;
	machine.commit = commit;
	commit_error = error;
}

static void results_follow_one_commit(void)
{
	use_commit(0);
	CHECK(!settle(start_batch("2")) && commits == 1 && committed.index == 4);
	CHECK(answers[0].result == 1 && answers[1].result == 3 && answers[2].result == 7);
	take_snapshot(nodes[1].r);
	answers[0].calls = 0;
	CHECK(!settle(start(1)) && nodes[1].loads && commits == 2 && committed.index == 4);
}

static void a_failed_batch_reports_nothing(void)
{
	use_commit(-ENOSPC);
	CHECK(settle(start_batch("2")) == -ENOSPC && nodes[1].r->reported < 2);
	CHECK(is(&answers[0].reply, RAFTKO_UNKNOWN, -ENOSPC));
}

static void a_replay_without_resume_fails(void)
{
	use_commit(0);
	CHECK(!settle(start_batch("2")) && commits == 1);
	answers[0].calls = 0;
	CHECK(settle(start(1)) == -EINVAL && commits == 1);
	CHECK(strstr(raftko_why(nodes[1].r), "without raftko_resume()"));
	CHECK(!raftko_resume(start(2), &(struct raftko_position){}));
	CHECK(!settle(nodes[2].r) && nodes[2].sum == 7);
}

static bool is_at(struct raftko *r, uint64_t index, uint64_t parts)
{
	struct raftko_position position;

	raftko_position(r, &position);
	return position.index == index && position.parts == parts;
}

static void a_failed_command_is_not_committed(void)
{
	use_commit(0);
	CHECK(settle(start_batch("fail")) == -EDOM && !commits && is_at(nodes[1].r, 2, 0));
}

static void the_position_excludes_a_failed_packed_command(void)
{
	machine.flags = RAFTKO_PACK;
	CHECK(settle(start_batch("fail")) == -EDOM && is_at(nodes[1].r, 1, 1));
}

static int apply_slowly(void *state, const struct raftko_command *c, FILE *result)
{
	usleep(52000);
	return plain.apply(state, c, result);
}

static void a_slow_command_ends_the_iteration(void)
{
	CHECK(!settle(start_batch("2")));
	machine.flags = RAFTKO_PACK;
	CHECK(!settle(start_batch("2")));
	plain = machine;
	machine.apply = apply_slowly;
	start(2);
	for (int iteration = 1; iteration <= 6; iteration++)
		CHECK(!raftko_process(nodes[2].r) && nodes[2].applies == iteration);
	CHECK(nodes[2].sum == 14 && is_at(nodes[2].r, 5, 0));
}

/* The first load gets a read error. The second returns an error of its own. */
static int load_badly(void *state, FILE *in)
{
	struct sum *s = state;
	int fd;

	CHECK(is_at(s->r, 2, 0));
	if (s->loads++)
		return -EDOM;
	fd = open("/dev/null", O_WRONLY);
	CHECK(dup2(fd, fileno(in)) >= 0 && !close(fd));
	while (getc(in) != EOF)
		;
	CHECK(is_at(s->r, 0, 0));
	return 0;
}

static void the_position_excludes_a_failed_load(void)
{
	call(start(1), "1", 0, 0);
	take_snapshot(nodes[1].r);
	use_commit(0);
	commits = 0;
	machine.load = load_badly;
	CHECK(settle(start(1)) == -EBADMSG && nodes[1].loads == 2);
	CHECK(is_at(nodes[1].r, 0, 0) && !commits);
}

void test_batches(void)
{
	RUN(results_follow_one_commit);
	RUN(a_failed_batch_reports_nothing);
	RUN(a_replay_without_resume_fails);
	RUN(a_failed_command_is_not_committed);
	RUN(the_position_excludes_a_failed_packed_command);
	RUN(a_slow_command_ends_the_iteration);
	RUN(the_position_excludes_a_failed_load);
}
