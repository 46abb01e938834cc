/* SPDX-License-Identifier: GPL-2.0 */
/*
 * snapshot.h - snapshots, as far as the owner thread handles them.
 *
 * retention.c        how far to compact a log that has a retention limit
 * snapshot_events.c  connects the core to the snapshot files (snapshot/)
 * snapshot_pin.c     postpones compaction while a follower is catching up
 * snapshot_policy.c  asks the state machine for a snapshot, or takes one without it
 * snapshot_replay.c  builds the image for an index that has been evicted
 * snapshot_take.c    takes a snapshot: raft_snapshot_take() in raft_group.h
 */
#ifndef _RAFT_GROUP_SNAPSHOT_H
#define _RAFT_GROUP_SNAPSHOT_H

#include <linux/types.h>
#include <linux/workqueue.h>

#include "core/raft_core.h"

struct raft_group;
struct raft_group_priv;
struct raft_wal_stat;

/**
 * struct raft_service_log - compaction state of a service's log; read with READ_ONCE()
 * @requested: the owner thread has asked the worker to scan the log
 * @done: the applied index at the last successful scan
 * @foreign: index of a command that does not come from "raftctl lead", or 0
 */
struct raft_service_log {
	bool requested;
	u64 done;
	u64 foreign;
};

/**
 * struct raft_snapshot_policy - the snapshots that the kernel takes by itself
 * @work: takes a snapshot and compacts the log
 * @at: earliest time of the next attempt, in jiffies; READ_ONCE()
 * @need: [owner] bytes of room that a waiting entry needs, or 0
 * @cut: last index that retention should drop; the owner sets it, READ_ONCE()
 * @forced: @cut was chosen because the log lacks room; the owner sets it, READ_ONCE()
 * @failed: @work has failed, and is waiting to retry
 * @pin: the data that is kept for followers; the owner sets it, READ_ONCE()
 * @cut_due: index of a compaction that @pin has postponed, or 0; READ_ONCE()
 * @awaited_first: [owner] the log's first index while entries wait for a compaction, else 0
 * @awaited_since: [owner] when @awaited_first last changed, in jiffies
 * @damaged_at: [owner] the applied index when damage was last found to need a snapshot, or 0
 * @stuck: [owner] that compaction has taken too long, see space.c
 * @service: see service_log.c
 */
struct raft_snapshot_policy {
	struct delayed_work work;
	u64 at;
	u64 need;
	u64 cut;
	bool forced;
	bool failed;
	struct raft_pin pin;
	u64 cut_due;
	u64 awaited_first;
	u64 awaited_since;
	u64 damaged_at;
	bool stuck;
	struct raft_service_log service;
};

/* retention.c */
bool raft_retention_is_due(const struct raft_group_priv *p, const struct raft_wal_stat *wal);
bool raft_retention_is_crowded(const struct raft_group_priv *p, const struct raft_wal_stat *wal);
u64 raft_retention_headroom(const struct raft_wal_stat *wal);
u64 raft_retention_limit_cut(const struct raft_group_priv *p, const struct raft_wal_stat *wal);
u64 raft_retention_space_cut(const struct raft_group_priv *p, const struct raft_wal_stat *wal,
			     u64 need);

/* service_log.c */
bool raft_service_log_request(struct raft_group_priv *p);
int raft_service_log_scan(struct raft_group *g, u64 last);

/* snapshot_events.c: the owner thread */
void raft_snapshot_update(struct raft_group_priv *p,
			  const struct raft_update *up);
void raft_snapshot_send_chunk(struct raft_group_priv *p);
bool raft_snapshot_next(struct raft_group_priv *p, struct raft_event *ev);
void raft_snapshot_stepped(struct raft_group_priv *p, const struct raft_event *ev);

/* snapshot_pin.c */
bool raft_snapshot_can_wait(const struct raft_wal_stat *wal, bool retention);
bool raft_snapshot_pin_pass(struct raft_group_priv *p, const struct raft_wal_stat *wal);
bool raft_snapshot_previous_pinned(const struct raft_group *g);
int raft_snapshot_compact_unpinned(struct raft_group *g, u64 to);
bool raft_snapshot_compact_postponed(struct raft_group *g);
u64 raft_snapshot_log_needed(struct raft_group_priv *p, u64 shortfall);

/* snapshot_take.c: a process or a worker */
int raft_snapshot_recheck(struct raft_group *g);

/* snapshot_policy.c: the owner thread, except for _init() and _stop() */
void raft_snapshot_policy_init(struct raft_snapshot_policy *policy);
bool raft_snapshot_policy_cuts(const struct raft_group_priv *p);
void raft_snapshot_policy_pass(struct raft_group_priv *p, const struct raft_wal_stat *wal);
bool raft_snapshot_policy_can_cut(const struct raft_group_priv *p);
bool raft_snapshot_makes_room(struct raft_group_priv *p, u64 need);
void raft_snapshot_policy_damaged(struct raft_group_priv *p);
void raft_snapshot_policy_retry(struct raft_group_priv *p);
bool raft_snapshot_policy_is_busy(struct raft_snapshot_policy *policy);
void raft_snapshot_policy_stop(struct raft_snapshot_policy *policy);

/* snapshot_replay.c: the thread that takes a snapshot */
int raft_snapshot_replay(struct raft_group *g, u64 index, u8 *meta, u32 *len,
			 u64 *term);

#endif /* _RAFT_GROUP_SNAPSHOT_H */
