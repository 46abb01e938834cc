// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_fence.c - RAFT_IOC_FENCE: a process arms or disarms the fence of a group.
 *
 * Checks the arguments and the caller's rights.  group/fence.c does the work.
 */
#include <linux/capability.h>
#include <linux/err.h>
#include <linux/pid_namespace.h>
#include <linux/stddef.h>
#include <net/net_namespace.h>

#include "group/raft_group.h"
#include "raft_dev.h"

/* Minimum valid size: the size in API version 5, which introduced this ioctl. */
#define RAFT_FENCE_V5	offsetofend(struct raft_ioc_fence, stop_ms)

static bool is_valid(const struct raft_ioc_fence *f)
{
	if (f->flags == RAFT_FENCE_ARM)
		return f->token && f->term && f->lease_ms && f->stop_ms >= RAFT_FENCE_STOP_MS_MIN;
	return !(f->flags & ~RAFT_FENCE_DISARM) && !f->term && !f->lease_ms && !f->stop_ms;
}

/*
 * Host only: a container must not reboot the machine, and a network namespace must not be destroyed
 * while its fence is armed.
 */
static int may_fence(const struct file *file, const struct raft_group *g)
{
	bool on_host = net_eq(g->net, &init_net) && task_active_pid_ns(current) == &init_pid_ns;

	return raft_may_admin(file) ?: on_host && capable(CAP_SYS_BOOT) ? 0 : -EPERM;
}

/**
 * raft_ioctl_fence() - handle RAFT_IOC_FENCE
 * @file: an open /dev/raft
 * @arg: user pointer to a struct raft_ioc_fence
 *
 * Context: process, may sleep.
 * Return: 0, or a negative errno as documented in uapi/linux/raft.h.
 */
long raft_ioctl_fence(struct file *file, void __user *arg)
{
	struct raft_ioc_fence ioc;
	struct raft_group *g;
	int err;

	err = raft_args_in(&ioc, sizeof(ioc), RAFT_FENCE_V5, arg);
	if (err)
		return err;
	if (!is_valid(&ioc))
		return -EINVAL;
	g = raft_file_group(file);
	if (IS_ERR(g))
		return PTR_ERR(g);
	if (!ioc.flags) {
		ioc.token = raft_fence_token(g);
		return raft_args_out(arg, &ioc, sizeof(ioc));
	}
	err = may_fence(file, g);
	if (err)
		return err;
	if (ioc.flags == RAFT_FENCE_ARM)
		return raft_fence_arm(g, &ioc);
	raft_fence_disarm(g, ioc.token);
	return 0;
}
