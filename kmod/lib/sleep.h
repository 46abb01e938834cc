/* SPDX-License-Identifier: GPL-2.0 */
/*
 * sleep.h - killable and freezable waits, for processes that wait for a group.
 *
 * Suspend must freeze all processes.  Without TASK_FREEZABLE, a process that waits for a commit in
 * a leaderless group would block the suspend.
 */
#ifndef _RAFT_LIB_SLEEP_H
#define _RAFT_LIB_SLEEP_H

#include <linux/completion.h>
#include <linux/freezer.h>
#include <linux/sched.h>

#include "compat.h"

/* A freezable wait_event_killable_timeout().  The caller must hold no lock. */
#define raft_sleep_event(wq, condition, timeout) \
	raft_wait_event_state_timeout(wq, condition, TASK_KILLABLE | TASK_FREEZABLE, timeout)

/**
 * raft_sleep_done - wait for a completion in a killable, freezable sleep
 * @done: the completion
 * @timeout: timeout in jiffies
 *
 * Context: a process that holds no lock.
 * Return: the remaining jiffies (at least 1), 0 on timeout, or -ERESTARTSYS if killed.
 */
static inline long raft_sleep_done(struct completion *done, long timeout)
{
	return raft_wait_for_completion_state_timeout(done, TASK_KILLABLE | TASK_FREEZABLE,
						      timeout);
}

#endif /* _RAFT_LIB_SLEEP_H */
