// SPDX-License-Identifier: GPL-2.0
/*
 * take.c - takes one backup, and tells the user about it.  tools/lib/backup.c copies the data.
 */
#include "schedule.h"

#include <errno.h>

static void show_progress(enum backup_phase phase, uint64_t done, uint64_t total)
{
	static const char *const labels[] = {
		[BACKUP_COMMANDS] = "copying the log",
		[BACKUP_SNAPSHOT] = "copying the snapshot",
		[BACKUP_CHECKSUM] = "computing the checksum",
	};

	progress_start(labels[phase], phase == BACKUP_COMMANDS ? PROGRESS_ENTRIES : PROGRESS_BYTES);
	progress_update(done, total);
}

/* Take the backup, and report any error. @place names the output file in that report. */
int take_backup(struct backup_job *job, const char *group, const char *place)
{
	int err;

	job->progress = show_progress;
	err = backup_take(job);
	if (!err)
		return CTL_OK;
	ctl_warn("%s: %s", job->file_failed ? place : group, job->why);
	if (err != -ETIMEDOUT)
		return CTL_FAILED;
	ctl_why(group);
	ctl_warn("--local backs up this node's commands, which may lack the latest ones");
	return CTL_TIMEOUT;
}

void take_print_summary(FILE *out, const struct backup_info *info)
{
	fputs("backed up ", out);
	backup_describe(out, info);
	putc('\n', out);
}
