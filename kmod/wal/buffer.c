// SPDX-License-Identifier: GPL-2.0
/*
 * buffer.c - the I/O buffers ("areas") of a log.
 *
 * Each log has its own small area.  It borrows a large area for a record or write set that does not
 * fit, for walking records, and for recovery, and returns it when idle.  Large areas are allocated
 * on demand from a mempool, so a lack of memory delays a write but never fails it.
 */
#include <linux/mempool.h>
#include <linux/mm.h>
#include <linux/slab.h>
#include <linux/vmalloc.h>

#include "internal.h"
#include "lib/alloc.h"

#define AREAS_KEPT	2	/* the second is for when a hung disk holds the first */

static mempool_t *areas;

/**
 * raft_wal_area_init() - allocate an I/O buffer
 * @a: a zeroed area; call raft_wal_area_free() even after an error
 * @bytes: minimum size, rounded up to whole pages
 * @gfp: allocation flags
 *
 * Context: May sleep.
 * Return: 0, or -ENOMEM.
 */
int raft_wal_area_init(struct raft_wal_area *a, u32 bytes, gfp_t gfp)
{
	unsigned int n = DIV_ROUND_UP(bytes, PAGE_SIZE);
	unsigned int i;

	/* Mempools add __GFP_NOMEMALLOC, about which __vmalloc() warns in Linux 7.3. */
	a->buf = raft_vmalloc(n * PAGE_SIZE, gfp & ~__GFP_NOMEMALLOC);
	a->bvec = kcalloc(n, sizeof(*a->bvec), gfp);
	if (!a->buf || !a->bvec)
		return -ENOMEM;
	for (i = 0; i < n; i++) {
		a->bvec[i].bv_page = vmalloc_to_page(a->buf + i * PAGE_SIZE);
		a->bvec[i].bv_len = PAGE_SIZE;
	}
	a->size = n * PAGE_SIZE;
	return 0;
}

/* Free the buffer of @a, but not @a itself.  Process context. */
void raft_wal_area_free(struct raft_wal_area *a)
{
	kfree(a->bvec);
	vfree(a->buf);
}

static void large_free(void *element, void *unused)
{
	struct raft_wal_area *a = element;

	raft_wal_area_free(a);
	kfree(a);
}

static void *large_alloc(gfp_t gfp, void *unused)
{
	struct raft_wal_area *a = kzalloc(sizeof(*a), gfp);

	if (a && raft_wal_area_init(a, RAFT_WAL_BUF, gfp)) {
		large_free(a, NULL);
		return NULL;
	}
	return a;
}

/**
 * raft_wal_enlarge() - switch to a large area
 * @wal: the log, whose current area must be empty
 *
 * Context: The worker, or the process that opens the log.  Waits for memory, but starts no I/O to
 * reclaim it.
 */
void raft_wal_enlarge(struct raft_wal *wal)
{
	if (!wal->large)
		wal->large = mempool_alloc(areas, GFP_NOIO);
	wal->area = wal->large;
}

/**
 * raft_wal_shrink() - switch to the small area, and release the large area
 * @wal: the log, whose current area must be empty
 *
 * Context: The worker, or a process while the log has no worker.
 */
void raft_wal_shrink(struct raft_wal *wal)
{
	wal->area = &wal->small;
	wal->crowded = false;
	if (wal->large)
		mempool_free(wal->large, areas);
	wal->large = NULL;
}

/* Create the pool of large areas.  Returns 0 or -ENOMEM.  Process context. */
int raft_wal_areas_init(void)
{
	areas = mempool_create(AREAS_KEPT, large_alloc, large_free, NULL);
	return areas ? 0 : -ENOMEM;
}

/* Destroy the pool of large areas, after all logs are closed.  Process context. */
void raft_wal_areas_exit(void)
{
	mempool_destroy(areas);
}
