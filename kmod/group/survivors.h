/* SPDX-License-Identifier: GPL-2.0 */
/*
 * survivors.h - tracks the processes and the disks of a service that have outlived SIGKILL.
 */
#ifndef _RAFT_GROUP_SURVIVORS_H
#define _RAFT_GROUP_SURVIVORS_H

#include <linux/errno.h>
#include <linux/types.h>

struct raft_group;
struct raft_ioc_disks;

#ifdef CONFIG_CGROUPS
int raft_survivors_watch(const struct raft_group *g, int cgroup_fd);
int raft_survivors_watch_disks(const struct raft_group *g, const struct raft_ioc_disks *disks);
bool raft_survivors_remain(const struct raft_group *g);
void raft_survivors_exit(void);
#else
static inline int raft_survivors_watch(const struct raft_group *g, int cgroup_fd)
{
	return -EINVAL;
}

static inline int raft_survivors_watch_disks(const struct raft_group *g,
					     const struct raft_ioc_disks *disks)
{
	return -EINVAL;
}

static inline bool raft_survivors_remain(const struct raft_group *g)
{
	return false;
}

static inline void raft_survivors_exit(void)
{
}
#endif

#endif /* _RAFT_GROUP_SURVIVORS_H */
