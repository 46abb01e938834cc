// SPDX-License-Identifier: GPL-2.0
/*
 * extent.c - the core's memory: 16 KiB blocks, called extents, that its caller supplies.
 *
 * The log, the terms of entries that are only on disk, pending proposals and the in-flight rings
 * (each peer's unacknowledged APPENDs) all take extents from one free pool. The core never
 * allocates memory. If the pool is empty, the operation fails or is postponed, and the core's
 * caller refills the pool before the next step.
 */
#include "raft_env.h"
#include "internal.h"

/* Remove an extent from a free pool. Returns NULL if the pool is empty. */
struct raft_extent *raft_extent_pool_take(struct raft_extent_pool *spare)
{
	struct raft_extent *c = spare->first;

	if (!c)
		return NULL;
	spare->first = c->next;
	spare->n--;
	return c;
}

/* Take an extent from the log's free pool. Returns NULL if the pool is empty. */
struct raft_extent *raft_extent_get(struct raft_log *log)
{
	return raft_extent_pool_take(log->spare);
}

/* Return an extent to the log's free pool. */
void raft_extent_put(struct raft_log *log, struct raft_extent *c)
{
	c->next = log->spare->first;
	log->spare->first = c;
	log->spare->n++;
}

/*
 * Count the free extents needed for uses other than the log. A leader needs one for each member
 * that has no in-flight ring yet.
 */
static u32 spare_of(const struct raft *r)
{
	u32 rings = r->role == RAFT_LEADER ? r->members.conf.n : 0;

	return RAFT_CORE_SPARE + (rings > r->lead.n_rings ? rings - r->lead.n_rings : 0);
}

/* Return the size of an extent in bytes. Callable from any context. */
size_t raft_extent_size(void)
{
	return sizeof(struct raft_extent);
}

/* Return how many extents the core's caller should supply before the next step. */
u32 raft_extent_needed(const struct raft *r)
{
	const struct raft_log *log = &r->log;
	u32 left = log->table_size - log->n_extents;
	u32 goal = min_t(u32, left, RAFT_LOG_SPARE) + spare_of(r);

	return log->spare->n < goal ? goal - log->spare->n : 0;
}

/*
 * Add raft_extent_size() bytes of memory to the free pool. The core owns the memory until
 * raft_extent_reclaim() or raft_destroy() returns it.
 */
void raft_extent_refill(struct raft *r, struct raft_extent *extent)
{
	raft_extent_put(&r->log, extent);
}

/*
 * Hand a surplus extent back to the core's caller, typically after compaction or eviction. Returns
 * NULL if there is no surplus.
 */
struct raft_extent *raft_extent_reclaim(struct raft *r)
{
	if (r->log.spare->n <= RAFT_LOG_SPARE + spare_of(r))
		return NULL;
	return raft_extent_get(&r->log);
}

/*
 * Switch @r to the free pool @with, which all cores that run in one thread may share. The free
 * extents of @r move into the shared pool. If @with is NULL, @r returns to its private pool, which
 * is then empty. Call this between steps.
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
