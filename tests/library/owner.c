// SPDX-License-Identifier: GPL-2.0
/*
 * owner.c - unit tests of libraftko: forks, threads and the lock file.
 */
#include "fixture.h"

#include <sys/wait.h>

#define CALLS	200

static void in_child(void (*work)(struct raftko *), struct raftko *r)
{
	int status;

	if (!fork()) {
		work(r);
		_exit(0);
	}
	CHECK(wait(&status) > 0 && !status);
}

static void expect_refusals(struct raftko *r, int error, const char *why)
{
	CHECK(raftko_propose(r, "1", 1, NULL) == error && strstr(raftko_why(r), why));
	CHECK(is(raftko_call(r, "1", 1, NULL), RAFTKO_NOT_DONE, error));
	CHECK(raftko_barrier(r, NULL) == error && raftko_session(r, NULL) == error);
	CHECK(raftko_process(r) == error && raftko_wait(r) == error && raftko_run(r) == error);
	CHECK(raftko_set_flags(r, RAFTKO_PACK) == error);
	CHECK(raftko_resume(r, &nodes[1].position) == error);
}

static struct answer queued;

static void use_inherited(struct raftko *r)
{
	struct raftko_status status = { sizeof(status) };

	CHECK(!raftko_status(r, &status) && status.applied == 2);
	expect_refusals(r, -ECHILD, "another process");
	raftko_stop(r);
	raftko_close(r);
	CHECK(!queued.calls && call(start(2), "2", 0, 0) == 3);
}

static void a_child_cannot_touch_a_running_replica(void)
{
	struct raftko *r = start(1);

	call(r, "1", 0, 0);
	propose(r, "4", &queued);
	in_child(use_inherited, r);
	CHECK(!settle(r) && queued.result == 7);
}

static void take_over(struct raftko *r)
{
	CHECK(call(r, "2", 0, 0) == 3);
}

static void a_new_replica_moves_to_one_child(void)
{
	struct raftko *r = start(1);

	raftko_propose(r, "1", 1, NULL);
	in_child(raftko_close, r);
	in_child(take_over, r);
	expect_refusals(r, -ECHILD, "another process");
	CHECK(call(start(1), "4", 0, 0) == 7);
}

static void *overlap(void *r)
{
	expect_refusals(r, -EBUSY, "another thread");
	raftko_close(r);
	raftko_snapshot(r);
	return NULL;
}

static void overlap_now(void *r, const struct raftko_reply *reply)
{
	pthread_t thread;

	CHECK(!reply->error && !pthread_create(&thread, NULL, overlap, r));
	pthread_join(thread, NULL);
	raftko_close(r);
}

static void an_overlapping_call_has_no_effect(void)
{
	struct raftko *r = start(1);

	CHECK(!raftko_barrier(r, REQUEST(overlap_now, r)) && !settle(r));
	CHECK(call(r, "2", 0, 0) == 2 && group->group->nodes[1].snapshot);
}

static void *call_often(void *command)
{
	for (int done = 0; done < CALLS;) {
		const struct raftko_reply *reply = raftko_call(nodes[1].r, command, 6, NULL);

		sched_yield();
		CHECK(reply->error == -EBUSY || (int)strlen(reply->result) == atoi(command + 5));
		done += !reply->error;
	}
	return NULL;
}

static void *run_forever(void *r)
{
	raftko_run(r);
	return NULL;
}

static void each_thread_keeps_its_reply(void)
{
	pthread_t thread;

	start(1);
	CHECK(!pthread_create(&thread, NULL, call_often, "long 3"));
	call_often("long 5");
	pthread_join(thread, NULL);
	CHECK(nodes[1].applies == 2 * CALLS);
}

static void another_thread_stops_the_loop(void)
{
	struct raftko *r = start(1);
	pthread_t thread;

	CHECK(!pthread_create(&thread, NULL, run_forever, r));
	while (!r->owner.has_run)
		sched_yield();
	raftko_stop(r);
	pthread_join(thread, NULL);
	CHECK(raftko_process(r) == -ESHUTDOWN);
}

static int orphan_pipe[2];

static void die_before_a_worker(struct raftko *r)
{
	int started[2];
	char byte;

	raftko_close(r);
	CHECK(!settle(start(2)) && !pipe(started));
	if (fork()) {
		CHECK(read(started[0], &byte, 1) == 1);
		return;
	}
	close(orphan_pipe[1]);
	CHECK(write(started[1], "", 1) == 1 && !read(orphan_pipe[0], &byte, 1));
}

static void a_lock_file_has_one_holder(void)
{
	char path[] = "/tmp/raftko-lock-XXXXXX";
	struct raftko *second;

	CHECK(!close(mkstemp(path)) && !pipe(orphan_pipe));
	machine.lock_file = path;
	in_child(die_before_a_worker, NULL);
	CHECK(!settle(start(1)));
	in_child(raftko_close, nodes[1].r);
	CHECK(raftko_test_open(&second, group, 1, &machine, NULL) == -EBUSY);
	CHECK(strstr(raftko_why(second), path));
	raftko_close(second);
	start(1);
	close(orphan_pipe[0]);
	close(orphan_pipe[1]);
	unlink(path);
}

void test_owner(void)
{
	RUN(a_child_cannot_touch_a_running_replica);
	RUN(a_new_replica_moves_to_one_child);
	RUN(an_overlapping_call_has_no_effect);
	RUN(each_thread_keeps_its_reply);
	RUN(another_thread_stops_the_loop);
	RUN(a_lock_file_has_one_holder);
}
