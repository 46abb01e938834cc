// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_fence.c - RAFT_IOC_FENCE: a process arms or disarms the fence of a group.
 *
 * Checks the arguments and the caller's rights.  group/fence.c does the work.
 */
#include <linux/capability.h>
#include <linux/pid_namespace.h>
#include <net/net_namespace.h>

#include "group/raft_group.h"
#include "raft_dev.h"

static bool is_valid(const struct raft_ioc_fence *f)
{
	if (f->flags == RAFT_FENCE_ARM)
		return f->token && f->term && f->lease_ms && f->stop_ms >= RAFT_FENCE_STOP_MS_MIN;
	return !(f->flags & ~RAFT_FENCE_DISARM) && !f->term && !f->lease_ms && !f->stop_ms;
}

int raft_ioctl_fence_check(const void *ioc)
{
	return is_valid(ioc) ? 0 : -EINVAL;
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

/* A query needs no rights, so the table of ioctls declares none. */
long raft_ioctl_fence(const struct raft_call *call)
{
	struct raft_ioc_fence *f = call->ioc;
	int err;

	if (!f->flags) {
		f->token = raft_fence_token(call->g);
		return raft_args_out(call->arg, f, sizeof(*f));
	}
	err = may_fence(call->file, call->g);
	if (err)
		return err;
	if (f->flags == RAFT_FENCE_ARM)
		return raft_fence_arm(call->g, f);
	raft_fence_disarm(call->g, f->token);
	return 0;
}
