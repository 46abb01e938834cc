// SPDX-License-Identifier: GPL-2.0
/*
 * fence.c - restarts the machine if a leader-only service outlives the node's leadership.
 *
 * A process arms the fence before it starts the service, and disarms it once the service has
 * stopped.  In between, each publication extends the service's right to run to the end of the
 * lease.  A timer checks for expiry in hard interrupt context, so the fence needs no thread, no
 * memory and no disk.
 *
 * An armed fence keeps its group from stopping, and the group pins the module.
 */
#include <linux/panic.h>
#include <linux/suspend.h>

#include "compat.h"
#include "lib/clock.h"
#include "raft_group.h"

/* Polling interval.  It is below any stop_ns, so an earlier expiry need not rearm the timer. */
#define LOOK_NS		(250 * NSEC_PER_MSEC)

/* Is this node the only voter of @c? */
bool raft_votes_alone(const struct raft_group *g, const struct raft_membership *c)
{
	u32 i;

	for (i = 0; i < c->n; i++)
		if (c->m[i].id != g->params.ioc.node_id &&
		    (!(c->m[i].flags & RAFT_MEMBER_LEARNER) || c->m[i].flags & RAFT_MEMBER_OLD))
			return false;
	return true;
}

/*
 * Return the end of the published lease of @term, or 0 if there is none.
 *
 * The lease of another term does not count: another node may have led in between.  The only voter
 * needs no lease, because no other node can be elected.
 */
u64 raft_lease_end(const struct raft_group *g, u64 term)
{
	lockdep_assert_held(&g->pub_lock);
	if (g->pub.st.role != RAFT_LEADER || g->pub.st.term != term)
		return 0;
	return raft_votes_alone(g, &g->pub.conf) ? U64_MAX : g->pub.st.lease_until;
}

/* Documentation/internals/review.rst explains the use of panic(). */
static void __noreturn restart_machine(const struct raft_group *g)
{
	if (!panic_timeout)
		panic_timeout = 1;
	panic("raft: %s: fenced: node %u has lost the lead, and its service has not stopped\n",
	      g->params.ioc.name, g->params.ioc.node_id);
}

static enum hrtimer_restart fence_look(struct hrtimer *timer)
{
	struct raft_group *g = container_of(timer, struct raft_group, fence.timer);
	struct raft_fence *f = &g->fence;
	u64 late, now = raft_clock_ns();

	raw_spin_lock(&f->lock);
	late = now - min(now, f->until);
	raw_spin_unlock(&f->lock);
	if (late >= f->stop_ns)
		restart_machine(g);
	hrtimer_forward_now(timer, ns_to_ktime(min_t(u64, f->stop_ns - late, LOOK_NS)));
	return HRTIMER_RESTART;
}

/* A suspended machine loses its leadership, and would be fenced on resume. */
static int refuse_sleep(struct notifier_block *nb, unsigned long action, void *unused)
{
	struct raft_group *g = container_of(nb, struct raft_group, fence.sleep);

	if (action != PM_SUSPEND_PREPARE && action != PM_HIBERNATION_PREPARE)
		return NOTIFY_DONE;
	pr_notice("%s: the machine stays awake while the fence is armed: stop the service first\n",
		  g->params.ioc.name);
	return notifier_from_errno(-EBUSY);
}

/* Initialize the fence of a new, zeroed group. */
void raft_fence_init(struct raft_group *g)
{
	struct raft_fence *f = &g->fence;

	mutex_init(&f->mutex);
	raw_spin_lock_init(&f->lock);
	hrtimer_setup(&f->timer, fence_look, CLOCK_BOOTTIME, HRTIMER_MODE_REL_HARD);
	f->sleep.notifier_call = refuse_sleep;
}

/* Update the fence from the lease.  Called after each change of @g->pub, under pub_lock. */
void raft_fence_follow(struct raft_group *g)
{
	struct raft_fence *f = &g->fence;
	unsigned long flags;
	u64 lease, most;

	if (!f->token)
		return;
	lease = raft_lease_end(g, f->term);
	most = raft_clock_ns() + f->lease_ns;
	raw_spin_lock_irqsave(&f->lock, flags);
	f->until = max(lease, min(f->until, most));
	raw_spin_unlock_irqrestore(&f->lock, flags);
}

/* Needs pub_lock, so that no publication falls between checking the lease and arming. */
static int take_right(struct raft_group *g, const struct raft_ioc_fence *ioc)
{
	struct raft_fence *f = &g->fence;

	if (f->closed)
		return -ECANCELED;
	if (f->token)
		return -EBUSY;
	f->until = raft_lease_end(g, ioc->term);
	if (f->until <= raft_clock_ns())
		return -ESTALE;
	f->term = ioc->term;
	f->lease_ns = (u64)ioc->lease_ms * NSEC_PER_MSEC;
	f->stop_ns = (u64)ioc->stop_ms * NSEC_PER_MSEC;
	f->token = ioc->token;
	return 0;
}

/**
 * raft_fence_arm - arm the fence for a service that is about to start
 * @g: a group in the initial network namespace, which is never destroyed
 * @ioc: the validated term, token and timeouts
 *
 * The machine restarts unless the fence is disarmed soon after the node loses its leadership.
 *
 * Context: may sleep.
 * Return: 0; -EBUSY if already armed; -ESTALE if this node has no lease in that term; -ECANCELED if
 *	the group is stopping.
 */
int raft_fence_arm(struct raft_group *g, const struct raft_ioc_fence *ioc)
{
	struct raft_fence *f = &g->fence;
	unsigned int sleep;
	int err;

	/* A suspend in progress may already have called the notifiers, so wait for it to end. */
	sleep = lock_system_sleep();
	mutex_lock(&f->mutex);
	spin_lock(&g->pub_lock);
	err = take_right(g, ioc);
	spin_unlock(&g->pub_lock);
	if (!err) {
		register_pm_notifier(&f->sleep);
		hrtimer_start(&f->timer, ns_to_ktime(LOOK_NS), HRTIMER_MODE_REL_HARD);
	}
	mutex_unlock(&f->mutex);
	unlock_system_sleep(sleep);
	return err;
}

/**
 * raft_fence_disarm - disarm the fence after the service has stopped
 * @g: the group
 * @token: the token that the fence must have been armed with, or 0 to match any
 *
 * Context: may sleep.
 */
void raft_fence_disarm(struct raft_group *g, u64 token)
{
	struct raft_fence *f = &g->fence;

	mutex_lock(&f->mutex);
	if (f->token && (!token || token == f->token)) {
		hrtimer_cancel(&f->timer);
		unregister_pm_notifier(&f->sleep);
		spin_lock(&g->pub_lock);
		f->token = 0;
		spin_unlock(&g->pub_lock);
	}
	mutex_unlock(&f->mutex);
}

/* Return the token of the armed fence, or 0 if it is disarmed.  Not for interrupt context. */
u64 raft_fence_token(struct raft_group *g)
{
	u64 token;

	spin_lock(&g->pub_lock);
	token = g->fence.token;
	spin_unlock(&g->pub_lock);
	return token;
}

/**
 * raft_fence_close - prevent further arming, because the group is about to stop
 * @g: the group
 *
 * Context: may sleep.
 * Return: 0, or -EBUSY if the fence is armed and the group must keep running.
 */
int raft_fence_close(struct raft_group *g)
{
	struct raft_fence *f = &g->fence;
	bool armed;

	mutex_lock(&f->mutex);
	armed = f->token;
	f->closed = !armed;
	mutex_unlock(&f->mutex);
	return armed ? -EBUSY : 0;
}
