// SPDX-License-Identifier: GPL-2.0
/*
 * probe_clock.c - a time service that slows the clock down does not lengthen a lease.
 */
#include <fcntl.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

#include "../../../tools/lib/ioc.h"
#include "probe.h"

/* Bounds on a point in time, in ns of CLOCK_MONOTONIC_RAW.  A slow machine only widens them. */
struct moment {
	uint64_t earliest;
	uint64_t latest;
};

static uint64_t raw_ns(void)
{
	struct timespec t;

	CHECK(!clock_gettime(CLOCK_MONOTONIC_RAW, &t));
	return t.tv_sec * 1000000000ULL + t.tv_nsec;
}

static struct moment lease_end(int fd)
{
	struct raft_ioc_status st;
	uint64_t before = raw_ns();

	CHECK(!raft_ioc_status(fd, &st, NULL) && st.lease_left_ns);
	return (struct moment) { before + st.lease_left_ns, raw_ns() + st.lease_left_ns };
}

static void set_clock_rate(long percent)
{
	struct timex tx = { .modes = ADJ_TICK, .tick = 10000 * percent / sysconf(_SC_CLK_TCK) };

	CHECK(adjtimex(&tx) >= 0);
}

/* slow-clock GROUP: run on the leader, which needs a long lease that no follower renews */
int probe_slow_clock(char **argv)
{
	int fd = attach(argv[0], O_RDONLY);
	struct moment before = lease_end(fd), after;

	set_clock_rate(90);
	sleep(2);
	set_clock_rate(100);
	after = lease_end(fd);
	CHECK(after.earliest <= before.latest && before.earliest <= after.latest);
	return 0;
}
