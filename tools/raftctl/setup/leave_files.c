// SPDX-License-Identifier: GPL-2.0
/*
 * leave_files.c - moves each file of a leaving node into a private folder beside it.
 *
 * The configuration is moved first, to NAME.leaving. So the node never starts without its log, and
 * a rerun can find the other files. NAME.leaving is moved last. The folders are named after the
 * time in NAME.place, so that a rerun uses the same folders.
 */
#include "leave.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Larger than PATH_MAX, so that an overlong path fails in the kernel instead of being truncated. */
#define ASIDE_MAX	(2 * PATH_MAX)

static bool exists(const char *path)
{
	struct stat st;

	return !lstat(path, &st);
}

static char *aside_path(const struct leave *l, const char *path, char aside[ASIDE_MAX])
{
	const char *slash = strrchr(path, '/'), *base = slash ? slash + 1 : path;
	time_t when = l->place.left;
	struct tm utc = { };
	char date[32];

	gmtime_r(&when, &utc);
	strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", &utc);
	snprintf(aside, ASIDE_MAX, "%.*s%s.left-%s/%s", (int)(base - path), path, l->name, date,
		 base);
	return aside;
}

/* Record durably in NAME.place that the node has left. */
int leave_files_record(struct leave *l)
{
	char conf[PATH_MAX], aside[ASIDE_MAX];
	struct ctl_place last;

	/* Reread NAME.place, because a stop adds the commit index to it. */
	if (ctl_place_read_own(&l->conf, &last) && ctl_place_is_of(&last, &l->conf))
		l->place = last;
	l->place.left = l->place.left ?: max_t(u64, time(NULL), 1);
	while (exists(aside_path(l, setup_path(l->name, ".conf", conf), aside)))
		l->place.left++;
	ctl_place_store(l->name, &l->place);
	if (ctl_place_read_own(&l->conf, &last) && last.left == l->place.left)
		return CTL_OK;
	ctl_warn("%s: cannot record in %s.place that the node has left", l->name, l->name);
	return CTL_FAILED;
}

/*
 * Create the folder for @aside, and check that we own it. In a shared directory, another user may
 * have created a file of that name first.
 */
static int folder_make(const char *aside)
{
	int err = raft_logfile_dir_make(aside);
	char copy[ASIDE_MAX], *folder = dirname(strcpy(copy, aside));
	struct stat st;

	if (!err && (lstat(folder, &st) || !S_ISDIR(st.st_mode) || st.st_uid != geteuid()))
		err = -EEXIST;
	return err ? setup_error(folder, -err) : CTL_OK;
}

static int move_as(const struct leave *l, const char *from, const char *original)
{
	char aside[ASIDE_MAX];

	aside_path(l, original, aside);
	if (exists(from) && (folder_make(aside) || setup_move(from, aside)))
		return CTL_FAILED;
	if (exists(aside))
		printf("Moved %s to %s.\n", original, dirname(aside));
	return CTL_OK;
}

static int file_move(const struct leave *l, const char *path)
{
	if (!ctl_discard_is_shared(l->name, path))
		return move_as(l, path, path);
	printf("Kept %s, which another group uses.\n", path);
	return CTL_OK;
}

static int data_move(const struct leave *l, const char *path)
{
	char target[PATH_MAX];
	struct stat st;

	if (!stat(path, &st) && !S_ISREG(st.st_mode))
		return CTL_OK;
	/* Move a symlink after its target, so that a rerun can still follow it. */
	if (!lstat(path, &st) && S_ISLNK(st.st_mode) && realpath(path, target) &&
	    file_move(l, target))
		return CTL_FAILED;
	return file_move(l, path);
}

static void missing_tell(const struct leave *l, const char *path)
{
	char aside[ASIDE_MAX];

	if (access(path, F_OK) && !exists(aside_path(l, path, aside)))
		printf("Did not find %s.\n", path);
}

static int storage_move(const struct leave *l, const struct raft_conf *conf, const char *log)
{
	bool is_device = device_is_at(log);
	char snapshot[PATH_MAX];

	for (int i = 0; i < 2 && (!is_device || *conf->snapshots); i++) {
		if (raft_conf_snapshots(conf, conf->node, log, i, snapshot, sizeof(snapshot)))
			return setup_error(log, ENAMETOOLONG);
		missing_tell(l, snapshot);
		if (data_move(l, snapshot))
			return CTL_FAILED;
	}
	/* Advise erasing the device only if it has this node's log: device names can change. */
	if (is_device && ctl_identity_at(log, conf->group_id, conf->node))
		printf("The log stays on its device. To erase it: " DEVICE_ERASE "\n", log);
	else if (is_device)
		printf("Did not find this node's log on %s.\n", log);
	missing_tell(l, log);
	return data_move(l, log);
}

/*
 * Also move the log with which the node last ran. It differs from the configured log after raftctl
 * up --log, or after a change of the Log setting.
 */
static int last_log_move(const struct leave *l)
{
	if (ctl_is_same_file(l->place.log, l->storage.path[0]) ||
	    !ctl_identity_at(l->place.log, l->conf.group_id, l->conf.node))
		return CTL_OK;
	return storage_move(l, &l->conf, l->place.log);
}

/* An interrupted create or recovery has left a configuration, which may name another log. */
static int draft_move(const struct leave *l, const char *suffix)
{
	struct node_storage storage;
	struct raft_conf draft;
	char path[PATH_MAX];

	if (!exists(setup_path(l->name, suffix, path)))
		return CTL_OK;
	ctl_discard_load(&draft, l->name, path);
	if (!storage_find(&draft, &storage) && exists(storage.path[0]) &&
	    storage_move(l, &draft, storage.path[0]))
		return CTL_FAILED;
	return file_move(l, path);
}

/*
 * Save a copy of the NAME.place file with the moved files, without the mark that the node has left.
 * The operator can then revive the node by moving all files back.
 */
static void note_copy(const struct leave *l, const char *path)
{
	char text[CTL_PLACE_TEXT], aside[ASIDE_MAX];
	struct ctl_place before = l->place;

	before.left = 0;
	ctl_place_format(&before, text);
	if (exists(path) && !folder_make(aside_path(l, path, aside)))
		setup_file_write(aside, text, 0644);
}

/*
 * Leave an empty file beside the moved configuration, so that a new node is reminded of @unit. The
 * file is hidden, because it is not one to move back.
 */
void leave_files_note_unit(const struct leave *l, const char *unit)
{
	char path[PATH_MAX], aside[ASIDE_MAX];

	snprintf(path, sizeof(path), RAFT_CONF_DIR "/.%s.disabled", unit);
	if (!folder_make(aside_path(l, path, aside)))
		setup_file_write(aside, "", 0644);
}

static int others_move(const struct leave *l)
{
	char path[PATH_MAX];
	int code = last_log_move(l) ?: storage_move(l, &l->conf, l->storage.path[0]) ?:
		   draft_move(l, ".creating") ?: draft_move(l, ".recovering");

	if (code || (!ctl_overrides_path(&l->conf, path) && file_move(l, path)))
		return CTL_FAILED;
	if (!ctl_state_path(l->name, ".place", path))
		note_copy(l, path);
	note_copy(l, setup_path(l->name, ".place", path));
	if (*l->conf.keys && !raft_conf_keys(&l->conf, l->conf.node, path, sizeof(path)))
		missing_tell(l, path);
	return file_move(l, setup_path(l->name, ".key", path));
}

int leave_files_move(const struct leave *l)
{
	char marker[PATH_MAX], conf[PATH_MAX];

	setup_path(l->name, ".leaving", marker);
	/*
	 * Rename the configuration to NAME.leaving. First move away an older NAME.leaving, which
	 * exists if NAME.conf was deployed again after an interrupted leave.
	 */
	if (strcmp(l->path, marker) && (file_move(l, marker) || setup_move(l->path, marker)))
		return CTL_FAILED;
	if (ctl_group_runs(l->name)) {
		ctl_warn("%s: another program has started the node again", l->name);
		return CTL_FAILED;
	}
	return others_move(l) ?: move_as(l, marker, setup_path(l->name, ".conf", conf));
}
