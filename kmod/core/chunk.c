// SPDX-License-Identifier: GPL-2.0
/*
 * chunk.c - the memory of a core: chunks that the shell gives, and takes back.
 *
 * Owns the list of spare chunks.  The log, the terms of what left it, proposals, and
 * what is on its way to peers take from there.  Never allocates: without a chunk the
 * caller does without, and the shell gives more before the next step.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_chunks_take() - take memory that no core uses
 * @spare: the chunks
 *
 * Return: a chunk, NULL if there is none.
 */
struct raft_log_chunk *raft_chunks_take(struct raft_chunks *spare)
{
	struct raft_log_chunk *c = spare->first;

	if (!c)
		return NULL;
	spare->first = c->next;
	spare->n--;
	return c;
}

/**
 * raft_chunk_get() - take memory from the spare chunks
 * @log: the log
 *
 * Return: a chunk, NULL if there is none.
 */
struct raft_log_chunk *raft_chunk_get(struct raft_log *log)
{
	return raft_chunks_take(log->spare);
}

/**
 * raft_chunk_put() - a chunk is not needed any more
 * @log: the log
 * @c: the chunk
 */
void raft_chunk_put(struct raft_log *log, struct raft_log_chunk *c)
{
	c->next = log->spare->first;
	log->spare->first = c;
	log->spare->n++;
}

/* For each peer that may be sent entries, what is on its way to it. */
static u32 spare_of(const struct raft *r)
{
	u32 rings = r->role == RAFT_LEADER ? r->members.conf.n : 0;

	return RAFT_CORE_SPARE + (rings > r->lead.n_rings ? rings - r->lead.n_rings : 0);
}

/**
 * raft_log_chunk_size() - bytes of one chunk of log memory
 *
 * Context: any.
 * Return: bytes.
 */
size_t raft_log_chunk_size(void)
{
	return sizeof(struct raft_log_chunk);
}

/**
 * raft_log_want() - chunks the shell should give before the next step
 * @r: the core
 *
 * Return: number of chunks, 0 if there are enough.
 */
u32 raft_log_want(const struct raft *r)
{
	const struct raft_log *log = &r->log;
	u32 left = log->table_size - log->n_chunks;
	u32 goal = min_t(u32, left, RAFT_LOG_SPARE) + spare_of(r);

	return log->spare->n < goal ? goal - log->spare->n : 0;
}

/**
 * raft_log_give() - give memory for the log
 * @r: the core, which owns the chunk until raft_destroy()
 * @chunk: raft_log_chunk_size() bytes
 */
void raft_log_give(struct raft *r, struct raft_log_chunk *chunk)
{
	raft_chunk_put(&r->log, chunk);
}

/**
 * raft_log_take() - take memory back that compaction or eviction has freed
 * @r: the core
 *
 * Return: a chunk, the caller's now; NULL if none is left over.
 */
struct raft_log_chunk *raft_log_take(struct raft *r)
{
	if (r->log.spare->n <= RAFT_LOG_SPARE + spare_of(r))
		return NULL;
	return raft_chunk_get(&r->log);
}

/**
 * raft_log_share() - use the spare chunks of others
 * @r: the core
 * @with: of cores that the same thread steps, and takes memory of; what @r has
 *	spare of its own is there then.  NULL: use the own ones again, which are
 *	none
 *
 * Context: between steps.
 */
void raft_log_share(struct raft *r, struct raft_chunks *with)
{
	struct raft_log *log = &r->log;
	struct raft_log_chunk *c;

	log->spare = &log->own;
	if (!with)
		return;
	while ((c = raft_chunk_get(log))) {
		c->next = with->first;
		with->first = c;
		with->n++;
	}
	log->spare = with;
}
