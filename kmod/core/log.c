// SPDX-License-Identifier: GPL-2.0
/*
 * log.c - the log in memory: terms, lengths and payload handles by index.
 *
 *	base ... evicted ... last
 *	    ^^^^^       ^^^^^
 *	    on disk     in memory
 *
 * The log begins after its base, the last entry that compaction dropped.  Only the index and term
 * of the base are known.  Of evicted entries the terms are kept (terms.c).  Owns one payload
 * reference for each entry in memory.  Its extents come from extent.c.  Knows nothing of commit,
 * votes or disks, and never decides what to drop.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/*
 * Extents are counted from index 1 on, and the table is a ring of those in use.  The place of a
 * extent depends on its number alone.  So a reader of an entry need not know whether earlier ones
 * are dropped meanwhile.
 */
static u64 extent_of(u64 index)
{
	return (index - 1) / RAFT_EXTENT_ENTRIES;
}

static struct raft_extent **slot_of(const struct raft_log *log, u64 extent)
{
	u32 size = log->table_size;

	return &log->table[extent - div_u64(extent, size) * size];
}

static struct raft_entry *entry_in(struct raft_extent *c, u64 index)
{
	return &c->entries[(index - 1) % RAFT_EXTENT_ENTRIES];
}

/**
 * raft_log_entry() - look up an entry in memory
 * @log: the log
 * @index: above log->evicted, to log->last
 *
 * Context: owner thread; for an applied index, any, unless it is being dropped.
 * Return: the entry, NULL if there is none at @index.
 */
struct raft_entry *raft_log_entry(const struct raft_log *log, u64 index)
{
	if (index <= log->evicted || index > log->last)
		return NULL;
	return entry_in(*slot_of(log, extent_of(index)), index);
}

/**
 * raft_entry_is_bare() - was the command of an entry left out?
 * @e: the entry
 *
 * As in the log of a witness.
 *
 * Context: any.
 * Return: true if so.
 */
bool raft_entry_is_bare(const struct raft_entry *e)
{
	return e->type == RAFT_ENTRY_COMMAND && !e->len;
}

/**
 * raft_log_term() - term of an entry
 * @log: the log
 * @index: log->base to log->last; 0 is before the first entry: term 0
 *
 * Return: the term, 0 if @index is not in the log.
 */
u64 raft_log_term(const struct raft_log *log, u64 index)
{
	const struct raft_entry *e = raft_log_entry(log, index);

	if (index == log->base)
		return log->base_term;
	if (index > log->base && index <= log->evicted)
		return raft_terms_at(&log->terms, index);
	return e ? e->term : 0;
}

/* The next extent from the spare ones; NULL if there is none or no slot. */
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
	*slot_of(log, extent) = c;
	return c;
}

/* The first extent is not needed any more. */
static void extent_drop(struct raft_log *log)
{
	struct raft_extent *c = *slot_of(log, log->first_extent);

	log->first_extent++;
	log->n_extents--;
	raft_extent_put(log, c);
}

/**
 * raft_log_append() - add an entry after the last one
 * @log: the log
 * @e: copied; the log takes a reference on its payload
 *
 * Return: false if there is no memory for it, nothing changed then.
 */
bool raft_log_append(struct raft_log *log, const struct raft_entry *e)
{
	u64 index = log->last + 1, extent = extent_of(index);
	struct raft_extent *c;
	struct raft_entry *to;

	if (!log->n_extents || extent >= log->first_extent + log->n_extents)
		c = extent_add(log, extent);
	else
		c = *slot_of(log, extent);
	if (!c)
		return false;
	to = entry_in(c, index);
	*to = *e;
	to->flags = 0;
	if (e->payload)
		raft_payload_get(e->payload);
	log->bytes += e->len;
	log->last++;
	return true;
}

static void entry_drop(struct raft_log *log, struct raft_entry *e)
{
	log->bytes -= e->len;
	if (e->payload)
		raft_payload_put(e->payload);
	e->payload = NULL;
}

/**
 * raft_log_truncate() - drop a suffix
 * @log: the log
 * @from: first index to drop, above log->evicted
 *
 * Drops from the back, as the disk does (trap 18).
 */
void raft_log_truncate(struct raft_log *log, u64 from)
{
	while (log->last >= from) {
		entry_drop(log, raft_log_entry(log, log->last));
		log->last--;
	}
}

/* Entries up to an index leave the memory. */
static void entries_drop(struct raft_log *log, u64 index)
{
	while (log->evicted < index) {
		entry_drop(log, raft_log_entry(log, log->evicted + 1));
		log->evicted++;
	}
	while (log->n_extents && log->first_extent < extent_of(log->evicted + 1))
		extent_drop(log);
}

/**
 * raft_log_evict() - entries leave the memory and stay in the log
 * @log: the log
 * @index: last one that shall, to log->last
 *
 * Context: owner thread; nobody else looks at them.
 * Return: the last one that did: @index, unless there are too many terms or no
 * memory for them.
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

/**
 * raft_log_compact() - drop a prefix
 * @log: the log
 * @index: last index to drop, log->base to log->last
 *
 * Context: owner thread; nobody else looks at what is dropped.
 */
void raft_log_compact(struct raft_log *log, u64 index)
{
	log->base_term = raft_log_term(log, index);
	raft_terms_drop(log, index, log->evicted);
	log->base = index;
	entries_drop(log, index);
}

/**
 * raft_log_reset() - drop everything and begin after another entry
 * @log: the log
 * @index: of that entry, which is in a snapshot
 * @term: its term
 *
 * Context: owner thread, as raft_log_compact().
 */
void raft_log_reset(struct raft_log *log, u64 index, u64 term)
{
	raft_log_truncate(log, log->evicted + 1);
	while (log->n_extents)
		extent_drop(log);
	raft_terms_drop(log, log->evicted, log->evicted);
	log->base = index;
	log->base_term = term;
	log->evicted = index;
	log->last = index;
}

/**
 * raft_log_find_by_term() - where a log with a conflict may begin to match
 * @log: the log
 * @index: start here and go down
 * @term: term that the other side has at @index
 *
 * Entries above the result have a term above @term, so they cannot match what
 * the other side has there: whole terms are skipped at once (Raft 5.3).  What is
 * below the base is not known, so that is no reason to skip.
 *
 * Return: the largest index up to @index whose term is at most @term; the base
 * if there is none; @index if that is below the base.
 */
u64 raft_log_find_by_term(const struct raft_log *log, u64 index, u64 term)
{
	u64 low = log->base, mid;

	if (index <= log->base)
		return index;
	if (index > log->last)
		index = log->last;
	/* Terms never fall along a log: @low fits, above @index nothing does. */
	while (low < index) {
		mid = index - (index - low) / 2;
		if (raft_log_term(log, mid) <= term)
			low = mid;
		else
			index = mid - 1;
	}
	return low;
}

/**
 * raft_log_up_to_date() - may a candidate with this log be voted for?
 * @log: the voter's log
 * @last: candidate's last index
 * @last_term: candidate's last term
 *
 * Raft 5.4.1, trap 6: the last term decides, then the length.
 *
 * Return: true if the candidate's log is at least as up to date.
 */
bool raft_log_up_to_date(const struct raft_log *log, u64 last, u64 last_term)
{
	u64 own_term = raft_log_term(log, log->last);

	if (last_term != own_term)
		return last_term > own_term;
	return last >= log->last;
}
