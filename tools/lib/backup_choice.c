// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * backup_choice.c - chooses the backup to restore from a folder, by a time or an index.
 *
 * Without a time, the dates choose only the history.  The indexes then choose the file, because a
 * clock may have been wrong.
 */
#include "backup_choice.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define DAY_MS	86400000ULL

/* @headers has one for each file of @list.  That of an unreadable file has the last index 0. */
struct choice {
	struct backup_list list;
	struct backup_info *headers;
	size_t chosen;
	backup_say_fn say;
};

/* A time needs its zone, because a wrong guess would restore another hour without a sign. */
bool backup_time_parse(const char *text, uint64_t *date_ms)
{
	struct tm tm = { };
	const char *rest = strptime(text, "%Y-%m-%d", &tm);
	time_t seconds;
	long offset;
	int day;

	rest = rest && (*rest == ' ' || *rest == 'T') ? strptime(rest + 1, "%H:%M", &tm) : NULL;
	if (rest && *rest == ':')
		rest = strptime(rest + 1, "%S", &tm);
	if (rest && *rest == '.')
		rest += 1 + strspn(rest + 1, "0123456789");
	if (!rest)
		return false;
	rest += *rest == ' ';
	rest = strptime(strcmp(rest, "UTC") ? rest : "Z", "%z", &tm);
	offset = tm.tm_gmtoff;
	day = tm.tm_mday;
	seconds = timegm(&tm) - offset;
	*date_ms = seconds * 1000ULL;
	/* timegm() turns 30 February into a day in March. */
	return rest && !*rest && day == tm.tm_mday && seconds > 0;
}

static bool is_of_chosen_history(const struct choice *c, size_t i)
{
	return c->headers[i].last && backup_same_history(&c->headers[i], &c->headers[c->chosen]);
}

/* Prefer the file with the most entries, or else the first one that reaches up to @index. */
static bool is_better(const struct backup_info *a, const struct backup_info *b, uint64_t index)
{
	if (index && b->last >= index - 1)
		return a->last >= index - 1 && a->last <= b->last;
	/* A restore would refuse a date in the future. */
	return a->last > b->last || (a->last == b->last && b->date_ms > time(NULL) * 1000ULL);
}

static bool choose(struct choice *c, struct backup_until until)
{
	size_t n = c->list.n_files;

	/* A file has no command that came after the second of its date. */
	while (until.date_ms && n && c->list.files[n - 1].name.date_ms >= until.date_ms)
		n--;
	if (!n)
		return false;
	c->chosen = n - 1;
	/* An unreadable file stays chosen, so that its reader reports the damage. */
	if (until.date_ms || !c->headers[c->chosen].last)
		return true;
	for (size_t i = c->chosen; i--;)
		if (is_of_chosen_history(c, i) &&
		    is_better(&c->headers[i], &c->headers[c->chosen], until.index))
			c->chosen = i;
	return true;
}

static bool has_later_file(const struct choice *c, size_t i)
{
	for (size_t k = i + 1; k < c->list.n_files; k++)
		if (c->headers[k].last && backup_same_history(&c->headers[k], &c->headers[i]))
			return true;
	return false;
}

/* 0.13 continued a folder after its group had been restored or created anew. */
static void tell_other_histories(const struct choice *c)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < c->list.n_files; i++)
		if (c->headers[i].last && !is_of_chosen_history(c, i) && !has_later_file(c, i))
			c->say("warning: the folder also has another history, which ends with %s",
			       backup_list_path(&c->list, i, path));
}

static void tell_disorder(const struct choice *c)
{
	char path[PATH_MAX];
	uint64_t previous = 0;

	for (size_t i = 0; i < c->list.n_files; i++) {
		if (!is_of_chosen_history(c, i))
			continue;
		if (c->headers[i].last < previous) {
			c->say("warning: %s has fewer entries than an older file",
			       backup_list_path(&c->list, i, path));
			c->say("was a clock wrong, or the group rolled back?  Then name a file");
			return;
		}
		previous = c->headers[i].last;
	}
}

static void tell_last_sound(const struct choice *c)
{
	char path[PATH_MAX];

	for (size_t i = c->chosen; i--;) {
		if (is_of_chosen_history(c, i) && !(c->headers[i].flags & BACKUP_DRIFTED)) {
			c->say("warning: it is DRIFTED.  The last unmarked one before it is %s",
			       backup_list_path(&c->list, i, path));
			return;
		}
	}
	c->say("warning: it is DRIFTED, and the folder has no unmarked one before it");
}

static void tell_doubts(const struct choice *c, struct backup_until until)
{
	const struct backup_info *chosen = &c->headers[c->chosen];

	if (!chosen->last) {
		c->say("that file is unreadable: to get an earlier one, give its time to --until");
		return;
	}
	if (until.date_ms > chosen->date_ms + DAY_MS)
		c->say("warning: that backup is more than a day older than the time of --until");
	if (chosen->flags & BACKUP_DRIFTED)
		tell_last_sound(c);
	tell_other_histories(c);
	tell_disorder(c);
}

static bool choose_in_list(struct choice *c, struct backup_until until, char path[PATH_MAX])
{
	const struct backup_list *list = &c->list;
	bool found;

	for (size_t i = 0; i < list->n_files; i++)
		if (backup_list_header(list, i, &c->headers[i]))
			c->headers[i].last = 0;
	found = choose(c, until);
	if (found) {
		c->say("using %s", backup_list_path(list, c->chosen, path));
		tell_doubts(c, until);
	} else if (list->n_files) {
		c->say("%s: has no backup from before that time: its first is %s", list->folder,
		       backup_list_path(list, 0, path));
	} else {
		c->say("%s: has no backups: name a group's folder, or a file", list->folder);
	}
	for (size_t i = 0; i < list->n_histories; i++)
		c->say("the subfolder %s has another history: to use that one, name the subfolder",
		       list->histories[i]);
	return found;
}

bool backup_choose(const char *given, struct backup_until until, backup_say_fn say,
		   char path[PATH_MAX])
{
	struct choice c = { .say = say };
	struct stat st;
	bool found;
	int err;

	if (!strcmp(given, "-") || stat(given, &st) || !S_ISDIR(st.st_mode)) {
		if (until.date_ms)
			say("%s: is no folder of backups, which --until TIME needs", given);
		snprintf(path, PATH_MAX, "%s", given);
		return !until.date_ms;
	}
	err = backup_list_read(&c.list, given);
	c.headers = calloc(c.list.n_files + 1, sizeof(*c.headers));
	if (err || !c.headers)
		say("%s: %s", given, strerror(-err ?: ENOMEM));
	found = !err && c.headers && choose_in_list(&c, until, path);
	free(c.headers);
	backup_list_free(&c.list);
	return found;
}
