// SPDX-License-Identifier: GPL-2.0
/*
 * queue.c - from the owner thread to the worker of snapshots, and back.
 *
 * Owns the parts on their way.  A part for which there is no memory, or no place in the
 * queue, is dropped.  The leader then sends the whole snapshot again.
 *
 * Context: the owner thread, unless said otherwise.  Nothing here waits.
 */
#include <linux/slab.h>

#include "internal.h"
#include "lib/payload.h"

static void worker_wake(struct raft_snapshots *s)
{
	queue_work(s->wq, &s->work);
}

/**
 * raft_snapshot_part_free() - free a part and its bytes
 * @part: in no list
 *
 * Context: any but interrupts.
 */
void raft_snapshot_part_free(struct raft_snapshot_part *part)
{
	raft_payload_put(part->payload);
	kfree(part);
}

/**
 * raft_snapshot_parts_free() - free a list of parts
 * @parts: the list; empty afterwards
 *
 * Context: process or worker.
 */
void raft_snapshot_parts_free(struct list_head *parts)
{
	struct raft_snapshot_part *part, *next;

	list_for_each_entry_safe(part, next, parts, node)
		raft_snapshot_part_free(part);
	INIT_LIST_HEAD(parts);
}

/*
 * The core receives @of.  Returns false if it is about to hear a refusal of that snapshot: it will
 * forget it, and would ignore an install.  The refusal of another snapshot is outdated.
 */
static bool note_incoming(struct raft_snapshots *s, const struct raft_snapshot *of)
{
	lockdep_assert_held(&s->lock);
	if (s->done.stored && !s->done.bytes) {
		if (raft_snapshots_same(&s->done.of, of))
			return false;
		s->done.stored = false;
	}
	s->incoming = *of;
	return true;
}

/**
 * raft_snapshot_store() - queue a part to be stored
 * @s: the snapshots
 * @of: the snapshot that it belongs to
 * @offset: of the part in it
 * @payload: its bytes; a reference is taken
 *
 * If there is no memory, the worker tells the core that the part is lost.  Only the worker knows
 * which parts are stored.
 */
void raft_snapshot_store(struct raft_snapshots *s, const struct raft_snapshot *of,
			 u64 offset, struct raft_payload *payload)
{
	struct raft_snapshot_part *part = NULL;

	if (READ_ONCE(s->n_parts) < RAFT_SNAPSHOT_PARTS)
		part = kmalloc(sizeof(*part), GFP_NOWAIT | __GFP_NOWARN);
	if (part) {
		part->of = *of;
		part->offset = offset;
		raft_payload_get(payload);
		part->payload = payload;
	}
	spin_lock(&s->lock);
	if (!note_incoming(s, of)) {
		spin_unlock(&s->lock);
		if (part)
			raft_snapshot_part_free(part);
		return;
	}
	if (part) {
		list_add_tail(&part->node, &s->parts);
		s->n_parts++;
	} else {
		s->lost = true;
	}
	spin_unlock(&s->lock);
	worker_wake(s);
}

/**
 * raft_snapshot_install() - have a snapshot made current
 * @s: the snapshots
 * @of: the snapshot, all parts of which are stored
 */
void raft_snapshot_install(struct raft_snapshots *s, const struct raft_snapshot *of)
{
	spin_lock(&s->lock);
	s->install = note_incoming(s, of);
	spin_unlock(&s->lock);
	worker_wake(s);
}

/**
 * raft_snapshot_post() - have a part read that is to be sent
 * @s: the snapshots, or NULL
 * @m: a SNAPSHOT message out of an update, with bytes
 *
 * Return: false if the message is lost.
 */
bool raft_snapshot_post(struct raft_snapshots *s, const struct raft_msg *m)
{
	struct raft_snapshot_part *part = NULL;

	if (s && READ_ONCE(s->n_sends) < RAFT_SNAPSHOT_PARTS)
		part = kmalloc(sizeof(*part), GFP_NOWAIT | __GFP_NOWARN);
	if (!part)
		return false;
	part->of = (struct raft_snapshot) {
		.index = m->index,
		.term = m->log_term,
		.id = m->serial,
		.total = m->chunk.total,
	};
	part->offset = m->chunk.offset;
	part->payload = NULL;
	part->m = *m;
	spin_lock(&s->lock);
	list_add_tail(&part->node, &s->sends);
	s->n_sends++;
	spin_unlock(&s->lock);
	worker_wake(s);
	return true;
}

/**
 * raft_snapshot_ready() - take a part that was read and is to be sent
 * @s: the snapshots
 * @more: set: there are others
 *
 * Return: the part, for raft_snapshot_part_free(); NULL if there is none.
 */
struct raft_snapshot_part *raft_snapshot_ready(struct raft_snapshots *s, bool *more)
{
	struct raft_snapshot_part *part;

	spin_lock(&s->lock);
	part = list_first_entry_or_null(&s->ready, struct raft_snapshot_part,
					node);
	if (part) {
		list_del(&part->node);
		s->n_sends--;
	}
	*more = !list_empty(&s->ready);
	spin_unlock(&s->lock);
	return part;
}

/**
 * raft_snapshot_news() - take one thing that the worker has to tell
 * @s: the snapshots
 * @done: set: with @stored or else @installed, what was stored or installed; its @meta is
 *	the caller's to free
 * @bad: set: a snapshot that is damaged, and then @done is nothing; index 0: none
 *
 * Return: false if there is nothing.
 */
bool raft_snapshot_news(struct raft_snapshots *s, struct raft_snapshot_done *done,
			struct raft_snapshot *bad)
{
	memset(done, 0, sizeof(*done));
	spin_lock(&s->lock);
	*bad = s->bad;
	s->bad.index = 0;
	if (!bad->index) {
		*done = s->done;
		/* Both in one: it was stored first. */
		if (done->stored)
			s->done.stored = false;
		else
			memset(&s->done, 0, sizeof(s->done));
	}
	spin_unlock(&s->lock);
	return bad->index || done->stored || done->installed;
}
