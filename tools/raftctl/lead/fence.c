// SPDX-License-Identifier: GPL-2.0
/*
 * fence.c - --fence: the kernel restarts the machine if keeper and guard both fail.
 *
 * The fence is armed between the claim and the start.  It must never be disarmed before the
 * program is gone (remains.c), and each address is gone or behind the gate.
 */
#include "keeper.h"

#include <errno.h>

/**
 * lead_fence_open() - disarm an earlier keeper's fence, and check that fencing is allowed
 * @l: the service; its processes and addresses on this machine have been removed
 *
 * Without this early check, a refusal by the kernel would surface only during a failover.
 *
 * Return: CTL_OK, or an exit code after printing an error.
 */
int lead_fence_open(struct lead *l)
{
	int ret;

	if (!l->fence && !raft_ioc_fence_token(l->node.fd))
		return CTL_OK;
	ret = raft_ioc_fence_disarm(l->node.fd, 0);
	return ret ? ctl_fail(RAFT_OP_FENCE, ret, l->node.name, NULL) : CTL_OK;
}

/**
 * lead_fence_arm() - arm the fence if --fence was given
 * @l: the service, which has a lease and has not started
 * @token: the index of the claim
 *
 * Return: CTL_OK, -1 if the lease is already lost, or an exit code after printing an error.
 */
int lead_fence_arm(struct lead *l, uint64_t token)
{
	int ret;

	if (!l->fence)
		return CTL_OK;
	/* Store the token first: the guard needs it if the keeper dies during the ioctl. */
	l->node.lease->fence = token;
	ret = raft_ioc_fence_arm(l->node.fd, token, l->node.lease->term, l->node.lease->longest_ms,
				 l->node.stop_ms);
	if (ret == -ESTALE)
		return -1;
	return ret ? ctl_fail(RAFT_OP_FENCE, ret, l->node.name, NULL) : CTL_OK;
}

/**
 * lead_fence_disarm() - disarm the fence after the service of a claim has stopped
 * @node: this node
 * @token: the index of that claim, 0 if it had no fence.  The fence of a later claim stays armed
 */
void lead_fence_disarm(const struct lead_node *node, uint64_t token)
{
	int ret = token ? raft_ioc_fence_disarm(node->fd, token) : 0;

	if (ret)
		lead_explain(RAFT_OP_FENCE, ret);
}
