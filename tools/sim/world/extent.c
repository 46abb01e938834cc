// SPDX-License-Identifier: GPL-2.0
/*
 * extent.c - memory of the logs in simulated nodes.
 */
#include <stdlib.h>

#include "world.h"

/* Free list of extents. Without it, each boot would allocate megabytes. */
static struct spare_extent {
	struct spare_extent *next;
} *spare_extents;

/**
 * sim_extent_get() - memory for a log
 *
 * Return: an extent.
 */
struct raft_extent *sim_extent_get(void)
{
	struct spare_extent *c = spare_extents;

	if (!c)
		return sim_alloc(raft_extent_size());
	spare_extents = c->next;
	return (void *)c;
}

/**
 * sim_extent_put() - a log no longer needs an extent
 * @extent: extent from sim_extent_get()
 */
void sim_extent_put(struct raft_extent *extent)
{
#ifdef __SANITIZE_ADDRESS__
	free(extent);
#else
	struct spare_extent *c = (void *)extent;

	c->next = spare_extents;
	spare_extents = c;
#endif
}
