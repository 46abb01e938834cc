// SPDX-License-Identifier: GPL-2.0
/*
 * stress.c - many processes make random calls on /dev/raft, and fork, exec, close and are killed.
 *
 *	module-stress GROUP SEED
 *
 * The seed decides the calls of each process, but not how they interleave.  The first time that a
 * call has a result, a line such as "write ENOSPC" is printed.  SIGTERM kills all workers.  The
 * program succeeds once they are gone, unless one has crashed or has got a wrong result.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "stress.h"

#define WORKERS		12
#define CALLS_MAX	400
#define KILL_PERIOD_US	100000
#define SEEN_SLOTS	(1 << 16)

const char *group;
int files[STRESS_FILES];

static __thread unsigned int seed;
static volatile sig_atomic_t stopping;
static int epoll_set;
static char *buffer;	/* followed by an inaccessible page */

static struct {
	atomic_ulong calls;
	atomic_bool seen[SEEN_SLOTS];
} *shared;

uint32_t below(uint32_t limit)
{
	return rand_r(&seed) % limit;
}

bool one_in(uint32_t n)
{
	return !below(n);
}

void *some_buffer(void)
{
	return one_in(20) ? buffer + STRESS_BUFFER - below(100) : buffer;
}

uint32_t some_length(void)
{
	return one_in(200) ? RAFT_COMMAND_MAX + below(2) : below(1 << (1 + below(16)));
}

/* Record the @result of a call, which is -1 with errno for a failure, and return it. */
long note(const char *call, long result)
{
	const char *name = result < 0 ? strerrorname_np(errno) : "ok";
	uint32_t hash = result < 0 ? errno : 0;

	/* No disk fails here, and the kernel's internal codes must not reach a program. */
	if (!name || !strcmp(name, "EIO"))
		err(1, "%s", call);
	for (const char *c = call; *c; c++)
		hash = hash * 257 + *c;
	shared->calls++;
	/* Print first: a kill after the mark would hide this result for good. */
	if (!shared->seen[hash % SEEN_SLOTS] && dprintf(STDOUT_FILENO, "%s %s\n", call, name) > 0)
		shared->seen[hash % SEEN_SLOTS] = true;
	return result;
}

static int open_device(void)
{
	struct raft_ioc_name name = { sizeof(name), one_in(4) ? RAFT_ATTACH_SESSIONS : 0 };
	int fd = open("/dev/raft", (one_in(10) ? O_RDONLY : O_RDWR) | (one_in(3) ? 0 : O_NONBLOCK) |
				   (one_in(2) ? O_CLOEXEC : 0));

	if (fd < 0)
		err(1, "/dev/raft");
	snprintf(name.name, sizeof(name.name), "%s", group);
	if (!one_in(20))
		note("attach", ioctl(fd, RAFT_IOC_ATTACH, &name));
	return fd;
}

/* Replace the file with dup2(), so that other threads never see the descriptor closed or reused. */
static void call_reopen(int fd)
{
	int next = open_device();

	dup2(next, fd);
	close(next);
}

static void call_write(int fd)
{
	uint32_t len = some_length();
	long written = note("write", write(fd, some_buffer(), len));

	if (written >= 0 && written != len)
		errx(1, "a write of %u bytes has returned %ld", len, written);
}

static void call_read(int fd)
{
	char records[8192] __attribute__((aligned(8)));
	long len, at = 0;
	uint64_t last = 0;

	if (one_in(3)) {
		note("read", read(fd, some_buffer(), below(STRESS_BUFFER)));
		return;
	}
	len = note("read", read(fd, records, below(sizeof(records))));
	while (at < len) {
		const struct raft_record *r = (void *)(records + at);

		at += (r->size + r->len + 7) & ~7;
		if (r->index <= last || at > len)
			errx(1, "record %llu is cut off or out of order", r->index);
		last = r->index;
	}
}

static void call_seek(int fd)
{
	note("lseek", lseek(fd, one_in(2) ? 0 : (off_t)below(1 << below(20)) - 1, below(6)));
}

static void call_poll(int fd)
{
	struct epoll_event event = { below(8) | (one_in(2) ? EPOLLET : 0) };
	struct pollfd file = { fd, below(8) };

	note("poll", poll(&file, 1, below(3)));
	note("epoll_ctl", epoll_ctl(epoll_set, 1 + below(3), fd, &event));
	note("epoll_wait", epoll_wait(epoll_set, &event, 1, below(3)));
}

static void *make_calls(void *thread_seed)
{
	static void (*const calls[])(int fd) = {
		call_write, call_write, call_read, call_seek, call_poll, call_reopen,
		call_ioctl, call_ioctl, call_ioctl, call_ioctl, call_ioctl, call_uring, call_uring,
	};

	seed = (uintptr_t)thread_seed;
	for (int n = below(CALLS_MAX); n; n--)
		calls[below(sizeof(calls) / sizeof(*calls))](files[below(STRESS_FILES)]);
	if (one_in(4))
		execl("/bin/true", "true", NULL);
	if (one_in(4))
		_exit(0);
	return NULL;
}

static void *next_seed(void)
{
	return (void *)(uintptr_t)rand_r(&seed);
}

/* A child shares the files and the writes in flight, and can outlive its parent. */
static void work(void)
{
	pthread_t thread;

	epoll_set = epoll_create1(0);
	for (int i = 0; i < STRESS_FILES; i++)
		files[i] = open_device();
	call_uring(files[0]);
	if (one_in(3) && !fork())
		seed++;
	/* Signals end the blocking reads and waits. */
	ualarm(50000, 50000);
	for (int n = below(3); n; n--)
		pthread_create(&thread, NULL, make_calls, next_seed());
	make_calls(next_seed());
	_exit(0);
}

static pid_t start_worker(void)
{
	unsigned int worker_seed = rand_r(&seed);
	pid_t pid = fork();

	if (pid < 0)
		err(1, "fork");
	setpgid(pid, pid);
	if (!pid) {
		seed = worker_seed;
		/* The test's script and this supervisor must still get CPU time. */
		setpriority(PRIO_PROCESS, 0, 15);
		work();
	}
	return pid;
}

/*
 * A worker's ualarm() timer survives execve(), but its signal handler does not. So death by SIGALRM
 * is normal, as is death by the supervisor's SIGKILL.
 */
static void reap(int flags)
{
	int status;

	while (waitpid(-1, &status, flags) > 0)
		if (status && WTERMSIG(status) != SIGKILL && WTERMSIG(status) != SIGALRM)
			errx(1, "a worker has ended with status %#x", status);
}

static void on_signal(int number)
{
	stopping |= number == SIGTERM;
}

int main(int argc, char **argv)
{
	struct sigaction action = { .sa_handler = on_signal };
	int rw = PROT_READ | PROT_WRITE, started = 0;
	pid_t workers[WORKERS];

	if (argc != 3)
		errx(2, "usage: module-stress GROUP SEED");
	group = argv[1];
	seed = atoi(argv[2]);
	shared = mmap(NULL, sizeof(*shared), rw, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	buffer = mmap(NULL, 2 * STRESS_BUFFER, PROT_NONE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED || mprotect(buffer, STRESS_BUFFER, rw) ||
	    prctl(PR_SET_CHILD_SUBREAPER, 1))
		err(1, "setup");
	sigaction(SIGALRM, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	while (started < WORKERS)
		workers[started++] = start_worker();
	for (; !stopping; started++) {
		pid_t *victim = &workers[below(WORKERS)];
		unsigned long enough = shared->calls + 200;

		/* On a slow kernel, workers must still live long enough to make calls. */
		for (int i = 0; i < 5 && (!i || shared->calls < enough); i++)
			usleep(KILL_PERIOD_US);
		kill(-*victim, SIGKILL);
		*victim = start_worker();
		reap(WNOHANG);
	}
	for (int i = 0; i < WORKERS; i++)
		kill(-workers[i], SIGKILL);
	reap(0);
	printf("%lu calls by %d workers\n", (unsigned long)shared->calls, started);
	return 0;
}
