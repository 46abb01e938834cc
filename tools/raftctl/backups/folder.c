// SPDX-License-Identifier: GPL-2.0
/*
 * folder.c - the group's folder of scheduled backups: its lock, its storage, and its listing.
 */
#include "schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOCK_WAIT_S	50

/* Exclude other runs until this process ends.  The lock is in /run, where it cannot hang. */
int folder_lock(const char *name)
{
	char path[PATH_MAX];
	int fd;

	if (!mkdir("/run/raft", 0755))
		chmod("/run/raft", 0755);
	snprintf(path, sizeof(path), "/run/raft/%s.backup-lock", name);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0) {
		ctl_warn("%s: %s", path, strerror(errno));
		return CTL_FAILED;
	}
	for (int waited_s = 0; flock(fd, LOCK_EX | LOCK_NB); waited_s++) {
		if (waited_s == LOCK_WAIT_S) {
			ctl_warn("%s: another backup or its copy still runs: wait for it, or run systemctl stop raft-backup@%s",
				 name, name);
			return CTL_FAILED;
		}
		sleep(1);
	}
	return CTL_OK;
}

/*
 * Make the folder @path, unless it is a symbolic link.  A link's target is never made, because it
 * would lie on the machine's own disk while its storage is not mounted.
 */
static int make_or_mount(const char *name, const char *path, mode_t mode)
{
	char target[PATH_MAX] = "", full[2 * PATH_MAX];
	struct stat st;

	if (readlink(path, target, sizeof(target) - 1) < 0) {
		if (!mkdir(path, mode) ? !raft_logfile_dir_sync(path) : errno == EEXIST)
			return CTL_OK;
		ctl_warn("%s: %s", path, strerror(errno));
		return CTL_FAILED;
	}
	snprintf(full, sizeof(full), "%.*s%s",
		 *target == '/' ? 0 : (int)(strrchr(path, '/') + 1 - path), path, target);
	if (mounts_start(name, full))
		return CTL_FAILED;
	if (!stat(path, &st))
		return CTL_OK;
	ctl_warn("%s: leads to %s: %s.  Mount its storage, and make that folder there", path, full,
		 strerror(errno));
	return CTL_FAILED;
}

int folder_prepare(const struct schedule *s)
{
	return make_or_mount(s->name, "/var/backups", 0755) ?:
	       make_or_mount(s->name, SCHEDULE_FOLDERS, 0700) ?:
	       make_or_mount(s->name, s->folder, 0700);
}

static int list_failed(const struct schedule *s, int error)
{
	ctl_warn("%s: %s", s->folder, strerror(-error));
	return CTL_FAILED;
}

/* Replace @list, which may be all zeros, with the backups in the folder's days. */
int folder_list(const struct schedule *s, struct backup_list *list)
{
	size_t n = 0;
	int err;

	backup_list_free(list);
	err = backup_list_read(list, s->folder);
	/* Files beside the days are the operator's own. */
	for (size_t i = 0; !err && i < list->n_files; i++)
		if (*list->files[i].day)
			list->files[n++] = list->files[i];
	list->n_files = n;
	return err ? list_failed(s, err) : CTL_OK;
}

/* Update @list after only @day has changed. */
int folder_list_day(const struct schedule *s, struct backup_list *list, const char *day)
{
	int err = backup_list_reread(list, day);

	return err ? list_failed(s, err) : CTL_OK;
}
