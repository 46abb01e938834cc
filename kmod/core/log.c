// SPDX-License-Identifier: GPL-2.0
/*
 * log.c - the in-memory log: the term, length and payload handle of each entry.
 *
 *     base  ...  evicted  ...  last
 *          ^^^^^         ^^^^^
 *         on disk      in memory
 *
 * The log starts after its base, the last entry removed by compaction. Only the index and term of
 * the base are known. Evicted entries are on disk only, but their terms stay in memory (terms.c).
 *
 * Entries are stored in 16 KiB blocks called extents (extent.c). Each entry holds one reference to
 * its payload. This file is only a container: its callers decide which entries to append or drop.
 *
 * Other threads read the two bounds in raft_entry_at(), so these change by WRITE_ONCE().
 */
#include "raft_env.h"
#include "internal.h"

/*
 * Was this entry's command left out for a witness, a voter that stores no commands? Callable from
 * any context.
 */
bool raft_entry_is_bare(const struct raft_entry *e)
{
	return e->type == RAFT_ENTRY_COMMAND && !e->len;
}

/* Return the term at @index, which may be the base. Returns 0 for an index outside the log. */
u64 raft_log_term(const struct raft_log *log, u64 index)
{
	const struct raft_entry *e = raft_log_entry(log, index);

	if (e)
		return e->term;
	if (index == log->base)
		return log->base_term;
	if (index > log->base && index <= log->evicted)
		return raft_terms_at(&log->terms, index);
	return 0;
}

/* Add an extent at the end of the log. Returns NULL if none is free or the table is full. */
static struct raft_extent *extent_add(struct raft_log *log, u64 extent)
{
	struct raft_extent *c;

	if (log->n_extents >= log->table_size)
		return NULL;
	c = raft_extent_get(log);
	if (!c)
		return NULL;
	if (!log->n_extents)
		log->first_extent = extent;
	log->n_extents++;
	*raft_extent_slot(log, extent) = c;
	return c;
}

/* Release the log's first extent. */
static void extent_drop(struct raft_log *log)
{
	struct raft_extent *c = *raft_extent_slot(log, log->first_extent);

	log->first_extent++;
	log->n_extents--;
	raft_extent_put(log, c);
}

/*
 * Append a copy of @e and take a reference to its payload. Returns false, leaving the log
 * unchanged, if there is no memory.
 */
bool raft_log_append(struct raft_log *log, const struct raft_entry *e)
{
	u64 index = log->last + 1, extent = raft_extent_of(index);
	struct raft_extent *c;
	struct raft_entry *to;

	if (!log->n_extents || extent >= log->first_extent + log->n_extents)
		c = extent_add(log, extent);
	else
		c = *raft_extent_slot(log, extent);
	if (!c)
		return false;
	to = raft_extent_entry(c, index);
	*to = *e;
	to->flags = 0;
	if (e->payload)
		raft_payload_get(e->payload);
	log->bytes += e->len;
	WRITE_ONCE(log->last, index);
	return true;
}

static void entry_drop(struct raft_log *log, struct raft_entry *e)
{
	log->bytes -= e->len;
	if (e->payload)
		raft_payload_put(e->payload);
	e->payload = NULL;
}

/*
 * Remove the entries from @from onwards, none of which may be evicted. They are removed last to
 * first, as on disk (pitfall 18).
 */
void raft_log_truncate(struct raft_log *log, u64 from)
{
	while (log->last >= from) {
		entry_drop(log, raft_log_entry(log, log->last));
		WRITE_ONCE(log->last, log->last - 1);
	}
}

/* Free the memory of the entries up to @index. */
static void entries_drop(struct raft_log *log, u64 index)
{
	while (log->evicted < index) {
		entry_drop(log, raft_log_entry(log, log->evicted + 1));
		WRITE_ONCE(log->evicted, log->evicted + 1);
	}
	while (log->n_extents && log->first_extent < raft_extent_of(log->evicted + 1))
		extent_drop(log);
}

/*
 * Evict the entries up to @index, keeping their terms. No other thread may be reading these
 * entries. Returns the last evicted index, which is below @index if the term table is full or out
 * of memory.
 */
u64 raft_log_evict(struct raft_log *log, u64 index)
{
	u64 to = log->evicted;

	while (to < index && raft_terms_add(log, to + 1,
					    raft_log_entry(log, to + 1)->term))
		to++;
	entries_drop(log, to);
	return log->evicted;
}

/*
 * Remove the entries up to @index, which must lie between the base and the last index. No other
 * thread may be reading these entries.
 */
void raft_log_compact(struct raft_log *log, u64 index)
{
	log->base_term = raft_log_term(log, index);
	raft_terms_drop(log, index, log->evicted);
	log->base = index;
	entries_drop(log, index);
}

/*
 * Discard the whole log, and restart it after (@index, @term), the last entry of a snapshot. No
 * other thread may be reading entries.
 */
void raft_log_reset(struct raft_log *log, u64 index, u64 term)
{
	raft_log_truncate(log, log->evicted + 1);
	while (log->n_extents)
		extent_drop(log);
	raft_terms_drop(log, log->evicted, log->evicted);
	log->base = index;
	log->base_term = term;
	WRITE_ONCE(log->evicted, index);
	WRITE_ONCE(log->last, index);
}

/*
 * Find the last index at which this log could match another log that has @term at @index. Local
 * entries with a higher term cannot match, so whole terms are skipped at once (Raft 5.3).
 *
 * Returns the highest index up to @index whose term is at most @term, or the base if there is none.
 * An @index below the base is returned unchanged, because the terms there are unknown.
 */
u64 raft_log_find_by_term(const struct raft_log *log, u64 index, u64 term)
{
	u64 low = log->base, mid;

	if (index <= log->base)
		return index;
	if (index > log->last)
		index = log->last;
	/* Terms never decrease along the log, so use binary search between @low and @index. */
	while (low < index) {
		mid = index - (index - low) / 2;
		if (raft_log_term(log, mid) <= term)
			low = mid;
		else
			index = mid - 1;
	}
	return low;
}

/*
 * Is a candidate's log, which ends at (@last, @last_term), at least as up to date as @log? Compare
 * the last terms first, then the lengths (Raft 5.4.1, pitfall 6).
 */
bool raft_log_up_to_date(const struct raft_log *log, u64 last, u64 last_term)
{
	u64 own_term = raft_log_term(log, log->last);

	if (last_term != own_term)
		return last_term > own_term;
	return last >= log->last;
}
