// SPDX-License-Identifier: GPL-2.0
/*
 * queue.c - the queues between the owner thread and the snapshot worker.
 *
 * A chunk is dropped if memory is short or its queue is full.  After an incoming chunk is dropped,
 * the leader must send the whole snapshot again.
 *
 * Context: the owner thread, unless noted otherwise.  Nothing here sleeps.
 */
#include <linux/slab.h>

#include "internal.h"
#include "lib/payload.h"

static void worker_wake(struct raft_snapshots *s)
{
	queue_work(s->wq, &s->work);
}

/**
 * raft_snapshot_chunk_free() - free a chunk, and put its payload
 * @chunk: the chunk; must not be on a list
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
 * Record that the core is receiving @of.  Returns false if a refusal of @of is pending, because the
 * core will then forget the snapshot and ignore its installation.  A pending refusal of any other
 * snapshot is outdated, and is cleared.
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
 * @of: the snapshot that the chunk belongs to
 * @offset: offset of the chunk in the snapshot
 * @payload: the chunk's data; a reference is taken
 *
 * If the chunk cannot be queued, the worker reports the loss to the core, because only the worker
 * knows which chunks are stored.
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
 * raft_snapshot_install() - ask the worker to make a received snapshot current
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
 * raft_snapshot_post() - ask the worker to read an outgoing chunk from disk
 * @s: the snapshots, or NULL
 * @m: a SNAPSHOT message from the core, for which raft_net_is_chunk() is true
 *
 * Return: false if the message was dropped.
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
 * raft_snapshot_ready() - dequeue a chunk that is ready to be sent
 * @s: the snapshots
 * @more: out: whether more chunks are ready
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
 * raft_snapshot_news() - collect one result from the worker
 * @s: the snapshots
 * @done: out: a store result if @done->stored is set, otherwise an install result if
 *	@done->installed is set.  For an install result, the caller must free @done->meta
 * @bad: out: a damaged snapshot, in which case @done is empty; its index is 0 if there is none
 *
 * Return: false if no result is pending.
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
		/* If both results are pending, leave the install result for the next call. */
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
