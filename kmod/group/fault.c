// SPDX-License-Identifier: GPL-2.0
/*
 * fault.c - the owner thread's hooks for tests (RAFT_FAULTS only).
 *
 * dev/fault.c parses the commands that switch the faults on.
 *
 * Context: the owner thread.
 */
#include <linux/delay.h>

#include "owner.h"

static void sleep_once(u32 *ms)
{
	if (*ms)
		msleep(*ms);
	*ms = 0;
}

/* "late": the thread loses its CPU after it has read the sockets. */
void raft_fault_late(struct raft_owner *o)
{
	sleep_once(&o->late_ms);
}

/* "late-applied": the thread loses its CPU after a step that applied entries or a snapshot. */
void raft_fault_late_applied(struct raft_owner *o, const struct raft_update *up)
{
	if (up->flags & (RAFT_UP_APPLIED | RAFT_UP_SNAPSHOT))
		sleep_once(&o->late_applied_ms);
}

/* "pause": one paused group stops all groups of its endpoint. */
bool raft_fault_paused(const struct raft_owner *o)
{
	const struct raft_group_priv *p;
	u32 b;

	for (b = 0; b < RAFT_THREAD_BUCKETS; b++)
		hlist_for_each_entry(p, &o->links.head[b], link.node)
			if (raft_net_paused(&p->link))
				return true;
	return false;
}
