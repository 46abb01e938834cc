/* SPDX-License-Identifier: GPL-2.0 */
/*
 * sleep.h - how processes wait for a group: killably, and so that they can be frozen.
 *
 * All processes are frozen before a machine is suspended.  One that waits for a commit
 * while there is no leader, and could only be killed, would keep the machine awake.
 */
#ifndef _RAFT_LIB_SLEEP_H
#define _RAFT_LIB_SLEEP_H

#include <linux/completion.h>
#include <linux/freezer.h>
#include <linux/sched.h>

#include "compat.h"

/* wait_event_killable_timeout(), and freezable: the caller holds no lock. */
#define raft_sleep_event(wq, condition, timeout) \
	raft_wait_event_state_timeout(wq, condition, TASK_KILLABLE | TASK_FREEZABLE, timeout)

/**
 * raft_sleep_done - wait_for_completion_killable_timeout(), and freezable
 * @done: what is waited for
 * @timeout: jiffies
 *
 * Context: a process that holds no lock.
 * Return: jiffies that are left, at least 1; 0: too late; -ERESTARTSYS: killed.
 */
static inline long raft_sleep_done(struct completion *done, long timeout)
{
	return raft_wait_for_completion_state_timeout(done, TASK_KILLABLE | TASK_FREEZABLE,
						      timeout);
}

#endif /* _RAFT_LIB_SLEEP_H */
