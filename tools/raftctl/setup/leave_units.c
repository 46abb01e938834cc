// SPDX-License-Identifier: GPL-2.0
/*
 * leave_units.c - stops the services of a leaving node, and disables its units.
 */
#include "leave.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../backups/backups.h"
#include "../lead/lead.h"

enum unit { KEEPER, ETCD, BACKUP_TIMER, BACKUP, WAITER, NODE, UNITS };

struct unit_state {
	bool runs;	/* It is active, starting or stopping. */
	bool stopping;
	bool failed;
	bool enabled;
};

static const char *unit_name(const struct leave *l, enum unit u, char name[NAME_MAX])
{
	static const char *const prefixes[UNITS] = {
		"raft-lead", "raft-etcd", "raft-backup", "raft-backup", "raft-wait-leader", "raft",
	};

	snprintf(name, NAME_MAX, "%s@%s.%s", prefixes[u], l->name,
		 u == BACKUP_TIMER ? "timer" : "service");
	return name;
}

/* Returns false if the state is unknown.  Without systemd, no unit runs or is enabled. */
static bool unit_look(const char *unit, struct unit_state *state)
{
	const char *args[4] = { "show", unit, "--property=ActiveState,UnitFileState", NULL };
	char text[CTL_SYSTEMCTL_TEXT];

	*state = (struct unit_state){ };
	if (!ctl_systemd_runs())
		return true;
	if (!strstr(ctl_systemctl_output(args, text), "ActiveState=")) {
		ctl_warn("systemctl show %s failed, so that unit may still run", unit);
		return false;
	}
	state->stopping = strstr(text, "ActiveState=deactivating");
	state->failed = strstr(text, "ActiveState=failed");
	state->runs = !state->failed && !strstr(text, "ActiveState=inactive");
	state->enabled = strstr(text, "UnitFileState=enabled");
	return true;
}

/* If the node does not run because its unit is still starting, say so and return true. */
bool leave_starting_tell(const struct leave *l)
{
	if (l->fd >= 0 || !ctl_unit_is_starting(l->name, CTL_ADVICE_S))
		return false;
	ctl_warn("%s: node %u is starting.  Repeat the command once it runs, or after systemctl stop raft@%s",
		 l->name, l->conf.node, l->name);
	return true;
}

/* This marker tells a rerun that an interrupted leave has stopped @unit. */
static const char *marker_path(const char *unit, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, LEAD_RUN_DIR "/%s.stopped", unit);
	return path;
}

static int service_stop(const struct leave *l, enum unit u)
{
	char unit[NAME_MAX], marker[PATH_MAX];
	struct unit_state state;

	if (!unit_look(unit_name(l, u, unit), &state))
		return CTL_FAILED;
	if (!state.runs)
		return CTL_OK;
	mkdir(LEAD_RUN_DIR, 0755);
	marker_path(unit, marker);
	if (setup_file_write(marker, "", 0600) || !ctl_systemctl_unit(l->name, "stop", unit, NULL))
		return CTL_FAILED;
	printf("Stopped %s.\n", unit);
	return CTL_OK;
}

static int fence_check(const struct leave *l)
{
	if (l->fd >= 0 && raft_ioc_fence_token(l->fd))
		return ctl_fail(RAFT_OP_STOP, -EBUSY, l->name, NULL);
	return CTL_OK;
}

/*
 * A service may take long to stop with its unit, as after an interrupted leave.  That stop cannot
 * be taken back, and ctl_service_exclude() finds any process that survives it.
 */
static int stuck_check(const struct leave *l)
{
	struct unit_state state;
	char unit[NAME_MAX];

	if (!unit_look(unit_name(l, KEEPER, unit), &state))
		return CTL_FAILED;
	return state.stopping ? CTL_OK : ctl_service_stuck_check(l->name, l->conf.node);
}

int leave_services_stop(struct leave *l)
{
	return stuck_check(l) ?: service_stop(l, KEEPER) ?: fence_check(l) ?:
	       ctl_service_exclude(l->name, l->conf.node, &l->keeper_lock) ?: service_stop(l, ETCD);
}

/*
 * Restart the units that raftctl leave has stopped. Do not wait for them, because raftctl lead does
 * not report readiness while its previous service is stuck.
 */
void leave_services_restart(struct leave *l)
{
	char unit[NAME_MAX], marker[PATH_MAX];

	if (l->keeper_lock >= 0)
		close(l->keeper_lock);
	for (enum unit u = KEEPER; u <= ETCD; u++) {
		marker_path(unit_name(l, u, unit), marker);
		if (access(marker, F_OK) ||
		    !ctl_systemctl_unit(l->name, "start", unit, "--no-block"))
			continue;
		unlink(marker);
		printf("Restarting %s.\n", unit);
	}
}

/* Name the units that stay stopped.  If the removal never commits, nothing restarts them. */
void leave_services_warn(const struct leave *l)
{
	char unit[NAME_MAX], marker[PATH_MAX];

	for (enum unit u = KEEPER; u <= ETCD; u++)
		if (!access(marker_path(unit_name(l, u, unit), marker), F_OK))
			ctl_warn("%s: a unit stays stopped.  If the group recovers with this node as a member, and you keep it: systemctl start %s",
				 l->name, unit);
}

static bool unit_disable(const struct leave *l, const char *unit)
{
	struct unit_state state;

	if (!unit_look(unit, &state))
		return false;
	if (state.runs &&
	    (!ctl_systemctl_unit(l->name, "stop", unit, NULL) || !unit_look(unit, &state)))
		return false;
	if (state.failed && !ctl_systemctl_unit(l->name, "reset-failed", unit, NULL))
		return false;
	if (!state.enabled)
		return true;
	/* Print this first, because a repeated command cannot tell that the unit was enabled. */
	printf("Disabling a unit. To use it again: systemctl enable --now %s\n", unit);
	fflush(stdout);
	leave_files_note_unit(l, unit);
	return ctl_systemctl_unit(l->name, "disable", unit, NULL);
}

int leave_units_disable(const struct leave *l)
{
	char unit[NAME_MAX], marker[PATH_MAX];

	for (enum unit u = KEEPER; u < UNITS; u++) {
		unlink(marker_path(unit_name(l, u, unit), marker));
		if (!unit_disable(l, unit))
			return CTL_FAILED;
	}
	backups_report_forget(l->name);
	ctl_service_forget(l->name, l->conf.node);
	return CTL_OK;
}
