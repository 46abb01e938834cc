// SPDX-License-Identifier: GPL-2.0
/*
 * fault.c - what tests break in the snapshots of a group (RAFT_FAULTS only).
 *
 * Owns the disk that hangs, and the crash in the middle of a switch.  Must never be part
 * of a normal build.
 */
#include <linux/ktime.h>
#include <linux/limits.h>

#include "internal.h"

/**
 * raft_snapshot_stall() - let the disk hang
 * @s: the snapshots
 * @ns: for so long; U64_MAX: until told otherwise; 0: it hangs no more
 *
 * Context: any.
 */
void raft_snapshot_stall(struct raft_snapshots *s, u64 ns)
{
	WRITE_ONCE(s->stall_until, ns == U64_MAX ? ns : ktime_get_ns() + ns);
}

/**
 * raft_snapshot_stalled() - does the disk hang?
 * @s: the snapshots
 *
 * Context: process or worker.
 * Return: true if so, and the group has not stopped.
 */
bool raft_snapshot_stalled(const struct raft_snapshots *s)
{
	return READ_ONCE(s->stall_until) > ktime_get_ns() && !READ_ONCE(s->closed);
}

/**
 * raft_snapshot_crash() - does a switch end here as in a crash?
 * @s: the snapshots
 * @step: what would be done next, see dev/fault.c; 0: what a crash leaves undone
 *
 * Context: process or worker.
 * Return: true if so.
 */
bool raft_snapshot_crash(const struct raft_snapshots *s, u32 step)
{
	u32 at = READ_ONCE(s->crash_at);

	return at && (!step || step >= at);
}
