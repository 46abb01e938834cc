// SPDX-License-Identifier: GPL-2.0
/*
 * backup.c - the command line of raftctl backup.
 */
#include "schedule.h"

#include <fcntl.h>
#include <string.h>

#define TIMEOUT_MS	10000

struct backup_args {
	struct backup_job job;
	struct schedule schedule;
	int action;		/* the id of --enable, --disable or --saved, or 0 */
	bool has_job_option;
	bool has_saved_option;
};

static int option_parse(struct backup_args *a, int c)
{
	static const char *const saved[] = {
		['c'] = "copy", ['C'] = "copy-command", ['d'] = "days", ['e'] = "every" };

	a->has_job_option |= c == 'L' || c == 'f' || c == 't';
	switch (c) {
	case 'L':
		a->job.local = true;
		return CTL_OK;
	case 'f':
		a->job.force = true;
		return CTL_OK;
	case 't':
		return ctl_ms_parse("--timeout", optarg, &a->job.timeout_ms);
	case 'c':
	case 'C':
	case 'd':
	case 'e':
		a->has_saved_option = true;
		return saved_set(&a->schedule, saved[c], optarg);
	case 'E':
	case 'D':
	case 'S':
		if (a->action && a->action != c)
			return ctl_usage("backup: give only one of --enable, --disable, --saved");
		a->action = c;
		return CTL_OK;
	}
	return CTL_USAGE;
}

static int backup_once(struct backup_job *job, const char *group, const char *path)
{
	if (path[strlen(path) - 1] != '/')
		return file_backup(job, group, path);
	return ctl_attach(group, O_RDONLY | O_NONBLOCK, &job->device) ?:
	       append_backup(job, group, path);
}

static int backup_scheduled(struct schedule *s, const char *group, int action)
{
	if (!raft_name_valid(group))
		return ctl_usage("\"%s\" is not a valid group name", group);
	s->name = group;
	snprintf(s->folder, sizeof(s->folder), SCHEDULE_FOLDERS "/%s", group);
	if (action == 'D')
		return disable_schedule(group);
	return action == 'E' ? enable_schedule(s) : run_saved(s);
}

static int ctl_backup(int argc, char **argv)
{
	struct backup_args a = { .job.timeout_ms = TIMEOUT_MS };
	int c;

	while ((c = ctl_getopt(argc, argv)) != -1)
		if (option_parse(&a, c))
			return CTL_USAGE;
	if (a.has_saved_option && a.action != 'E')
		return ctl_usage("backup: --copy, --copy-command, --days, --every need --enable");
	if (!a.action) {
		if (argc - optind != 2 || !*argv[optind + 1])
			return ctl_usage("backup: expected NAME and FILE, or NAME and --enable");
		return backup_once(&a.job, argv[optind], argv[optind + 1]);
	}
	if (argc - optind != 1 || a.has_job_option)
		return ctl_usage("backup: expected NAME, no FILE, --timeout, --local or --force");
	return backup_scheduled(&a.schedule, argv[optind], a.action);
}

const struct ctl_command ctl_backup_command = {
	.name = "backup",
	.run = ctl_backup,
	.args = "NAME FILE|FOLDER/|-|--enable [OPTION...]",
	.help = "back up a running group, once or every minute",
	.options = (const struct ctl_option[]) {
		{ 't', "-t, --timeout", "TIME", "how long to wait for a quorum, default 10s" },
		{ 'L', "--local", NULL,
		  "without a quorum: copy this node's data, which may\n"
		  "lack the latest commands" },
		{ 'f', "--force", NULL, "even if this node's replica has drifted" },
		{ 'E', "--enable", NULL,
		  "take backups from now on, and save the next four\n"
		  "options; an omitted one keeps its saved value" },
		{ 'c', "--copy", "PLACE", "copy them to USER@HOST:[PATH], or a mounted share" },
		{ 'C', "--copy-command", "CMD", "run CMD in their folder after each backup" },
		{ 'd', "--days", "N", "keep N days, default 8" },
		{ 'e', "--every", "INTERVAL", "minute, hour or day; default minute" },
		{ 'D', "--disable", NULL, "take no more backups; the existing ones stay" },
		{ 'S', "--saved", NULL, "what the timer runs: back up if due, expire, copy" },
		{ }
	},
};
