// SPDX-License-Identifier: GPL-2.0
/*
 * open_files.c - reads from /proc which disks a process has open, or has files open on.
 */
#include "node.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* A server can have a million sockets.  Programs open their disks early, so read only this many. */
#define FILES_MAX	1024
#define URING_LINK	"anon_inode:[io_uring]"

#ifndef AT_STATX_DONT_SYNC
#define AT_STATX_DONT_SYNC	0x4000	/* musl lacks it before 1.2.5 */
#endif

/* What a pass over the open files of a process has found. */
struct findings {
	struct lead_devices devices;
	bool has_uring;
};

/* Follow a link in /proc, without asking the server of a network file system, which may hang. */
static bool link_stat(int dir, const char *link, struct stat *st)
{
	return !fstatat(dir, link, st, AT_STATX_DONT_SYNC);
}

static void note_raw(int dir, const char *link, struct findings *found)
{
	char start[sizeof(URING_LINK)] = "";
	struct stat st;

	if (readlinkat(dir, link, start, sizeof(start) - 1) < 0)
		return;
	found->has_uring |= !strcmp(start, URING_LINK);
	/* The mode of the link is that of the open file. */
	if (!strncmp(start, "/dev/", strlen("/dev/")) &&
	    !fstatat(dir, link, &st, AT_SYMLINK_NOFOLLOW) && st.st_mode & S_IWUSR &&
	    link_stat(dir, link, &st) && S_ISBLK(st.st_mode))
		lead_devices_add(&found->devices, st.st_rdev);
}

static void note_file_system(int dir, const char *link, struct findings *found)
{
	struct stat st;

	if (link_stat(dir, link, &st))
		lead_devices_add(&found->devices, st.st_dev);
}

/* Call @note for the open files of @pid.  Returns their number. */
static unsigned int files_read(pid_t pid, void (*note)(int, const char *, struct findings *),
			       struct findings *found)
{
	const struct dirent *file;
	unsigned int n = 0;
	char path[32];
	DIR *dir;

	snprintf(path, sizeof(path), "/proc/%d/fd", pid);
	dir = opendir(path);
	if (!dir)
		return 0;
	while (n < FILES_MAX && (file = readdir(dir))) {
		if (*file->d_name == '.')
			continue;
		note(dirfd(dir), file->d_name, found);
		n++;
	}
	closedir(dir);
	return n;
}

/*
 * Add the disks that @pid has open for writing to @uring if it may have an io_uring, and else to
 * @plain.  Returns the number of files examined.
 */
unsigned int lead_open_files_raw(pid_t pid, struct lead_devices *plain, struct lead_devices *uring)
{
	struct findings found = { };
	unsigned int n = files_read(pid, note_raw, &found);
	/* A ring may be among the files that were not read. */
	struct lead_devices *set = found.has_uring || n == FILES_MAX ? uring : plain;

	for (size_t i = 0; i < found.devices.n; i++)
		lead_devices_add(set, found.devices.all[i]);
	free(found.devices.all);
	return n;
}

/* Has @pid its root, its working directory or an open file in the file system of @dev? */
bool lead_open_files_hold(pid_t pid, dev_t dev)
{
	struct findings found = { };
	char path[32];
	bool holds;

	snprintf(path, sizeof(path), "/proc/%d/root", pid);
	note_file_system(AT_FDCWD, path, &found);
	snprintf(path, sizeof(path), "/proc/%d/cwd", pid);
	note_file_system(AT_FDCWD, path, &found);
	files_read(pid, note_file_system, &found);
	holds = lead_devices_have(&found.devices, dev);
	free(found.devices.all);
	return holds;
}
