// SPDX-License-Identifier: GPL-2.0
/*
 * pipeline.c - one thread with many commands in flight.  Prints the nanoseconds per command.
 *
 *	bench-pipeline batch|io_uring|library|packed BYTES IN_FLIGHT COUNT
 */
#include <err.h>
#include <fcntl.h>
#include <liburing.h>
#include <raftko.h>
#include <stdlib.h>
#include <string.h>

#include "../lib/ioc.h"
#include "../lib/text.h"

static char command[4096];
static int dev, bytes, in_flight;
static struct io_uring ring;
static struct raftko *replica;

/* Only the last batch of a round waits for its commit. */
static void round_by_batch(void)
{
	struct raft_ioc_command batch[RAFT_BATCH_MAX];

	for (int left = in_flight; left; left -= RAFT_BATCH_MAX) {
		for (int i = 0; i < RAFT_BATCH_MAX; i++)
			batch[i] = (struct raft_ioc_command){ (uintptr_t)command, bytes };
		if (raft_ioc_batch(dev, batch, RAFT_BATCH_MAX,
				   left > RAFT_BATCH_MAX ? RAFT_PROPOSE_NOWAIT : 0, 0))
			errx(1, "a batch has failed");
	}
}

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
	int64_t began, done;

	if (argc != 5)
		errx(2, "usage: see the top of pipeline.c");
	bytes = atoi(argv[2]);
	in_flight = atoi(argv[3]);
	if (bytes > (int)sizeof(command) || in_flight <= 0 || in_flight % RAFT_BATCH_MAX)
		errx(2, "at most 4096 bytes, and a multiple of 64 in flight");
	machine.flags = strcmp(argv[1], "packed") ? 0 : RAFTKO_PACK;
	dev = raft_ioc_open(O_RDWR);
	if (dev < 0 || io_uring_queue_init(in_flight, &ring, 0))
		errx(1, "cannot open /dev/raft and an io_uring");
	if (!strcmp(argv[1], "batch"))
		round = round_by_batch;
	else if (!strcmp(argv[1], "io_uring"))
		round = round_by_uring;
	else if (raftko_open(&replica, NULL, &machine, NULL))
		errx(1, "%s", raftko_why(replica));
	round();
	began = raft_clock_ns();
	for (done = 0; !done || done < atoi(argv[4]); done += in_flight)
		round();
	printf("%jd\n", (intmax_t)((raft_clock_ns() - began) / done));
	return 0;
}
