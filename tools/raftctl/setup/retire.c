// SPDX-License-Identifier: GPL-2.0
/*
 * retire.c - moves a stopped node's files aside, so that a recovered group can have their paths.
 *
 * The configuration is renamed first, to NAME.recovering. So the old node never starts without its
 * log, and a rerun can find the files after an interruption. In the end, each old file has the old
 * group's id as a suffix.
 *
 * A failure moves all files back. A rerun also begins by moving them back, unless the new group has
 * already run, because clients may have written to that group.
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

static int aside_path(const char *path, uint64_t group_id, char aside[PATH_MAX])
{
	if (snprintf(aside, PATH_MAX, "%s.old-%016jx", path, (uintmax_t)group_id) >= PATH_MAX)
		return setup_error(path, ENAMETOOLONG);
	return CTL_OK;
}

static int paths_find(struct retirement *t, const struct raft_conf *conf)
{
	int code = storage_find(conf, &t->files);

	for (int i = 0; !code && i < 3; i++) {
		if (device_is_at(t->files.path[i]))
			*t->files.path[i] = *t->aside.path[i] = '\0';
		else
			code = aside_path(t->files.path[i], conf->group_id, t->aside.path[i]);
	}
	return code ?: aside_path(t->conf, conf->group_id, t->conf_aside);
}

static int move_back(const struct retirement *t)
{
	for (int i = 0; i < 3; i++)
		if (exists(t->aside.path[i]) && setup_move(t->aside.path[i], t->files.path[i]))
			return CTL_FAILED;
	return setup_move(t->marker, t->conf);
}

static bool runs_alone(const char *name)
{
	struct ctl_snapshot snap;

	return ctl_group_runs(name) && !ctl_look(name, &snap) && snap.st.n_peers == 1;
}

/* An interrupted recovery has left NAME.recovering. Undo it, finish it, or decide to resume it. */
static int attempt_examine(struct retirement *t, const char *name)
{
	if (!exists(t->conf)) {
		t->resumed = !create_abandon(name);
		if (!t->resumed)
			ctl_warn("%s: putting back the files of an interrupted attempt", name);
		return t->resumed ? CTL_OK : move_back(t);
	}
	/*
	 * The new group exists. Resume only to print its join token again. If that group has since
	 * gained members or stopped, treat this command as a new recovery.
	 */
	t->resumed = exists(t->draft) && runs_alone(name);
	return t->resumed ? CTL_OK : setup_move(t->marker, t->conf_aside);
}

static int conf_load(struct retirement *t, struct raft_conf *conf, const char *name,
		     const char *file, uint32_t node)
{
	char *text;
	int ret = raft_conf_load_as(conf, name, file, node, &text, stderr);

	free(text);
	return ret || raft_conf_node(conf, stderr) ? CTL_USAGE : paths_find(t, conf);
}

/* Load the old configuration from @file, or from where an interrupted attempt has left it. */
int retire_load(struct retirement *t, struct raft_conf *conf, const char *file, uint32_t node)
{
	char name[RAFT_NAME_LEN];
	int code = CTL_OK;

	*t = (struct retirement){ };
	if (!raft_conf_name(file, name)) {
		setup_path(name, ".conf", t->conf);
		setup_path(name, ".recovering", t->marker);
		setup_path(name, ".creating", t->draft);
		t->in_place = !strcmp(file, t->conf) || ctl_place_is_own_conf(name, file);
	}
	if (!t->in_place)
		return raft_conf_load(conf, file, node, stderr) ? CTL_USAGE : CTL_OK;
	if (exists(t->marker))
		code = conf_load(t, conf, name, t->marker, node) ?: attempt_examine(t, name);
	return code || t->resumed ? code : conf_load(t, conf, name, file, node);
}

static int unused_check(const char *aside)
{
	if (!exists(aside))
		return CTL_OK;
	ctl_warn("%s is left from an earlier recovery: move it away", aside);
	return CTL_FAILED;
}

/* Check that the files can be moved.  Redirect the paths in @source if they have been moved. */
int retire_plan(const struct retirement *t, struct node_storage *source)
{
	if (!t->in_place)
		return CTL_OK;
	for (int i = 0; i < 3; i++) {
		if (!t->resumed && unused_check(t->aside.path[i]))
			return CTL_FAILED;
		if (exists(t->aside.path[i]) && !strcmp(source->path[i], t->files.path[i]))
			strcpy(source->path[i], t->aside.path[i]);
	}
	return unused_check(t->conf_aside);
}

int retire_begin(const struct retirement *t)
{
	int code;

	if (!t->in_place || t->resumed)
		return CTL_OK;
	/* Remove any NAME.creating file left by an interrupted create of the old group. */
	unlink(t->draft);
	code = setup_move(t->conf, t->marker);
	for (int i = 0; !code && i < 3; i++)
		if (exists(t->files.path[i]))
			code = setup_move(t->files.path[i], t->aside.path[i]);
	return code;
}

/*
 * Finish moving the old files, or move them back if creating the new group has failed. @code is the
 * exit code of that creation, and is returned.
 */
int retire_end(const struct retirement *t, int code)
{
	if (!t->in_place || !exists(t->marker))
		return code;
	if (exists(t->draft) || (code && move_back(t)))
		ctl_warn("the recovery is unfinished: repeat the command");
	else if (!code && !setup_move(t->marker, t->conf_aside))
		ctl_warn("the old configuration, log and snapshots now end in %s",
			 strrchr(t->conf_aside, '.'));
	return code;
}
