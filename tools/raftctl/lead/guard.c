// SPDX-License-Identifier: GPL-2.0
/*
 * guard.c - the process that ends the service if the keeper is frozen, starved or killed.
 *
 * A new guard starts before each claim.  It locks its memory and runs at real-time priority.  It
 * must never block on the log or a disk while the service runs.
 */
#include "node.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Best effort: if a step fails, the guard still works as an ordinary process. */
static void guard_harden(void)
{
	struct sched_param first = { .sched_priority = 1 };
	int fd;

	/* Detach from the terminal, and ignore the signals that end the keeper. */
	setsid();
	signal(SIGTERM, SIG_IGN);
	signal(SIGINT, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	signal(SIGQUIT, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGUSR1, SIG_IGN);
	signal(SIGUSR2, SIG_IGN);
	prctl(PR_SET_NAME, "raftctl-guard");
	mlockall(MCL_CURRENT | MCL_FUTURE);
	/* musl's sched_setscheduler() always fails. */
	syscall(SYS_sched_setscheduler, 0, SCHED_FIFO, &first);
	fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	if (fd >= 0 && write(fd, "-1000", 5) != 5)
		errno = 0;
	close(fd);
}

/*
 * Clean up after a dead keeper.  The guard holds the keeper's lock files during the cleanup, so
 * that no new keeper can start.
 */
static void guard_clean(struct lead_node *node)
{
	const struct lead_address *a;

	node->keeper = 0;
	lead_cgroup_kill(node);
	if (node->has_command)
		lead_kill_orphans(node);
	lead_end(node);
	close(node->lock);
	lead_for_each_address(node, a)
		close(a->lock);
	lead_release(node);
}

/* The guard's main loop, in a child of the keeper.  @keeper_fd is the keeper's pidfd. */
void lead_guard_run(struct lead_node node, int keeper_fd)
{
	struct pollfd p = { .fd = keeper_fd, .events = POLLIN };

	node.guard.pid = getpid();
	guard_harden();
	while (poll(&p, 1, lead_tick(&node)) <= 0) {
		lead_look(&node);
		lead_enforce(&node);
	}
	guard_clean(&node);
	_exit(0);
}
