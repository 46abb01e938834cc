// SPDX-License-Identifier: GPL-2.0
/*
 * unit.c - enable, start or disable a group's systemd unit.
 */
#include "setup.h"

bool setup_unit(const char *verb, const char *name)
{
	return ctl_systemctl(verb, "raft", name);
}

/* The group is running.  Its unit must be active too, or a shutdown would not stop it cleanly. */
void setup_unit_finish(const char *name, bool enabled)
{
	if (enabled)
		ctl_unit_start(name);
	else
		printf("To start it after a reboot, run: raftctl up %s\n", name);
}

/*
 * Remind of the units that raftctl leave has disabled.  Nothing records which ones were enabled,
 * and enabling them unasked could start a service on data that nobody has checked.
 */
void setup_units_remind(const char *name)
{
	if (!ctl_systemd_runs())
		return;
	fflush(stdout);
	ctl_warn("%s: the units that raftctl leave disabled stay disabled.  Run systemctl enable --now for those that you use: raft-lead@%s, raft-etcd@%s, raft-backup@%s.timer",
		 name, name, name, name);
}
