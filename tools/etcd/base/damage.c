// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * damage.c - ending the daemon when its memory is damaged.
 *
 * The snapshot and the log are intact, so a restart is the cure.  The daemon never relaxes a check
 * by itself, because it cannot tell a wrong check from a bit that is stuck.
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <unistd.h>

#include "base.h"

/* Tells the daemon that it, or one of its children, has found damage. */
#define SIGNAL_DAMAGE	SIGRTMIN

bool damage_is_ignored;

static pid_t daemon_pid;
static void (*count_stop)(void);

/* Ends the daemon without another answer, unless the operator has chosen to ignore damage. */
void damage_found(const char *what)
{
	static bool has_warned;

	if (damage_is_ignored) {
		if (!has_warned)
			warnx("%s is damaged in memory, so answers and snapshots may be wrong",
			      what);
		has_warned = true;
		return;
	}
	warnx("%s is damaged in memory, so the daemon ends: test this machine's memory", what);
	if (daemon_pid)
		kill(daemon_pid, SIGNAL_DAMAGE);
	_exit(1);
}

/* The next child would get a copy of the same memory, and so would crash as well. */
static void report_child_crash(void)
{
	static const char text[] =
		"raft-etcd: a child process has crashed: test this machine's memory\n";

	if (write(STDERR_FILENO, text, sizeof(text) - 1) < 0)
		errno = 0;
	if (!damage_is_ignored)
		kill(daemon_pid, SIGNAL_DAMAGE);
}

/* Does the signal come from a fault of this process or its abort(), and not from kill(1)? */
static bool is_crash(const siginfo_t *info)
{
	return info->si_code > 0 || info->si_pid == getpid();
}

static void stop(int signo, siginfo_t *info, void *context)
{
	(void)context;
	if (getpid() == daemon_pid)
		count_stop();
	else if (is_crash(info))
		report_child_crash();
	if (signo != SIGNAL_DAMAGE)
		raise(signo);
	/* The first process of a container survives raise(). */
	_exit(1);
}

/*
 * Makes this process the daemon, which calls @count from a signal handler before it ends for
 * damage.  A crash counts too, because a flipped pointer often crashes before any check.
 */
void damage_catch(void (*count)(void))
{
	const int signals[] = { SIGNAL_DAMAGE, SIGSEGV, SIGBUS, SIGABRT };
	struct sigaction action = {
		.sa_sigaction = stop,
		.sa_flags = SA_SIGINFO | SA_RESETHAND | SA_NODEFER,
	};
	struct sigaction inherited;

	daemon_pid = getpid();
	count_stop = count;
	/* A second child may find the same damage while the stop is being counted. */
	sigemptyset(&action.sa_mask);
	sigaddset(&action.sa_mask, SIGNAL_DAMAGE);
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
		/* Keep the handler of a sanitizer, which explains the crash. */
		if (!sigaction(signals[i], NULL, &inherited) && !(inherited.sa_flags & SA_SIGINFO))
			sigaction(signals[i], &action, NULL);
	}
}
