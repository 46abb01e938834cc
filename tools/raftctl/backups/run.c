// SPDX-License-Identifier: GPL-2.0
/*
 * run.c - one scheduled run: takes a backup if one is due, expires old days, and copies.
 *
 * The timer starts a run every minute, whatever the interval, so a failed step is soon repeated.
 */
#include "schedule.h"

#include <fcntl.h>
#include <unistd.h>

#include "backup_chain.h"

/* After a boot, the other nodes may still be starting. */
#define TIMEOUT_MS	50000

/**
 * struct run - the state of a run
 * @s: its options
 * @now: when it began
 * @today: that day in UTC
 * @list: the backups in the folder
 * @failed: the first step that has failed, or NULL
 * @code: that step's exit code
 */
struct run {
	const struct schedule *s;
	time_t now;
	char today[BACKUP_DAY_LEN];
	struct backup_list list;
	const char *failed;
	int code;
};

/* Note the exit @code of a step.  Returns true if the step has succeeded. */
static bool step(struct run *r, const char *name, int code)
{
	if (code && !r->failed) {
		r->failed = name;
		r->code = code;
	}
	return !code;
}

static bool chain_is_whole(const struct backup_list *list, size_t i)
{
	char path[PATH_MAX];
	struct backup_chain chain = { .all.in = fopen(backup_list_path(list, i, path), "re") };
	bool whole = chain.all.in && !backup_chain_read_header(&chain, path) &&
		     !backup_chain_read_body(&chain);

	backup_chain_free(&chain);
	return whole;
}

/* An hour or a day needs a backup unless it has one, which is verified once an hour. */
static bool is_due(const struct run *r)
{
	uint64_t interval_s = saved_interval_s(r->s);

	for (size_t i = r->list.n_files; interval_s > 60 && i--;)
		if (r->list.files[i].name.date_ms / 1000 / interval_s == r->now / interval_s)
			return report_time(r->s->name) / HOUR_S != r->now / HOUR_S &&
			       !chain_is_whole(&r->list, i);
	return true;
}

static int back_up(struct run *r, struct backup_job *job)
{
	char day[PATH_MAX];

	snprintf(day, sizeof(day), "%s/%s/", r->s->folder, r->today);
	return append_backup(job, r->s->name, day);
}

static void run_steps(struct run *r, unsigned int flags)
{
	struct backup_job job = { .timeout_ms = TIMEOUT_MS };
	const struct schedule *s = r->s;
	struct expiry expiry = { };

	if (!step(r, "backup", folder_prepare(s) ?: folder_list(s, &r->list)))
		return;
	/*
	 * If the node is down, nothing expires, but the copy still catches up.  That is a failure
	 * only while a backup is due.
	 */
	if ((ctl_group_runs(s->name) || is_due(r)) &&
	    step(r, "backup", ctl_attach(s->name, O_RDONLY | O_NONBLOCK, &job.device))) {
		if (!step(r, "backup", histories_separate(s, &r->list, &job)))
			return;
		if (flags & RUN_FIRST || is_due(r))
			step(r, "backup", back_up(r, &job));
		/* The copy may take long, and an open device would keep the module loaded. */
		close(job.device);
		/* Expire after a failure too, so that fewer --days make room on a full disk. */
		step(r, "expiry", folder_list_day(s, &r->list, r->today) ?:
		     expire_days(s, &r->list, r->today, &expiry));
	}
	if (!(flags & RUN_NO_COPY))
		step(r, "copy", copy_run(s, &r->list, r->today, &expiry, flags & RUN_FIRST));
}

/* The caller holds the folder's lock. */
int run_schedule(const struct schedule *s, unsigned int flags)
{
	struct run r = { .s = s, .now = time(NULL) };

	strftime(r.today, sizeof(r.today), "%F", gmtime(&r.now));
	run_steps(&r, flags);
	report_write(s, &r.list, r.failed);
	if (!r.failed && !(flags & RUN_NO_COPY))
		report_stamp(s, &r.list);
	backup_list_free(&r.list);
	return r.code;
}

int run_saved(struct schedule *s)
{
	return folder_lock(s->name) ?: saved_load(s, true) ?: run_schedule(s, 0);
}
