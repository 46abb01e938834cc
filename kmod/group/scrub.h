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
 */
struct raft_scrub {
	struct delayed_work work;
	unsigned long interval;
	unsigned long due;
	bool log_done;
	u64 steps;
};

void raft_scrub_init(struct raft_scrub *sc);
void raft_scrub_start(struct raft_group_priv *p);
void raft_scrub_stop(struct raft_scrub *sc);

#endif /* _RAFT_GROUP_SCRUB_H */
