// SPDX-License-Identifier: GPL-2.0
/*
 * evict.c - evicts entries from memory when a group exceeds its memory limit.
 *
 * When the entries exceed the "memory" setting, the oldest are evicted, provided that they are
 * durable and, unless the node lacks its snapshot, applied.  They stay in the log on disk, where
 * fetch.c reads them for the core, and lookup.c for processes.
 *
 * Processes read in-memory entries under RCU, so eviction takes two steps.  First @g->window is
 * raised, which hides the earlier entries from new readers.  After a grace period, the entries are
 * freed.  The owner thread does not block for the grace period, but polls it in later passes.
 *
 * Context: the owner thread, or the process that starts the group.
 */
#include <linux/minmax.h>
#include <linux/rcupdate.h>
#include <linux/slab.h>

#include "evict.h"
#include "owner.h"

#define STEP		16384	/* maximum entries evicted per pass */
#define FORGET		4096	/* maximum bitmap words erased per pass */

void raft_evict_init(struct raft_evict *v)
{
	memset(v, 0, sizeof(*v));
	xa_init(&v->duplicates);
}

/* Free the bitmap of duplicates, which must have no readers left.  Not for interrupt context. */
void raft_evict_free(struct raft_evict *v)
{
	xa_destroy(&v->duplicates);
}

/**
 * raft_evict_note_duplicate - record that an entry was dropped as a duplicate
 * @v: the eviction state
 * @index: index of the entry
 * @gfp: allocation flags
 *
 * Context: one caller at a time; may sleep if @gfp allows it.
 * Return: false if out of memory.
 */
bool raft_evict_note_duplicate(struct raft_evict *v, u64 index, gfp_t gfp)
{
	unsigned long key = index / RAFT_DUPLICATES_BITS, bits = 0;
	void *old;

	old = xa_load(&v->duplicates, key);
	if (old)
		bits = xa_to_value(old);
	bits |= BIT(index % RAFT_DUPLICATES_BITS);
	return !xa_is_err(xa_store(&v->duplicates, key, xa_mk_value(bits), gfp));
}

/*
 * Reserve the bitmap words for @n entries from @first, so that raft_evict_note_duplicate() needs no
 * memory for them.  May sleep.  Returns 0 or -ENOMEM; call raft_evict_release() in either case.
 */
int raft_evict_reserve(struct raft_evict *v, u64 first, u32 n)
{
	unsigned long key = first / RAFT_DUPLICATES_BITS;
	int err = 0;

	while (!err && key * RAFT_DUPLICATES_BITS < first + n)
		err = xa_reserve(&v->duplicates, key++, GFP_KERNEL);
	return err;
}

/* Free the reserved words that were not used.  Does not sleep. */
void raft_evict_release(struct raft_evict *v, u64 first, u32 n)
{
	unsigned long key = first / RAFT_DUPLICATES_BITS;

	while (key * RAFT_DUPLICATES_BITS < first + n)
		xa_release(&v->duplicates, key++);
}

/* Was the evicted entry at @index dropped as a duplicate?  Any context. */
bool raft_evict_is_duplicate(const struct raft_evict *v, u64 index)
{
	/* xa_load() does not modify the array, but its parameter is not const. */
	void *bits = xa_load((struct xarray *)&v->duplicates,
			     index / RAFT_DUPLICATES_BITS);

	return bits && xa_to_value(bits) & BIT(index % RAFT_DUPLICATES_BITS);
}

/**
 * raft_evict_forget - erase compacted entries from the bitmap of duplicates
 * @v: the eviction state
 * @first: first index of the log
 *
 * The work per call is bounded, so @v->first may need several calls to reach @first.
 *
 * Context: one caller at a time.  No reader may still need an index below @first.
 */
void raft_evict_forget(struct raft_evict *v, u64 first)
{
	unsigned long end = first / RAFT_DUPLICATES_BITS, key, n = 0;
	void *bits;

	if (v->first >= first)
		return;
	/* Keep the bitmap word that contains @first. */
	xa_for_each_start(&v->duplicates, key, bits, v->first / RAFT_DUPLICATES_BITS) {
		if (key >= end)
			break;
		if (n++ == FORGET) {
			v->first = (u64)key * RAFT_DUPLICATES_BITS;
			return;
		}
		xa_erase(&v->duplicates, key);
	}
	v->first = first;
}

/**
 * raft_evict_extents - free the extents that no longer hold entries
 * @p: the group; no reader may still use the entries that the extents held
 *
 * Context: the owner thread, or the process that starts the group.
 */
void raft_evict_extents(struct raft_group_priv *p)
{
	struct raft_extent *extent;

	while ((extent = raft_extent_reclaim(p->core)))
		kfree(extent);
}

/* Evict the entries up to @to.  The core evicts only a bounded number per call. */
static int evict_leave(struct raft_group_priv *p, u64 to)
{
	int err;

	do
		err = raft_evict(p->core, to);
	while (err == -EAGAIN);
	raft_evict_extents(p);
	return err;
}

/*
 * Select the oldest entries for eviction, up to index @may, until the rest fit the memory limit.
 * Record the duplicates among them.  Returns the last index to evict.
 */
static u64 evict_choose(struct raft_group_priv *p, u64 may, gfp_t gfp)
{
	u64 limit = READ_ONCE(p->g->settings.memory);
	u64 used = raft_group_memory(&p->st);
	u64 to = p->st.window - 1;
	const struct raft_entry *e;

	/* Go an eighth below the limit, so that not every new entry causes an eviction. */
	limit -= limit / 8;
	may = min(may, to + STEP);
	while (used > limit && to < may) {
		e = raft_entry_at(p->core, to + 1);
		if (e->flags & RAFT_ENTRY_DROPPED &&
		    !raft_evict_note_duplicate(&p->evict, to + 1, gfp))
			break;
		used -= e->len + RAFT_MEMORY_ENTRY;
		to++;
	}
	return to;
}

static void evict_end(struct raft_group_priv *p)
{
	struct raft_evict *v = &p->evict;

	if (evict_leave(p, v->to) == -ENOSPC) {
		v->full_at = p->st.first;
		raft_printk_ratelimited(&p->printk, LOGLEVEL_WARNING,
					"%s: node %u: the log has too many terms, so its entries stay in memory: take a snapshot\n",
					p->g->params.ioc.name, p->g->params.ioc.node_id);
	}
	v->to = 0;
	/* Refresh the memory usage in the status. */
	raft_status(p->core, &p->st);
	p->dirty = true;
}

static void evict_begin(struct raft_group_priv *p)
{
	struct raft_evict *v = &p->evict;
	u64 to;

	if (raft_group_memory(&p->st) <= READ_ONCE(p->g->settings.memory))
		return;
	/* If the log had too many terms for eviction, retry only after a compaction. */
	if (v->full_at && v->full_at == p->st.first)
		return;
	v->full_at = 0;
	to = evict_choose(p, raft_evictable(p->core), GFP_NOWAIT | __GFP_NOWARN);
	if (to < p->st.window)
		return;
	v->to = to;
	/*
	 * Unapplied entries have no readers.  They must go at once, because one that was applied
	 * during a grace period could turn out to be a duplicate.
	 */
	if (to > p->st.applied) {
		evict_end(p);
		to = p->st.window - 1;
	}
	/*
	 * Publish the duplicates before the window, which never moves back.  Pairs with
	 * smp_load_acquire() in lookup.c.
	 */
	smp_store_release(&p->g->window, max(p->g->window, to + 1));
	if (v->to)
		v->grace = start_poll_synchronize_rcu();
}

/**
 * raft_evict_pass - evict entries if the group exceeds its memory limit
 * @p: the group, with its published status in @p->st
 *
 * Context: the owner thread.
 */
void raft_evict_pass(struct raft_group_priv *p)
{
	struct raft_evict *v = &p->evict;

	/* A stopping or failed group cannot rely on reading entries back from disk. */
	if (!p->attached || p->st.failed)
		return;
	raft_evict_forget(v, p->st.first);
	if (v->to && !poll_state_synchronize_rcu(v->grace))
		return;
	if (v->to)
		evict_end(p);
	evict_begin(p);
}

/**
 * raft_evict_loaded - evict entries while the log is being loaded
 * @p: the group, not yet visible to other threads
 * @hs: the recovered hard state, for raft_log_pass()
 * @may: last index known to be committed
 *
 * Context: a process, may sleep.
 * Return: 0; -ENOMEM; -EINVAL if the log does not match the snapshot; -ENOSPC from raft_evict().
 *	Entries that could not be evicted stay in memory.
 */
int raft_evict_loaded(struct raft_group_priv *p,
		      const struct raft_hard_state *hs, u64 may)
{
	u64 window, to;
	int err;

	raft_status(p->core, &p->st);
	window = p->st.window;
	may = min(may, p->st.last);
	if (raft_group_memory(&p->st) <= p->g->settings.memory || may < window)
		return 0;
	/* Have the core flag the duplicates first, so that evict_choose() can record them. */
	err = raft_log_pass(p->core, hs, min(may, window - 1 + STEP));
	if (err)
		return err;
	to = evict_choose(p, may, GFP_KERNEL);
	return to < window ? -ENOMEM : evict_leave(p, to);
}
