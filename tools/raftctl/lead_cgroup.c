// SPDX-License-Identifier: GPL-2.0
/*
 * lead_cgroup.c - the control group in which the service runs, so that none of its processes
 * gets away.
 *
 * It lies below that of the keeper.  Its path is in a file in /run/raft, which the keeper has
 * locked: a later keeper of this node ends the processes that an earlier one has left.
 */
#include "lead.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define CGROUPS		"/sys/fs/cgroup"
#define CGROUP_MAX	2048	/* bytes of the path of the own one */
#define RUN_DIR		"/run/raft"
#define NAP_MS		10

/* Write @text to a file of the control group.  Return: 0 or a negative errno. */
static int cgroup_write(const struct lead *l, const char *file, const char *text)
{
	char path[PATH_MAX + 32];
	ssize_t n;
	int fd;

	snprintf(path, sizeof(path), "%s/%s", l->cgroup, file);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	n = write(fd, text, strlen(text));
	n = n < 0 ? -errno : 0;
	close(fd);
	return n;
}

static int cgroup_make(const struct lead *l)
{
	return mkdir(l->cgroup, 0755) && errno != EEXIST ? -errno : 0;
}

/**
 * lead_cgroup_join() - the calling process goes into the control group
 * @l: the service
 *
 * Return: 0 or a negative errno.
 */
int lead_cgroup_join(const struct lead *l)
{
	return cgroup_make(l) ?: cgroup_write(l, "cgroup.procs", "0");
}

/**
 * lead_cgroup_kill() - kill all that runs in the control group
 * @l: the service
 */
void lead_cgroup_kill(const struct lead *l)
{
	cgroup_write(l, "cgroup.kill", "1");
}

/**
 * lead_cgroup_empty() - has the last process gone, with its files and mounts?
 * @l: the service
 *
 * Return: true if so, or if there is no such control group.
 */
bool lead_cgroup_empty(const struct lead *l)
{
	char path[PATH_MAX + 32], text[128] = "";
	ssize_t n;
	int fd;

	snprintf(path, sizeof(path), "%s/cgroup.events", l->cgroup);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return errno == ENOENT;
	n = read(fd, text, sizeof(text) - 1);
	close(fd);
	return n > 0 && strstr(text, "populated 0");
}

/**
 * lead_cgroup_end() - kill all that runs in the control group, and wait until it is gone
 * @l: the service
 *
 * A process that hangs in the kernel cannot be killed.  That is told, for another node may start
 * the service meanwhile.
 */
void lead_cgroup_end(struct lead *l)
{
	uint64_t start = lead_clock();
	FILE *log;

	while (!lead_cgroup_empty(l)) {
		lead_cgroup_kill(l);
		poll(NULL, 0, NAP_MS);
		if (!start || lead_clock() < start + l->stop_ms / 2 * RAFT_NS_PER_MS)
			continue;
		start = 0;
		lead_tell(l, "two may run: %s has processes that cannot be killed", l->cgroup);
		log = fopen("/dev/kmsg", "we");
		if (!log)
			continue;
		fprintf(log, "<2>raftctl: %s: %s\n", l->name, l->told);
		fclose(log);
	}
	rmdir(l->cgroup);
}

/* The own control group, as a folder. */
static int own_cgroup(char *path, size_t size)
{
	char line[CGROUP_MAX];
	struct statfs fs;
	FILE *f;

	if (statfs(CGROUPS, &fs) || fs.f_type != CGROUP2_SUPER_MAGIC)
		return -ENOENT;
	f = fopen("/proc/self/cgroup", "re");
	if (!f)
		return -errno;
	*path = '\0';
	while (fgets(line, sizeof(line), f)) {
		line[strcspn(line, "\n")] = '\0';
		if (!strncmp(line, "0::/", 4))
			snprintf(path, size, "%s%s", CGROUPS, line[4] ? line + 3 : "");
	}
	fclose(f);
	return *path ? 0 : -ENOENT;
}

/* A guard keeps the lock until it has ended the service of a dead keeper. */
static int lock_take(struct lead *l)
{
	uint64_t end = raft_clock_ns() + l->stop_ms * RAFT_NS_PER_MS;
	const struct raft_ioc_status *st = &l->snap.st;
	char path[sizeof(RUN_DIR) + RAFT_NAME_LEN + 32];

	mkdir(RUN_DIR, 0755);
	snprintf(path, sizeof(path), "%s/%s.%u.lead", RUN_DIR, l->name, st->node_id);
	l->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (l->lock < 0) {
		ctl_warn("%s: %s", path, strerror(errno));
		return CTL_FAILED;
	}
	while (flock(l->lock, LOCK_EX | LOCK_NB)) {
		if (raft_clock_ns() > end) {
			ctl_warn("%s: another raftctl lead of node %u runs here", l->name,
				 st->node_id);
			return CTL_FAILED;
		}
		poll(NULL, 0, NAP_MS);
	}
	return CTL_OK;
}

/**
 * lead_cgroup_open() - make the control group, after the end of all that an earlier keeper left
 * @l: the service
 *
 * Return: CTL_OK, or CTL_FAILED, which has been said.
 */
int lead_cgroup_open(struct lead *l)
{
	const struct raft_ioc_status *st = &l->snap.st;
	char path[CGROUP_MAX + sizeof(CGROUPS)];
	ssize_t n;
	int ret;

	if (lock_take(l))
		return CTL_FAILED;
	n = pread(l->lock, l->cgroup, sizeof(l->cgroup) - 1, 0);
	l->cgroup[n < 0 ? 0 : n] = '\0';
	if (n > 0)
		lead_cgroup_end(l);

	ret = own_cgroup(path, sizeof(path));
	if (ret) {
		ctl_warn("%s: control groups of version 2 are needed there", CGROUPS);
		return CTL_FAILED;
	}
	n = snprintf(l->cgroup, sizeof(l->cgroup), "%s/lead.%s.%u", path, l->name, st->node_id);
	ret = cgroup_make(l);
	if (ret) {
		ctl_warn("%s: %s", l->cgroup, strerror(-ret));
		return CTL_FAILED;
	}
	if (ftruncate(l->lock, 0) || pwrite(l->lock, l->cgroup, n, 0) != n) {
		ctl_warn("%s: %s", RUN_DIR, strerror(errno));
		return CTL_FAILED;
	}
	return CTL_OK;
}
