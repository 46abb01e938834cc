// SPDX-License-Identifier: GPL-2.0
/*
 * fault.c - fault injection for snapshots (RAFT_FAULTS only).
 *
 * Simulates a hung disk, or a crash during the switch to a new snapshot.  Must never be part of a
 * normal build.
 */
#include <linux/ktime.h>
#include <linux/limits.h>

#include "internal.h"

/**
 * raft_snapshot_stall() - simulate a hung disk
 * @s: the snapshots
 * @ns: duration of the stall; U64_MAX stalls indefinitely, and 0 ends a stall
 *
 * Context: any.
 */
void raft_snapshot_stall(struct raft_snapshots *s, u64 ns)
{
	WRITE_ONCE(s->stall_until, ns == U64_MAX ? ns : ktime_get_ns() + ns);
}

/* Is a simulated disk stall in effect?  Stopping the group ends the stall. */
bool raft_snapshot_stalled(const struct raft_snapshots *s)
{
	return READ_ONCE(s->stall_until) > ktime_get_ns() && !READ_ONCE(s->closed);
}

/**
 * raft_snapshot_crash() - check for a simulated crash during the switch to a new snapshot
 * @s: the snapshots
 * @step: the next step, as numbered in dev/fault.c; 0 for cleanup that any crash would skip
 *
 * Context: process or worker.
 * Return: true if the caller must skip @step.
 */
bool raft_snapshot_crash(const struct raft_snapshots *s, u32 step)
{
	u32 at = READ_ONCE(s->crash_at);

	return at && (!step || step >= at);
}
