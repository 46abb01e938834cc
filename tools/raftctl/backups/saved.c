// SPDX-License-Identifier: GPL-2.0
/*
 * saved.c - /etc/raft/NAME.backups, the saved options of the scheduled backups.
 *
 * A line is "OPTION = VALUE", as for a service.
 */
#include "schedule.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

unsigned int saved_interval_s(const struct schedule *s)
{
	if (!strcmp(s->every, "minute"))
		return 60;
	if (!strcmp(s->every, "hour"))
		return HOUR_S;
	return strcmp(s->every, "day") ? 0 : 24 * HOUR_S;
}

/* rsync takes a name with a slash before its colon for a local one. */
static bool is_place(const char *text)
{
	size_t host = strcspn(text, ":/");

	return !*text || *text == '/' || (host && *text != '-' && text[host] == ':');
}

int saved_set(struct schedule *s, const char *option, const char *value)
{
	if (strpbrk(value, "\r\n"))
		return ctl_usage("backup: cannot save a line break in --%s", option);
	if (!strcmp(option, "days"))
		return ctl_u64_parse("--days", value, 1, 9999, &s->days);
	if (!strcmp(option, "every")) {
		s->every = value;
		return saved_interval_s(s) ? CTL_OK :
		       ctl_usage("--every is \"%s\", expected minute, hour or day", value);
	}
	if (!strcmp(option, "copy")) {
		s->copy = value;
		return is_place(value) ? CTL_OK :
		       ctl_usage("--copy is \"%s\", expected USER@HOST:[PATH], or a full path",
				 value);
	}
	s->command = value;
	return strcmp(option, "copy-command") ? CTL_USAGE : CTL_OK;
}

static int line_parse(struct schedule *s, char *line)
{
	char option[16];
	int value = 0;

	line += strspn(line, " \t");
	if (!*line || *line == '#')
		return CTL_OK;
	ctl_saved_trim(line);
	if (sscanf(line, "%15[a-z-] = %n", option, &value) != 1 || !value)
		return CTL_USAGE;
	return saved_set(s, option, line + value);
}

static int read_failed(const char *name, const char *path, int error)
{
	if (error == -ENOENT)
		ctl_warn("%s: NO BACKUP IS TAKEN, because %s does not exist: run raftctl backup %s --enable",
			 name, path, name);
	else if (error == -EPERM)
		ctl_warn("%s: others than root can change it: check it, then chown root and chmod 600",
			 path);
	else if (error == -EINVAL)
		ctl_warn("%s: is empty, or not UTF-8 text: delete it, and run raftctl backup %s --enable with all options",
			 path, name);
	else
		ctl_warn("%s: %s", path, strerror(-error));
	return error == -EPERM || error == -EINVAL ? CTL_USAGE : CTL_FAILED;
}

/*
 * Give the options that @s lacks their saved values, or else their defaults.  Only @s->days may
 * stay 0, because no default may shorten the retention.
 */
int saved_load(struct schedule *s, bool is_required)
{
	struct schedule saved = { .every = "minute", .copy = "", .command = "" };
	char path[PATH_MAX], *text;
	int err;

	snprintf(path, sizeof(path), SCHEDULE_SAVED, s->name);
	err = ctl_saved_read(path, &text);
	if (err && (is_required || err != -ENOENT))
		return read_failed(s->name, path, err);
	for (unsigned int number = 1; text; number++)
		if (line_parse(&saved, ctl_saved_line(&text)))
			return ctl_usage("%s:%u: expected OPTION = VALUE: see raftctl help backup",
					 path, number);
	s->every = s->every ?: saved.every;
	s->days = s->days ?: saved.days;
	s->copy = s->copy ?: saved.copy;
	s->command = s->command ?: saved.command;
	if (is_required && !s->days)
		return ctl_usage("%s: has no line days = N: run raftctl backup %s --enable", path,
				 s->name);
	return CTL_OK;
}

int saved_store(const struct schedule *s)
{
	char path[PATH_MAX], *text;
	int err;

	if (asprintf(&text,
		     "# Written by raftctl backup --enable: see raftctl(8).\nevery = %s\ndays = %ju\ncopy = %s\ncopy-command = %s\n",
		     s->every, (uintmax_t)s->days, s->copy, s->command) < 0)
		return ctl_usage("out of memory");
	snprintf(path, sizeof(path), SCHEDULE_SAVED, s->name);
	err = raft_logfile_dir_make(path) ?: replace_file(path, text, 0600, 0);
	free(text);
	if (err)
		ctl_warn("%s: %s", path, strerror(-err));
	return err ? CTL_FAILED : CTL_OK;
}
