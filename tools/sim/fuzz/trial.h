/* SPDX-License-Identifier: GPL-2.0 */
/*
 * trial.h - one measured run of a steady load, which cliffs.c compares with a similar run.
 */
#ifndef _SIM_TRIAL_H
#define _SIM_TRIAL_H

#include "../world/world.h"

#define TRIAL_LEADER	1

/* Times are in nanoseconds. */
struct trial {
	u64 seed;
	u32 nodes;
	bool sealed;		/* The group has a key. */
	u64 first_round_trip;	/* Round trip in the first half of the warm-up, if not 0. */
	u64 round_trip;
	u64 disk;		/* Duration of a write. */

	u32 client_node;
	u32 clients;		/* Each sends its next request as soon as it has an answer. */
	u32 size;		/* Bytes of a command; 0 for reads. */
	u32 rounds;		/* Length of the warm-up and of the measurement, in commits. */

	u32 sick;		/* The faults below affect the last @sick nodes. */
	bool unplugged;
	struct sim_line line;
	u64 slow_disk;		/* Added to each write. */

	u64 lost_datagram;	/* Number of the one datagram to drop in the measurement, or 0. */
	bool trace;
};

struct trial_result {
	double rate;		/* Answers per second. */
	u64 slowest;		/* The longest time that a request took. */
	u64 datagrams;
	bool failed;		/* An invariant broke, or the leader was deposed. */
};

struct trial_result trial_run(const struct trial *t);
void trial_print(const struct trial *t, const struct trial_result *result);

#endif /* _SIM_TRIAL_H */
