// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * revision.c - jumps of the revision.
 *
 * After a restore, clients may have seen revisions that the store lacks.  A jump skips those, and
 * compacts the history so that clients reload their caches.  Its target grows with the date, so
 * that even a second restore of the same backup moves forward.
 */
#include <raftko.h>
#include <sys/param.h>

#include "store.h"

/* Apply depends on these constants, so a change of one needs a new format. */
#define STEP_MIN	1000000000
#define PER_TERM	1000
#define EPOCH_MS	1767225600000		/* the start of 2026 */
#define PER_MS		50			/* reaches LUA_EXACT in 2089 */
#define LUA_EXACT	100000000000000		/* Lua prints larger numbers rounded */

/* Whether a restore lies between the last record and @term.  A new group begins at any term. */
bool store_is_restored_in(const struct store *s, uint64_t term)
{
	return s->term && term > s->term && term - s->term >= RAFTKO_RESTORE_TERMS;
}

/* Returns whether the revision was below @lowest. */
bool revision_raise(struct store *s, int64_t lowest)
{
	if (lowest <= s->revision)
		return false;
	s->revision = lowest;
	store_compact(s, lowest);
	return true;
}

/* The jump target of format 2. The term after a restore is roughly its date in ms. */
static int64_t target_by_term(int64_t revision, uint64_t term)
{
	return MAX(revision + STEP_MIN, (int64_t)MIN(term, LIMIT_REVISION / PER_TERM) * PER_TERM);
}

/* No jump after a restore at @date ends below this revision. */
int64_t revision_of_date(uint64_t date)
{
	return STEP_MIN + MIN(MAX(date, EPOCH_MS) - EPOCH_MS, LUA_EXACT) * PER_MS;
}

static int64_t target_by_date(int64_t revision, uint64_t date)
{
	int64_t target = revision_of_date(date);

	/* If the revision is ahead of the date, a later restore must still jump further. */
	return revision < target ? target : revision + target;
}

/* The jump after a restore.  Without a @date, it follows the rule of format 2. */
bool revision_bump(struct store *s, uint64_t term, uint64_t date)
{
	int64_t target = date ? target_by_date(s->revision, date) : 0;

	/* Only format 2's rule gives such large revisions, and other restores may have used it. */
	if (!date || s->revision >= LUA_EXACT)
		target = MAX(target, target_by_term(s->revision, term));
	return revision_raise(s, target);
}
