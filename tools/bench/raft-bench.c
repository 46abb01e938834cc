// SPDX-License-Identifier: GPL-2.0
/*
 * raft-bench.c - latency and throughput of proposals and read barriers, and of the underlying disk
 * and network.
 *
 * Closed loop: each thread proposes its next command when its last one is committed, so latency
 * under N threads is that of N clients, not of a queue. Readers do the same with barriers.  With
 * --batch a thread submits one command for each of several clients in one call, whose duration is
 * the latency of each command. Open loop (--rate): see pace.c; the number of threads limits the
 * commands in flight.
 */
#include "bench.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../lib/ioc.h"

#define ROUND_DIGITS	10

/* State shared by the threads. Each thread stops at its own first error. */
struct loop {
	const struct bench_args *args;
	pid_t pid;
	pthread_barrier_t start;
	struct bench_pace pace;
	pthread_mutex_t lock;		/* protects @result and @complained */
	struct bench_result *result;
	bool complained;
};

struct client {
	struct loop *loop;
	unsigned int number;
	int fd;
	pthread_t thread;
	char *bytes;			/* the commands of a batch, back to back */
	struct raft_ioc_command *commands;
	uint64_t n;
	uint64_t session;		/* 0 without --session */
};

static void client_error(struct client *c, int error)
{
	struct loop *l = c->loop;
	enum raft_ioc_op op = l->args->read ? RAFT_OP_BARRIER : RAFT_OP_PROPOSE;

	pthread_mutex_lock(&l->lock);
	if (raft_ioc_unknown(op, error))
		l->result->unknown++;
	else
		l->result->failed++;
	if (!l->complained) {
		l->complained = true;
		fputs("bench: ", stderr);
		raft_ioc_explain(stderr, op, error, l->args->group, NULL);
		putc('\n', stderr);
	}
	pthread_mutex_unlock(&l->lock);
}

/* Each command contains its round, client and PID, so it is unique unless it is too short. */
static void commands_init(struct client *c)
{
	const struct bench_args *args = c->loop->args;
	char head[64], *command = c->bytes;

	for (unsigned int i = 0; i < args->batch; i++, command += args->size) {
		uint32_t len = snprintf(head, sizeof(head), "%0*d %u %d ", ROUND_DIGITS, 0,
					c->number * args->batch + i, c->loop->pid);

		memset(command, '.', args->size);
		memcpy(command, head, len < args->size ? len : args->size);
		c->commands[i] = (struct raft_ioc_command){ (uintptr_t)command, args->size };
	}
}

/* Count the round up in place: printf() would cost a tenth of a commit. */
static void commands_next(struct client *c)
{
	const struct bench_args *args = c->loop->args;
	int digits = args->size < ROUND_DIGITS ? args->size : ROUND_DIGITS;
	char *command = c->bytes;

	for (unsigned int i = 0; i < args->batch; i++, command += args->size)
		for (int d = digits - 1; d >= 0 && ++command[d] > '9'; d--)
			command[d] = '0';
	c->n++;
}

static int client_once(const struct client *c)
{
	const struct bench_args *args = c->loop->args;
	struct raft_ioc_propose p = {
		.data = (uintptr_t)c->bytes,
		.len = args->size,
		.timeout_ms = args->timeout_ms,
		.client = c->session,
		.client_serial = c->session ? c->n : 0,
	};
	uint64_t index;

	if (args->read)
		return raft_ioc_read(c->fd, args->lease ? RAFT_READ_LEASE : 0,
				     args->timeout_ms, &index);
	if (args->batch > 1)
		return raft_ioc_batch(c->fd, c->commands, args->batch, 0,
				      args->timeout_ms);
	return raft_ioc_submit(c->fd, &p);
}

/* If a batch fails in part, none of its commands are counted. */
static int client_loop(struct client *c, struct raft_hist *hist)
{
	uint64_t before;
	int ret;

	for (;;) {
		if (!c->loop->args->read)
			commands_next(c);
		before = bench_pace_wait(&c->loop->pace);
		if (!before)
			return 0;
		ret = client_once(c);
		if (ret)
			return ret;
		bench_pace_done(&c->loop->pace, hist, before);
	}
}

static void *client_run(void *arg)
{
	struct client *c = arg;
	const struct bench_args *args = c->loop->args;
	struct raft_hist *hist = calloc(1, sizeof(*hist));
	int ret;

	c->bytes = malloc((size_t)args->size * args->batch);
	c->commands = calloc(args->batch, sizeof(*c->commands));
	ret = hist && c->bytes && c->commands ? 0 : -ENOMEM;
	if (!ret)
		commands_init(c);
	if (!ret && args->session)
		ret = raft_ioc_session(c->fd, args->timeout_ms, &c->session);
	pthread_barrier_wait(&c->loop->start);
	if (!ret)
		ret = client_loop(c, hist);
	if (ret)
		client_error(c, ret);
	if (hist) {
		pthread_mutex_lock(&c->loop->lock);
		raft_hist_merge(&c->loop->result->hist, hist);
		pthread_mutex_unlock(&c->loop->lock);
	}
	free(c->commands);
	free(c->bytes);
	free(hist);
	return NULL;
}

static int client_open(const struct bench_args *args)
{
	int fd, ret;

	fd = raft_ioc_open(O_RDWR);
	ret = fd < 0 ? fd : raft_ioc_attach(fd, args->group);
	if (!ret)
		return fd;
	fputs("bench: ", stderr);
	raft_ioc_explain(stderr, fd < 0 ? RAFT_OP_OPEN : RAFT_OP_ATTACH, ret,
			 args->group, NULL);
	putc('\n', stderr);
	if (fd >= 0)
		close(fd);
	return -1;
}

/* The threads wait for each other at a barrier, so all of them must start. */
static int clients_run(struct client *clients, struct loop *loop)
{
	const struct bench_args *args = loop->args;
	unsigned int threads = args->threads / args->batch, i, n;

	pthread_barrier_init(&loop->start, NULL, threads + 1);
	for (n = 0; n < threads; n++)
		if (pthread_create(&clients[n].thread, NULL, client_run,
				   &clients[n]))
			break;
	if (n < threads) {
		bench_fail("only %u threads of %u could be started", n,
			   threads);
		exit(1);	/* the started threads are stuck at the barrier */
	}
	bench_pace_start(&loop->pace, args);
	pthread_barrier_wait(&loop->start);
	for (i = 0; i < n; i++)
		pthread_join(clients[i].thread, NULL);
	bench_pace_end(&loop->pace, loop->result);
	pthread_barrier_destroy(&loop->start);
	if (loop->result->unknown)
		return 3;
	return loop->result->failed ? 1 : 0;
}

static int bench_device(const struct bench_args *args, struct bench_result *r)
{
	struct loop loop = { .args = args, .pid = getpid(), .result = r };
	struct client *clients;
	unsigned int n;
	int ret = 0;

	clients = calloc(args->threads, sizeof(*clients));
	if (!clients)
		return bench_fail("out of memory");
	pthread_mutex_init(&loop.lock, NULL);
	for (n = 0; n < args->threads / args->batch; n++) {
		clients[n].loop = &loop;
		clients[n].number = n;
		clients[n].fd = client_open(args);
		if (clients[n].fd < 0) {
			ret = 4;
			break;
		}
	}
	if (!ret)
		ret = clients_run(clients, &loop);
	while (n)
		close(clients[--n].fd);
	pthread_mutex_destroy(&loop.lock);
	free(clients);
	return ret;
}

static int overview(FILE *out)
{
	fputs("Usage: raft-bench MODE [OPTION...]\n\n"
	      "  propose                    commands through /dev/raft, closed loop\n"
	      "  read                       read barriers, likewise\n"
	      "  follow                     read -n commands from the log, and print nothing\n"
	      "  visible NETNS              from a proposal in that network namespace, until\n"
	      "                             a reader in this one has the command\n"
	      "  read-after-write NETNS     a read barrier here, right after a commit there\n"
	      "  fsync DIR|NEWFILE          4 KiB O_DIRECT|O_DSYNC overwrites in place\n"
	      "  udp-server ADDRESS:PORT    send each datagram back, until killed\n"
	      "  udp ADDRESS:PORT           round trips to a udp-server, from user space\n\n"
	      "  -g, --group NAME     propose, read: the group; needed if there are several\n"
	      "  -t, --threads N      propose, read: clients, default 1\n"
	      "  -b, --batch N        propose: so many clients share a thread and a call; of 64\n"
	      "                       or less, which divides the clients and -n\n"
	      "  --session            propose: each client opens a session; not with -b\n"
	      "  -l, --lease          read: the leader may answer by its lease\n"
	      "  -s, --size BYTES     of a command or datagram, default 64\n"
	      "  -n, --count N        how many in all; default: as many as go in -T\n"
	      "  -T, --seconds N      for so long, default 5\n"
	      "  -r, --rate N         propose, read: open loop, so many each second; latency\n"
	      "                       counts from when each was due\n"
	      "  --random             with -r: Poisson arrivals, the same in every run\n"
	      "  --pause T            without -r: a random pause with this mean before each\n"
	      "  --think[=MIN-MAX]    without -r: a pause before each, default 20us-200us\n"
	      "  --burst T            without -r: all clients within 0.2 ms, with this period\n"
	      "  --seed N             other random times; --json then adds quantiles\n"
	      "  --warm-up N          propose, read: first so many that are not measured\n"
	      "  --timeout T          propose, read: give up after this\n"
	      "  -j, --json           one object\n\n"
	      "Exit codes: 0 all done, 1 failed, 2 usage, 3 outcome of a proposal unknown,\n"
	      "4 no such group or no module.\n", out);
	return out == stdout ? 0 : 2;
}

/**
 * main() - run one benchmark
 * @argc: see overview()
 * @argv: see overview()
 *
 * Return: the exit code.
 */
int main(int argc, char **argv)
{
	static const struct {
		const char *mode;
		int (*run)(const struct bench_args *args, struct bench_result *r);
		bool target;
	} modes[] = {
		{ "propose", bench_device, false },
		{ "read", bench_device, false },
		{ "visible", bench_visible, true },
		{ "read-after-write", bench_read_after_write, true },
		{ "fsync", bench_fsync, true },
		{ "udp", bench_udp, true },
	};
	struct bench_args args = { .threads = 1, .batch = 1, .size = 64, .seconds = 5 };
	static struct bench_result r;
	int ret;
	size_t i;

	raft_stdio_open();
	setvbuf(stderr, NULL, _IOLBF, BUFSIZ);
	ret = bench_options_read(argc, argv, &args);
	if (ret || args.gather)
		return overview(ret > 0 ? stdout : stderr);
	if (!strcmp(args.mode, "udp-server") && args.target)
		return bench_udp_server(&args);
	if (!strcmp(args.mode, "follow") && !args.target)
		return bench_follow(&args);
	for (i = 0; i < sizeof(modes) / sizeof(modes[0]); i++)
		if (!strcmp(args.mode, modes[i].mode))
			break;
	if (i == sizeof(modes) / sizeof(modes[0]) ||
	    !!args.target != modes[i].target)
		return overview(stderr);
	if (!strcmp(args.mode, "fsync"))
		args.size = 4096;
	ret = modes[i].run(&args, &r);
	if (r.hist.n || !ret)
		bench_report(&args, &r);
	return fflush(stdout) ? 1 : ret;
}
