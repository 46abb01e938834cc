// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_pin.c - postpones compaction while a follower is catching up from a snapshot.
 *
 * The core says which snapshot and which entries its followers depend on (core/snapshot_send.c).
 * They are kept as long as the log has room, so a slow follower never blocks the group's writes.
 */
#include <linux/sizes.h>

#include "lib/settings.h"
#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"
#include "wal/raft_wal.h"

#define MIN_RESERVE	(2 * RAFT_COMMAND_MAX)
#define SIZE_MARGIN	SZ_8M	/* covers MIN_RESERVE, and the log's own reserve */

/* Does the log have enough room to postpone a snapshot or a compaction? Any context. */
bool raft_snapshot_can_wait(const struct raft_wal_stat *wal, bool retention)
{
	/* A state machine needs time, and so more room, to save. Retention needs only headroom. */
	return wal->room >= MIN_RESERVE &&
	       wal->command_room >= (retention ? raft_retention_headroom(wal) : wal->size / 4);
}

/* Return the index of a postponed compaction that may now happen, or 0. Any context. */
static u64 released_cut(const struct raft_snapshot_policy *policy)
{
	u64 pinned = READ_ONCE(policy->pin.index), due = READ_ONCE(policy->cut_due);

	return !pinned || pinned >= due ? due : 0;
}

/*
 * Update the pin, in the owner thread. Returns true if another snapshot would be useless for now,
 * because the log cannot even be compacted up to the current one.
 */
bool raft_snapshot_pin_pass(struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	const struct raft_status *st = &p->st;
	struct raft_pin pin = { };

	if (st->role == RAFT_LEADER && st->snapshot && !st->wants && st->asked <= st->snapshot &&
	    raft_snapshot_can_wait(wal, raft_settings_retain(&p->g->settings)))
		pin = raft_snapshot_pin(p->core);
	WRITE_ONCE(p->policy.pin.index, pin.index);
	WRITE_ONCE(p->policy.pin.previous, pin.previous);
	if (released_cut(&p->policy))
		queue_delayed_work(p->g->snapshots->wq, &p->policy.work, 0);
	return pin.index && pin.index < st->snapshot;
}

/* Is a follower still receiving the snapshot that the next one would overwrite? Any context. */
bool raft_snapshot_previous_pinned(const struct raft_group *g)
{
	return READ_ONCE(g->priv->policy.pin.previous);
}

/* As raft_snapshot_compact(), except that pinned entries are dropped later. */
int raft_snapshot_compact_unpinned(struct raft_group *g, u64 to)
{
	struct raft_snapshot_policy *policy = &g->priv->policy;
	u64 pinned = READ_ONCE(policy->pin.index);

	if (!pinned || to <= pinned)
		return raft_snapshot_compact(g, to);
	WRITE_ONCE(policy->cut_due, to);
	/* The first compaction must reach the snapshot: see least_cut() in snapshot_policy.c. */
	return READ_ONCE(g->floor) == 1 ? 0 : raft_snapshot_compact(g, pinned);
}

/* Carry out a postponed compaction, in a worker. Returns false if none is due. */
bool raft_snapshot_compact_postponed(struct raft_group *g)
{
	struct raft_snapshot_policy *policy = &g->priv->policy;
	u64 to = released_cut(policy);

	if (!to)
		return false;
	/* This fails only if the group is stopping, or if the snapshot must be replaced anyway. */
	raft_snapshot_compact(g, to);
	cmpxchg64(&policy->cut_due, to, 0);
	raft_snapshot_recheck(g);
	return true;
}

/* Return the LogSize with which a transfer would have succeeded, in the owner thread. */
u64 raft_snapshot_log_needed(struct raft_group_priv *p, u64 shortfall)
{
	struct raft_wal_stat wal;

	if (!shortfall || !p->attached || !p->g->wal)
		return 0;
	raft_wal_stat(p->g->wal, &wal);
	return round_up(wal.size + shortfall + SIZE_MARGIN, SZ_1M);
}
