// SPDX-License-Identifier: GPL-2.0
/*
 * output.c - an output file that is complete or absent.
 *
 * The file has no name while it is written, so even a crash leaves nothing behind.  A file system
 * without O_TMPFILE, such as NFS, gets a temporary name, which a signal handler removes.
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "format/disk.h"
#include "format/snapshot_head.h"

static char temp[PATH_MAX];	/* the name before the final rename */

/* Has the user named a node's log or snapshot file by mistake? */
static bool is_node_file(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char magic[8] = "";
	bool found;

	if (fd < 0)
		return false;
	found = raft_logfile_is_slot(fd) ||
		(pread(fd, magic, sizeof(magic), 0) == sizeof(magic) &&
		 (!memcmp(magic, RAFT_DISK_MAGIC, sizeof(magic)) ||
		  !memcmp(magic, RAFT_SNAPSHOT_HEAD_MAGIC, sizeof(magic))));
	close(fd);
	return found;
}

static void remove_temp(int sig)
{
	unlink(temp);
	signal(sig, SIG_DFL);
	raise(sig);
}

static void remove_temp_on(int sig)
{
	/* Respect nohup(1). */
	if (signal(sig, remove_temp) == SIG_IGN)
		signal(sig, SIG_IGN);
}

static int open_temp(struct output *out, const struct stat *old)
{
	char dir[PATH_MAX];

	if (snprintf(temp, PATH_MAX, "%s.%06x", out->path, randombytes_random() >> 8) >= PATH_MAX)
		return -ENAMETOOLONG;
	remove_temp_on(SIGINT);
	remove_temp_on(SIGTERM);
	remove_temp_on(SIGHUP);
	memcpy(dir, out->path, sizeof(dir));
	if (!access("/proc/self/fd", F_OK))
		out->fd = open(dirname(dir), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (out->fd < 0)
		out->fd = open(temp, O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
	if (out->fd < 0)
		return -errno;
	out->is_file = true;
	return old && (fchown(out->fd, old->st_uid, old->st_gid) ||
		       fchmod(out->fd, old->st_mode & 07777)) ? -errno : 0;
}

static int open_path(struct output *out, const char *path)
{
	struct stat st;

	if (stat(path, &st)) {
		snprintf(out->path, sizeof(out->path), "%s", path);
		return errno == ENOENT ? open_temp(out, NULL) : -errno;
	}
	if ((S_ISREG(st.st_mode) || S_ISBLK(st.st_mode)) && is_node_file(path))
		return -EBUSY;
	/* Replace the target of a symbolic link, not the link. */
	if (S_ISREG(st.st_mode))
		return realpath(path, out->path) ? open_temp(out, &st) : -errno;
	out->fd = open(path, O_WRONLY | O_CLOEXEC);
	return out->fd < 0 ? -errno : 0;
}

static int fail(const struct output *out, int error)
{
	ctl_warn("%s: %s", out->name, error == -EBUSY ?
		 "is a log or a file for snapshots; nothing was written to it" : strerror(-error));
	return CTL_FAILED;
}

int output_open(struct output *out, const char *path)
{
	int err;

	if (!strcmp(path, "-")) {
		*out = (struct output){ "stdout", STDOUT_FILENO };
		return CTL_OK;
	}
	*out = (struct output){ path, -1 };
	err = open_path(out, path);
	return err ? output_close(out, fail(out, err)) : CTL_OK;
}

int output_write(const struct output *out, const void *buf, size_t len)
{
	ssize_t n;

	for (size_t done = 0; done < len; done += n) {
		n = TEMP_FAILURE_RETRY(write(out->fd, (const char *)buf + done, len - done));
		if (n < 0)
			return fail(out, -errno);
	}
	return CTL_OK;
}

static int commit(const struct output *out)
{
	char self[32];
	struct stat st;

	progress_start("waiting for the disk", PROGRESS_BYTES);
	progress_update(0, 0);
	/* Stdout may be a file, too. */
	if (fstat(out->fd, &st) || (S_ISREG(st.st_mode) && fsync(out->fd)))
		return -errno;
	if (!out->is_file)
		return 0;
	snprintf(self, sizeof(self), "/proc/self/fd/%d", out->fd);
	if (!st.st_nlink && linkat(AT_FDCWD, self, AT_FDCWD, temp, AT_SYMLINK_FOLLOW))
		return -errno;
	return rename(temp, out->path) ? -errno : raft_logfile_dir_sync(out->path);
}

int output_close(struct output *out, int code)
{
	int err = code ? 0 : commit(out);

	progress_finish();
	if (out->is_file && (code || err))
		unlink(temp);
	if (out->fd > STDERR_FILENO && close(out->fd) && !err)
		err = -errno;
	return err ? fail(out, err) : code;
}
