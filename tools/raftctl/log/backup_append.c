// SPDX-License-Identifier: GPL-2.0
/*
 * backup_append.c - adds one file to a folder of backups, with only the new commands if possible.
 *
 * A file is written as ".new", and gets its name once it is durable.  It never changes afterwards,
 * so no crash can damage the earlier backups.  Of those, a run reads only the last one's header.
 */
#include "log.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#define TEMP		".new"
#define HOUR_MS		3600000LL
#define FULL_PER_DAY	24
#define SPARE_BYTES	(1ULL << 30)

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
	const struct backup_name *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

static int list_files(struct backup_append *f)
{
	struct dirent **entries;
	int n = scandir(f->path, &entries, NULL, NULL);

	if (n < 0)
		return -errno;
	f->files = calloc(n + 1, sizeof(*f->files));
	for (int i = 0; i < n; i++) {
		if (f->files && backup_name_parse(entries[i]->d_name, &f->files[f->n_files]))
			f->n_files++;
		free(entries[i]);
	}
	free(entries);
	if (!f->files)
		return -ENOMEM;
	qsort(f->files, f->n_files, sizeof(*f->files), compare_numbers);
	return f->n_files && f->files[f->n_files - 1].number == BACKUP_FILES_MAX ? -ERANGE : 0;
}

/* Read the header of the last file, and check that the file is the one that its name claims. */
static bool read_last(struct backup_append *f)
{
	const struct backup_name *name = &f->files[f->n_files - 1];
	char path[PATH_MAX + BACKUP_NAME_LEN], text[BACKUP_NAME_LEN];
	struct backup_reader r = { };
	struct stat st;
	bool good;

	snprintf(path, sizeof(path), "%s%s", f->path, backup_name_format(name, text));
	r.in = fopen(path, "re");
	good = r.in && !backup_read_header(&r) && !fstat(fileno(r.in), &st) &&
	       (uint64_t)st.st_size == backup_size(&r.info) && backup_name_fits(name, &r.info);
	backup_reader_close(&r);
	f->last = r.info;
	return good;
}

/*
 * May the next file continue the last one?  No file since the full backup may be missing.  And a
 * restore puts all their commands into its log, so they must stay below half of the log's size,
 * unless a full backup costs even more.
 */
static bool may_continue(struct backup_append *f)
{
	char text[BACKUP_NAME_LEN];
	uint64_t bytes = 0;
	struct stat st;

	if (!f->n_files || !read_last(f))
		return false;
	for (size_t i = f->n_files; i--;) {
		const struct backup_name *name = &f->files[i];
		unsigned int before = i ? name[-1].number : 0;

		if (before == name->number ||
		    fstatat(f->fd, backup_name_format(name, text), &st, 0))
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

	for (size_t i = 0; i < f->n_files; i++) {
		long long age_ms = llabs(now_ms - (long long)f->files[i].date_ms);

		in_day += f->files[i].is_full && age_ms < 24 * HOUR_MS;
		in_hour += f->files[i].is_full && age_ms < HOUR_MS;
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

/* Lock the folder @path, and prepare @job.  Call backup_append_close() after an error, too. */
int backup_append_open(struct backup_append *f, const char *path, struct backup_job *job,
		       uint64_t snapshot_bytes)
{
	int err;

	*f = (struct backup_append){ .path = path, .fd = -1, .temp = -1 };
	err = open_folder(f) ?: open_temp(f) ?: list_files(f);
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
	return f->n_files ? 0 : raft_logfile_dir_sync(path);
}

/* Make the backup with the header @info durable, and give it the next name. */
int backup_append_commit(struct backup_append *f, const struct backup_info *info)
{
	const struct backup_name name = {
		f->n_files ? f->files[f->n_files - 1].number + 1 : 1, info->date_ms,
		!info->follows_ms };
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
void backup_append_close(struct backup_append *f)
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
	free(f->files);
}
