// SPDX-License-Identifier: GPL-2.0
/*
 * timer_kunit.c - tests the timer that wakes a Raft group's thread at the group's next deadline.
 *
 * The cases also pass on a slow machine.
 */
#include <kunit/test.h>
#include <linux/delay.h>
#include <linux/irqflags.h>
#include <linux/ktime.h>
#include <linux/module.h>
#include <linux/sched.h>

#include "group/owner.h"

#define MS	((u64)NSEC_PER_MSEC)
#define FAR	(1000 * (u64)NSEC_PER_SEC)

/* Return a group with only the fields that a timer needs.  The test acts as the group's thread. */
static struct raft_group_priv *make_group(struct kunit *test)
{
	struct raft_group_priv *p = kunit_kzalloc(test, sizeof(*p), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, p);
	p->g = kunit_kzalloc(test, sizeof(*p->g), GFP_KERNEL);
	p->owner = kunit_kzalloc(test, sizeof(*p->owner), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, p->g);
	KUNIT_ASSERT_NOT_NULL(test, p->owner);
	p->owner->thread.task = current;
	raft_wakeup_init(&p->wakeup, &p->owner->thread, 1);
	raft_timer_init(&p->timer, &p->wakeup);
	return p;
}

static bool woken(struct raft_group_priv *p)
{
	return test_bit(0, &p->wakeup.ready);
}

/* Set two deadlines with interrupts off, so that the timer cannot fire between them. */
static void arm_both(struct raft_group_priv *p, u64 first, u64 then)
{
	local_irq_disable();
	raft_timer_arm(&p->timer, first);
	raft_timer_arm(&p->timer, then);
	local_irq_enable();
}

static void await(struct kunit *test, struct raft_group_priv *p)
{
	int i;

	for (i = 0; i < 10000 && !woken(p); i++)
		usleep_range(1000, 2000);
	KUNIT_EXPECT_TRUE(test, woken(p));
}

/*
 * If a deadline is postponed, the timer wakes the group's thread only at the new deadline.  The
 * thread's wakeup latency is also measured from the new deadline.
 */
static void raft_timer_test_later(struct kunit *test)
{
	struct raft_group_priv *p = make_group(test);
	u64 first = ktime_get_ns() + 5 * MS, last = first + 100 * MS;

	arm_both(p, first, last);
	KUNIT_EXPECT_LE(test, (u64)ktime_to_ns(hrtimer_get_expires(&p->timer.hrtimer)),
			last);
	await(test, p);
	KUNIT_EXPECT_GE(test, ktime_get_ns(), last);
	msleep(20);
	KUNIT_EXPECT_TRUE(test, raft_timer_handled(&p->timer, 100));
	KUNIT_EXPECT_EQ(test, p->timer.late_count, 1);
	KUNIT_EXPECT_GE(test, p->timer.late_max, 10 * MS);
	KUNIT_EXPECT_LE(test, p->timer.late_max, ktime_get_ns() - last);
	raft_timer_stop(&p->timer);
}

/* An earlier deadline reprograms the hrtimer, but a later one does not. */
static void raft_timer_test_earlier(struct kunit *test)
{
	struct raft_group_priv *p = make_group(test);
	u64 now = ktime_get_ns();

	raft_timer_arm(&p->timer, now + FAR);
	raft_timer_arm(&p->timer, now + FAR / 2);
	KUNIT_EXPECT_EQ(test, (u64)ktime_to_ns(hrtimer_get_expires(&p->timer.hrtimer)),
			now + FAR / 2);
	raft_timer_arm(&p->timer, now + FAR);
	KUNIT_EXPECT_EQ(test, (u64)ktime_to_ns(hrtimer_get_expires(&p->timer.hrtimer)),
			now + FAR / 2);
	raft_timer_arm(&p->timer, now + MS);
	await(test, p);
	KUNIT_EXPECT_LT(test, ktime_get_ns(), now + FAR / 2);
	raft_timer_stop(&p->timer);
}

/* A canceled deadline does not wake the group's thread, although the hrtimer still fires. */
static void raft_timer_test_canceled(struct kunit *test)
{
	struct raft_group_priv *p = make_group(test);
	int i;

	arm_both(p, ktime_get_ns() + MS, U64_MAX);
	for (i = 0; i < 10000 && hrtimer_active(&p->timer.hrtimer); i++)
		usleep_range(1000, 2000);
	KUNIT_EXPECT_FALSE(test, hrtimer_active(&p->timer.hrtimer));
	KUNIT_EXPECT_FALSE(test, woken(p));
	KUNIT_EXPECT_FALSE(test, raft_timer_handled(&p->timer, 100));
	raft_timer_arm(&p->timer, ktime_get_ns() + MS);
	await(test, p);
	raft_timer_stop(&p->timer);
}

/* Rearming the timer with the deadline for which it has just fired causes no second wakeup. */
static void raft_timer_test_once(struct kunit *test)
{
	struct raft_group_priv *p = make_group(test);
	u64 at = ktime_get_ns() + MS;

	raft_timer_arm(&p->timer, at);
	await(test, p);
	clear_bit(0, &p->wakeup.ready);
	raft_timer_arm(&p->timer, at);
	KUNIT_EXPECT_FALSE(test, hrtimer_active(&p->timer.hrtimer));
	msleep(20);
	KUNIT_EXPECT_FALSE(test, woken(p));
	raft_timer_stop(&p->timer);
}

/* Stopping the timer works even while its callback rearms it for a later deadline. */
static void raft_timer_test_stop(struct kunit *test)
{
	struct raft_group_priv *p = make_group(test);
	int i;

	for (i = 0; i < 200; i++) {
		raft_timer_arm(&p->timer, ktime_get_ns() + 50000);
		raft_timer_arm(&p->timer, ktime_get_ns() + FAR);
		usleep_range(40, 60);
		raft_timer_stop(&p->timer);
		KUNIT_ASSERT_FALSE(test, hrtimer_active(&p->timer.hrtimer));
	}
}

static struct kunit_case raft_timer_cases[] = {
	KUNIT_CASE(raft_timer_test_later),
	KUNIT_CASE(raft_timer_test_earlier),
	KUNIT_CASE(raft_timer_test_canceled),
	KUNIT_CASE(raft_timer_test_once),
	KUNIT_CASE(raft_timer_test_stop),
	{}
};

static struct kunit_suite raft_timer_suite = {
	.name = "raft_timer",
	.test_cases = raft_timer_cases,
};

kunit_test_suite(raft_timer_suite);
