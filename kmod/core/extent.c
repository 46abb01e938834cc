// SPDX-License-Identifier: GPL-2.0
/*
 * extent.c - the memory of a core: extents that the shell gives, and takes back.
 *
 * Owns the list of spare extents.  The log, the terms of what left it, proposals, and
 * what is on its way to peers take from there.  Never allocates: without an extent the
 * caller does without, and the shell gives more before the next step.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_extent_pool_take() - take memory that no core uses
 * @spare: the extents
 *
 * Return: an extent, NULL if there is none.
 */
struct raft_extent *raft_extent_pool_take(struct raft_extent_pool *spare)
{
	struct raft_extent *c = spare->first;

	if (!c)
		return NULL;
	spare->first = c->next;
	spare->n--;
	return c;
}

/**
 * raft_extent_get() - take memory from the spare extents
 * @log: the log
 *
 * Return: an extent, NULL if there is none.
 */
struct raft_extent *raft_extent_get(struct raft_log *log)
{
	return raft_extent_pool_take(log->spare);
}

/**
 * raft_extent_put() - an extent is not needed any more
 * @log: the log
 * @c: the extent
 */
void raft_extent_put(struct raft_log *log, struct raft_extent *c)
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
 * raft_extent_size() - bytes of one extent of log memory
 *
 * Context: any.
 * Return: bytes.
 */
size_t raft_extent_size(void)
{
	return sizeof(struct raft_extent);
}

/**
 * raft_extent_needed() - extents the shell should give before the next step
 * @r: the core
 *
 * Return: number of extents, 0 if there are enough.
 */
u32 raft_extent_needed(const struct raft *r)
{
	const struct raft_log *log = &r->log;
	u32 left = log->table_size - log->n_extents;
	u32 goal = min_t(u32, left, RAFT_LOG_SPARE) + spare_of(r);

	return log->spare->n < goal ? goal - log->spare->n : 0;
}

/**
 * raft_extent_refill() - give memory for the log
 * @r: the core, which owns the extent until raft_destroy()
 * @extent: raft_extent_size() bytes
 */
void raft_extent_refill(struct raft *r, struct raft_extent *extent)
{
	raft_extent_put(&r->log, extent);
}

/**
 * raft_extent_reclaim() - take memory back that compaction or eviction has freed
 * @r: the core
 *
 * Return: an extent, the caller's now; NULL if none is left over.
 */
struct raft_extent *raft_extent_reclaim(struct raft *r)
{
	if (r->log.spare->n <= RAFT_LOG_SPARE + spare_of(r))
		return NULL;
	return raft_extent_get(&r->log);
}

/**
 * raft_extent_share() - use the spare extents of others
 * @r: the core
 * @with: of cores that the same thread steps, and takes memory of; what @r has
 *	spare of its own is there then.  NULL: use the own ones again, which are
 *	none
 *
 * Context: between steps.
 */
void raft_extent_share(struct raft *r, struct raft_extent_pool *with)
{
	struct raft_log *log = &r->log;
	struct raft_extent *c;

	log->spare = &log->own;
	if (!with)
		return;
	while ((c = raft_extent_get(log))) {
		c->next = with->first;
		with->first = c;
		with->n++;
	}
	log->spare = with;
}
