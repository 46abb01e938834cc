/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup_folder.h - the names in a folder of backups, and its listing.
 *
 * A group's folder has a folder for each day, and a subfolder for each earlier history:
 *
 *   2027-01-08/0001_2027-01-08_00-00-00Z.backup
 *   2027-01-08/0002_2027-01-08_00-01-00Z.commands
 *   demo-0x5f0c3b9e00000001-1799366400000/2027-01-07/...
 */
#ifndef _RAFT_BACKUP_FOLDER_H
#define _RAFT_BACKUP_FOLDER_H

#include <limits.h>

#include "backup_format.h"

#define BACKUP_DAY_PATTERN	"[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]"
#define BACKUP_DAY_LEN		11
#define BACKUP_HISTORY_LEN	(RAFT_NAME_LEN + 48)
#define BACKUP_NAME_LEN		64
#define BACKUP_FILES_MAX	999999999

/* The numbers give the order of the files.  The dates are those in their headers. */
struct backup_name {
	unsigned int number;
	uint64_t date_ms;
	bool is_full;
};

/* Returns false unless @text is exactly what backup_name_format() would write. */
bool backup_name_parse(const char *text, struct backup_name *name);
const char *backup_name_format(const struct backup_name *name, char text[BACKUP_NAME_LEN]);
/* Could the backup with the header @info have been given this name? */
bool backup_name_fits(const struct backup_name *name, const struct backup_info *info);

static inline bool backup_same_history(const struct backup_info *a, const struct backup_info *b)
{
	return a->group_id == b->group_id && a->history == b->history;
}

/* Name the subfolder for the group and history of @info. */
const char *backup_history_format(const struct backup_info *info, char text[BACKUP_HISTORY_LEN]);

/* @day is "" for a file that is directly in the listed folder. */
struct backup_file {
	struct backup_name name;
	char day[BACKUP_DAY_LEN];
};

/**
 * struct backup_list - the backups in a folder and in its days
 * @folder: the path that was listed.  It is not copied
 * @files: oldest first, by the dates in their names, and then by their numbers.  Until a run of
 *	0.14 has moved them, they may be of several histories
 * @n_files: their count
 * @histories: the sorted names of the subfolders of other histories.  Their files are not listed
 * @n_histories: their count
 */
struct backup_list {
	const char *folder;
	struct backup_file *files;
	size_t n_files;
	char **histories;
	size_t n_histories;
};

/*
 * List the @folder of a group or of one day.  This opens no backup.  Returns 0 or a negative errno,
 * which is -ENOTDIR for a file.  Call backup_list_free() after an error, too.
 */
int backup_list_read(struct backup_list *list, const char *folder);
/* Update the files of one @day, such as "2027-01-08".  Returns 0 or a negative errno. */
int backup_list_reread(struct backup_list *list, const char *day);
void backup_list_free(struct backup_list *list);
/* Return the path of @list->files[@i]. */
const char *backup_list_path(const struct backup_list *list, size_t i, char path[PATH_MAX]);
/* Read the header of that file.  Returns 0 or an error of backup_read_header(). */
int backup_list_header(const struct backup_list *list, size_t i, struct backup_info *info);

#endif /* _RAFT_BACKUP_FOLDER_H */
