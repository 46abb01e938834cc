// SPDX-License-Identifier: GPL-2.0
/*
 * append.c - adds one file to a folder of backups, with only the new commands if possible.
 *
 * A file is written as ".new", and gets its name once it is durable.  It never changes afterwards,
 * so no crash can damage the earlier backups.  Of those, a run reads the ones that have been
 * touched since the run before, and once an hour all that a restore would need.
 */
#include "schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define TEMP		".new"
#define HOUR_MS		(HOUR_S * 1000LL)
#define FULL_PER_DAY	24
#define SPARE_BYTES	(1ULL << 30)

/**
 * struct backup_append - a folder that gets one more backup
 * @path: ends with a slash
 * @fd: the folder, or -1
 * @temp: the new file, which is locked; or -1
 * @is_new: this run has made the folder
 * @is_renamed: the new file has the name @added
 * @list: the earlier backups, by ascending number
 * @last: the header of the last one
 * @added: the name of the new file
 */
struct backup_append {
	const char *path;
	int fd, temp;
	bool is_new, is_renamed;
	struct backup_list list;
	struct backup_info last;
	char added[BACKUP_NAME_LEN];
};

static int fail(const struct backup_append *f, int error)
{
	ctl_warn("%s: %s", f->path,
		 error == -EWOULDBLOCK ? "another backup is writing there" : strerror(-error));
	return CTL_FAILED;
}

static int open_folder(struct backup_append *f)
{
	f->is_new = !mkdir(f->path, 0700);
	if (!f->is_new && errno != EEXIST)
		return -errno;
	f->fd = open(f->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return f->fd < 0 ? -errno : 0;
}

/*
 * The temporary file is also the folder's lock, because NFS locks only files.  The run that held
 * the lock may have renamed the file since it was opened here.
 */
static int open_temp(struct backup_append *f)
{
	int fd = openat(f->fd, TEMP, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600), err = 0;
	struct stat opened, named;

	if (fd < 0)
		return -errno;
	if (flock(fd, LOCK_EX | LOCK_NB) || fstat(fd, &opened))
		err = -errno;
	else if (fstatat(f->fd, TEMP, &named, 0) || named.st_ino != opened.st_ino)
		err = -EWOULDBLOCK;
	if (err) {
		close(fd);
		return err;
	}
	f->temp = fd;
	return ftruncate(fd, 0) ? -errno : 0;
}

static int compare_numbers(const void *a, const void *b)
{
	const struct backup_file *x = a, *y = b;

	return (x->name.number > y->name.number) - (x->name.number < y->name.number);
}

static unsigned int last_number(const struct backup_append *f)
{
	return f->list.n_files ? f->list.files[f->list.n_files - 1].name.number : 0;
}

/* A chain stays in one folder, so ignore any days below this one. */
static int list_files(struct backup_append *f)
{
	struct backup_list *list = &f->list;
	int err = backup_list_read(list, f->path);
	size_t n = 0;

	for (size_t i = 0; i < list->n_files; i++)
		if (!*list->files[i].day)
			list->files[n++] = list->files[i];
	list->n_files = n;
	if (n)
		qsort(list->files, n, sizeof(*list->files), compare_numbers);
	return err ?: (last_number(f) == BACKUP_FILES_MAX ? -ERANGE : 0);
}

/* Verify the files that were touched since the last run, and in a new hour the whole chain. */
static bool verify_files(const struct backup_list *list)
{
	time_t last_run = list->files[list->n_files - 1].name.date_ms / 1000;
	bool is_due = time(NULL) / HOUR_S != last_run / HOUR_S, whole = true;
	char path[PATH_MAX];
	struct stat st;

	for (size_t i = list->n_files; i--; is_due &= !list->files[i].name.is_full)
		if (is_due || stat(backup_list_path(list, i, path), &st) || st.st_ctime >= last_run)
			whole &= damage_check(list, i);
	return whole;
}

/*
 * May the next file continue the last one?  No file since the full backup may be missing.  And a
 * restore puts all their commands into its log, so they must stay below half of the log's size,
 * unless a full backup costs even more.
 */
static bool may_continue(struct backup_append *f)
{
	const struct backup_list *list = &f->list;
	char path[PATH_MAX];
	uint64_t bytes = 0;
	struct stat st;

	if (!list->n_files || !verify_files(list) ||
	    backup_list_header(list, list->n_files - 1, &f->last))
		return false;
	for (size_t i = list->n_files; i--;) {
		const struct backup_name *name = &list->files[i].name;
		unsigned int before = i ? list->files[i - 1].name.number : 0;

		if (before == name->number || stat(backup_list_path(list, i, path), &st))
			break;
		if (name->is_full)
			return bytes < MAX((uint64_t)st.st_size, f->last.log_size / 2);
		if (before != name->number - 1)
			break;
		bytes += st.st_size;
	}
	return false;
}

/*
 * A log that is too small has a gap at each run, and a full backup every minute would fill the
 * disks of both machines.  So after 24 within a day, allow one an hour.
 */
static bool has_enough_full(const struct backup_append *f)
{
	long long now_ms = time(NULL) * 1000LL;
	unsigned int in_day = 0, in_hour = 0;

	for (size_t i = 0; i < f->list.n_files; i++) {
		const struct backup_name *name = &f->list.files[i].name;
		long long age_ms = llabs(now_ms - (long long)name->date_ms);

		in_day += name->is_full && age_ms < 24 * HOUR_MS;
		in_hour += name->is_full && age_ms < HOUR_MS;
	}
	return in_day >= FULL_PER_DAY && in_hour;
}

/*
 * The node's own snapshots are often on the same file system, and without them its log fills up.
 * So even a full backup must leave a fifth of the space, or 1 GiB and room for three snapshots.
 */
static int check_space(const struct backup_append *f, uint64_t snapshot_bytes)
{
	char available[32], needed[32];
	uint64_t bytes;
	struct statvfs fs;

	/* Some network file systems report no size. */
	if (fstatvfs(f->fd, &fs) || !fs.f_blocks)
		return CTL_OK;
	bytes = snapshot_bytes +
		MIN(fs.f_blocks / 5 * fs.f_frsize, SPARE_BYTES + 3 * snapshot_bytes);
	if (fs.f_bavail * fs.f_frsize >= bytes)
		return CTL_OK;
	raft_size_format(fs.f_bavail * fs.f_frsize, available, sizeof(available));
	raft_size_format(bytes, needed, sizeof(needed));
	ctl_warn("%s: only %s are free, expected %s: delete old backups, or use other storage",
		 f->path, available, needed);
	return CTL_FAILED;
}

/* Lock the folder, and prepare @job.  Call append_close() after an error, too. */
static int append_open(struct backup_append *f, struct backup_job *job, uint64_t snapshot_bytes)
{
	int err = open_folder(f) ?: open_temp(f) ?: list_files(f);

	if (err)
		return fail(f, err);
	job->file = f->temp;
	job->previous = may_continue(f) ? &f->last : NULL;
	job->refuse_gap = has_enough_full(f);
	return check_space(f, snapshot_bytes);
}

/* The folder itself must be durable too, even if the run that made it was killed. */
static int sync_parent(const struct backup_append *f)
{
	char path[PATH_MAX + 8];

	snprintf(path, sizeof(path), "%s../" TEMP, f->path);
	return f->list.n_files ? 0 : raft_logfile_dir_sync(path);
}

/* Make the backup with the header @info durable, and give it the next name. */
static int append_commit(struct backup_append *f, const struct backup_info *info)
{
	const struct backup_name name = { last_number(f) + 1, info->date_ms, !info->follows_ms };
	int err;

	progress_start("waiting for the disk", PROGRESS_BYTES);
	progress_update(0, 0);
	backup_name_format(&name, f->added);
	err = writeback_file(f->temp, backup_size(info)) ?: sync_parent(f);
	if (!err && (fsync(f->temp) || renameat(f->fd, TEMP, f->fd, f->added)))
		err = -errno;
	if (err)
		return fail(f, err);
	f->is_renamed = true;
	return fsync(f->fd) ? fail(f, -errno) : CTL_OK;
}

/* Unlock the folder.  After a failure, remove what the run has made. */
static void append_close(struct backup_append *f)
{
	progress_finish();
	if (f->temp >= 0 && !f->is_renamed)
		unlinkat(f->fd, TEMP, 0);
	if (f->temp >= 0)
		close(f->temp);
	if (f->fd >= 0)
		close(f->fd);
	if (f->is_new && !f->is_renamed)
		rmdir(f->path);
	backup_list_free(&f->list);
}

/* Add a backup to @folder, which ends with a slash.  @job->device is attached already. */
int append_backup(struct backup_job *job, const char *group, const char *folder)
{
	struct backup_append f = { .path = folder, .fd = -1, .temp = -1 };
	struct ctl_snapshot snap;
	int code = ctl_snapshot(job->device, group, &snap) ?:
		   append_open(&f, job, snap.st.snapshot_bytes) ?:
		   take_backup(job, group, folder) ?: append_commit(&f, &job->info);

	append_close(&f);
	job->previous = NULL;
	if (code)
		return code;
	ctl_changed();
	if (job->has_gap)
		ctl_warn("warning: the log has dropped commands after index %ju, so this is a full backup: if that is frequent, enlarge the log",
			 (uintmax_t)f.last.last);
	take_print_summary(stdout, &job->info);
	printf("added %s%s\n", folder, f.added);
	return CTL_OK;
}
