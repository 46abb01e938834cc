// SPDX-License-Identifier: GPL-2.0
/*
 * replace.c - creates or replaces a file atomically.
 *
 * The new file has no name while it is written, so a crash leaves nothing behind.  link(2) cannot
 * replace a file, so the new file gets a temporary name just before the rename.  On a file system
 * without O_TMPFILE, such as NFS, it has that name from the start.
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

static void inherit_attribute(const struct replacement *r, const char *name)
{
	char value[4096];
	ssize_t len = getxattr(r->path, name, value, sizeof(value));

	if (len > 0)
		fsetxattr(r->fd, name, value, len, 0);
}

static int inherit(const struct replacement *r, const struct stat *old)
{
	if (fchown(r->fd, old->st_uid, old->st_gid) || fchmod(r->fd, old->st_mode & 07777))
		return -errno;
	inherit_attribute(r, "system.posix_acl_access");
	inherit_attribute(r, "security.selinux");
	return 0;
}

static int create(struct replacement *r, mode_t mode)
{
	char dir[PATH_MAX], suffix[] = REPLACE_SUFFIX;

	if (r->flags & REPLACE_CONCURRENT)
		snprintf(suffix, sizeof(suffix), ".%06x", randombytes_random() >> 8);
	if (snprintf(r->temp, PATH_MAX, "%s%s", r->path, suffix) >= PATH_MAX)
		return -ENAMETOOLONG;
	if (!(r->flags & REPLACE_CONCURRENT))
		unlink(r->temp);
	if (!access("/proc/self/fd", F_OK))
		r->fd = open(dirname(strcpy(dir, r->path)), O_TMPFILE | O_RDWR | O_CLOEXEC, mode);
	if (r->fd >= 0)
		return 0;
	r->fd = open(r->temp, O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, mode);
	r->named = r->fd >= 0;
	return r->named ? 0 : -errno;
}

int replace_begin(struct replacement *r, const char *path, mode_t mode, unsigned int flags)
{
	struct stat old;

	*r = (struct replacement){ .fd = -1, .flags = flags };
	if (flags & REPLACE_INHERIT && !stat(path, &old))
		return realpath(path, r->path) ? create(r, 0600) ?: inherit(r, &old) : -errno;
	if (snprintf(r->path, PATH_MAX, "%s", path) >= PATH_MAX)
		return -ENAMETOOLONG;
	return create(r, mode);
}

int replace_commit(struct replacement *r)
{
	bool sync = !(r->flags & REPLACE_NO_SYNC);
	char self[32];

	if (sync && fsync(r->fd))
		return -errno;
	snprintf(self, sizeof(self), "/proc/self/fd/%d", r->fd);
	if (!r->named && linkat(AT_FDCWD, self, AT_FDCWD, r->temp, AT_SYMLINK_FOLLOW))
		return -errno;
	r->named = true;
	if (rename(r->temp, r->path))
		return -errno;
	r->done = true;
	return sync ? raft_logfile_dir_sync(r->path) : 0;
}

void replace_end(struct replacement *r)
{
	if (r->fd < 0)
		return;
	if (r->named && !r->done)
		unlink(r->temp);
	close(r->fd);
	r->fd = -1;
}

int replace_file(const char *path, const char *text, mode_t mode, unsigned int flags)
{
	struct replacement r;
	int err = replace_begin(&r, path, mode, flags) ?:
		  raft_pwrite(r.fd, 0, text, strlen(text)) ?: replace_commit(&r);

	replace_end(&r);
	return err;
}
