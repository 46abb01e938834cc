// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * window.c - limiting the bytes in flight, so that lease renewals do not wait long behind puts.
 *
 * The module keeps a node's proposals in order, so a renewal can overtake only the puts that the
 * daemon has not proposed yet. The limit, or window, is this node's recent commit rate multiplied
 * by an allowed delay. That delay is a quarter of the time until the next lease expires. Without a
 * lease there is no limit.
 *
 * With a slow disk, such a window could never grow. So the allowed delay is at least a few commit
 * latencies, or half of the lease's TTL if that is less.
 *
 * The commit latency can be measured only with a command that has no puts ahead of it. If the
 * window stays full and commits have become slow, the daemon therefore drains the window now and
 * then: it holds back new puts until it has timed such a command.
 */
#include <sys/param.h>

#include "replica.h"

/* Minimum commit rate to assume, in bytes per second. An idle node has no measured rate. */
#define RATE_MIN	(256 << 10)
#define DELAY_MIN_MS	500
#define DELAY_MAX_MS	60000
#define DELAY_COMMITS	4
#define SMALL_BYTES	(32 << 10)	/* fewer bytes in flight cause no queueing delay */
#define VALID_MIN_MS	2000
/*
 * A latency measurement stays valid for this many commit latencies. Draining the window for a new
 * measurement costs about two.
 */
#define VALID_COMMITS	40

static uint64_t proposed, applied;		/* bytes since the start */
static uint64_t this_second, last_second;	/* bytes applied */
static bool is_full;
static uint64_t drain_end;			/* @proposed when the drain began, or 0 */

static struct {
	int64_t base_ms;	/* commit latency without queueing */
	int64_t valid_until;	/* do not drain to remeasure before this time */
	int64_t last_ms;	/* latency of the last commit */
	uint64_t timed_end;	/* end offset of the next command to be timed */
	int64_t before_ms;	/* @last_ms when that command was proposed */
	uint64_t bytes;		/* bytes applied since then, from all nodes */
} latency;

static void rate_advance(void)
{
	static int64_t began;

	if (now_ms - began < 1000)
		return;
	last_second = now_ms - began < 2000 ? this_second : 0;
	this_second = 0;
	began = now_ms;
}

/* Counts a proposal as in flight. Returns its end offset, for window_release(). */
uint64_t window_take(size_t bytes)
{
	proposed += bytes;
	if (latency.timed_end <= applied &&
	    (drain_end ? applied >= drain_end : proposed - applied <= SMALL_BYTES)) {
		latency.timed_end = proposed;
		latency.before_ms = latency.last_ms;
		latency.bytes = 0;
	}
	return proposed;
}

/* A command of any node was applied. */
void window_note_command(size_t bytes)
{
	latency.bytes += bytes;
}

static void latency_update(uint64_t end, int64_t took_ms)
{
	latency.last_ms = took_ms;
	latency.base_ms = MIN(latency.base_ms, took_ms);
	if (end == latency.timed_end) {
		/*
		 * A higher base latency widens the window. So ignore a sample that puts from other
		 * nodes may have delayed, and use the lower of two samples to filter an outlier.
		 */
		if (latency.bytes <= SMALL_BYTES)
			latency.base_ms = MIN(took_ms, latency.before_ms);
		latency.valid_until = now_ms + MAX(VALID_MIN_MS, VALID_COMMITS * latency.base_ms);
		/* If the latency has more than doubled, allow another measurement at once. */
		if (took_ms > 2 * latency.before_ms)
			latency.valid_until = now_ms;
		drain_end = 0;
	} else if (is_full && !drain_end && took_ms > MAX(DELAY_MIN_MS / 2, 2 * latency.base_ms) &&
		   now_ms >= latency.valid_until) {
		drain_end = proposed;
	}
}

/*
 * Releases all bytes up to the offset @end, whose proposal was just applied. Proposals are applied
 * in order, so no earlier one is still in flight, even if it has timed out.
 */
void window_release(uint64_t end, int64_t took_ms)
{
	if (end <= applied)
		return;
	rate_advance();
	this_second += end - applied;
	applied = end;
	latency_update(end, took_ms);
}

bool window_is_open(void)
{
	const struct lease *next = lease_next_due(&etcd.store, NULL);
	int64_t delay;

	is_full = false;
	if (!next)
		return true;
	rate_advance();
	delay = MIN(MAX((next->until - etcd.store.now) / 4, DELAY_MIN_MS), DELAY_MAX_MS);
	delay = MAX(delay, MIN(DELAY_COMMITS * latency.base_ms, next->ttl * (1000 / 2)));
	is_full = proposed - applied >= MAX(RATE_MIN, MAX(this_second, last_second)) * delay / 1000;
	return !is_full && !drain_end;
}
