// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * backup_folder.c - the names in a folder of backups, and its listing.
 */
#include "backup_folder.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DATE_FORMAT	"%Y-%m-%d_%H-%M-%SZ"
#define DATE_SHAPE	"0000-00-00_00-00-00Z"
#define NUMBER_DIGITS	4	/* at least */

const char *backup_name_format(const struct backup_name *name, char text[BACKUP_NAME_LEN])
{
	time_t seconds = name->date_ms / 1000;
	char date[40] = "";
	struct tm tm;

	if (gmtime_r(&seconds, &tm))
		strftime(date, sizeof(date), DATE_FORMAT, &tm);
	snprintf(text, BACKUP_NAME_LEN, "%0*u_%s.%s", NUMBER_DIGITS, name->number, date,
		 name->is_full ? "backup" : "commands");
	return text;
}

/* Parse the date at @text.  A week has 11,000 names, for which strptime() is too slow and lax. */
static bool date_parse(const char *text, uint64_t *date_ms)
{
	int numbers[6] = { }, *n = numbers;
	struct tm given, tm;
	time_t seconds;

	for (const char *shape = DATE_SHAPE; *shape; shape++, text++) {
		if (*shape == '0' && isdigit((unsigned char)*text))
			*n = *n * 10 + *text - '0';
		else if (*shape == *text)
			n++;
		else
			return false;
	}
	given = (struct tm){ .tm_year = numbers[0] - 1900, .tm_mon = numbers[1] - 1,
			     .tm_mday = numbers[2], .tm_hour = numbers[3], .tm_min = numbers[4],
			     .tm_sec = numbers[5] };
	tm = given;
	seconds = timegm(&tm);
	*date_ms = seconds * 1000ULL;
	/* timegm() carries the excess of a field, such as 30 February, into the next one. */
	return seconds >= 0 && tm.tm_mon == given.tm_mon && tm.tm_mday == given.tm_mday &&
	       tm.tm_min == given.tm_min && tm.tm_sec == given.tm_sec;
}

bool backup_name_parse(const char *text, struct backup_name *name)
{
	size_t digits = strspn(text, "0123456789");
	unsigned long number = strtoul(text, NULL, 10);
	const char *suffix;

	if (!number || number > BACKUP_FILES_MAX || digits < NUMBER_DIGITS ||
	    (digits > NUMBER_DIGITS && *text == '0') || text[digits] != '_' ||
	    !date_parse(text + digits + 1, &name->date_ms))
		return false;
	suffix = text + digits + 1 + strlen(DATE_SHAPE);
	name->number = number;
	name->is_full = !strcmp(suffix, ".backup");
	return name->is_full || !strcmp(suffix, ".commands");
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
	strcpy(files[list->n_files++].day, day);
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
	/* Only the histories need this order.  The files get their own. */
	n = scandir(path, &entries, NULL, *day ? NULL : alphasort);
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
	return strcmp(x->day, y->day) ?: (int)x->name.number - (int)y->name.number ?:
	       y->name.is_full - x->name.is_full;
}

static int add_sorted(struct backup_list *list, const char *day)
{
	int err = add_folder(list, day);

	if (list->n_files)
		qsort(list->files, list->n_files, sizeof(*list->files), compare_dates);
	return err;
}

int backup_list_read(struct backup_list *list, const char *folder)
{
	*list = (struct backup_list){ .folder = folder };
	return *folder ? add_sorted(list, "") : -ENOENT;
}

int backup_list_reread(struct backup_list *list, const char *day)
{
	size_t n = 0;

	for (size_t i = 0; i < list->n_files; i++)
		if (strcmp(list->files[i].day, day))
			list->files[n++] = list->files[i];
	list->n_files = n;
	return add_sorted(list, day);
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
