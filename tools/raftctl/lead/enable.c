// SPDX-License-Identifier: GPL-2.0
/*
 * enable.c - --enable and --disable: the saved options and the unit raft-lead@NAME.
 *
 * The unit is stopped before the file with the saved options changes.  So the unit cleans up with
 * the options that it ran with, and repeating an interrupted command finishes the job.
 */
#include "keeper.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../disk/disk.h"

static int unit(const char *verb, const char *name)
{
	return !ctl_systemd_runs() || ctl_systemctl(verb, "raft-lead", name) ? CTL_OK : CTL_FAILED;
}

/* Write the file, or delete it if @text is NULL. */
static int store(const char *name, const char *text)
{
	const char *path = lead_saved_path(name);
	int err;

	if (text)
		err = raft_logfile_dir_make(path) ?: replace_file(path, text, 0600, 0);
	else
		err = unlink(path) && errno != ENOENT ? -errno : 0;
	if (err)
		ctl_warn("%s: %s", path, strerror(-err));
	return err ? CTL_FAILED : CTL_OK;
}

/* Stop the unit, and check that no other keeper runs, which would make the unit fail. */
static int stop_keeper(struct lead *l)
{
	if (!ctl_systemd_runs())
		return CTL_OK;
	if (unit("stop", l->node.name) || lead_cgroup_lock(&l->node))
		return CTL_FAILED;
	lead_record_forget_failures(&l->node.snap.st);
	close(l->node.lock);
	return CTL_OK;
}

static int start_unit(const char *name)
{
	return unit("enable", name) ?: unit("start", name);
}

/*
 * Switch to the options @text.  @saved are those in the file, and @running those of the keeper.
 * Each may be NULL.  After a failure, go back to options that have worked.
 */
static int switch_options(struct lead *l, const char *saved, const char *running, const char *text)
{
	const char *old = running ?: saved;

	if (saved && running && !strcmp(saved, text) && !strcmp(running, text))
		return start_unit(l->node.name);
	if (!stop_keeper(l) && !store(l->node.name, text)) {
		if (!start_unit(l->node.name))
			return CTL_OK;
		ctl_warn("%s: undoing the change; for the cause, see journalctl -u raft-lead@%s",
			 l->node.name, l->node.name);
		unit("stop", l->node.name);
		store(l->node.name, old);
		if (!old)
			unit("disable", l->node.name);
	}
	if (old)
		unit("start", l->node.name);
	return CTL_FAILED;
}

int lead_enable(struct lead *l, const struct lead_options *opt)
{
	char *saved = NULL, *running = NULL, *text = NULL;
	int code = lead_validate_service(l, opt) ?: lead_validate_paths(l) ?:
		   lead_log_open(l, opt->group) ?:
		   ctl_snapshot(l->log.fd, opt->group, &l->node.snap);

	if (code)
		return code;
	strcpy(l->node.name, l->node.snap.st.name);
	l->record.traits = lead_traits_of(l);
	code = lead_validate_group(l) ?: lead_saved_format(l, opt, &text);
	if (!code) {
		lead_pgrep_warn_unit(l);
		lead_conflict_warn(l);
		ctl_saved_read(lead_saved_path(l->node.name), &saved);
		ctl_saved_read(lead_running_path(l->node.name), &running);
		/*
		 * Survive a hangup: the operator may be logged in through the floating address,
		 * which goes away when the service stops.
		 */
		signal(SIGHUP, SIG_IGN);
		code = switch_options(l, saved, running, text);
	}
	free(saved);
	free(running);
	free(text);
	if (code)
		return code;
	ctl_changed();
	lead_traits_compare(l);
	printf("Saved the service in %s.\n", lead_saved_path(l->node.name));
	if (ctl_systemd_runs())
		printf("raft-lead@%s is enabled and running.\n", l->node.name);
	else
		printf("No systemd runs here. Start or restart: raftctl lead %s --saved\n",
		       l->node.name);
	return CTL_OK;
}

int lead_disable(const char *name)
{
	bool saved = !access(lead_saved_path(name), F_OK);

	if (unit("stop", name) || unit("disable", name) || store(name, NULL))
		return CTL_FAILED;
	/* A leftover record would make the metrics report the service as down. */
	lead_record_delete_unused(name);
	ctl_changed();
	printf("%s %s.\n", saved ? "Deleted" : "There is no", lead_saved_path(name));
	if (saved && !ctl_systemd_runs())
		puts("No systemd runs here. If raftctl lead is still running, stop it.");
	return CTL_OK;
}
