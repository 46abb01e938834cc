// SPDX-License-Identifier: GPL-2.0
/*
 * unit.c - enable, start or disable a group's systemd unit.
 */
#include "setup.h"

#include <errno.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* The unit runs in systemd's network namespace, so it cannot manage a group in any other. */
static bool systemd_runs_here(void)
{
	struct stat own, init;

	if (access("/run/systemd/system", F_OK))
		return false;
	return stat("/proc/self/ns/net", &own) || stat("/proc/1/ns/net", &init) ||
	       own.st_ino == init.st_ino;
}

/* Run "systemctl @verb raft@NAME".  Returns false without systemd, or after a warning. */
bool setup_unit(const char *verb, const char *name)
{
	char unit[RAFT_NAME_LEN + sizeof("raft@.service")];
	char *argv[5] = { "systemctl", "--quiet", (char *)verb, unit, NULL };
	int status = -1;
	pid_t pid;

	if (!systemd_runs_here())
		return false;
	snprintf(unit, sizeof(unit), "raft@%s.service", name);
	if (!posix_spawnp(&pid, argv[0], NULL, NULL, argv, environ))
		while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
			;
	if (status)
		ctl_warn("%s: systemctl %s %s failed: run it again after fixing the cause", name,
			 verb, unit);
	return !status;
}

/* The group is running.  Its unit must be active too, or a shutdown would not stop it cleanly. */
void setup_unit_finish(const char *name, bool enabled)
{
	if (enabled)
		setup_unit("start", name);
	else
		printf("To start it after a reboot, run: raftctl up %s\n", name);
}
