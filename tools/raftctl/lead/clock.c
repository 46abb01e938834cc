// SPDX-License-Identifier: GPL-2.0
/*
 * clock.c - the clock of the keeper and the guard, and their polling interval.
 */
#include "node.h"

#include <sys/param.h>
#include <time.h>

#define TICK_MS_MAX	250

/**
 * lead_clock() - read the clock that includes time in suspend
 *
 * Return: ns of CLOCK_BOOTTIME.
 */
uint64_t lead_clock(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_BOOTTIME, &ts);
	return ts.tv_sec * RAFT_NS_PER_S + ts.tv_nsec;
}

/**
 * lead_tick() - the interval for polling the group's status
 * @node: this node
 *
 * Return: the interval in ms, at most a sixteenth of the stop timeout.
 */
int lead_tick(const struct lead_node *node)
{
	const struct raft_ioc_status *st = &node->snap.st;
	uint64_t ms = MIN(node->stop_ms / 16, TICK_MS_MAX);

	if (!node->has_hooks)
		return ms;
	/* Hooks are killed as soon as the lease ends, so wake up by then. */
	if (st->lease_left_ns)
		ms = MIN(ms, st->lease_left_ns / RAFT_NS_PER_MS + 1);
	return MIN(ms, st->election_timeout_ms / 2 + 1);
}
