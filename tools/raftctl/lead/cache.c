// SPDX-License-Identifier: GPL-2.0
/*
 * cache.c - empties the page cache of the raw disks of a program that has been killed.
 *
 * Linux does that only at a disk's last close.  If anything else has the disk open, a dirty page
 * would later overwrite the next node's data, and a clean one would be stale when the service
 * returns.
 *
 * A child does the work, as the last process in the service's control group.  While it waits for
 * the disk, it cannot be killed.  So raftctl and the module wait for it as for the program.
 */
#include "node.h"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* The caller waits so long for the child.  A keeper must renew its fitness within three seconds. */
#define PATIENCE_MS	500

/* A child that has outlasted the caller's patience, or 0. */
static pid_t slow_child;

static void child_run(const struct lead_node *node, const struct raft_ioc_disks *raw)
{
	bool is_done = true;

	/* A child that hangs must keep no lock, gate or fitness report of its parent. */
	syscall(SYS_close_range, 0, ~0U, 0);
	lead_cgroup_join(node, 0);
	for (uint32_t i = 0; i < raw->n_disks; i++)
		is_done &= lead_block_empty_cache(raw->disks[i].dev);
	_exit(!is_done);
}

/* Returns true if the caches have been emptied during this call, or there is no raw disk. */
bool lead_cache_empty(const struct lead_node *node)
{
	struct raft_ioc_disks raw;
	int status = -1;
	pid_t child;

	if (slow_child && !waitpid(slow_child, NULL, WNOHANG))
		return false;
	slow_child = 0;
	lead_disks_read(node, LEAD_DISK_UNCACHED, &raw);
	if (!raw.n_disks)
		return true;
	child = fork();
	if (child < 0)
		return false;
	if (!child)
		child_run(node, &raw);
	for (int ms = 0; ms < PATIENCE_MS; ms++) {
		poll(NULL, 0, 1);
		if (waitpid(child, &status, WNOHANG))
			return !status;
	}
	slow_child = child;
	return false;
}
