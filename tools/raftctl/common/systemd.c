// SPDX-License-Identifier: GPL-2.0
/*
 * systemd.c - runs systemctl on the units of a group.
 */
#include "common.h"

#include <errno.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* The unit runs in systemd's network namespace, so it cannot manage a group in any other. */
bool ctl_systemd_runs(void)
{
	struct stat own, init;

	if (access("/run/systemd/system", F_OK))
		return false;
	return stat("/proc/self/ns/net", &own) || stat("/proc/1/ns/net", &init) ||
	       own.st_ino == init.st_ino;
}

/* Run "systemctl @verb PREFIX@NAME".  Returns false without systemd, or after a warning. */
bool ctl_systemctl(const char *verb, const char *prefix, const char *name)
{
	char unit[NAME_MAX];
	char *argv[5] = { "systemctl", "--quiet", (char *)verb, unit, NULL };
	int status = -1;
	pid_t pid;

	if (!ctl_systemd_runs())
		return false;
	snprintf(unit, sizeof(unit), "%s@%s.service", prefix, name);
	if (!posix_spawnp(&pid, argv[0], NULL, NULL, argv, environ))
		while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
			;
	if (status)
		ctl_warn("%s: systemctl %s %s failed: run it again after fixing the cause", name,
			 verb, unit);
	return !status;
}
