// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * waiter.c - a wait queue for each lock, so that a write wakes only the waiters that it affects.
 */
#include <err.h>
#include <search.h>
#include <stdlib.h>

#include "api.h"
#include "waiter.h"

/**
 * struct wait_queue - this node's waiters for one name
 * @checked: the store's revision when the owner was last looked up
 * @owner: mod_revision of the owner's key then
 */
struct wait_queue {
	struct trigger trigger;
	struct arena memory;
	struct bytes name;
	struct tree waiters;
	int64_t checked, owner;
};

static void *queues;

/* The range of all keys that begin with "NAME/". */
static struct trigger key_range(struct arena *a, struct bytes name)
{
	return (struct trigger){ .key = arena_append(a, name, "/"),
				 .end = arena_append(a, name, "0") };
}

struct version *lock_owner(struct bytes name)
{
	struct arena a = {};
	struct trigger range = key_range(&a, name);
	struct version *owner = keys_oldest(&etcd.store, range.key, range.end);

	arena_free(&a);
	return owner;
}

static bool created_before(const void *waiter, const void *revision)
{
	return ((const struct waiter *)waiter)->created < *(const int64_t *)revision;
}

static void wake(struct wait_queue *q, int64_t first, int64_t last)
{
	struct waiter *w = tree_seek(&q->waiters, &first, created_before);

	for (; w && w->created <= last; w = tree_next(w)) {
		w->is_woken = true;
		stream_wake(w->stream);
	}
}

static void key_changed(struct trigger *t, const struct version *v, size_t position)
{
	struct wait_queue *q = (struct wait_queue *)t;
	const struct version *owner;

	(void)position;
	if (v->deleted)
		wake(q, v->older->kv.create_revision, v->older->kv.create_revision);
	if (q->checked == etcd.store.revision)
		return;
	q->checked = etcd.store.revision;
	owner = keys_oldest(&etcd.store, t->key, t->end);
	if (!owner)
		return;
	wake(q, owner->kv.create_revision, owner->kv.create_revision);
	if (owner->kv.mod_revision != q->owner)
		wake(q, OBSERVER, OBSERVER);
	q->owner = owner->kv.mod_revision;
}

static void store_replaced(struct trigger *t, int64_t revision)
{
	(void)revision;
	wake((struct wait_queue *)t, OBSERVER, INT64_MAX);
}

static int name_compare(const void *a, const void *b)
{
	const struct wait_queue *x = a, *y = b;

	return bytes_compare(x->name, y->name);
}

static struct wait_queue *queue_need(struct bytes name)
{
	struct wait_queue sought = { .name = name }, **slot, *q;

	slot = tsearch(&sought, &queues, name_compare);
	if (!slot)
		err(1, "memory for a lock");
	if (*slot != &sought)
		return *slot;
	q = memory_need(sizeof(*q));
	q->name = arena_copy(&q->memory, name.data, name.len);
	q->trigger = key_range(&q->memory, name);
	q->trigger.fire = key_changed;
	q->trigger.reset = store_replaced;
	trigger_add(&q->trigger);
	*slot = q;
	return q;
}

void waiter_add(struct waiter *w, struct stream *s, struct bytes name, int64_t created)
{
	*w = (struct waiter){ .queue = queue_need(name), .stream = s, .created = created };
	tree_insert(&w->queue->waiters, w, tree_seek(&w->queue->waiters, &created, created_before));
}

void waiter_remove(struct waiter *w)
{
	struct wait_queue *q = w->queue;

	tree_remove(&q->waiters, w);
	if (q->waiters.root)
		return;
	tdelete(q, &queues, name_compare);
	trigger_remove(&q->trigger);
	arena_free(&q->memory);
	free(q);
}
