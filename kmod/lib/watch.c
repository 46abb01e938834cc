// SPDX-License-Identifier: GPL-2.0
/*
 * watch.c - waiting for a group, and being woken only for the awaited change.
 *
 * The publisher is a real-time thread that serves all groups of a port, and programs decide how
 * many watchers there are.  So watches are sorted by target, and a watch that is not due costs
 * nothing.  The publisher wakes a fixed number of waiters, and a worker wakes the others.
 *
 * A watch stays armed for the next value as long as its wait queue has a waiter, because
 * edge-triggered epoll expects a wakeup for each change without asking again.
 */
#include <linux/sched.h>

#include "watch.h"

#define WAKE_BUDGET	64

static struct raft_watch *watch_of(const struct rb_node *node)
{
	return rb_entry(node, struct raft_watch, node);
}

static bool watch_less(struct rb_node *a, const struct rb_node *b)
{
	return watch_of(a)->target < watch_of(b)->target;
}

static void watch_disarm(struct raft_watchers *ws, struct raft_watcher *w, enum raft_topic topic)
{
	struct rb_node *node = &w->on[topic].node;

	if (RB_EMPTY_NODE(node))
		return;
	rb_erase_cached(node, &ws->armed[topic]);
	RB_CLEAR_NODE(node);
}

/* Threads may share a watcher, so the lowest target counts. */
static void watch_arm(struct raft_watchers *ws, struct raft_watcher *w, enum raft_topic topic,
		      u64 target)
{
	struct raft_watch *watch = &w->on[topic];

	if (topic < RAFT_TOPIC_APPLIED)
		target = ws->reached[topic] + 1;
	if (!RB_EMPTY_NODE(&watch->node) && watch->target <= target)
		return;
	watch_disarm(ws, w, topic);
	watch->target = target;
	rb_add_cached(&watch->node, &ws->armed[topic], watch_less);
}

static struct raft_watcher *first_due(struct raft_watchers *ws, enum raft_topic topic)
{
	struct rb_node *node = rb_first_cached(&ws->armed[topic]);

	if (!node || watch_of(node)->target > ws->reached[topic])
		return NULL;
	return container_of(watch_of(node) - topic, struct raft_watcher, on[0]);
}

/* One file can be in any number of epoll sets, so the count stops above the budget. */
static u32 count_waiters(struct raft_watcher *w)
{
	struct list_head *entry;
	u32 n = 0;

	spin_lock_irq(&w->wait.lock);
	list_for_each(entry, &w->wait.head)
		if (++n > WAKE_BUDGET)
			break;
	spin_unlock_irq(&w->wait.lock);
	return n;
}

/* Wake a long wait queue with the lock dropped, so that the publisher is not held up. */
static void wake_crowd(struct raft_watchers *ws, struct raft_watcher *w)
	__must_hold(&ws->lock)
{
	ws->waking = w;
	spin_unlock(&ws->lock);
	wake_up_all(&w->wait);
	spin_lock(&ws->lock);
	ws->waking = NULL;
}

/* Returns false if watchers are left for the worker. */
static bool wake_topic(struct raft_watchers *ws, enum raft_topic topic, bool in_worker)
{
	struct raft_watcher *w;
	u32 spent = 0, n;

	while ((w = first_due(ws, topic))) {
		if (spent >= WAKE_BUDGET || w == ws->waking)
			return false;
		n = count_waiters(w);
		if (n > WAKE_BUDGET && !in_worker)
			return false;
		spent += n ?: 1;
		watch_disarm(ws, w, topic);
		if (!n)
			continue;
		watch_arm(ws, w, topic, ws->reached[topic] + 1);
		if (n > WAKE_BUDGET)
			wake_crowd(ws, w);
		else
			wake_up_all(&w->wait);
	}
	return true;
}

static void wake_topics(struct raft_watchers *ws, bool in_worker)
{
	enum raft_topic topic;
	bool done = true;

	for (topic = 0; topic < RAFT_TOPICS; topic++)
		if (rb_first_cached(&ws->armed[topic]))
			done &= wake_topic(ws, topic, in_worker);
	if (!done)
		queue_work(system_highpri_wq, &ws->work);
}

static void wake_work(struct work_struct *work)
{
	struct raft_watchers *ws = container_of(work, struct raft_watchers, work);

	spin_lock(&ws->lock);
	wake_topics(ws, true);
	spin_unlock(&ws->lock);
}

/*
 * Wake the watchers after a change has been published.  @counter and all counter topics after it
 * are incremented: RAFT_TOPIC_END implies RAFT_TOPIC_EVENT, which implies RAFT_TOPIC_ANY.
 */
void raft_watchers_wake(struct raft_watchers *ws, enum raft_topic counter, u64 applied, u64 serial)
{
	spin_lock(&ws->lock);
	for (; counter < RAFT_TOPIC_APPLIED; counter++)
		ws->reached[counter]++;
	ws->reached[RAFT_TOPIC_APPLIED] = applied;
	ws->reached[RAFT_TOPIC_SERIAL] = serial;
	wake_topics(ws, false);
	spin_unlock(&ws->lock);
}

/* @ws must be zeroed. */
void raft_watchers_init(struct raft_watchers *ws)
{
	spin_lock_init(&ws->lock);
	INIT_WORK(&ws->work, wake_work);
}

/* May sleep. */
void raft_watchers_free(struct raft_watchers *ws)
{
	cancel_work_sync(&ws->work);
}

void raft_watcher_init(struct raft_watcher *w)
{
	enum raft_topic topic;

	init_waitqueue_head(&w->wait);
	for (topic = 0; topic < RAFT_TOPICS; topic++)
		RB_CLEAR_NODE(&w->on[topic].node);
}

/*
 * Watch @topic, and RAFT_TOPIC_END.  First join @w->wait, then call this function, then check the
 * state.  With that order, no change is missed.
 */
void raft_watch(struct raft_watchers *ws, struct raft_watcher *w, enum raft_topic topic,
		u64 target)
{
	spin_lock(&ws->lock);
	watch_arm(ws, w, topic, target);
	watch_arm(ws, w, RAFT_TOPIC_END, 0);
	spin_unlock(&ws->lock);
}

void raft_unwatch(struct raft_watchers *ws, struct raft_watcher *w, enum raft_topic topic)
{
	spin_lock(&ws->lock);
	watch_disarm(ws, w, topic);
	spin_unlock(&ws->lock);
}

/* Disarm all watches of @w, so that it can be freed.  May sleep. */
void raft_watcher_end(struct raft_watchers *ws, struct raft_watcher *w)
{
	enum raft_topic topic;
	bool in_use;

	spin_lock(&ws->lock);
	for (topic = 0; topic < RAFT_TOPICS; topic++)
		watch_disarm(ws, w, topic);
	in_use = ws->waking == w;
	spin_unlock(&ws->lock);
	if (in_use)
		flush_work(&ws->work);
}
