// SPDX-License-Identifier: GPL-2.0
/*
 * mounts.c - reads from /proc which disks a process has mounted.
 */
#include "node.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include "retry.h"

/* Return the id of the mount namespace of @pid, or 0 if the process has exited. */
ino_t lead_mounts_namespace(pid_t pid)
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
void lead_mounts_read(pid_t pid, bool only_writable, struct lead_devices *set)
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
			lead_devices_add(set, m.disk);
	free(line);
	fclose(f);
}

/* Has @pid changed its root?  It then sees only the mounts below that folder. */
bool lead_mounts_are_hidden(pid_t pid)
{
	char path[32], root[2];

	snprintf(path, sizeof(path), "/proc/%d/root", pid);
	return readlink(path, root, sizeof(root)) > 1;
}

/* In a child of @parent: enter the namespace of @pid at its root, and stop there. */
static void namespace_enter(pid_t pid, pid_t parent)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/ns/mnt", pid);
	/* This process keeps the disks mounted, so it must not outlive its parent. */
	if (!prctl(PR_SET_PDEATHSIG, SIGKILL) && getppid() == parent &&
	    !setns(open(path, O_RDONLY), CLONE_NEWNS))
		raise(SIGSTOP);
	_exit(0);
}

/* Like lead_mounts_read(), but for all mounts in the namespace of @pid.  That needs root. */
void lead_mounts_read_hidden(pid_t pid, bool only_writable, struct lead_devices *set)
{
	pid_t parent = getpid(), child = fork();
	int status;

	if (!child)
		namespace_enter(pid, parent);
	if (child < 0 || RETRY_EINTR(waitpid(child, &status, WUNTRACED)) < 0 || !WIFSTOPPED(status))
		return;
	lead_mounts_read(child, only_writable, set);
	kill(child, SIGKILL);
	RETRY_EINTR(waitpid(child, NULL, 0));
}

/* Add the disks that the host has mounted to @set.  The caller's unit may hide some of them. */
void lead_mounts_of_host(struct lead_devices *set)
{
	lead_mounts_read(getpid(), false, set);
	lead_mounts_read(1, false, set);
}
