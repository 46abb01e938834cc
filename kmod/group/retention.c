// SPDX-License-Identifier: GPL-2.0
/*
 * retention.c - chooses how far to compact a log that has "retain_entries" or "retain_bytes".
 *
 * The configured limit applies as long as it fits into three quarters of the log.  Otherwise a
 * nearly full ("crowded") log is compacted to three quarters of its size.  A small log may then
 * still lack room for a command, and is compacted further.  All sizes are bytes written to disk,
 * and only commands count towards a limit.
 *
 * Context: the owner thread.
 */
#include <linux/math64.h>

#include "format/disk.h"
#include "owner.h"
#include "snapshot.h"
#include "wal/raft_wal.h"

#define SLACK	(256 * 1024)	/* roughly the bytes between two marks (wal/index.c) */

/* Return the last applied, durable index.  Later entries may be truncated or not yet counted. */
static u64 last_settled(const struct raft_status *st)
{
	return min(st->applied, st->durable);
}

static u64 other_bytes(const struct raft_wal_stat *wal)
{
	return wal->others * raft_disk_record_bytes(0);
}

/*
 * Compact only when the log holds twice the commands to be retained.  A compaction needs writes
 * that delay the log's own, so it must not happen for every command.
 */
static bool too_many(const struct raft_status *st, const struct raft_wal_stat *wal, u64 retain)
{
	u64 end = last_settled(st) + 1, held = end - min(end, st->first + wal->others);

	return retain && held > retain && held - retain > retain + 64;
}

/* Compact at a quarter above the byte limit.  Waiting for twice the limit would waste space. */
static bool too_much(const struct raft_wal_stat *wal, u64 retain)
{
	return retain && wal->size > retain &&
	       wal->used > retain + retain / 4 + 2 * SLACK + other_bytes(wal);
}

/* Does the log exceed its retention limit by enough to be compacted? */
bool raft_retention_is_due(const struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	return too_many(&p->st, wal, p->g->settings.retain_entries) ||
	       too_much(wal, p->g->settings.retain_bytes);
}

/* Return the last index that the retention limit allows to be dropped. */
u64 raft_retention_limit_cut(const struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	const struct raft_ioc_start *now = &p->g->settings;
	u64 last = last_settled(&p->st), by_count = 0, by_size = 0;

	if (now->retain_entries)
		by_count = raft_wal_before_commands(p->g->wal, last, now->retain_entries);
	if (now->retain_bytes && now->retain_bytes < wal->size)
		by_size = raft_wal_before(p->g->wal, last, now->retain_bytes + other_bytes(wal));
	return max(by_count, by_size);
}

/* Is the log so full that it must be compacted, and would that free enough space? */
bool raft_retention_is_crowded(const struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	return wal->used > wal->size / 16 * 13 &&
	       wal->command_room < raft_retention_headroom(wal) &&
	       wal->used >= div_u64(wal->size, 100) * p->g->settings.snapshot_at;
}

/* Return the room for commands that retention keeps free.  Any context. */
u64 raft_retention_headroom(const struct raft_wal_stat *wal)
{
	return div_u64(wal->size, 10);
}

/* Return the last index to drop from a log that is crowded, or that lacks @need bytes of room. */
u64 raft_retention_space_cut(const struct raft_group_priv *p, const struct raft_wal_stat *wal,
			     u64 need)
{
	const struct raft_status *st = &p->st;
	/* Keep three quarters, plus a margin for the unused end of the ring. */
	u64 cut = raft_wal_before(p->g->wal, last_settled(st), wal->size / 64 * 49);

	cut = max(cut, raft_retention_limit_cut(p, wal));
	if (cut >= st->first || !need)
		return cut;
	/* The WAL's marks are too coarse for a small log.  Drop a sixteenth at a time instead. */
	return st->first + (st->applied - st->first) / 16;
}
