// SPDX-License-Identifier: GPL-2.0
/*
 * self_check.c - checks the core's invariants in production, and logs the first failure.
 *
 * The check itself could be wrong, and then it would be wrong on every member.  So it does not stop
 * the node, and does not call WARN(), which crashes a machine with panic_on_warn.
 */
#include "owner.h"

/**
 * raft_self_check - check the core, and set the time of the next check
 * @p: the group
 * @now: ktime ns; at least @p->self_check_at
 *
 * Context: the owner thread, between steps.
 */
void raft_self_check(struct raft_group_priv *p, u64 now)
{
	/* A core that has failed has abandoned its step halfway. */
	const char *broken = p->requests.failed ? NULL : raft_check(p->core);

	p->self_check_at = now + (u64)p->g->settings.election_timeout_ms * NSEC_PER_MSEC;
	if (!broken)
		return;
	p->self_check_at = U64_MAX;
	raft_printk(&p->printk, LOGLEVEL_ERR,
		    "%s: node %u: self-check failed: %s. The node keeps running; please report this bug\n",
		    name_of(p), id_of(p), broken);
}
