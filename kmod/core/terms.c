// SPDX-License-Identifier: GPL-2.0
/*
 * terms.c - the terms of entries that were evicted from memory, run-length encoded.
 *
 * Log matching needs the term of any index, including entries that are only on disk. The term
 * changes only with an election, so there are few runs of equal terms, and all of them stay in
 * memory.
 */
#include "raft_env.h"
#include "internal.h"

static struct raft_term_run *run_at(const struct raft_terms *t, u32 i)
{
	return &t->extents[i / RAFT_EXTENT_RUNS]->runs[i % RAFT_EXTENT_RUNS];
}

/* Return the first index of the last run, or 0 if there are no runs. */
u64 raft_terms_last(const struct raft_terms *t)
{
	return t->n ? run_at(t, t->n - 1)->first : 0;
}

/*
 * Record the term of the next evicted entry. Returns false, changing nothing, if a new run is
 * needed and the table is full or out of memory.
 */
bool raft_terms_add(struct raft_log *log, u64 index, u64 term)
{
	struct raft_terms *t = &log->terms;
	struct raft_extent **extent;

	if (t->n && run_at(t, t->n - 1)->term == term)
		return true;
	if (t->n == RAFT_LOG_TERMS)
		return false;
	extent = &t->extents[t->n / RAFT_EXTENT_RUNS];
	if (!*extent)
		*extent = raft_extent_get(log);
	if (!*extent)
		return false;
	*run_at(t, t->n++) = (struct raft_term_run) { index, term };
	return true;
}

/* Return the position of the run that contains @index. Such a run must exist. */
static u32 run_of(const struct raft_terms *t, u64 index)
{
	u32 low = 0, high = t->n - 1, mid;

	while (low < high) {
		mid = high - (high - low) / 2;
		if (run_at(t, mid)->first <= index)
			low = mid;
		else
			high = mid - 1;
	}
	return low;
}

/* Return the term at @index, which must be an evicted entry that is not yet compacted. */
u64 raft_terms_at(const struct raft_terms *t, u64 index)
{
	return t->n ? run_at(t, run_of(t, index))->term : 0;
}

/* Forget the terms of the entries up to @index. @last is the last evicted index. */
void raft_terms_drop(struct raft_log *log, u64 index, u64 last)
{
	struct raft_terms *t = &log->terms;
	u32 i, n = t->n;

	if (index < last)
		n = t->n ? run_of(t, index + 1) : 0;
	t->n -= n;
	for (i = 0; n && i < t->n; i++)
		*run_at(t, i) = *run_at(t, i + n);
	for (i = (t->n + RAFT_EXTENT_RUNS - 1) / RAFT_EXTENT_RUNS;
	     i < RAFT_LOG_TERMS / RAFT_EXTENT_RUNS; i++) {
		if (t->extents[i])
			raft_extent_put(log, t->extents[i]);
		t->extents[i] = NULL;
	}
}
