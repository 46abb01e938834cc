// SPDX-License-Identifier: GPL-2.0
/*
 * fence_kunit.c - tests arming a fence while the machine suspends.
 *
 * A fence is a watchdog for a service that may run only on the leader.  It restarts the machine if
 * the service keeps running after the leader's lease has expired.
 */
#include <kunit/test.h>
#include <linux/delay.h>
#include <linux/suspend.h>

#include "group/raft_group.h"

struct arming {
	struct work_struct work;
	struct raft_group g;
	int err;
};

static void arm_work(struct work_struct *work)
{
	struct arming *a = container_of(work, struct arming, work);
	struct raft_ioc_fence ioc = { .token = 1, .stop_ms = U32_MAX };

	a->err = raft_fence_arm(&a->g, &ioc);
}

/*
 * raft_fence_arm() waits until a system suspend is over, and then fails if the node is no longer
 * the leader.
 *
 * The fence is a watchdog on the leader's lease.  If it were armed during the suspend, it would
 * restart the machine on resume.
 */
static void raft_fence_test_suspend(struct kunit *test)
{
	struct arming *a = kunit_kzalloc(test, sizeof(*a), GFP_KERNEL);
	unsigned int sleep;

	if (!IS_ENABLED(CONFIG_PM_SLEEP))
		kunit_skip(test, "this kernel cannot suspend");
	KUNIT_ASSERT_NOT_NULL(test, a);
	INIT_WORK(&a->work, arm_work);
	spin_lock_init(&a->g.pub_lock);
	raft_fence_init(&a->g);
	a->g.pub.st.role = RAFT_LEADER;

	sleep = lock_system_sleep();
	schedule_work(&a->work);
	msleep(100);
	spin_lock(&a->g.pub_lock);
	a->g.pub.st.role = RAFT_FOLLOWER;
	spin_unlock(&a->g.pub_lock);
	unlock_system_sleep(sleep);

	flush_work(&a->work);
	KUNIT_EXPECT_EQ(test, a->err, -ESTALE);
	raft_fence_disarm(&a->g, 0);
}

static struct kunit_case raft_fence_cases[] = {
	KUNIT_CASE(raft_fence_test_suspend),
	{}
};

static struct kunit_suite raft_fence_suite = {
	.name = "raft_fence",
	.test_cases = raft_fence_cases,
};

kunit_test_suite(raft_fence_suite);
