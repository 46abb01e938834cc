// SPDX-License-Identifier: GPL-2.0
/*
 * systemd.c - runs systemctl on the units of a group.
 */
#include "common.h"

#include <errno.h>
#include <glob.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* raft-lead@.service creates this file when an operator stops the keeper, but not its group. */
#define MAINTENANCE	"/run/raft/%s.maintenance"

/* The unit runs in systemd's network namespace, so it cannot manage a group in any other. */
bool ctl_systemd_runs(void)
{
	struct stat own, init;

	if (access("/run/systemd/system", F_OK))
		return false;
	return stat("/proc/self/ns/net", &own) || stat("/proc/1/ns/net", &init) ||
	       own.st_ino == init.st_ino;
}

/* @option may be NULL. */
static bool systemctl(const char *verb, const char *prefix, const char *name, const char *option)
{
	char unit[NAME_MAX];
	char *argv[6] = { "systemctl", "--quiet", (char *)verb, unit, (char *)option, NULL };
	int status = -1;
	pid_t pid;

	snprintf(unit, sizeof(unit), "%s@%s.service", prefix, name);
	if (!posix_spawnp(&pid, argv[0], NULL, NULL, argv, environ))
		while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
			;
	return !status;
}

/* Run "systemctl @verb PREFIX@NAME".  Returns false without systemd, or after a warning. */
bool ctl_systemctl(const char *verb, const char *prefix, const char *name)
{
	if (!ctl_systemd_runs())
		return false;
	if (systemctl(verb, prefix, name, NULL))
		return true;
	ctl_warn("%s: systemctl %s %s@%s.service failed: run it again after fixing the cause", name,
		 verb, prefix, name);
	return false;
}

/* Does systemd run here, and start the group at boot? */
bool ctl_unit_is_enabled(const char *name)
{
	char pattern[PATH_MAX];
	glob_t links;

	snprintf(pattern, sizeof(pattern), "/etc/systemd/system/*.wants/raft@%s.service", name);
	if (!ctl_systemd_runs() || glob(pattern, 0, NULL, &links))
		return false;
	globfree(&links);
	return true;
}

/*
 * Make the unit of a running node active, or a shutdown would not stop the node.  Each start also
 * starts the units that the group wants, such as its keeper, so an active unit is left alone.
 * This waits for the job, because a queued one could revive the node after raftctl down.
 */
void ctl_unit_start(const char *name)
{
	char marker[PATH_MAX];
	const char *option;

	if (!ctl_systemd_runs() || systemctl("is-active", "raft", name, NULL))
		return;
	snprintf(marker, sizeof(marker), MAINTENANCE, name);
	option = access(marker, F_OK) ? NULL : "--job-mode=ignore-requirements";
	if (!systemctl("start", "raft", name, option))
		ctl_warn("%s: the node runs, but systemctl start raft@%s.service failed: run it again after fixing the cause",
			 name, name);
}

/* The same for a start by hand.  In a service, the unit's job might be waiting for the caller. */
void ctl_unit_adopt(const char *name)
{
	if (!getenv("INVOCATION_ID") && ctl_unit_is_enabled(name))
		ctl_unit_start(name);
}
