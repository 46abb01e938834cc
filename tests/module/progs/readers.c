// SPDX-License-Identifier: GPL-2.0
/*
 * readers.c - keeps an owner thread busy with lease reads.
 *
 *	module-readers GROUP THREADS OWNER_PID SECONDS
 *
 * Prints the number of reads, the owner's CPU time in ms, and its longest CPU time without a sleep.
 */
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>
#include <linux/raft.h>

#define STACK_BYTES	(128 * 1024)

static pthread_barrier_t start;
static atomic_long reads;
static int dev;

static void *reader(void *unused __attribute__((unused)))
{
	pthread_barrier_wait(&start);
	for (;;) {
		struct raft_ioc_read r = { .size = sizeof(r), .flags = RAFT_READ_LEASE };

		reads += !ioctl(dev, RAFT_IOC_READ, &r);
	}
	return NULL;
}

static long proc_value(const char *pid, const char *file, const char *key)
{
	char text[8192] = "", path[64];
	int fd;

	snprintf(path, sizeof(path), "/proc/%s/%s", pid, file);
	fd = open(path, O_RDONLY);
	if (read(fd, text, sizeof(text) - 1) < 0 || !strstr(text, key))
		err(1, "%s", path);
	close(fd);
	return atol(strstr(text, key) + strlen(key));
}

static void watch(const char *pid, int seconds)
{
	long first = proc_value(pid, "schedstat", ""), ran = first;
	long sleeps = -1, since = 0, longest = 0;

	for (int i = 0; i < 5 * seconds; i++) {
		long now;

		usleep(200000);
		ran = proc_value(pid, "schedstat", "");
		now = proc_value(pid, "status", "\nvoluntary_ctxt_switches:");
		if (now != sleeps)
			since = proc_value(pid, "schedstat", "");
		sleeps = now;
		longest = MAX(longest, ran - since);
	}
	printf("%ld %ld %ld\n", (long)reads, (ran - first) / 1000000, longest / 1000000);
}

int main(int argc, char **argv)
{
	struct raft_ioc_name attach = { .size = sizeof(attach) };
	int count = argc == 5 ? atoi(argv[2]) : 0;
	pthread_attr_t attr;
	pthread_t thread;
	char *stacks;

	if (count < 1)
		errx(2, "usage: see the top of readers.c");
	snprintf(attach.name, sizeof(attach.name), "%s", argv[1]);
	dev = open("/dev/raft", O_RDONLY);
	/* One mapping for all stacks, because mapping memory is slow on many emulated CPUs. */
	stacks = calloc(count, STACK_BYTES);
	if (!stacks || ioctl(dev, RAFT_IOC_ATTACH, &attach))
		err(1, "%s", argv[1]);
	pthread_attr_init(&attr);
	pthread_barrier_init(&start, NULL, count + 1);
	for (int i = 0; i < count; i++) {
		pthread_attr_setstack(&attr, stacks + i * STACK_BYTES, STACK_BYTES);
		if (pthread_create(&thread, &attr, reader, NULL))
			errx(1, "thread %d cannot start", i + 1);
	}
	if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param) { 1 }))
		err(1, "scheduler");
	pthread_barrier_wait(&start);
	watch(argv[3], atoi(argv[4]));
	return 0;
}
