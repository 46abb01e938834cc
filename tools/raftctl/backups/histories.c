// SPDX-License-Identifier: GPL-2.0
/*
 * histories.c - moves the backups of other histories into subfolders, where they never expire.
 *
 * A group that was restored or created anew has another history.  Its backups must neither count
 * as those of the old group, nor push them out.
 *
 * The files move one by one, because 0.13 has left days with two histories.  A subfolder's name
 * ends in ".part" until all have arrived, so that the next run can finish an interrupted move.
 */
#include "schedule.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PART	".part"

static int fail(const char *path, int error)
{
	ctl_warn("%s: %s", path, strerror(error));
	return CTL_FAILED;
}

static int own_history(const struct schedule *s, int device, struct backup_info *own)
{
	struct ctl_snapshot snap = { };
	int code = ctl_snapshot(device, s->name, &snap);

	*own = (struct backup_info){ .group_id = snap.st.group_id, .history = snap.st.history };
	return code;
}

/* A file of commands has the history of its full backup, so a few headers tell. */
static bool may_have_others(const struct backup_list *list, const struct backup_info *own)
{
	struct backup_info info;

	for (size_t i = 0; i < list->n_files; i++)
		if ((list->files[i].name.is_full || i == list->n_files - 1) &&
		    (backup_list_header(list, i, &info) || !backup_same_history(&info, own)))
			return true;
	return false;
}

static int move_file(const struct backup_list *list, size_t i, const struct backup_info *info)
{
	char history[BACKUP_HISTORY_LEN], from[PATH_MAX], to[PATH_MAX], *end = to;
	int err;

	end += sprintf(end, "%s/%s", list->folder, backup_history_format(info, history));
	if (!access(to, F_OK)) {
		ctl_warn("%s exists, but that history has new backups beside it.  Does another cluster use this folder?  Give each a folder of its own, or else rename that subfolder",
			 to);
		return CTL_FAILED;
	}
	end += sprintf(end, PART "/%s", list->files[i].day);
	err = raft_logfile_dir_make(to);
	strcpy(end, strrchr(backup_list_path(list, i, from), '/'));
	err = err ?: raft_logfile_dir_make(to) ?: (rename(from, to) ? -errno : 0);
	if (err)
		return fail(to, -err);
	/* This succeeds once the day is empty. */
	*strrchr(from, '/') = '\0';
	rmdir(from);
	return CTL_OK;
}

/* A full backup moves after its commands, so that may_have_others() notices an interrupted move. */
static int move_others(const struct backup_list *list, const struct backup_info *own)
{
	struct backup_info info;
	int code = CTL_OK;

	for (size_t i = list->n_files; !code && i--;) {
		if (backup_list_header(list, i, &info))
			damage_check(list, i);
		else if (!backup_same_history(&info, own))
			code = move_file(list, i, &info);
	}
	return code;
}

static int finish_subfolders(const struct schedule *s, struct backup_list *list)
{
	char from[PATH_MAX], to[PATH_MAX];
	bool renamed = false;

	for (size_t i = 0; i < list->n_histories; i++) {
		const char *suffix = strrchr(list->histories[i], '.');

		if (!suffix || strcmp(suffix, PART))
			continue;
		snprintf(from, sizeof(from), "%s/%s", s->folder, list->histories[i]);
		*strrchr(strcpy(to, from), '.') = '\0';
		if (rename(from, to))
			return fail(to, errno);
		ctl_warn("%s: the backups of another history are now in %s, where they never expire",
			 s->name, to);
		renamed = true;
	}
	return renamed ? folder_list(s, list) : CTL_OK;
}

/* Leave only the history of the group at @job->device in the folder, and update @list. */
int histories_separate(const struct schedule *s, struct backup_list *list, struct backup_job *job)
{
	struct backup_info own;
	int code = own_history(s, job->device, &own), err;
	uint64_t index;

	if (!code && may_have_others(list, &own)) {
		/* A node that has just got an empty log does not know its history yet. */
		err = ctl_barrier(job->device, 0, job->timeout_ms, &index);
		code = err ? ctl_fail(RAFT_OP_READ, err, s->name, NULL) :
		       own_history(s, job->device, &own) ?: move_others(list, &own) ?:
		       folder_list(s, list);
	}
	return code ?: finish_subfolders(s, list);
}
