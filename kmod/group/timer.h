/* SPDX-License-Identifier: GPL-2.0 */
/*
 * timer.h - the deadline of a group.
 *
 * The timer wakes the owner thread and measures its delay.  It decides nothing: the owner first
 * handles everything that has arrived, and then compares the deadline with the clock.
 */
#ifndef _RAFT_GROUP_TIMER_H
#define _RAFT_GROUP_TIMER_H

#include <linux/hrtimer.h>
#include <linux/spinlock.h>
#include <linux/types.h>

struct raft_wakeup;

/**
 * struct raft_timer - the deadline of a group
 * @wakeup: the group
 * @hrtimer: on CLOCK_MONOTONIC, never set later than @deadline
 * @lock: protects @deadline and the time that @hrtimer is set to
 * @deadline: [lock] absolute ns, U64_MAX for never; only the owner writes it
 * @late_max: longest delay of the callback after a deadline, ns; the callback writes it
 */
struct raft_timer {
	struct raft_wakeup *wakeup;
	struct hrtimer hrtimer;
	raw_spinlock_t lock;
	u64 deadline;
	u64 late_max;
};

void raft_timer_init(struct raft_timer *t, struct raft_wakeup *wakeup);
void raft_timer_arm(struct raft_timer *t, u64 deadline);
void raft_timer_stop(struct raft_timer *t);

#endif /* _RAFT_GROUP_TIMER_H */
