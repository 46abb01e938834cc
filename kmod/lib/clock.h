/* SPDX-License-Identifier: GPL-2.0 */
/*
 * clock.h - the lease clock, which times leader leases and vote leases.
 *
 * CLOCK_BOOTTIME includes time in suspend, but NTP slews it: chronyd by up to 8.3 %.
 * CLOCK_MONOTONIC_RAW is never slewed, but stops during suspend.  The lease clock is the raw clock
 * plus the time in suspend, so its rate differs between machines only by oscillator drift.
 */
#ifndef _RAFT_LIB_CLOCK_H
#define _RAFT_LIB_CLOCK_H

#include <linux/ktime.h>
#include <linux/timekeeping.h>

/**
 * raft_clock_ns - read the lease clock
 *
 * The time in suspend is read last, so that a suspend between the two reads is included.
 *
 * Context: any.
 * Return: monotonic time in ns.
 */
static inline u64 raft_clock_ns(void)
{
	u64 raw = ktime_get_raw_ns();

	return raw + ktime_to_ns(ktime_mono_to_any(0, TK_OFFS_BOOT));
}

#endif /* _RAFT_LIB_CLOCK_H */
