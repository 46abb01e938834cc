// SPDX-License-Identifier: GPL-2.0
/*
 * frag_pool.c - memory for messages of several fragments, which the groups of an endpoint share.
 *
 * Owns memory for the next node that sends or gets such a message, and gives back what is too
 * much.  Half a megabyte for each other node of each group would be most of the memory of a
 * group, which has no use for it while it is idle.  Never allocates in the owner thread: a
 * worker does, and a message that comes meanwhile is lost.
 */
#include <linux/mm.h>
#include <linux/vmalloc.h>

#include "internal.h"

static void fill(struct raft_frag_pool *pool, gfp_t gfp)
{
	struct raft_frag_buf *frags;
	int i;

	for (i = 0; i < RAFT_FRAG_POOL_SPARE; i++) {
		if (READ_ONCE(pool->spare[i]))
			continue;
		/* Not from pages in a row, of which it would take twice as much. */
		frags = __vmalloc(sizeof(*frags), gfp);
		if (frags)
			raft_frag_pool_put(pool, frags);
	}
}

static void free_unused(struct raft_frag_pool *pool)
{
	struct raft_frag_buf *frags, *next;

	llist_for_each_entry_safe(frags, next, llist_del_all(&pool->unused),
				  node)
		vfree(frags);
}

static void pool_work(struct work_struct *work)
{
	struct raft_frag_pool *pool = container_of(work, struct raft_frag_pool,
						   work);

	free_unused(pool);
	fill(pool, GFP_NOIO);
}

/*
 * Fills a zeroed pool, so that not even the first message is lost.  May sleep.  After -ENOMEM
 * nothing is to be undone.
 */
int raft_frag_pool_init(struct raft_frag_pool *pool)
{
	int i;

	init_llist_head(&pool->unused);
	INIT_WORK(&pool->work, pool_work);
	fill(pool, GFP_KERNEL);
	for (i = 0; i < RAFT_FRAG_POOL_SPARE; i++) {
		if (!pool->spare[i]) {
			raft_frag_pool_exit(pool);
			return -ENOMEM;
		}
	}
	return 0;
}

/* Nobody takes from the pool or gives to it any more.  May sleep. */
void raft_frag_pool_exit(struct raft_frag_pool *pool)
{
	int i;

	cancel_work_sync(&pool->work);
	free_unused(pool);
	for (i = 0; i < RAFT_FRAG_POOL_SPARE; i++)
		vfree(pool->spare[i]);
}

/*
 * Memory for another node, to which messages are cut to @frag_size bytes; NULL if there is none
 * now.  A worker fetches more.
 */
struct raft_frag_buf *raft_frag_pool_get(struct raft_frag_pool *pool, u32 frag_size)
{
	struct raft_frag_buf *frags = NULL;
	int i;

	for (i = 0; i < RAFT_FRAG_POOL_SPARE && !frags; i++)
		frags = xchg(&pool->spare[i], NULL);
	raft_queue_work(&pool->work);
	if (frags)
		raft_frag_init(&frags->state, &frags->mem, frag_size);
	return frags;
}

/* Gives memory back, which has no handles.  Any context. */
void raft_frag_pool_put(struct raft_frag_pool *pool, struct raft_frag_buf *frags)
{
	int i;

	for (i = 0; i < RAFT_FRAG_POOL_SPARE; i++)
		if (!cmpxchg(&pool->spare[i], NULL, frags))
			return;
	llist_add(&frags->node, &pool->unused);
	raft_queue_work(&pool->work);
}

/* Frees memory whose pool may be gone; @frags has no handles, or is NULL.  May sleep. */
void raft_frag_pool_free(struct raft_frag_buf *frags)
{
	vfree(frags);
}
