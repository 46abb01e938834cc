// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_disks.c - RAFT_IOC_DISKS: a program reports the disks of a service that it has killed.
 */
#include "group/raft_group.h"
#include "raft_dev.h"

int raft_ioctl_disks_check(const void *ioc)
{
	const struct raft_ioc_disks *d = ioc;

	if (d->flags || d->reserved || d->n_disks > RAFT_DISKS_MAX)
		return -EINVAL;
	for (u32 i = 0; i < d->n_disks; i++)
		if (d->disks[i].flags & ~RAFT_DISK_RAW)
			return -EINVAL;
	return 0;
}

long raft_ioctl_disks(const struct raft_call *call)
{
	return raft_survivors_watch_disks(call->g, call->ioc);
}
