// SPDX-License-Identifier: GPL-2.0
/*
 * expire.c - deletes the old days in a group's folder, which has only the group's own history.
 *
 * Only days with a full backup count, so an outage deletes nothing.  Days in the future do not
 * count, because a wrong clock has left them.
 */
#include "schedule.h"

#include <errno.h>
#include <ftw.h>
#include <glob.h>
#include <string.h>

static bool counts(const struct backup_file *file, const char *today)
{
	return file->name.is_full && strcmp(file->day, today) <= 0;
}

/* Return the oldest of the newest @days days, or "" if there are fewer. */
const char *expire_oldest_day(const struct backup_list *list, uint64_t days, const char *today)
{
	const char *oldest = NULL;

	for (size_t i = list->n_files; days && i--;) {
		const struct backup_file *file = &list->files[i];

		if (counts(file, today) && (!oldest || strcmp(file->day, oldest) < 0)) {
			oldest = file->day;
			days--;
		}
	}
	return days ? "" : oldest;
}

/* Return the position of the last full backup that is not marked DRIFTED, or -1. */
static ssize_t last_sound(const struct backup_list *list, const char *today)
{
	struct backup_info info;

	for (size_t i = list->n_files; i--;)
		if (counts(&list->files[i], today) && !backup_list_header(list, i, &info) &&
		    !(info.flags & BACKUP_DRIFTED))
			return i;
	return -1;
}

static bool has_expired(const char *path, const struct expiry *expiry)
{
	const char *day = strrchr(path, '/') + 1;

	return strcmp(day, expiry->oldest) < 0 && strcmp(day, expiry->sound);
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	(void)st, (void)type, (void)ftw;
	return remove(path);
}

static int remove_day(const char *path)
{
	if (!nftw(path, remove_one, 4, FTW_DEPTH | FTW_PHYS))
		return CTL_OK;
	ctl_warn("%s: cannot delete this expired day: %s", path, strerror(errno));
	return CTL_FAILED;
}

/* Delete the expired days, update @list, and tell in @expiry which days the copy may delete. */
int expire_days(const struct schedule *s, struct backup_list *list, const char *today,
		struct expiry *expiry)
{
	ssize_t sound = last_sound(list, today);
	char pattern[PATH_MAX];
	bool any = false;
	glob_t days = { };
	int code = CTL_OK;

	strcpy(expiry->oldest, expire_oldest_day(list, s->days, today));
	strcpy(expiry->sound, sound < 0 ? "" : list->files[sound].day);
	snprintf(pattern, sizeof(pattern), "%s/" BACKUP_DAY_PATTERN, s->folder);
	glob(pattern, 0, NULL, &days);
	for (size_t i = 0; i < days.gl_pathc; i++)
		any |= has_expired(days.gl_pathv[i], expiry);
	/* Never give up a day for a backup that is not whole. */
	if (any && sound >= 0 && !damage_check(list, sound))
		*expiry = (struct expiry){ };
	for (size_t i = 0; !code && i < days.gl_pathc; i++)
		if (has_expired(days.gl_pathv[i], expiry))
			code = remove_day(days.gl_pathv[i]);
	globfree(&days);
	return code ?: (any ? folder_list(s, list) : CTL_OK);
}
