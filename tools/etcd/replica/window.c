// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * window.c - limiting the bytes in flight, so that renewals do not wait long behind puts.
 *
 * The module keeps the order of a node's proposals, so a renewal can overtake only the puts that
 * are still in the daemon.  The window holds as many bytes as this node has lately committed in a
 * quarter of the time until the next lease expires.  Without a lease there is no limit.
 */
#include <sys/param.h>

#include "replica.h"

#define RATE_MIN	(256 << 10)	/* bytes per second, assumed of an idle node */
#define DELAY_MIN_MS	500
#define DELAY_MAX_MS	60000

static uint64_t proposed, applied;		/* bytes since the start */
static uint64_t this_second, last_second;	/* bytes applied */

static void rate_advance(void)
{
	static int64_t began;

	if (now_ms - began < 1000)
		return;
	last_second = now_ms - began < 2000 ? this_second : 0;
	this_second = 0;
	began = now_ms;
}

/* Counts a proposal.  Returns its end, for window_release(). */
uint64_t window_take(size_t bytes)
{
	proposed += bytes;
	return proposed;
}

/* A proposal was applied, so no earlier one is in flight, not even one that has timed out. */
void window_release(uint64_t end)
{
	if (end <= applied)
		return;
	rate_advance();
	this_second += end - applied;
	applied = end;
}

bool window_is_open(void)
{
	const struct lease *next = tree_first(&etcd.store.deadlines);
	int64_t delay;

	if (!next)
		return true;
	rate_advance();
	delay = MIN(MAX((next->until - etcd.store.now) / 4, DELAY_MIN_MS), DELAY_MAX_MS);
	return proposed - applied < MAX(RATE_MIN, MAX(this_second, last_second)) * delay / 1000;
}
