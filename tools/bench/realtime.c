// SPDX-License-Identifier: GPL-2.0
/*
 * realtime.c - a library for LD_PRELOAD that gives a daemon the privileges of raft.ko's threads:
 * the highest real-time priority, and memory that is never paged out.
 */
#include <err.h>
#include <sched.h>
#include <sys/mman.h>

__attribute__((constructor)) static void become_realtime(void)
{
	const struct sched_param highest = { sched_get_priority_max(SCHED_RR) };

	/* Load all code now, but do not populate the large mappings that Go reserves later. */
	if (mlockall(MCL_CURRENT) || mlockall(MCL_FUTURE | MCL_ONFAULT))
		err(1, "mlockall");
	/* Under SCHED_FIFO, one busy thread would starve the other threads of the daemon. */
	if (sched_setscheduler(0, SCHED_RR, &highest))
		err(1, "SCHED_RR");
}
