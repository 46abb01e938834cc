/* SPDX-License-Identifier: GPL-2.0 */
/*
 * scrub.h - schedules the scrub, which reads a group's log and snapshot back.
 */
#ifndef _RAFT_GROUP_SCRUB_H
#define _RAFT_GROUP_SCRUB_H

#include <linux/types.h>
#include <linux/workqueue.h>

struct raft_group_priv;

/**
 * struct raft_scrub - the schedule of a group's scrub
 * @work: does one short part of a step, on the workqueue of fetch.c
 * @interval: jiffies from one step to the next, which only tests change; READ_ONCE()
 * @due: [@work] jiffies at which the current or the next step is due
 * @log_done: [@work] the current step has finished the log, and reads the snapshot
 * @steps: [@work writes] number of finished steps; READ_ONCE()
 * @news: the log has reported damage, or its end, and the owner has yet to look; READ_ONCE()
 * @extra_at: [owner] earliest time, in jiffies, for another step ahead of the schedule
 * @snapshot_requests: [owner] raft_wal_damage.snapshot_requests, as last seen
 */
struct raft_scrub {
	struct delayed_work work;
	unsigned long interval;
	unsigned long due;
	bool log_done;
	u64 steps;
	bool news;
	u64 extra_at;
	u32 snapshot_requests;
};

void raft_scrub_init(struct raft_scrub *sc);
void raft_scrub_start(struct raft_group_priv *p);
void raft_scrub_stop(struct raft_scrub *sc);
void raft_scrub_notify(struct raft_group_priv *p);
void raft_scrub_take_news(struct raft_group_priv *p);

#endif /* _RAFT_GROUP_SCRUB_H */
