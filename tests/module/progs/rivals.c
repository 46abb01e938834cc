// SPDX-License-Identifier: GPL-2.0
/*
 * rivals.c - writers that compete for room, and how long each has to wait.
 *
 *	module-rivals LIMIT NODE:KIND:COUNT:BYTES...
 *
 * Each argument is a team of COUNT writers at a node, which write commands of BYTES in a loop:
 *
 *	write	blocking writes
 *	batch	blocking batches of 16 commands
 *	poll	non-blocking writes, with poll() after EAGAIN
 *	retry	non-blocking writes, with a short sleep after EAGAIN
 *	uring	COUNT writes in flight in one io_uring
 *
 * A wait is measured in the bytes that all writers commit meanwhile.  The program ends after three
 * times LIMIT, prints each team's longest wait, and fails if one is above LIMIT.
 */
#include <err.h>
#include <fcntl.h>
#include <liburing.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <linux/raft.h>

#define WRITERS_MAX	512
#define BATCH		16

struct team {
	const char *name;
	char kind[8];
	int node, count, bytes;
	long calls, longest;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char zeros[RAFT_COMMAND_MAX];
static atomic_long committed;
static long limit;

static bool is(const struct team *team, const char *kind)
{
	return !strcmp(team->kind, kind);
}

static bool goes_on(void)
{
	return committed < 3 * limit;
}

/* Account for a call that committed @bytes.  @since is the total committed when it began. */
static void count_call(struct team *team, long since, long bytes)
{
	pthread_mutex_lock(&lock);
	if (committed - since > team->longest)
		team->longest = committed - since;
	committed += bytes;
	team->calls++;
	pthread_mutex_unlock(&lock);
}

static int open_at(int node, int flags)
{
	char path[32];
	int ns, dev;

	snprintf(path, sizeof(path), "/run/netns/n%d", node);
	ns = open(path, O_RDONLY);
	if (setns(ns, CLONE_NEWNET))
		err(1, "%s", path);
	close(ns);
	dev = open("/dev/raft", O_WRONLY | flags);
	if (dev < 0)
		err(1, "/dev/raft");
	return dev;
}

static long write_batch(const struct team *team, int dev)
{
	struct raft_ioc_command commands[BATCH];
	struct raft_ioc_propose_batch batch = {
		.size = sizeof(batch),
		.commands = (uintptr_t)commands,
		.n_commands = BATCH,
		.command_size = sizeof(commands[0]),
	};

	for (int i = 0; i < BATCH; i++)
		commands[i] = (struct raft_ioc_command) { (uintptr_t)zeros, team->bytes };
	if (ioctl(dev, RAFT_IOC_PROPOSE_BATCH, &batch))
		err(1, "%s", team->name);
	return BATCH * team->bytes;
}

static long write_one(const struct team *team, int dev)
{
	struct pollfd file = { dev, POLLOUT };

	while (write(dev, zeros, team->bytes) < 0) {
		if (errno != EAGAIN || is(team, "write"))
			err(1, "%s", team->name);
		if (is(team, "retry"))
			usleep(10000);
		else if (poll(&file, 1, 60000) != 1)
			errx(1, "%s: never writable", team->name);
	}
	return team->bytes;
}

static void *run_calls(void *arg)
{
	struct team *team = arg;
	int dev = open_at(team->node, is(team, "poll") || is(team, "retry") ? O_NONBLOCK : 0);

	while (goes_on()) {
		long since = committed;

		count_call(team, since, (is(team, "batch") ? write_batch : write_one)(team, dev));
	}
	close(dev);
	return NULL;
}

static void *run_ring(void *arg)
{
	struct team *team = arg;
	int dev = open_at(team->node, 0), in_flight = 0;
	struct io_uring_cqe *cqe;
	struct io_uring ring;

	if (io_uring_queue_init(team->count, &ring, 0))
		errx(1, "no io_uring");
	while (goes_on() || in_flight) {
		for (; goes_on() && in_flight < team->count; in_flight++) {
			struct io_uring_sqe *sqe = io_uring_get_sqe(&ring);

			io_uring_prep_write(sqe, dev, zeros, team->bytes, -1);
			sqe->user_data = committed;
		}
		io_uring_submit(&ring);
		if (!in_flight || io_uring_wait_cqe(&ring, &cqe))
			continue;
		if (cqe->res < 0)
			errx(1, "%s: %s", team->name, strerror(-cqe->res));
		count_call(team, cqe->user_data, team->bytes);
		io_uring_cqe_seen(&ring, cqe);
		in_flight--;
	}
	io_uring_queue_exit(&ring);
	return NULL;
}

int main(int argc, char **argv)
{
	static pthread_t threads[WRITERS_MAX];
	struct team teams[argc], *team;
	bool starved = false;
	int n = 0;

	if (argc < 3)
		errx(2, "usage: see the top of rivals.c");
	limit = atol(argv[1]);
	for (team = teams + 2; team < teams + argc; team++) {
		*team = (struct team) { .name = argv[team - teams] };
		if (sscanf(team->name, "%d:%7[a-z]:%d:%d", &team->node, team->kind, &team->count,
			   &team->bytes) != 4 || n + team->count > WRITERS_MAX)
			errx(2, "bad team: %s", team->name);
		for (int i = is(team, "uring") ? 1 : team->count; i; i--)
			if (pthread_create(&threads[n++], NULL,
					   is(team, "uring") ? run_ring : run_calls, team))
				errx(1, "a thread cannot start");
	}
	while (n--)
		pthread_join(threads[n], NULL);
	for (team = teams + 2; team < teams + argc; team++) {
		printf("%s: %ld calls, longest wait %ld bytes\n", team->name, team->calls,
		       team->longest);
		starved |= !team->calls || team->longest > limit;
	}
	return starved;
}
