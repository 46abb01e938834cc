/* SPDX-License-Identifier: GPL-2.0 */
/*
 * watch.h - waiting for a group, and being woken only for the awaited change.
 */
#ifndef _RAFT_LIB_WATCH_H
#define _RAFT_LIB_WATCH_H

#include <linux/bits.h>
#include <linux/rbtree.h>
#include <linux/spinlock.h>
#include <linux/wait.h>
#include <linux/workqueue.h>

/* Each topic is a number.  A watcher waits until the number has reached its target. */
enum raft_topic {
	/* The target of these counters is always their next value. */
	RAFT_TOPIC_END,		/* the group stops, fails, or changes its incarnation */
	RAFT_TOPIC_EVENT,	/* raft_published.events */
	RAFT_TOPIC_ANY,		/* an event, a commit, room for proposals, an admin decision */
	/* The watcher chooses the target. */
	RAFT_TOPIC_APPLIED,	/* the applied index */
	RAFT_TOPIC_SERIAL,	/* the serial of the last applied local proposal */
	RAFT_TOPICS
};

struct raft_watch {
	struct rb_node node;	/* Empty unless the watch is armed. */
	u64 target;
};

/* A sleeping thread, or an open file with all its pollers. */
struct raft_watcher {
	wait_queue_head_t wait;
	struct raft_watch on[RAFT_TOPICS];
};

/**
 * struct raft_watchers - the watchers of a group
 * @lock: protects the other fields and all watches; taken before the lock of a wait queue
 * @reached: the published value of each topic
 * @armed: the watches of each topic, by target and then by age
 * @waking: a watcher that @work is waking without @lock, or NULL
 * @work: wakes the watchers that exceed the publisher's budget
 */
struct raft_watchers {
	spinlock_t lock;	/* see above */
	u64 reached[RAFT_TOPICS];
	struct rb_root_cached armed[RAFT_TOPICS];
	struct raft_watcher *waking;
	struct work_struct work;
};

void raft_watchers_init(struct raft_watchers *ws);
void raft_watchers_free(struct raft_watchers *ws);
void raft_watchers_wake(struct raft_watchers *ws, enum raft_topic counter, u64 applied, u64 serial);

void raft_watcher_init(struct raft_watcher *w);
void raft_watch(struct raft_watchers *ws, struct raft_watcher *w, enum raft_topic topic,
		u64 target);
void raft_unwatch(struct raft_watchers *ws, struct raft_watcher *w, enum raft_topic topic);
void raft_watcher_end(struct raft_watchers *ws, struct raft_watcher *w);

/* The condition of a wait_event() on @w->wait: arms the watch before the last check. */
#define raft_watch_until(ws, w, topic, target, condition) \
	((condition) || (raft_watch(ws, w, topic, target), (condition)))

#endif /* _RAFT_LIB_WATCH_H */
