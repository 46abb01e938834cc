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
 * @wakeup: wakes the owner thread for the group
 * @hrtimer: on CLOCK_MONOTONIC, never set later than @deadline
 * @lock: protects @deadline and the time that @hrtimer is set to
 * @deadline: [lock] absolute ns, U64_MAX for never; only the owner writes it
 * @expired: the deadline that the callback has signalled and the owner has not handled, or 0
 * @late_max: [owner] longest delay between a deadline and its handling, ns
 * @late_count: [owner] delays of more than a tenth of the election timeout
 */
struct raft_timer {
	struct raft_wakeup *wakeup;
	struct hrtimer hrtimer;
	raw_spinlock_t lock;
	u64 deadline;
	u64 expired;
	u64 late_max;
	u64 late_count;
};

void raft_timer_init(struct raft_timer *t, struct raft_wakeup *wakeup);
void raft_timer_arm(struct raft_timer *t, u64 deadline);
bool raft_timer_handled(struct raft_timer *t, u32 election_timeout_ms);
void raft_timer_stop(struct raft_timer *t);

#endif /* _RAFT_GROUP_TIMER_H */
