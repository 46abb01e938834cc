/* SPDX-License-Identifier: GPL-2.0 */
/*
 * survivors.h - tracks the processes of a service that have outlived SIGKILL.
 */
#ifndef _RAFT_GROUP_SURVIVORS_H
#define _RAFT_GROUP_SURVIVORS_H

#include <linux/errno.h>
#include <linux/types.h>

struct raft_group;

#ifdef CONFIG_CGROUPS
int raft_survivors_watch(const struct raft_group *g, int cgroup_fd);
bool raft_survivors_remain(const struct raft_group *g);
void raft_survivors_exit(void);
#else
static inline int raft_survivors_watch(const struct raft_group *g, int cgroup_fd)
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
