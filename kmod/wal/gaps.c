// SPDX-License-Identifier: GPL-2.0
/*
 * gaps.c - tracks the log entries that are not commands.
 *
 * Retention must count commands without reading the whole log.  A gap is a run of no-ops,
 * configurations and session openings.  Most logs have few gaps.  If the table cannot grow, the
 * last gap is extended over some commands, which only makes retention keep more.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "internal.h"

#define GAPS_MIN	8
#define GAPS_MAX	65536

/* Only the caller changes the gaps, so it reads them without the lock. */
static void gaps_grow(struct raft_wal *wal)
{
	struct raft_wal_gaps *g = &wal->gaps;
	struct raft_wal_gap *old = g->at, *at;

	at = kvcalloc(2 * g->size, sizeof(*at), GFP_KERNEL | __GFP_NOWARN);
	if (!at)
		return;
	memcpy(at, old, g->n * sizeof(*at));
	spin_lock(&wal->lock);
	g->at = at;
	g->size *= 2;
	spin_unlock(&wal->lock);
	kvfree(old);
}

/* Returns 0 or -ENOMEM.  May sleep. */
int raft_wal_gaps_init(struct raft_wal_gaps *g)
{
	g->size = GAPS_MIN;
	g->at = kvcalloc(g->size, sizeof(*g->at), GFP_KERNEL);
	return g->at ? 0 : -ENOMEM;
}

/* Record that the newest entry, @index, is not a command.  Worker or recovery; may sleep. */
void raft_wal_gaps_add(struct raft_wal *wal, u64 index)
{
	struct raft_wal_gaps *g = &wal->gaps;

	/* Recovery may scan the log again. */
	if (g->n && index <= g->at[g->n - 1].last)
		return;
	if (g->n == g->size && g->size < GAPS_MAX)
		gaps_grow(wal);
	spin_lock(&wal->lock);
	if (!g->n || (g->at[g->n - 1].last + 1 < index && g->n < g->size))
		g->at[g->n++] = (struct raft_wal_gap) { index - 1, index - 1 };
	g->entries += index - g->at[g->n - 1].last;
	g->at[g->n - 1].last = index;
	spin_unlock(&wal->lock);
}

/* Forget the entries up to @base and after @last.  The caller holds the log's lock. */
void raft_wal_gaps_trim(struct raft_wal_gaps *g, u64 base, u64 last)
{
	struct raft_wal_gap gap;
	u32 i, n = g->n;

	if (!n || (g->at[0].after >= base && g->at[n - 1].last <= last))
		return;
	g->n = 0;
	g->entries = 0;
	for (i = 0; i < n; i++) {
		gap.after = max(g->at[i].after, base);
		gap.last = min(g->at[i].last, last);
		if (gap.after >= gap.last)
			continue;
		g->at[g->n++] = gap;
		g->entries += gap.last - gap.after;
	}
}

/**
 * raft_wal_before_commands() - find the last entry to drop in order to keep @commands commands
 * @wal: log
 * @index: a durable entry; later commands do not count
 * @commands: number of commands to keep
 *
 * Context: Any.
 * Return: the entry's index, which is at or below the base if the log has too few commands.
 */
u64 raft_wal_before_commands(struct raft_wal *wal, u64 index, u64 commands)
{
	const struct raft_wal_gap *gap;
	u64 later;
	u32 i;

	spin_lock(&wal->lock);
	for (i = wal->gaps.n; i--;) {
		gap = &wal->gaps.at[i];
		later = index - min(index, gap->last);
		if (later >= commands)
			break;
		commands -= later;
		index = min(index, gap->after);
	}
	spin_unlock(&wal->lock);
	return index - min(index, commands);
}
