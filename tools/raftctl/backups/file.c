// SPDX-License-Identifier: GPL-2.0
/*
 * file.c - a backup into a single file or a pipe.
 */
#include "schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

static int send_spool(const struct backup_job *job, const struct output *out, const char *place)
{
	uint64_t size = backup_size(&job->info);
	char buf[1 << 16];
	size_t len;
	int err;

	progress_start("sending the backup", PROGRESS_BYTES);
	for (uint64_t pos = 0; pos < size; pos += len) {
		progress_update(pos, size);
		len = MIN(size - pos, sizeof(buf));
		err = raft_pread(job->file, pos, buf, len);
		if (err)
			ctl_warn("%s: %s", place, strerror(-err));
		if (err || output_write(out, buf, len))
			return CTL_FAILED;
	}
	return CTL_OK;
}

static int take_through_spool(struct backup_job *job, const char *group, const struct output *out)
{
	char place[PATH_MAX];
	struct stat st;
	int code;

	if (isatty(out->fd))
		return ctl_usage("backup: %s is a terminal, expected a file or a pipe", out->name);
	/* Refuse a block device: a restore would reject the trailing bytes after the backup. */
	if (!fstat(out->fd, &st) && S_ISBLK(st.st_mode))
		return ctl_usage("backup: %s is a disk, expected a file or a pipe", out->name);
	snprintf(place, sizeof(place), "a temporary file in %s (TMPDIR)", spool_dir());
	job->file = spool_open();
	if (job->file < 0) {
		ctl_warn("%s: %s", place, strerror(-job->file));
		return CTL_FAILED;
	}
	code = take_backup(job, group, place) ?: send_spool(job, out, place);
	close(job->file);
	return code;
}

static bool is_stderr(int fd)
{
	struct stat st, err;

	return !fstat(fd, &st) && !fstat(STDERR_FILENO, &err) &&
	       st.st_dev == err.st_dev && st.st_ino == err.st_ino;
}

/* Return why the file at @path may have data that the @new backup lacks, or NULL. */
static const char *reason_to_keep(const char *path, const struct backup_info *new)
{
	struct backup_reader old = { .in = fopen(path, "re") };
	int err = old.in ? backup_read_header(&old) : -errno;

	backup_reader_close(&old);
	if (err)
		return err == -ENOENT || err == -EMEDIUMTYPE ? NULL : "an unreadable backup";
	if (!backup_same_history(&old.info, new))
		return "a backup of another group";
	if (new->flags & ~old.info.flags & BACKUP_DRIFTED)
		return "a backup from before the drift";
	return old.info.last > new->last ? "a backup with later entries" : NULL;
}

static int write_backup(struct backup_job *job, const char *group, const char *path)
{
	const char *reason = NULL;
	struct output out;
	bool quiet;
	int code;

	code = output_open(&out, path, true);
	if (code)
		return code;
	/*
	 * If stderr goes to the same file as the backup, as with nohup or 2>&1, print no summary.
	 * The text would be appended to the backup and corrupt it.
	 */
	quiet = is_stderr(out.fd);
	job->file = out.fd;
	code = out.is_file ? take_backup(job, group, path) : take_through_spool(job, group, &out);
	if (!code && out.is_file)
		reason = reason_to_keep(path, &job->info);
	out.keep_old = reason;
	code = output_close(&out, code);
	if (code)
		return code;
	ctl_changed();
	if (reason)
		ctl_warn("%s was %s, which is now in %s", path, reason, out.kept);
	if (!quiet)
		take_print_summary(out.is_file ? stdout : stderr, &job->info);
	return CTL_OK;
}

/* Return why a backup must not take the place of what is at @path, or NULL. */
static const char *reason_to_refuse(const char *path)
{
	const char *slash = strrchr(path, '/');
	struct backup_name name;
	struct stat st;

	if (!strcmp(path, "-") || stat(path, &st))
		return NULL;
	if (S_ISDIR(st.st_mode))
		return "is a directory: name a file, or add a slash to add a file to it";
	if (backup_name_parse(slash ? slash + 1 : path, &name))
		return "the folder's later backups may need this file: choose another name";
	return NULL;
}

int file_backup(struct backup_job *job, const char *group, const char *path)
{
	const char *refusal = reason_to_refuse(path);

	if (refusal) {
		ctl_warn("%s: %s", path, refusal);
		return CTL_FAILED;
	}
	return ctl_attach(group, O_RDONLY | O_NONBLOCK, &job->device) ?:
	       write_backup(job, group, path);
}
