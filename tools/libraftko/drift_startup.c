// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * drift_startup.c - deciding whether a new process still waits for its first comparison.
 *
 * raftctl health --programs waits with it, so that a deployment stops at the first wrong replica.
 * Nothing else depends on it: the replica serves, and is fit to lead.  The wait has no time limit,
 * because a limit would pass exactly the large states.
 */
#include "internal.h"

/* The kernel repeats a note after four seconds, so all notes have arrived after so many rounds. */
#define LISTEN_ROUNDS	7

/* The group had reached @index when this process began to take part. */
void rko_startup_cover(struct rko_drift *d, uint64_t index)
{
	d->startup.index = MAX(d->startup.index, index);
}

/* Have enough digests of the last check arrived for a verdict? */
static bool check_is_decided(const struct raftko *r)
{
	const struct rko_drift *d = &r->drift;
	unsigned int compared = 0, equal = d->votes, missing = 0;

	rko_for_each_peer(d, p) {
		if (rko_check_has_digest(r, p)) {
			compared++;
			equal += p->votes && p->note.digest == d->own.digest;
		} else {
			missing += p->votes && rko_check_is_partner(r, p);
		}
	}
	return compared && (!missing || rko_is_majority(d, equal));
}

/* A replay can stop at the others' last check, which says nothing about the later commands. */
static bool check_covers_start(const struct raftko *r)
{
	const struct rko_drift *d = &r->drift;

	return r->applied >= d->startup.index && d->own.check >= MIN(d->startup.index, d->changed);
}

static bool may_hear_more(const struct raftko *r)
{
	rko_for_each_peer(&r->drift, p)
		if (p->votes && !p->is_live && p->node != r->status.node_id)
			return r->drift.startup.listened < LISTEN_ROUNDS;
	return false;
}

/* Call this after the round's verdict, so that the kernel learns both at once. */
void rko_startup_round(struct raftko *r)
{
	struct rko_drift *d = &r->drift;
	struct rko_startup *startup = &d->startup;

	if (!r->machine.digest || startup->is_over)
		return;
	if (!d->round_at)
		rko_startup_cover(d, r->status.applied);
	/* A node that is cut off gets no notes, and one without a log ignores them. */
	if (r->status.leader && r->applied)
		startup->listened = MIN(startup->listened + 1, LISTEN_ROUNDS);
	if (check_is_decided(r)) {
		startup->is_over = check_covers_start(r);
		d->checks.is_wanted |= !startup->is_over;
	}
	startup->is_awaited = !startup->is_over && (rko_check_has_partner(r) || may_hear_more(r));
}
