// SPDX-License-Identifier: GPL-2.0
/*
 * usage.c - reads from /proc which disks a process uses.
 */
#include "node.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* A server can have a million sockets.  Programs open their disks early, so read only this many. */
#define FILES_MAX	1024

#ifndef AT_STATX_DONT_SYNC
#define AT_STATX_DONT_SYNC	0x4000	/* musl lacks it before 1.2.5 */
#endif

bool lead_devices_have(const struct lead_devices *set, dev_t dev)
{
	for (size_t i = 0; i < set->n; i++)
		if (set->all[i] == dev)
			return true;
	return false;
}

static void devices_add(struct lead_devices *set, dev_t dev)
{
	dev_t *all;

	if (lead_devices_have(set, dev))
		return;
	all = reallocarray(set->all, set->n + 1, sizeof(*all));
	if (!all)
		return;
	set->all = all;
	set->all[set->n++] = dev;
}

/* Return the id of the mount namespace of @pid, or 0 if the process has exited. */
ino_t lead_usage_namespace(pid_t pid)
{
	char path[32];
	struct stat st;

	snprintf(path, sizeof(path), "/proc/%d/ns/mnt", pid);
	return stat(path, &st) ? 0 : st.st_ino;
}

/**
 * struct mount - a line of /proc/PID/mountinfo
 * @disk: the block device to which the kernel writes its files, or 0
 * @is_writable: the file system is, even if this mount of it is not
 */
struct mount {
	dev_t disk;
	bool is_writable;
};

static bool mount_parse(const char *line, struct mount *m)
{
	char type[32], source[256], mode[3];
	const char *rest = strstr(line, " - ");
	unsigned int high, low;
	struct stat st;

	if (!rest || sscanf(line, "%*u %*u %u:%u", &high, &low) != 2 ||
	    sscanf(rest, " - %31s %255s %2s", type, source, mode) != 3)
		return false;
	m->is_writable = !strcmp(mode, "rw");
	/* FUSE writes only through a process.  btrfs hides its disks behind an anonymous device. */
	m->disk = high && strncmp(type, "fuseblk", 7) ? makedev(high, low) : 0;
	if (!strcmp(type, "btrfs") && !stat(source, &st) && S_ISBLK(st.st_mode))
		m->disk = st.st_rdev;
	return true;
}

/* Add the disks that @pid sees mounted to @set.  With @only_writable, omit those that are not. */
static void mounts_read(pid_t pid, bool only_writable, struct lead_devices *set)
{
	char path[32], *line = NULL;
	struct mount m;
	size_t size;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/mountinfo", pid);
	f = fopen(path, "re");
	if (!f)
		return;
	while (getline(&line, &size, f) > 0)
		if (mount_parse(line, &m) && m.disk && (m.is_writable || !only_writable))
			devices_add(set, m.disk);
	free(line);
	fclose(f);
}

/* Add the disks that are mounted for writing in the namespace of @pid to @set. */
void lead_usage_mounted(pid_t pid, struct lead_devices *set)
{
	mounts_read(pid, true, set);
}

/* Add the disks that the host has mounted to @set.  The caller's unit may hide some of them. */
void lead_usage_of_host(struct lead_devices *set)
{
	mounts_read(getpid(), false, set);
	mounts_read(1, false, set);
}

/* Follow a link in /proc, without asking the server of a network file system, which may hang. */
static bool link_stat(int dir, const char *link, struct stat *st)
{
	return !fstatat(dir, link, st, AT_STATX_DONT_SYNC);
}

static void add_if_raw(int dir, const char *link, struct lead_devices *set)
{
	char start[sizeof("/dev/")] = "";
	struct stat st;

	/* The mode of the link is that of the open file. */
	if (readlinkat(dir, link, start, sizeof(start) - 1) > 0 && !strcmp(start, "/dev/") &&
	    !fstatat(dir, link, &st, AT_SYMLINK_NOFOLLOW) && st.st_mode & S_IWUSR &&
	    link_stat(dir, link, &st) && S_ISBLK(st.st_mode))
		devices_add(set, st.st_rdev);
}

static void add_file_system(int dir, const char *link, struct lead_devices *set)
{
	struct stat st;

	if (link_stat(dir, link, &st))
		devices_add(set, st.st_dev);
}

/* Call @add for the open files of @pid.  Returns their number. */
static unsigned int files_read(pid_t pid, void (*add)(int, const char *, struct lead_devices *),
			       struct lead_devices *set)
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
		add(dirfd(dir), file->d_name, set);
		n++;
	}
	closedir(dir);
	return n;
}

/* Add the disks that @pid has open for writing to @set.  Returns the number of files examined. */
unsigned int lead_usage_raw(pid_t pid, struct lead_devices *set)
{
	return files_read(pid, add_if_raw, set);
}

/* Without entering the namespace, a process can reach its files through /proc/PID/root. */
static bool holds(pid_t pid, dev_t dev)
{
	struct lead_devices set = { };
	char path[32];
	bool found;

	mounts_read(pid, false, &set);
	snprintf(path, sizeof(path), "/proc/%d/cwd", pid);
	add_file_system(AT_FDCWD, path, &set);
	files_read(pid, add_file_system, &set);
	found = lead_devices_have(&set, dev);
	free(set.all);
	return found;
}

/* Return a process that keeps @dev mounted, or 0 if none is found. */
pid_t lead_usage_find_holder(dev_t dev)
{
	const struct dirent *entry;
	DIR *proc = opendir("/proc");
	pid_t found = 0;

	if (!proc)
		return 0;
	while (!found && (entry = readdir(proc)))
		if (atoi(entry->d_name) > 0 && holds(atoi(entry->d_name), dev))
			found = atoi(entry->d_name);
	closedir(proc);
	return found;
}
