// SPDX-License-Identifier: GPL-2.0
/*
 * output.c - writes a command's output to stdout, to a device, or atomically to a file.
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "retry.h"

static struct replacement file = { .fd = -1 };

static void remove_temp(int sig)
{
	unlink(file.temp);
	signal(sig, SIG_DFL);
	raise(sig);
}

static void remove_temp_on(int sig)
{
	/* Respect nohup(1). */
	if (signal(sig, remove_temp) == SIG_IGN)
		signal(sig, SIG_IGN);
}

static int open_file(struct output *out, const char *path)
{
	int err = replace_begin(&file, path, 0600, REPLACE_INHERIT | REPLACE_CONCURRENT);

	out->fd = file.fd;
	out->is_file = true;
	if (err)
		return err;
	remove_temp_on(SIGINT);
	remove_temp_on(SIGTERM);
	remove_temp_on(SIGHUP);
	return 0;
}

static int open_path(struct output *out, const char *path)
{
	struct stat st;

	if (stat(path, &st))
		return errno == ENOENT ? open_file(out, path) : -errno;
	if (S_ISREG(st.st_mode))
		return open_file(out, path);
	out->fd = open(path, O_WRONLY | O_CLOEXEC);
	return out->fd < 0 ? -errno : 0;
}

static int fail(const struct output *out, int error)
{
	ctl_warn("%s: %s", out->name, strerror(-error));
	return CTL_FAILED;
}

int output_open(struct output *out, const char *path, bool for_backup)
{
	int err;

	if (!strcmp(path, "-")) {
		*out = (struct output){ "stdout", STDOUT_FILENO };
		return CTL_OK;
	}
	*out = (struct output){ path, -1 };
	if (protect_check(path, for_backup))
		return CTL_FAILED;
	err = open_path(out, path);
	return err ? output_close(out, fail(out, err)) : CTL_OK;
}

int output_write(const struct output *out, const void *buf, size_t len)
{
	ssize_t n;

	for (size_t done = 0; done < len; done += n) {
		n = RETRY_EINTR(write(out->fd, (const char *)buf + done, len - done));
		if (n < 0)
			return fail(out, -errno);
	}
	return CTL_OK;
}

/*
 * Keep the old file as PATH.kept-N, with a hard link. On a file system without hard links, such as
 * FAT, rename the file instead. PATH is then missing for a moment.
 */
static int output_keep(const char *path, char kept[PATH_MAX])
{
	struct stat st;
	int n = 0;

	do {
		if (snprintf(kept, PATH_MAX, "%s.kept-%d", path, ++n) >= PATH_MAX)
			return -ENAMETOOLONG;
	} while (!lstat(kept, &st));
	if (link(path, kept) && (errno == EEXIST || rename(path, kept)))
		return -errno;
	return 0;
}

static int commit_beside_old(struct output *out)
{
	int err = fsync(out->fd) ? -errno : output_keep(file.path, out->kept);

	if (err)
		return err;
	err = raft_logfile_dir_sync(out->kept) ?: replace_commit(&file);
	/*
	 * After a failure, put the old file back. rename(2) does nothing if both names are hard
	 * links to the same file, so also unlink the second name.
	 */
	if (!file.done && !rename(out->kept, file.path))
		unlink(out->kept);
	return err;
}

static int commit(struct output *out)
{
	struct stat st;
	int err;

	progress_start("waiting for the disk", PROGRESS_BYTES);
	progress_update(0, 0);
	if (fstat(out->fd, &st))
		return -errno;
	if (!S_ISREG(st.st_mode))
		return 0;
	/* Waiting for the disk during the copy would let compaction overtake a backup. */
	err = writeback_file(out->fd, st.st_size);
	if (err)
		return err;
	if (out->is_file)
		return out->keep_old ? commit_beside_old(out) : replace_commit(&file);
	/* Sync stdout too, if it is redirected to a regular file. */
	return fsync(out->fd) ? -errno : 0;
}

int output_close(struct output *out, int code)
{
	int err = code ? 0 : commit(out);

	progress_finish();
	if (out->is_file)
		replace_end(&file);
	else if (out->fd > STDERR_FILENO && close(out->fd) && !err)
		err = -errno;
	return err ? fail(out, err) : code;
}
