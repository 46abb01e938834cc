/* SPDX-License-Identifier: GPL-2.0 */
/*
 * clock.h - the clock that leases and promises are counted on.
 *
 * CLOCK_BOOTTIME counts the time in which the machine was suspended, but runs faster
 * or slower while a time service corrects the time of day: chronyd by up to 8.3 %.
 * CLOCK_MONOTONIC_RAW is left alone, and stands still in a suspend.  This one has the
 * best of both: two machines differ by what their oscillators do.
 */
#ifndef _RAFT_LIB_CLOCK_H
#define _RAFT_LIB_CLOCK_H

#include <linux/ktime.h>
#include <linux/timekeeping.h>

/**
 * raft_clock_ns - the time by this clock
 *
 * A suspend between both looks is counted: the second one is that of its length.
 *
 * Context: any.
 * Return: ns, never falling.
 */
static inline u64 raft_clock_ns(void)
{
	u64 raw = ktime_get_raw_ns();

	return raw + ktime_to_ns(ktime_mono_to_any(0, TK_OFFS_BOOT));
}

#endif /* _RAFT_LIB_CLOCK_H */
