// SPDX-License-Identifier: GPL-2.0
/*
 * report.c - what a scheduled run leaves for raftctl status and metrics.
 *
 * Those never read the folder of backups, which is root's, large, and maybe on storage that hangs.
 *
 * /run/raft/NAME.backup-report	describes the last run
 * /run/raft/NAME.backup-failed	is left by the unit after any failure, even if raftctl never ran
 * NAME.backup-done		is the stamp: it promises further backups, and outlasts a boot
 */
#include "schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "text_file.h"

#define STAMP		".backup-done"
#define REPORT_LEN	4096
#define NO_COPY		-1

static const char *run_path(const char *name, const char *kind, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "/run/raft/%s.backup-%s", name, kind);
	return path;
}

/* Return the date of the newest backup, or 0.  A wrong clock may have left later ones. */
static time_t newest_time(const struct backup_list *list)
{
	for (size_t i = list->n_files; i--;)
		if (list->files[i].name.date_ms <= time(NULL) * 1000ULL)
			return list->files[i].name.date_ms / 1000;
	return 0;
}

/*
 * The first line has the times of the newest backup and of the copy, the oldest day, and the step
 * that has @failed.  Each further line names the subfolder of another history.
 */
void report_write(const struct schedule *s, const struct backup_list *list, const char *failed)
{
	char path[PATH_MAX], text[REPORT_LEN] = "";
	FILE *out = fmemopen(text, sizeof(text) - 1, "w");

	if (!out)
		return;
	fprintf(out, "%jd %jd %s %s\n", (intmax_t)newest_time(list),
		(intmax_t)(*s->copy || *s->command ? copy_time(s) : NO_COPY),
		list->n_files ? list->files[0].day : "-", failed ?: "-");
	for (size_t i = 0; i < list->n_histories; i++)
		fprintf(out, "%s\n", list->histories[i]);
	fclose(out);
	if (!replace_file(run_path(s->name, "report", path), text, 0644, REPLACE_NO_SYNC))
		chmod(path, 0644);
	if (!failed)
		unlink(run_path(s->name, "failed", path));
}

/* Return the time of the last run since the boot, or 0. */
time_t report_time(const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	return stat(run_path(name, "report", path), &st) ? 0 : st.st_mtime;
}

/*
 * The stamp has the time of the newest backup, and is empty unless one is taken every minute.  A
 * run without the timer promises nothing, so it leaves no stamp.
 */
void report_stamp(const struct schedule *s, const struct backup_list *list)
{
	const struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, { newest_time(list) } };
	const char *text = saved_interval_s(s) == 60 ? "minutely\n" : "";
	char path[PATH_MAX];
	int err;

	if (!ctl_backup_timer_is_enabled(s->name) || ctl_state_path(s->name, STAMP, path))
		return;
	err = raft_logfile_dir_make(path) ?: replace_file(path, text, 0600, REPLACE_NO_SYNC);
	if (err || utimensat(AT_FDCWD, path, times, 0))
		ctl_warn("warning: %s: %s", path, strerror(-err ?: errno));
}

int backups_stamp_stat(const char *name, struct stat *stamp)
{
	char path[PATH_MAX];

	*stamp = (struct stat){ };
	return ctl_state_path(name, STAMP, path) ?: (stat(path, stamp) ? -errno : 0);
}

/* Forget the last run.  The stamp stays, so that the backups are missed if they do not resume. */
void backups_report_forget(const char *name)
{
	char path[PATH_MAX];

	unlink(run_path(name, "report", path));
	unlink(run_path(name, "failed", path));
}

void report_retire(const char *name)
{
	char path[PATH_MAX];

	backups_report_forget(name);
	if (!ctl_state_path(name, STAMP, path))
		unlink(path);
}

/* A witness has no commands and never succeeds, so there a failure ends with the timer. */
bool backups_have_failed(const struct raft_ioc_status *st)
{
	char path[PATH_MAX];

	return !access(run_path(st->name, "failed", path), F_OK) &&
	       (!(st->member_flags & RAFT_MEMBER_WITNESS) || ctl_backup_timer_is_enabled(st->name));
}

static void age_print(FILE *out, const char *label, intmax_t then)
{
	intmax_t seconds = time(NULL) > then ? time(NULL) - then : 0;

	if (seconds < 120)
		fprintf(out, "%s %jd s ago", label, seconds);
	else if (seconds < 2 * HOUR_S)
		fprintf(out, "%s %jd min ago", label, seconds / 60);
	else
		fprintf(out, "%s %jd h ago", label, seconds / HOUR_S);
}

/* Print the report @text.  Sets @failed to the step that has failed, or "-". */
static void text_print(FILE *out, char *text, char failed[16])
{
	char *line = strsep(&text, "\n"), oldest[BACKUP_DAY_LEN];
	intmax_t newest, copied;

	if (sscanf(line, "%jd %jd %10s %15s", &newest, &copied, oldest, failed) != 4)
		return;
	if (newest) {
		age_print(out, "  backups  on this machine: newest", newest);
		fprintf(out, ", since %s", oldest);
		if (copied > 0)
			age_print(out, ", copied", copied);
		else
			fputs(copied == NO_COPY ? ", no copy" : ", not copied yet", out);
		putc('\n', out);
	}
	while ((line = strsep(&text, "\n")) && *line) {
		fputs("           another history never expires: ", out);
		raft_text_write(out, line, strlen(line));
		putc('\n', out);
	}
}

void backups_report_print(FILE *out, const struct raft_ioc_status *st)
{
	bool is_enabled = ctl_backup_timer_is_enabled(st->name);
	char path[PATH_MAX], text[REPORT_LEN], failed[16] = "-";
	struct raft_text_file file;
	struct stat stamp;

	if (raft_text_read(run_path(st->name, "report", path), text, sizeof(text), &file) > 0)
		text_print(out, text, failed);
	else if (is_enabled)
		fputs("  backups  on this machine: enabled, but no run has reported yet\n", out);
	if (*failed != '-' || backups_have_failed(st))
		fprintf(out,
			"  WARNING  the last %s has failed: see journalctl -u raft-backup@%s\n",
			*failed != '-' ? failed : "backup", st->name);
	if (!is_enabled && ctl_systemd_runs() && !backups_stamp_stat(st->name, &stamp))
		fprintf(out, "  WARNING  the backups on this machine have stopped\n"
			"           run raftctl backup %s --enable, or --disable to retire them\n",
			st->name);
}
