// SPDX-License-Identifier: GPL-2.0
/*
 * enable.c - raftctl backup --enable and --disable: the saved options, and the timer.
 */
#include "schedule.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

static const char *unit_name(const char *name, const char *type, char unit[NAME_MAX])
{
	snprintf(unit, NAME_MAX, "raft-backup@%s.%s", name, type);
	return unit;
}

static bool unit(const char *name, const char *verb, const char *type, const char *option)
{
	char text[NAME_MAX];

	return !ctl_systemd_runs() ||
	       ctl_systemctl_unit(name, verb, unit_name(name, type, text), option);
}

static int check_node(const char *name)
{
	struct ctl_snapshot snap;
	int code = ctl_look(name, &snap);

	if (code || !(snap.st.member_flags & RAFT_MEMBER_WITNESS))
		return code;
	ctl_warn("%s: this node is a witness, without commands: use another node", name);
	return CTL_FAILED;
}

static bool sets_variable(const char *properties, const char *assignment)
{
	for (const char *at = properties; (at = strstr(at, assignment)); at++)
		if (at > properties && strchr("= \"", at[-1]))
			return true;
	return false;
}

/* A drop-in for 0.13 would name a place that gets no backups, or copy stale files with success. */
static int check_drop_ins(const char *name)
{
	char service[NAME_MAX], text[CTL_SYSTEMCTL_TEXT];
	const char *show[4] = { "show", unit_name(name, "service", service),
				"--property=Environment,ExecStartPost" };

	if (!ctl_systemd_runs())
		return CTL_OK;
	ctl_systemctl_output(show, text);
	if (!sets_variable(text, "DIRECTORY=") && !sets_variable(text, "DAYS=") &&
	    !strstr(text, "ExecStartPost={"))
		return CTL_OK;
	ctl_warn("%s: a drop-in sets DIRECTORY, DAYS or ExecStartPost, which no longer work: see systemctl cat %s, and follow \"Backups that 0.13 has set up\" in the release notes",
		 name, service);
	return CTL_FAILED;
}

/* Choose the default for --days, unless that would delete days which the folder has kept so far. */
static int default_days(struct schedule *s)
{
	struct backup_list list = { };
	int code = folder_list(s, &list);

	s->days = SCHEDULE_DAYS;
	if (!code && *expire_oldest_day(&list, s->days + 1, "9999-12-31")) {
		ctl_warn("%s has more than %d days: say with --days how many to keep", s->folder,
			 SCHEDULE_DAYS);
		code = CTL_FAILED;
	}
	backup_list_free(&list);
	return code;
}

static void describe(const struct schedule *s)
{
	printf("Saved " SCHEDULE_SAVED ": a backup every %s, for %ju days, in %s.\n", s->name,
	       s->every, (uintmax_t)s->days, s->folder);
	if (*s->copy)
		printf("Each is copied to %s\n", s->copy);
	if (*s->command)
		printf("After each, this runs: %s\n", s->command);
	if (!*s->copy && !*s->command)
		puts("They stay on this machine only.  --copy sends them to another one.");
	if (!ctl_systemd_runs())
		printf("No systemd runs here.  Run this every minute: raftctl backup %s --saved\n",
		       s->name);
	fflush(stdout);
}

int enable_schedule(struct schedule *s)
{
	bool is_new_key = false;
	int code = check_node(s->name) ?: check_drop_ins(s->name) ?: folder_lock(s->name) ?:
		   saved_load(s, false) ?: folder_prepare(s) ?:
		   (s->days ? CTL_OK : default_days(s)) ?: copy_check(s) ?:
		   copy_make_key(s, &is_new_key) ?: saved_store(s);

	if (code)
		return code;
	ctl_changed();
	describe(s);
	if (!unit(s->name, "enable", "timer", "--now"))
		return CTL_UNKNOWN;
	/* No other machine can know a new key yet. */
	code = run_schedule(s, RUN_FIRST | (is_new_key ? RUN_NO_COPY : 0));
	if (!copy_time(s) || is_new_key)
		copy_invite(s);
	if (code)
		ctl_warn("%s: the options are saved, and each minute's run tries again", s->name);
	return code ? CTL_UNKNOWN : CTL_OK;
}

int disable_schedule(const char *name)
{
	char path[PATH_MAX], service[NAME_MAX], text[CTL_SYSTEMCTL_TEXT];
	const char *reset[3] = { "reset-failed", unit_name(name, "service", service) };
	bool was_saved;

	if (!unit(name, "disable", "timer", "--now") || !unit(name, "stop", "service", NULL) ||
	    folder_lock(name))
		return CTL_FAILED;
	if (ctl_systemd_runs())
		ctl_systemctl_output(reset, text);
	report_retire(name);
	snprintf(path, sizeof(path), SCHEDULE_SAVED, name);
	was_saved = !unlink(path);
	if (!was_saved && errno != ENOENT) {
		ctl_warn("%s: %s", path, strerror(errno));
		return CTL_FAILED;
	}
	ctl_changed();
	printf("%s %s.\n", was_saved ? "Deleted" : "There is no", path);
	printf("This machine takes no more backups of %s.  The existing ones stay.\n", name);
	return CTL_OK;
}
