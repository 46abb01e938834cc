// SPDX-License-Identifier: GPL-2.0
/*
 * retention.c - chooses where to cut a log that has "retain_entries" or "retain_bytes".
 *
 * The limit decides as long as it fits into three quarters of the log.  Otherwise a crowded log is
 * cut to three quarters.  Only a small log can still lack room for a command then, and drops more.
 * All sizes are written bytes, and only commands count towards a limit.
 *
 * Context: the owner thread.
 */
#include <linux/math64.h>

#include "format/disk.h"
#include "owner.h"
#include "snapshot.h"
#include "wal/raft_wal.h"

#define SLACK	(256 * 1024)	/* bytes, about those between two marks of the log */

/* Later entries may yet be replaced, or the log has not counted them. */
static u64 last_settled(const struct raft_status *st)
{
	return min(st->applied, st->durable);
}

static u64 other_bytes(const struct raft_wal_stat *wal)
{
	return wal->others * raft_disk_record_bytes(0);
}

/*
 * Cut when there are twice as many commands as are to stay.  Each cut costs some writes that
 * those of the log wait for, so it must not come with each command.
 */
static bool too_many(const struct raft_status *st, const struct raft_wal_stat *wal, u64 retain)
{
	u64 end = last_settled(st) + 1, held = end - min(end, st->first + wal->others);

	return retain && held > retain && held - retain > retain + 64;
}

/* Twice as many bytes would need much room, so a quarter more is enough. */
static bool too_much(const struct raft_wal_stat *wal, u64 retain)
{
	return retain && wal->size > retain &&
	       wal->used > retain + retain / 4 + 2 * SLACK + other_bytes(wal);
}

/* Has the log grown enough beyond its limit? */
bool raft_retention_is_due(const struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	return too_many(&p->st, wal, p->g->settings.retain_entries) ||
	       too_much(wal, p->g->settings.retain_bytes);
}

/* Return the last index that the limit lets go. */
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

/* Is room so short that the log must be cut, and would that free enough to be worth it? */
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
	/* Three quarters, and some more for the unused end of the ring. */
	u64 cut = raft_wal_before(p->g->wal, last_settled(st), wal->size / 64 * 49);

	cut = max(cut, raft_retention_limit_cut(p, wal));
	if (cut >= st->first || !need)
		return cut;
	/* The marks are too coarse for a small log.  The policy repeats this step as needed. */
	return st->first + (st->applied - st->first) / 16;
}
