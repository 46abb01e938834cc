// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * backup_folder.c - the names in a folder of backups, and its listing.
 */
#include "backup_folder.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DATE_FORMAT	"%Y-%m-%d_%H-%M-%SZ"

const char *backup_name_format(const struct backup_name *name, char text[BACKUP_NAME_LEN])
{
	time_t seconds = name->date_ms / 1000;
	char date[40] = "";
	struct tm tm;

	if (gmtime_r(&seconds, &tm))
		strftime(date, sizeof(date), DATE_FORMAT, &tm);
	snprintf(text, BACKUP_NAME_LEN, "%04u_%s.%s", name->number, date,
		 name->is_full ? "backup" : "commands");
	return text;
}

bool backup_name_parse(const char *text, struct backup_name *name)
{
	char *rest, again[BACKUP_NAME_LEN];
	unsigned long number = strtoul(text, &rest, 10);
	struct tm tm = { };

	rest = strptime(rest, "_" DATE_FORMAT, &tm);
	if (!rest || !number || number > BACKUP_FILES_MAX)
		return false;
	*name = (struct backup_name){ number, timegm(&tm) * 1000ULL, !strcmp(rest, ".backup") };
	return !strcmp(backup_name_format(name, again), text);
}

bool backup_name_fits(const struct backup_name *name, const struct backup_info *info)
{
	return name->date_ms == info->date_ms && name->is_full == !info->follows_ms;
}

const char *backup_history_format(const struct backup_info *info, char text[BACKUP_HISTORY_LEN])
{
	snprintf(text, BACKUP_HISTORY_LEN, "%s-0x%016jx-%ju", info->name, (uintmax_t)info->group_id,
		 (uintmax_t)info->history);
	return text;
}

static bool is_history(const char *name)
{
	return !fnmatch("*-0x[0-9a-f]*-[0-9]*", name, 0);
}

static bool is_day(const char *name)
{
	return !fnmatch(BACKUP_DAY_PATTERN, name, 0);
}

static int add_history(struct backup_list *list, const char *name)
{
	char **names = reallocarray(list->histories, list->n_histories + 1, sizeof(*names));

	if (!names)
		return -ENOMEM;
	list->histories = names;
	names[list->n_histories] = strdup(name);
	return names[list->n_histories++] ? 0 : -ENOMEM;
}

static int add_file(struct backup_list *list, const char *day, const struct backup_name *name)
{
	/* Rounding the room up saves copies. */
	size_t room = (list->n_files | 1023) + 1;
	struct backup_file *files = reallocarray(list->files, room, sizeof(*files));

	if (!files)
		return -ENOMEM;
	list->files = files;
	files[list->n_files].name = *name;
	snprintf(files[list->n_files++].day, BACKUP_DAY_LEN, "%.10s", day);
	return 0;
}

static int add_folder(struct backup_list *list, const char *day)
{
	struct backup_name name;
	struct dirent **entries;
	char path[PATH_MAX];
	int n, err = 0;

	/* Leave room for backup_list_path(). */
	if (snprintf(path, sizeof(path), "%s/%s", list->folder, day) >= PATH_MAX - BACKUP_NAME_LEN)
		return -ENAMETOOLONG;
	n = scandir(path, &entries, NULL, alphasort);
	/* A day may have expired meanwhile. */
	if (n < 0)
		return *day && (errno == ENOENT || errno == ENOTDIR) ? 0 : -errno;
	for (int i = 0; !err && i < n; i++) {
		const char *text = entries[i]->d_name;

		if (backup_name_parse(text, &name))
			err = add_file(list, day, &name);
		else if (!*day && is_day(text))
			err = add_folder(list, text);
		else if (!*day && is_history(text))
			err = add_history(list, text);
	}
	while (n--)
		free(entries[n]);
	free(entries);
	return err;
}

static int compare_dates(const void *a, const void *b)
{
	const struct backup_file *x = a, *y = b;

	if (x->name.date_ms != y->name.date_ms)
		return x->name.date_ms < y->name.date_ms ? -1 : 1;
	return strcmp(x->day, y->day) ?: (int)x->name.number - (int)y->name.number;
}

int backup_list_read(struct backup_list *list, const char *folder)
{
	int err;

	*list = (struct backup_list){ .folder = folder };
	err = *folder ? add_folder(list, "") : -ENOENT;
	if (list->n_files)
		qsort(list->files, list->n_files, sizeof(*list->files), compare_dates);
	return err;
}

void backup_list_free(struct backup_list *list)
{
	for (size_t i = 0; i < list->n_histories; i++)
		free(list->histories[i]);
	free(list->histories);
	free(list->files);
}

const char *backup_list_path(const struct backup_list *list, size_t i, char path[PATH_MAX])
{
	const struct backup_file *file = &list->files[i];
	bool has_slash = list->folder[strlen(list->folder) - 1] == '/';
	char text[BACKUP_NAME_LEN];

	snprintf(path, PATH_MAX, "%s%s%s%s%s", list->folder, has_slash ? "" : "/", file->day,
		 *file->day ? "/" : "", backup_name_format(&file->name, text));
	return path;
}

int backup_list_header(const struct backup_list *list, size_t i, struct backup_info *info)
{
	char path[PATH_MAX];
	struct backup_reader r = { .in = fopen(backup_list_path(list, i, path), "re") };
	int err = r.in ? backup_read_header(&r) : -errno;

	*info = r.info;
	backup_reader_close(&r);
	return err;
}
