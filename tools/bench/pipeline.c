// SPDX-License-Identifier: GPL-2.0
/*
 * pipeline.c - one thread that proposes -t commands at a time, by io_uring or by libraftko.
 *
 *	bench-pipeline io_uring|library|packed [OPTION...]     options of raft-bench
 *
 * It is separate from raft-bench, which must run on machines without liburing.
 */
#include "bench.h"

#include <err.h>
#include <fcntl.h>
#include <liburing.h>
#include <raftko.h>
#include <stdlib.h>
#include <string.h>

#include "../lib/ioc.h"

static char command[RAFT_COMMAND_MAX];
static int dev, bytes, in_flight;
static struct io_uring ring;
static struct raftko *replica;

static void round_by_uring(void)
{
	struct io_uring_cqe *cqe;

	for (int i = 0; i < in_flight; i++)
		io_uring_prep_write(io_uring_get_sqe(&ring), dev, command, bytes, 0);
	io_uring_submit_and_wait(&ring, in_flight);
	for (int i = 0; i < in_flight; i++) {
		if (io_uring_wait_cqe(&ring, &cqe) || cqe->res != bytes)
			errx(1, "a write has failed");
		io_uring_cqe_seen(&ring, cqe);
	}
}

static int apply(void *state, const struct raftko_command *c, FILE *result)
{
	(void)state;
	putc(c->data[0], result);
	return 0;
}

static int no_state(void *state, FILE *file)
{
	(void)state;
	return ferror(file) ? -EIO : 0;
}

static void check_reply(void *arg, const struct raftko_reply *reply)
{
	(void)arg;
	if (reply->outcome != RAFTKO_DONE || reply->len != 1)
		errx(1, "a command has failed: %s", strerror(-reply->error));
}

static void round_by_library(void)
{
	const struct raftko_request request = { sizeof(request), check_reply };
	int error = 0;

	for (int i = 0; i < in_flight && !error; i++)
		error = raftko_propose(replica, command, bytes, &request);
	if (error || raftko_wait(replica))
		errx(1, "%s", raftko_why(replica));
}

int main(int argc, char **argv)
{
	struct raftko_machine machine = { sizeof(machine), "bench", apply, no_state, no_state };
	void (*round)(void) = round_by_library;
	struct bench_args args = { .threads = 64, .size = 64, .seconds = 5 };
	static struct bench_result result;
	struct bench_pace pace;
	uint64_t due;

	if (bench_options_read(argc, argv, &args) || args.count % args.threads || args.warm_up)
		errx(2, "usage: see the top of pipeline.c; -t must divide -n; no --warm-up");
	bytes = args.size;
	in_flight = args.threads;
	args.count /= args.threads;
	machine.flags = strcmp(args.mode, "packed") ? 0 : RAFTKO_PACK;
	if (!strcmp(args.mode, "io_uring")) {
		round = round_by_uring;
		dev = raft_ioc_open(O_RDWR);
		if (dev < 0 || raft_ioc_attach(dev, args.group) ||
		    io_uring_queue_init(in_flight, &ring, 0))
			errx(1, "cannot open the group and an io_uring");
	} else if (!machine.flags && strcmp(args.mode, "library")) {
		errx(2, "no such mode: %s", args.mode);
	} else if (raftko_open(&replica, args.group, &machine, NULL)) {
		errx(1, "%s", raftko_why(replica));
	}
	/* A replica first replays the log. */
	round();
	bench_pace_start(&pace, &args);
	while (bench_pace_take(&pace, &due)) {
		uint64_t began = raft_clock_ns(), took;

		round();
		took = raft_clock_ns() - began;
		raft_hist_add_many(&result.hist, took, in_flight);
	}
	bench_pace_end(&pace, &result);
	bench_report(&args, &result);
	return 0;
}
