// SPDX-License-Identifier: GPL-2.0
/*
 * remains.c - decides whether a service is gone, and says what remains of it.
 *
 * The end of the last process is not enough.  io_uring keeps its files and writes after their
 * process has exited.  A visitor, which is a process that has entered the program's mount namespace
 * from outside, keeps all its mounts.  The page cache of a raw disk keeps writes too: see cache.c.
 */
#include "node.h"

#include <dirent.h>
#include <stdlib.h>

#include "attribute.h"

#define DISK_ADVICE	"if the disk hangs, repair it or reset this machine"

/* Find a disk of the service that may still be written.  group/survivors.c has the same rule. */
static bool find_busy_disk(const struct lead_node *node, struct raft_ioc_disk *disk)
{
	struct raft_ioc_disks own;

	lead_disks_read(node, LEAD_DISK_IDLE, &own);
	for (uint32_t i = 0; i < own.n_disks; i++) {
		*disk = own.disks[i];
		if (disk->flags & RAFT_DISK_RAW ? lead_block_is_writing(disk->dev) :
						  lead_block_is_claimed(disk->dev))
			return true;
	}
	return false;
}

/**
 * lead_is_gone() - can nothing of the service write any more?
 * @node: this node, with its control group and its status
 *
 * Only then may the claim be released, the fence be disarmed, or the node fall silent.
 *
 * Return: true if all its threads have exited, the disks that only it has used are idle, and their
 * caches are empty.
 */
bool lead_is_gone(const struct lead_node *node)
{
	struct raft_ioc_disk disk;

	return lead_cgroup_empty(node) && !find_busy_disk(node, &disk) && lead_cache_empty(node);
}

/*
 * The module ends its report as soon as a stuck program has exited, and raftctl may be dead by
 * then.  So start on the caches beside such a program, but not at each call.
 */
static void cache_empty_early(const struct lead_node *node)
{
	static uint64_t due;

	if (lead_clock() < due || lead_cgroup_empty(node))
		return;
	due = lead_clock() + RAFT_NS_PER_S;
	lead_cache_empty(node);
}

/*
 * After a kill, have the kernel tell the leader for as long as anything remains.  That needs no
 * process of raftctl.  Never call this before a kill: a frozen program would block the failover.
 */
void lead_remains_report(const struct lead_node *node)
{
	struct raft_ioc_disks own;

	lead_cgroup_report_survivors(node);
	lead_disks_read(node, LEAD_DISK_IDLE, &own);
	raft_ioc_disks(node->fd, &own);
	cache_empty_early(node);
}

/* Without entering the namespace, a process can reach its files through /proc/PID/root. */
static bool holds(pid_t pid, dev_t dev)
{
	struct lead_devices mounted = { };
	bool found;

	lead_mounts_read(pid, false, &mounted);
	found = lead_devices_have(&mounted, dev) || lead_open_files_hold(pid, dev);
	free(mounted.all);
	return found;
}

/* Return a process that keeps @dev mounted, or 0 if none is found. */
static pid_t find_holder(dev_t dev)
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

static void describe_mount(dev_t dev, const char *name, char text[LEAD_TEXT_MAX])
{
	pid_t pid = find_holder(dev);
	char command[32];

	if (!pid) {
		snprintf(text, LEAD_TEXT_MAX,
			 "%.128s is still mounted, but no process holds it: " DISK_ADVICE, name);
		return;
	}
	rko_attribute_read(command, sizeof(command), "/proc/%d/comm", pid);
	command[strcspn(command, "\n")] = '\0';
	snprintf(text, LEAD_TEXT_MAX,
		 "%.128s is still mounted, and process %d (%s) holds it: end that process", name,
		 pid, command);
}

/* Does a disk outlive the program's processes?  Then describe it, with the remedy, in @text. */
bool lead_remains_describe(const struct lead_node *node, char text[LEAD_TEXT_MAX])
{
	struct raft_ioc_disk disk;
	char name[NAME_MAX];

	if (!lead_disks_are_listed(node) || !lead_cgroup_empty(node) ||
	    !find_busy_disk(node, &disk))
		return false;
	lead_block_name(disk.dev, name);
	if (disk.flags & RAFT_DISK_RAW)
		snprintf(text, LEAD_TEXT_MAX, "%.128s still has writes in flight: " DISK_ADVICE,
			 name);
	else
		describe_mount(disk.dev, name, text);
	return true;
}
