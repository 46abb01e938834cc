// SPDX-License-Identifier: GPL-2.0
/*
 * backup_keep.c - keeps the file that a backup replaces, if it has data that the new one lacks.
 *
 * Such a file becomes FILE.kept-N.  But while all replicas have drifted, every good backup is
 * replaced in turn.  Only the newest of them is kept, as NAME.LKG.backup, for "last known good".
 * That name has the form of a weekday's file, so the copy to another machine takes it along.
 */
#include "log.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>

static const char has_later_entries[] = "a backup with later entries";

/*
 * Return why the file at @path may have data that the @new backup lacks, or NULL. Comparing group
 * ids is not enough, because a recreated group can have its old id. Such a group has another
 * @history (its creation date). Sets @info to the file's header, or to zeros if it is no backup.
 */
static const char *reason_to_keep(const char *path, const struct backup_info *new,
				  struct backup_info *info)
{
	struct backup_reader old = { .in = fopen(path, "re") };
	int err = old.in ? backup_read_header(&old) : -errno;

	backup_reader_close(&old);
	*info = old.info;
	if (err)
		return err == -ENOENT || err == -EMEDIUMTYPE ? NULL : "an unreadable backup";
	if (info->group_id != new->group_id || info->history != new->history)
		return "a backup of another group";
	return info->last > new->last ? has_later_entries : NULL;
}

/* The file at @path has the header @good.  Keep it, unless a later one has been kept already. */
static void plan_last_good(struct old_backup *old, const char *path, const struct backup_info *good)
{
	char real[PATH_MAX], folder[PATH_MAX];
	struct backup_info present;

	/* A rename needs the file system of the file itself, and not that of a symbolic link. */
	if (realpath(path, real) &&
	    snprintf(old->last_good, PATH_MAX, "%s/%s.LKG.backup", dirname(strcpy(folder, real)),
		     good->name) < PATH_MAX && strcmp(old->last_good, real))
		old->displaced = reason_to_keep(old->last_good, good, &present);
	else
		*old->last_good = '\0';
	if (old->displaced != has_later_entries)
		old->reason = "a backup from before the drift";
}

/* Decide what becomes of the file at @path, which the @new backup is about to replace. */
void old_backup_examine(struct old_backup *old, const char *path, const struct backup_info *new)
{
	struct backup_info info;

	*old = (struct old_backup){ .reason = reason_to_keep(path, new, &info) };
	if (!old->reason && info.last && new->flags & ~info.flags & BACKUP_DRIFTED)
		plan_last_good(old, path, &info);
}

static bool become_last_good(const struct old_backup *old, const char *kept)
{
	char aside[PATH_MAX];

	if (old->displaced) {
		if (output_keep(old->last_good, aside))
			return false;
		ctl_warn("%s was %s, which is now in %s", old->last_good, old->displaced, aside);
	}
	return !rename(kept, old->last_good);
}

/*
 * The former file at @path now has the name @kept.  Give it its final name, and say where it is.
 * After a failure or a crash it stays at @kept, so nothing is lost.
 */
void old_backup_settle(const struct old_backup *old, const char *path, const char *kept)
{
	if (*old->last_good && become_last_good(old, kept))
		kept = old->last_good;
	ctl_warn("%s was %s, which is now in %s", path, old->reason, kept);
}
