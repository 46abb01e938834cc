// SPDX-License-Identifier: GPL-2.0
/*
 * timer.c - the deadline of a group: an hrtimer that wakes the owner thread.
 *
 * Each heartbeat moves a follower's deadline, and reprogramming an hrtimer every time is expensive.
 * So the hrtimer is reprogrammed only for an earlier deadline.  If it fires too early, it rearms
 * itself for the current deadline without waking the owner.
 *
 * The callback runs in hard interrupt context, so that a busy softirq does not delay it.  It
 * takes no lock but the timer's own, sends nothing and allocates nothing (pitfall 55).
 */
#include <linux/ktime.h>
#include <linux/limits.h>

#include "compat.h"
#include "lib/thread.h"
#include "timer.h"

/* If the deadline is still ahead, move the expiry there, unless the owner has just rearmed. */
static bool fired_early(struct raft_timer *t, u64 now)
{
	if (now >= t->deadline)
		return false;
	if (!hrtimer_is_queued(&t->hrtimer) && t->deadline <= KTIME_MAX)
		hrtimer_set_expires(&t->hrtimer, ns_to_ktime(t->deadline));
	return true;
}

static enum hrtimer_restart timer_fired(struct hrtimer *hrtimer)
{
	struct raft_timer *t = container_of(hrtimer, struct raft_timer,
					    hrtimer);
	u64 deadline, now = ktime_get_ns();
	bool early;

	raw_spin_lock(&t->lock);
	deadline = t->deadline;
	early = fired_early(t, now);
	raw_spin_unlock(&t->lock);
	if (early)
		return deadline > KTIME_MAX ? HRTIMER_NORESTART :
					      HRTIMER_RESTART;
	WRITE_ONCE(t->expired, deadline);
	raft_wakeup_signal(t->wakeup);
	return HRTIMER_NORESTART;
}

/* The thread of @wakeup must live until raft_timer_stop(). */
void raft_timer_init(struct raft_timer *t, struct raft_wakeup *wakeup)
{
	t->wakeup = wakeup;
	raw_spin_lock_init(&t->lock);
	t->deadline = U64_MAX;
	t->expired = 0;
	t->late_max = 0;
	t->late_count = 0;
	hrtimer_setup(&t->hrtimer, timer_fired, CLOCK_MONOTONIC,
		      HRTIMER_MODE_ABS_HARD);
}

/* Set the deadline, in CLOCK_MONOTONIC ns or U64_MAX for never.  Owner thread only. */
void raft_timer_arm(struct raft_timer *t, u64 deadline)
{
	unsigned long flags;

	/* The hrtimer is set for this deadline, or has fired for it. */
	if (deadline == t->deadline)
		return;
	raw_spin_lock_irqsave(&t->lock, flags);
	t->deadline = deadline;
	if (deadline <= KTIME_MAX &&
	    (!hrtimer_is_queued(&t->hrtimer) ||
	     (u64)ktime_to_ns(hrtimer_get_expires(&t->hrtimer)) > deadline))
		hrtimer_start(&t->hrtimer, ns_to_ktime(deadline),
			      HRTIMER_MODE_ABS_HARD);
	raw_spin_unlock_irqrestore(&t->lock, flags);
}

/*
 * Record how late the owner thread has served the group.  The callback cannot measure this, because
 * it runs on time even when the thread is starved.  Returns true if a deadline had expired.
 */
bool raft_timer_handled(struct raft_timer *t, u32 election_timeout_ms)
{
	u64 expired, late;

	if (!READ_ONCE(t->expired))
		return false;
	expired = xchg(&t->expired, 0);
	late = ktime_get_ns() - expired;
	t->late_max = max(t->late_max, late);
	t->late_count += late > (u64)election_timeout_ms * NSEC_PER_MSEC / 10;
	return true;
}

/* May sleep.  No callback runs after this (pitfall 58), if the owner no longer arms the timer. */
void raft_timer_stop(struct raft_timer *t)
{
	hrtimer_cancel(&t->hrtimer);
}
