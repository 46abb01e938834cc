// SPDX-License-Identifier: GPL-2.0
/*
 * damage.c - records damage that the scrub, a reader or the worker has found in a running log.
 */
#include "internal.h"

/* Tell the owner that the scrub has work to do, or that its findings have changed. */
void raft_wal_damage_notify(struct raft_wal *wal)
{
	if (wal->ops->damage)
		wal->ops->damage(wal->ctx);
}

/* Raise the alarm.  Any context that may take the log's lock. */
void raft_wal_set_damaged(struct raft_wal *wal, const struct raft_disk_bad *bad)
{
	bool known;

	spin_lock(&wal->lock);
	known = wal->scrub.damaged;
	WRITE_ONCE(wal->scrub.damaged, true);
	spin_unlock(&wal->lock);
	if (known)
		return;
	pr_err("%s: node %u: the log no longer holds what the node wrote, at entry %llu, byte %llu: %s\n",
	       wal->name, wal->super.node_id, bad->index, bad->pos,
	       raft_disk_reason_name(bad->reason));
	raft_wal_damage_notify(wal);
}

/**
 * raft_wal_suspect() - report damage that a reader or the worker has found
 * @wal: log
 * @s: the walk that has failed with -EILSEQ
 *
 * The next step of the scrub begins with that entry, and also judges a read error.
 *
 * Context: any that may take the log's lock.
 */
void raft_wal_suspect(struct raft_wal *wal, const struct raft_disk_scan *s)
{
	bool committed;

	spin_lock(&wal->lock);
	committed = s->bad.index <= wal->durable.commit;
	if (committed)
		WRITE_ONCE(wal->scrub.suspect, s->bad.index);
	spin_unlock(&wal->lock);
	if (committed && !raft_disk_next_is_unread(s))
		raft_wal_set_damaged(wal, &s->bad);
	raft_wal_damage_notify(wal);
}
