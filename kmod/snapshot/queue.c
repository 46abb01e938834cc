// SPDX-License-Identifier: GPL-2.0
/*
 * queue.c - from the owner thread to the worker of snapshots, and back.
 *
 * Owns the chunks on their way.  A chunk for which there is no memory, or no place in the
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
 * raft_snapshot_chunk_free() - free a chunk and its bytes
 * @chunk: in no list
 *
 * Context: any but interrupts.
 */
void raft_snapshot_chunk_free(struct raft_snapshot_chunk *chunk)
{
	raft_payload_put(chunk->payload);
	kfree(chunk);
}

/**
 * raft_snapshot_chunks_free() - free a list of chunks
 * @chunks: the list; empty afterwards
 *
 * Context: process or worker.
 */
void raft_snapshot_chunks_free(struct list_head *chunks)
{
	struct raft_snapshot_chunk *chunk, *next;

	list_for_each_entry_safe(chunk, next, chunks, node)
		raft_snapshot_chunk_free(chunk);
	INIT_LIST_HEAD(chunks);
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
 * raft_snapshot_store() - queue a chunk to be stored
 * @s: the snapshots
 * @of: the snapshot that it belongs to
 * @offset: of the chunk in it
 * @payload: its bytes; a reference is taken
 *
 * If there is no memory, the worker tells the core that the chunk is lost.  Only the worker knows
 * which chunks are stored.
 */
void raft_snapshot_store(struct raft_snapshots *s, const struct raft_snapshot *of,
			 u64 offset, struct raft_payload *payload)
{
	struct raft_snapshot_chunk *chunk = NULL;

	if (READ_ONCE(s->n_chunks) < RAFT_MAX_CHUNKS)
		chunk = kmalloc(sizeof(*chunk), GFP_NOWAIT | __GFP_NOWARN);
	if (chunk) {
		chunk->of = *of;
		chunk->offset = offset;
		raft_payload_get(payload);
		chunk->payload = payload;
	}
	spin_lock(&s->lock);
	if (!note_incoming(s, of)) {
		spin_unlock(&s->lock);
		if (chunk)
			raft_snapshot_chunk_free(chunk);
		return;
	}
	if (chunk) {
		list_add_tail(&chunk->node, &s->chunks);
		s->n_chunks++;
	} else {
		s->lost = true;
	}
	spin_unlock(&s->lock);
	worker_wake(s);
}

/**
 * raft_snapshot_install() - have a snapshot made current
 * @s: the snapshots
 * @of: the snapshot, all chunks of which are stored
 */
void raft_snapshot_install(struct raft_snapshots *s, const struct raft_snapshot *of)
{
	spin_lock(&s->lock);
	s->install = note_incoming(s, of);
	spin_unlock(&s->lock);
	worker_wake(s);
}

/**
 * raft_snapshot_post() - have a chunk read that is to be sent
 * @s: the snapshots, or NULL
 * @m: a SNAPSHOT message out of an update, for which raft_net_is_chunk() is true
 *
 * Return: false if the message is lost.
 */
bool raft_snapshot_post(struct raft_snapshots *s, const struct raft_msg *m)
{
	struct raft_snapshot_chunk *chunk = NULL;

	if (s && READ_ONCE(s->n_sends) < RAFT_MAX_NODES * RAFT_MAX_CHUNKS)
		chunk = kmalloc(sizeof(*chunk), GFP_NOWAIT | __GFP_NOWARN);
	if (!chunk)
		return false;
	chunk->of = (struct raft_snapshot) {
		.index = m->snapshot_index,
		.term = m->snapshot_term,
		.id = m->snapshot_id,
		.total = m->chunk.total,
	};
	chunk->offset = m->chunk.offset;
	chunk->payload = NULL;
	chunk->m = *m;
	spin_lock(&s->lock);
	list_add_tail(&chunk->node, &s->sends);
	s->n_sends++;
	spin_unlock(&s->lock);
	worker_wake(s);
	return true;
}

/**
 * raft_snapshot_ready() - take a chunk that was read and is to be sent
 * @s: the snapshots
 * @more: set: there are others
 *
 * Return: the chunk, for raft_snapshot_chunk_free(); NULL if there is none.
 */
struct raft_snapshot_chunk *raft_snapshot_ready(struct raft_snapshots *s, bool *more)
{
	struct raft_snapshot_chunk *chunk;

	spin_lock(&s->lock);
	chunk = list_first_entry_or_null(&s->ready, struct raft_snapshot_chunk,
					 node);
	if (chunk) {
		list_del(&chunk->node);
		s->n_sends--;
	}
	*more = !list_empty(&s->ready);
	spin_unlock(&s->lock);
	return chunk;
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

/* Might raft_snapshot_news() or raft_snapshot_ready() return something? */
bool raft_snapshot_has_work(const struct raft_snapshots *s)
{
	/* No lock is needed, because the worker wakes the owner after each change. */
	return data_race(s->bad.index || s->done.stored || s->done.installed ||
			 !list_empty(&s->ready));
}
