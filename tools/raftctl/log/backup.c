// SPDX-License-Identifier: GPL-2.0
/*
 * backup.c - raftctl backup NAME FILE|FOLDER/.  tools/lib/backup.c copies the data.
 */
#include "log.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define TIMEOUT_MS	10000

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
static int take(struct backup_job *job, const char *group, const char *place)
{
	int err = backup_take(job);

	if (!err)
		return CTL_OK;
	ctl_warn("%s: %s", job->file_failed ? place : group, job->why);
	if (err != -ETIMEDOUT)
		return CTL_FAILED;
	ctl_why(group);
	ctl_warn("--local backs up this node's commands, which may lack the latest ones");
	return CTL_TIMEOUT;
}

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
	code = take(job, group, place) ?: send_spool(job, out, place);
	close(job->file);
	return code;
}

static bool is_stderr(int fd)
{
	struct stat st, err;

	return !fstat(fd, &st) && !fstat(STDERR_FILENO, &err) &&
	       st.st_dev == err.st_dev && st.st_ino == err.st_ino;
}

static void print_summary(FILE *out, const struct backup_info *info)
{
	fputs("backed up ", out);
	backup_describe(out, info);
	putc('\n', out);
}

static int backup_to_file(struct backup_job *job, const char *group, const char *path)
{
	struct old_backup old = { };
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
	code = out.is_file ? take(job, group, path) : take_through_spool(job, group, &out);
	if (!code && out.is_file)
		old_backup_examine(&old, path, &job->info);
	out.keep_old = old.reason;
	code = output_close(&out, code);
	if (code)
		return code;
	ctl_changed();
	if (old.reason)
		old_backup_settle(&old, path, out.kept);
	if (!quiet)
		print_summary(out.is_file ? stdout : stderr, &job->info);
	return CTL_OK;
}

static int backup_to_folder(struct backup_job *job, const char *group, const char *path)
{
	struct backup_append folder;
	struct ctl_snapshot snap;
	int code = ctl_snapshot(job->device, group, &snap);

	if (code)
		return code;
	code = backup_append_open(&folder, path, job, snap.st.snapshot_bytes) ?:
	       take(job, group, path) ?: backup_append_commit(&folder, &job->info);
	backup_append_close(&folder);
	if (code)
		return code;
	ctl_changed();
	if (job->has_gap)
		ctl_warn("warning: the log has dropped commands after index %ju, so this is a full backup: if that is frequent, enlarge the log",
			 (uintmax_t)folder.last.last);
	print_summary(stdout, &job->info);
	printf("added %s%s\n", path, folder.added);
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

static int backup(struct backup_job *job, const char *group, const char *path)
{
	bool is_folder = path[strlen(path) - 1] == '/';
	const char *refusal = is_folder ? NULL : reason_to_refuse(path);

	if (refusal) {
		ctl_warn("%s: %s", path, refusal);
		return CTL_FAILED;
	}
	return ctl_attach(group, O_RDONLY | O_NONBLOCK, &job->device) ?:
	       (is_folder ? backup_to_folder(job, group, path) : backup_to_file(job, group, path));
}

static int ctl_backup(int argc, char **argv)
{
	struct backup_job job = { .timeout_ms = TIMEOUT_MS, .progress = show_progress };
	int c;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'L')
			job.local = true;
		else if (c == 'f')
			job.force = true;
		else if (c != 't' || ctl_ms_parse("--timeout", optarg, &job.timeout_ms))
			return CTL_USAGE;
	}
	if (argc - optind != 2 || !*argv[optind + 1])
		return ctl_usage("backup: expected NAME and FILE");
	return backup(&job, argv[optind], argv[optind + 1]);
}

const struct ctl_command ctl_backup_command = {
	.name = "backup",
	.run = ctl_backup,
	.args = "NAME FILE|FOLDER/|- [OPTION...]",
	.help = "write all acknowledged data of a running group to one file",
	.options = (const struct ctl_option[]) {
		{ 't', "-t, --timeout", "TIME", "how long to wait for a quorum, default 10s" },
		{ 'L', "--local", NULL,
		  "without a quorum: copy this node's data, which may\n"
		  "lack the latest commands" },
		{ 'f', "--force", NULL, "even if this node's replica has drifted" },
		{ }
	},
};
