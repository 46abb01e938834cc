// SPDX-License-Identifier: GPL-2.0
/*
 * right.c - for how long the service may run here, and the guard that ends it.
 *
 * The right of this node ends with its lease: until then a majority follows no other leader.
 * The next leader starts the service only after a wait that is longer than this lease and the
 * time to stop, lead_log_wait().  So all must be gone in @stop_ms after the lease:
 *
 *	a quarter	the keeper asks the command to end; at once if another node leads
 *	half		keeper and guard kill all its processes
 *	the rest	is for the kernel, to end them
 *	the end		with --fence the kernel restarts the machine if something is left
 *
 * The guard is a separate process, which starts before each claim.  It has its memory locked and
 * runs before ordinary processes, so that it works where the keeper is stopped, starved or
 * killed.  It must never wait for the log or for a disk while something runs.
 */
#include "keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define NAP_MS		10

/*
 * Sleep for @ms, or until a signal arrives or the role, term or leader changes.  Returns 0, or a
 * negative errno if the group has ended.
 */
int lead_sleep(struct lead *l, int ms)
{
	struct raft_ioc_wait result;
	int ret = raft_ioc_wait(l->fd, RAFT_WAIT_CHANGE, l->snap.st.events, ms, &result);

	if (!ret || ret == -ETIMEDOUT || ret == -EINTR)
		return 0;
	/* The next call would fail at once, too. */
	poll(NULL, 0, ms);
	return ret;
}

/* Is this node the only one that votes?  Then no other can be elected. */
static bool votes_alone(const struct ctl_snapshot *s)
{
	const struct raft_ioc_peer *p;

	for (p = s->peers; p < s->peers + s->st.n_peers; p++)
		if (!(p->flags & RAFT_PEER_SELF) &&
		    (!(p->flags & RAFT_MEMBER_LEARNER) || p->flags & RAFT_MEMBER_OLD))
			return false;
	return true;
}

/* Does this node lead with a lease?  The only voter needs none, and is given one in @snap. */
bool lead_has_lease(struct ctl_snapshot *snap)
{
	struct raft_ioc_status *st = &snap->st;

	if (st->role != RAFT_ROLE_LEADER)
		return false;
	if (votes_alone(snap))
		st->lease_left_ns = st->election_timeout_ms * RAFT_NS_PER_MS;
	return st->lease_left_ns;
}

/**
 * lead_look() - ask the kernel how things stand
 * @l: the service; its right is extended if there is a lease
 *
 * Return: whether this node leads and has a lease.
 */
bool lead_look(struct lead *l)
{
	uint64_t now = lead_clock(), until, most = l->right->lease_ms * RAFT_NS_PER_MS;
	struct raft_ioc_status *st = &l->snap.st;

	if (raft_ioc_status(l->fd, st, l->snap.peers)) {
		/* Out of memory.  Without an answer there is no lead. */
		st->role = RAFT_ROLE_FOLLOWER;
		st->leader = 0;
		poll(NULL, 0, NAP_MS);
	}
	if (!lead_has_lease(&l->snap))
		return false;
	/* Others were told how long a lease is when this node claimed the service. */
	until = now + (st->lease_left_ns < most ? st->lease_left_ns : most);
	if (st->term == l->right->term && until > l->right->until)
		l->right->until = until;
	return true;
}

/**
 * lead_enforce() - kill the service if its right ended too long ago
 * @l: the service
 */
void lead_enforce(struct lead *l)
{
	/* Read first: the keeper may make a new claim while the guard is here. */
	uint64_t fence = l->right->fence;
	/* The end of the last right whose processes are known to be gone. */
	static uint64_t cleared;
	uint64_t until = l->right->until;
	bool adding, gone;

	if (l->right->term && !lead_leased(l))
		lead_cgroup_kill_hook(l);
	if (!l->right->term ||
	    lead_clock() <= l->right->until + l->stop_ms / 2 * RAFT_NS_PER_MS)
		return;
	l->right->lost = true;
	adding = l->right->adding;
	lead_cgroup_kill(l);
	gone = lead_address_remove(l);
	if (cleared != until && lead_process_gather(l)) {
		lead_cgroup_kill(l);
		return;
	}
	cleared = until;
	if (gone && !adding && lead_cgroup_empty(l))
		lead_fence_disarm(l, fence);
}

/**
 * lead_kill_all() - kill all that runs in the control group, and wait until it is gone
 * @l: the service
 *
 * A process that hangs in the kernel cannot be killed.  That is told, for another node may start
 * the service meanwhile.
 */
void lead_kill_all(struct lead *l)
{
	uint64_t start = lead_clock();
	FILE *log;

	lead_cgroup_kill(l);
	while (lead_process_gather(l) || !lead_cgroup_empty(l)) {
		lead_cgroup_kill(l);
		/* A slow unmount must not cost this node the leadership. */
		lead_fit_report(l, 0);
		poll(NULL, 0, start ? NAP_MS : lead_tick(l));
		lead_process_reap(l);
		if (!start || lead_clock() < start + l->stop_ms / 2 * RAFT_NS_PER_MS)
			continue;
		start = 0;
		lead_tell(l, "two may run: %s has processes that cannot be killed", l->cgroup);
		log = fopen("/dev/kmsg", "we");
		if (!log)
			continue;
		fprintf(log, "<2>raftctl: %s: %s\n", l->name, l->told);
		fclose(log);
	}
	lead_cgroup_remove(l);
}

static void close_device(int *fd)
{
	if (*fd > 0)
		close(*fd);
	*fd = 0;
}

/**
 * lead_end() - end all that runs, and wait until it is gone
 * @l: the service
 */
void lead_end(struct lead *l)
{
	/* Without a command there is only the check, which must not delay the failover. */
	if (l->command) {
		lead_kill_all(l);
		lead_process_reap(l);
		l->check.group = 0;
	}
	if (lead_address_remove(l))
		lead_fence_disarm(l, l->right->fence);
	else
		l->right->line = 0;	/* no release: the next node must wait */
	l->right->term = 0;
	close_device(&l->gate_fd);
}

/* Failures are no reason to stop: the guard then works as well as any process does. */
static void guard_harden(void)
{
	struct sched_param first = { .sched_priority = 1 };
	int fd;

	/* No terminal reaches it, nor a signal that ends the keeper. */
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

static void guard_run(struct lead *l, int keeper)
{
	struct pollfd p = { .fd = keeper, .events = POLLIN };
	const struct lead_address *a;

	/* The gate and the fitness report must end with the keeper. */
	close_device(&l->gate_fd);
	close_device(&l->fit_fd);
	l->guard.pid = getpid();
	guard_harden();
	while (poll(&p, 1, lead_tick(l)) <= 0) {
		lead_look(l);
		lead_enforce(l);
	}
	/* The keeper is dead.  The next one waits for the lock. */
	l->keeper = 0;
	lead_cgroup_kill(l);
	lead_end(l);
	close(l->lock);
	lead_for_each_address(l, a)
		close(a->lock);
	lead_log_release(l);
	_exit(0);
}

/**
 * lead_guard() - reap children, and see that the guard runs
 * @l: the service
 *
 * Return: CTL_OK, or CTL_FAILED, which has been said.
 */
int lead_guard(struct lead *l)
{
	pid_t guard;
	int keeper;

	lead_process_reap(l);
	if (l->guard.pid)
		return CTL_OK;
	keeper = syscall(SYS_pidfd_open, getpid(), 0);
	guard = keeper < 0 ? -1 : fork();
	if (!guard)
		guard_run(l, keeper);
	close(keeper);
	if (guard > 0) {
		l->guard.pid = guard;
		return CTL_OK;
	}
	lead_tell(l, "cannot start a guard: %s", strerror(errno));
	return CTL_FAILED;
}

/**
 * lead_unguard() - end the guard: nothing runs any more
 * @l: the service
 */
void lead_unguard(struct lead *l)
{
	if (!l->guard.pid)
		return;
	kill(l->guard.pid, SIGKILL);
	waitpid(l->guard.pid, NULL, 0);
	l->guard.pid = 0;
}
