// SPDX-License-Identifier: GPL-2.0
/*
 * crowd.c - many threads that wait in /dev/raft.
 *
 *	module-crowd wait THREADS INDEX	until INDEX is applied: by read(), poll(), epoll and ioctl
 *	module-crowd edges SETS COUNT	for COUNT edges in each of many epoll sets of one file
 *	module-crowd write THREADS BYTES	one command each: crowd-1 and so on, with padding
 *	module-crowd batch THREADS BYTES	a batch of four commands each
 *	module-crowd mixed THREADS COUNT	COUNT batches each, of 512, 8, 8 and 8 bytes
 *	module-crowd result THREADS BYTES	one command each, and its result
 *
 * Each thread starts after the previous one has fallen asleep.  Then the program says "ready" on
 * stderr.  It succeeds when all calls have succeeded, and prints how often the threads slept.
 */
#include <err.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>
#include <linux/raft.h>

#define THREADS_MAX	4096

static int (*call)(int number);
static char dots[RAFT_COMMAND_MAX];
static atomic_long sleeps;
static long amount;
static int dev;

static int wait_for_edges(int fd, int count)
{
	struct epoll_event event = { EPOLLIN | EPOLLET };
	int set = epoll_create1(0);

	if (epoll_ctl(set, EPOLL_CTL_ADD, fd, &event))
		return -1;
	while (count--)
		if (epoll_wait(set, &event, 1, -1) != 1 || event.events != EPOLLIN)
			return -1;
	return 0;
}

static int call_edges(int number __attribute__((unused)))
{
	return wait_for_edges(dev, amount);
}

static int call_wait(int number)
{
	struct raft_ioc_wait wait = { sizeof(wait), RAFT_WAIT_APPLIED, amount, UINT32_MAX };
	struct pollfd file = { open("/dev/raft", O_RDONLY), POLLIN };
	char record[1024];

	if (lseek(file.fd, amount, SEEK_SET) < 0)
		return -1;
	switch (number % 5) {
	case 0:
		return read(file.fd, record, sizeof(record));
	case 1:
		return poll(&file, 1, -1) == 1 && file.revents == POLLIN ? 0 : -1;
	case 2:
		return wait_for_edges(file.fd, 1);
	case 3:
		wait.what = RAFT_WAIT_SERIAL;
		break;
	}
	return ioctl(file.fd, RAFT_IOC_WAIT, &wait);
}

static int call_write(int number)
{
	char name[32];
	int len = snprintf(name, sizeof(name), "crowd-%d", number);
	struct iovec parts[] = { { name, len }, { dots, amount - len } };

	return writev(dev, parts, 2);
}

static int propose_four(uint32_t first_len, uint32_t other_len)
{
	struct raft_ioc_command first = { .data = (uintptr_t)dots, .len = first_len };
	struct raft_ioc_command other = { .data = (uintptr_t)dots, .len = other_len };
	struct raft_ioc_command commands[] = { first, other, other, other };
	struct raft_ioc_propose_batch batch = {
		.size = sizeof(batch),
		.commands = (uintptr_t)commands,
		.n_commands = 4,
		.command_size = sizeof(first),
	};

	return ioctl(dev, RAFT_IOC_PROPOSE_BATCH, &batch);
}

static int call_batch(int number __attribute__((unused)))
{
	return propose_four(amount, amount);
}

static int call_mixed(int number __attribute__((unused)))
{
	for (long i = 0; i < amount; i++)
		if (propose_four(512, 8))
			return -1;
	return 0;
}

static int call_result(int number __attribute__((unused)))
{
	struct raft_ioc_propose p = { sizeof(p), RAFT_PROPOSE_RESULT, (uintptr_t)dots, amount };

	return ioctl(dev, RAFT_IOC_PROPOSE, &p);
}

static void *run(void *number)
{
	struct rusage before, after;

	getrusage(RUSAGE_THREAD, &before);
	if (call((intptr_t)number) < 0)
		err(1, "thread %td", (intptr_t)number);
	getrusage(RUSAGE_THREAD, &after);
	sleeps += after.ru_nvcsw - before.ru_nvcsw;
	return NULL;
}

/* On one CPU, a SCHED_FIFO thread that yields runs again only when the others are asleep. */
static void run_in_turns(void)
{
	struct sched_param param = { 1 };
	cpu_set_t first = {};

	CPU_SET(0, &first);
	if (sched_setaffinity(0, sizeof(first), &first) ||
	    sched_setscheduler(0, SCHED_FIFO, &param))
		err(1, "scheduler");
}

int main(int argc, char **argv)
{
	struct rlimit files = { 3 * THREADS_MAX, 3 * THREADS_MAX };
	int count = argc == 4 ? atoi(argv[2]) : 0;
	static pthread_t threads[THREADS_MAX];
	pthread_attr_t small;

	if (count < 1 || count > THREADS_MAX)
		errx(2, "usage: see the top of crowd.c");
	call = !strcmp(argv[1], "wait") ? call_wait : !strcmp(argv[1], "edges") ? call_edges :
	       !strcmp(argv[1], "write") ? call_write : !strcmp(argv[1], "mixed") ? call_mixed :
	       !strcmp(argv[1], "batch") ? call_batch : call_result;
	amount = atol(argv[3]);
	memset(dots, '.', sizeof(dots));
	dev = open("/dev/raft", O_RDWR);
	if (lseek(dev, 0, SEEK_END) < 0 || setrlimit(RLIMIT_NOFILE, &files))
		err(1, "/dev/raft");
	/* Grow the descriptor table now, or a thread would sleep while it grows. */
	close(dup2(dev, files.rlim_cur - 1));
	run_in_turns();
	pthread_attr_init(&small);
	pthread_attr_setstacksize(&small, 128 * 1024);
	for (intptr_t i = 0; i < count; i++) {
		if (pthread_create(&threads[i], &small, run, (void *)(i + 1)))
			errx(1, "thread %td cannot start", i + 1);
		sched_yield();
	}
	fputs("ready\n", stderr);
	while (count--)
		pthread_join(threads[count], NULL);
	printf("%ld\n", (long)sleeps);
	return 0;
}
