// SPDX-License-Identifier: GPL-2.0
/*
 * retire.c - moves a stopped node's files aside, so that a recovered group can have their paths.
 *
 * The configuration goes first, to NAME.recovering.  So the old node never starts without its log,
 * and the next attempt finds the files of an interrupted one.  In the end, each file has the old
 * group's id as a suffix.  A failure moves them all back.
 */
#include "restore.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool exists(const char *path)
{
	struct stat st;

	return !lstat(path, &st);
}

static int move(const char *from, const char *to)
{
	int error = exists(to) ? EEXIST : rename(from, to) ? errno : -raft_logfile_dir_sync(to);

	if (error)
		ctl_warn("cannot rename %s to %s: %s", from, to, strerror(error));
	return error ? CTL_FAILED : CTL_OK;
}

static int aside_path(const char *path, uint64_t group_id, char aside[PATH_MAX])
{
	if (snprintf(aside, PATH_MAX, "%s.old-%016jx", path, (uintmax_t)group_id) >= PATH_MAX)
		return setup_error(path, ENAMETOOLONG);
	return CTL_OK;
}

/* Load the old configuration from @file, or from where an interrupted attempt has left it. */
int retire_load(struct retirement *t, struct raft_conf *conf, const char *file, uint32_t node)
{
	char name[RAFT_NAME_LEN];

	*t = (struct retirement){ };
	if (!raft_conf_name(file, name)) {
		setup_path(name, ".conf", t->conf);
		setup_path(name, ".recovering", t->marker);
		setup_path(name, ".creating", t->draft);
		t->in_place = !strcmp(file, t->conf) || ctl_place_is_own_conf(name, file);
	}
	if (t->in_place && exists(t->marker)) {
		char *text;
		int ret = raft_conf_load_as(conf, name, t->marker, node, &text, stderr);

		free(text);
		if (ret || aside_path(t->conf, conf->group_id, t->conf_aside))
			return CTL_USAGE;
		/* A stopped node with a configuration is recovered from its own, newer log. */
		t->resumed = !exists(t->conf) || (exists(t->draft) && ctl_group_runs(name));
		if (t->resumed)
			return CTL_OK;
		/* That attempt has created its group, and lacks only this step. */
		if (move(t->marker, t->conf_aside))
			return CTL_FAILED;
	}
	if (raft_conf_load(conf, file, node, stderr))
		return CTL_USAGE;
	return aside_path(t->conf, conf->group_id, t->conf_aside);
}

static int unused_check(const char *aside)
{
	if (!exists(aside))
		return CTL_OK;
	ctl_warn("%s is left from an earlier recovery: move it away", aside);
	return CTL_FAILED;
}

/* Find the files to move.  Redirect the paths in @source whose files have been moved already. */
int retire_plan(struct retirement *t, const struct raft_conf *conf, struct setup_storage *source)
{
	struct stat st;

	if (!t->in_place)
		return CTL_OK;
	if (setup_storage_find(conf, &t->files) || unused_check(t->conf_aside))
		return CTL_FAILED;
	for (int i = 0; i < 3; i++) {
		char *path = t->files.path[i], *aside = t->aside.path[i];

		if (!stat(path, &st) && !S_ISREG(st.st_mode))
			*path = '\0';
		else if (aside_path(path, conf->group_id, aside) ||
			 (!t->resumed && unused_check(aside)))
			return CTL_FAILED;
		if (exists(aside) && !strcmp(source->path[i], path))
			strcpy(source->path[i], aside);
	}
	return CTL_OK;
}

int retire_begin(const struct retirement *t)
{
	int code = CTL_OK;

	/* Once there is a draft, the paths belong to the new group. */
	if (!t->in_place || (t->resumed && exists(t->draft)))
		return CTL_OK;
	if (!t->resumed) {
		/* An interrupted create may have left the old group's draft. */
		unlink(t->draft);
		code = move(t->conf, t->marker);
	}
	for (int i = 0; !code && i < 3; i++)
		if (exists(t->files.path[i]))
			code = move(t->files.path[i], t->aside.path[i]);
	return code;
}

static int move_back(const struct retirement *t)
{
	for (int i = 0; i < 3; i++)
		if (exists(t->aside.path[i]) && move(t->aside.path[i], t->files.path[i]))
			return CTL_FAILED;
	return move(t->marker, t->conf);
}

/* @code tells whether the new group was created, and is returned. */
int retire_end(const struct retirement *t, int code)
{
	if (!t->in_place || !exists(t->marker))
		return code;
	if (exists(t->draft) || (code && move_back(t)))
		ctl_warn("the recovery is unfinished: repeat the command");
	else if (!code && !move(t->marker, t->conf_aside))
		ctl_warn("the old configuration, log and snapshots now end in %s",
			 strrchr(t->conf_aside, '.'));
	return code;
}
