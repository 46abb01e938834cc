// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_wait.c - RAFT_IOC_WAIT and RAFT_IOC_READ: wait for a condition, or for a read barrier.
 */
#include <linux/limits.h>
#include <linux/wait.h>

#include "group/raft_group.h"
#include "raft_dev.h"

#define RAFT_WAIT_FOR_EVER	U32_MAX

int raft_ioctl_wait_check(const void *ioc)
{
	const struct raft_ioc_wait *w = ioc;

	switch (w->what) {
	case RAFT_WAIT_LEADER:
		return w->value ? -EINVAL : 0;
	case RAFT_WAIT_APPLIED:
		return w->value > RAFT_MAX_INDEX ? -EINVAL : 0;
	case RAFT_WAIT_SERIAL:
		return w->value ? 0 : -EINVAL;
	case RAFT_WAIT_CHANGE:
		return 0;
	default:
		return -EINVAL;
	}
}

/* Is the condition of @w met?  Lockless: waiters are woken after each update, and check again. */
static bool wait_true(const struct raft_group *g, const struct raft_ioc_wait *w)
{
	switch (w->what) {
	case RAFT_WAIT_LEADER:
		return READ_ONCE(g->pub.st.leader);
	case RAFT_WAIT_APPLIED:
		return raft_group_applied(g) >= w->value;
	case RAFT_WAIT_SERIAL:
		return READ_ONCE(g->pub.applied_serial) >= w->value;
	default:
		return READ_ONCE(g->pub.events) != w->value;
	}
}

/*
 * Is @w waiting for a serial of @boot, an incarnation that has ended?  A new incarnation numbers
 * its proposals from 1 again, so the outcome of the old proposal will never be known.
 */
static bool wait_vain(const struct raft_group *g, const struct raft_ioc_wait *w,
		      u64 boot)
{
	/* Read applied_serial before incarnation.  Pairs with smp_wmb() in take_incarnation(). */
	smp_rmb();
	return w->what == RAFT_WAIT_SERIAL && READ_ONCE(g->incarnation) != boot;
}

/* The sleep is freezable, so that a system suspend does not interrupt it like a signal. */
static long wait_sleep(struct raft_group *g, const struct raft_ioc_wait *w, u64 boot, long left)
{
	enum raft_topic topic = RAFT_TOPIC_EVENT;
	struct raft_watchers *ws = &g->watchers;
	struct raft_watcher me;

	if (w->what == RAFT_WAIT_APPLIED)
		topic = RAFT_TOPIC_APPLIED;
	else if (w->what == RAFT_WAIT_SERIAL)
		topic = RAFT_TOPIC_SERIAL;
	raft_watcher_init(&me);
	left = wait_event_freezable_timeout(me.wait,
					    raft_watch_until(ws, &me, topic, w->value,
							     wait_true(g, w) ||
							     wait_vain(g, w, boot) ||
							     raft_group_ended(g)), left);
	raft_watcher_end(ws, &me);
	return left;
}

/* Return the errno for a wait that timed out. */
static int wait_late(const struct raft_ioc_wait *w)
{
	if (w->what == RAFT_WAIT_LEADER && !w->timeout_ms)
		return -ENOLINK;
	return -ETIMEDOUT;
}

/*
 * A condition that is met counts as success even if the group has stopped or failed: an applied
 * proposal stays applied.  RAFT_WAIT_LEADER is the exception, because such a node no longer tracks
 * the leader.
 */
static int wait_for(struct raft_group *g, const struct raft_ioc_wait *w, u64 boot)
{
	bool for_ever = w->timeout_ms == RAFT_WAIT_FOR_EVER;
	long left = for_ever ? MAX_SCHEDULE_TIMEOUT :
			       msecs_to_jiffies(w->timeout_ms);
	bool is_true;
	int state;

	if (left)
		left = wait_sleep(g, w, boot, left);
	/* A restarted call would begin with the full timeout again, and might never time out. */
	if (left == -ERESTARTSYS && !for_ever)
		return -EINTR;
	if (left < 0)
		return left;
	state = raft_group_ended(g);
	if (state && w->what == RAFT_WAIT_LEADER)
		return state;
	is_true = wait_true(g, w);
	if (wait_vain(g, w, boot))
		return -ECANCELED;
	return is_true ? 0 : state ?: wait_late(w);
}

long raft_ioctl_wait(const struct raft_call *call)
{
	struct raft_ioc_wait *w = call->ioc;
	struct raft_group *g = call->g;
	int err = wait_for(g, w, raft_file_boot(call->file));

	if (err == -ERESTARTSYS)
		return err;
	/* Return a consistent view of the current state, even after an error. */
	spin_lock(&g->pub_lock);
	w->events = g->pub.events;
	w->leader = g->pub.st.leader;
	spin_unlock(&g->pub_lock);
	return raft_args_out(call->arg, w, sizeof(*w)) ?: err;
}

int raft_ioctl_read_check(const void *ioc)
{
	const struct raft_ioc_read *r = ioc;

	return r->flags & ~RAFT_READ_LEASE || r->reserved ? -EINVAL : 0;
}

long raft_ioctl_read(const struct raft_call *call)
{
	struct raft_ioc_read *r = call->ioc;
	int err = raft_read_index_wait(call->g->requests, r->flags & RAFT_READ_LEASE, r->timeout_ms,
				       &r->index);

	return err ?: raft_args_out(call->arg, r, sizeof(*r));
}
