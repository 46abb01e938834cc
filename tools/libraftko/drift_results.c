// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * drift_results.c - comparing the results of commands with those of another replica.
 *
 * Each replica adds up the hashes of its results, from wherever its run began.  Two replicas agree
 * for as long as the difference of their sums stays the same.  So no hash needs to be stored, and a
 * lost note only widens the range of indexes in which a difference is found.
 */
#include "internal.h"

static inline unsigned int level_of(uint64_t index)
{
	return __builtin_ctzll(index | 1 << (RKO_LEVELS - 1));
}

static inline struct rko_mark *mark_of(struct rko_sums *s, uint64_t index)
{
	unsigned int level = level_of(index);

	return &s->marks[level][(index >> level >> 1) % RKO_MARKS];
}

/* The total includes all results up to @index. */
static inline void advance(struct rko_sums *s, uint64_t index)
{
	while (s->index < index) {
		s->index++;
		*mark_of(s, s->index) = (struct rko_mark){ s->index, s->total };
	}
}

/* Get the sum at @index.  Returns false if it is not known yet, or has been forgotten. */
static bool sum_at(struct rko_drift *d, uint64_t index, uint64_t *sum)
{
	const struct rko_mark *mark = mark_of(&d->sums, index);

	*sum = index == d->own.base ? 0 : mark->total;
	return index == d->own.base || (index > d->own.base && mark->index == index);
}

/* Add the @hash of all results of the entry at @index. */
void rko_sums_add(struct rko_drift *d, uint64_t index, uint64_t hash)
{
	advance(&d->sums, index - 1);
	d->sums.total += rko_mix(hash, index);
}

/* Put a sum into the note.  Name the roundest new index, which the others remember longest. */
void rko_sums_publish(struct rko_drift *d, uint64_t applied)
{
	uint64_t index, sum;

	advance(&d->sums, applied);
	index = d->sums.index;
	while (!d->idle_rounds && (index & (index - 1)) > d->own.index &&
	       level_of(index) < RKO_LEVELS - 1)
		index &= index - 1;
	if (sum_at(d, index, &sum)) {
		d->own.index = index;
		d->own.sum = sum & RAFT_NOTE_MAX;
	}
}

static void results_differ(struct raftko *r, struct rko_peer *p, uint64_t index)
{
	p->differs_from = p->index + 1;
	p->differs_to = index;
	rko_warn(r, "a command from index %ju to %ju gave another result on node %u: the replicas have drifted apart, or word their results differently",
		 (uintmax_t)p->differs_from, (uintmax_t)index, p->node);
	/* Only the digests can tell which of the two it is, so compare them soon. */
	r->drift.checks.is_wanted = true;
}

static void compare_at(struct raftko *r, struct rko_peer *p, uint64_t index, uint64_t theirs)
{
	uint64_t ours, offset;

	if ((p->has_offset && index <= p->index) || !sum_at(&r->drift, index, &ours))
		return;
	offset = (theirs - ours) & RAFT_NOTE_MAX;
	if (p->has_offset && offset != p->offset && !p->differs_from)
		results_differ(r, p, index);
	p->is_compared |= p->has_offset;
	p->has_offset = true;
	p->index = index;
	p->offset = offset;
}

/* Compare the sums that the notes of @p have given so far. */
void rko_sums_compare(struct raftko *r, struct rko_peer *p)
{
	uint64_t reached = r->drift.sums.index;

	compare_at(r, p, p->note.base, 0);
	/* A replica that lags would never reach the newest note, so it keeps an earlier one. */
	if (p->waiting.run && p->waiting.index <= reached) {
		compare_at(r, p, p->waiting.index, p->waiting.sum);
		p->waiting.run = 0;
	}
	if (p->note.index <= reached)
		compare_at(r, p, p->note.index, p->note.sum);
	else if (!p->waiting.run)
		p->waiting = p->note;
}
