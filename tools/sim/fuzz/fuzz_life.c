// SPDX-License-Identifier: GPL-2.0
/*
 * fuzz_life.c - the modes "life", "uneven" and "full": random actions on a random cluster.
 */
#include "fuzz.h"

/**
 * fuzz_life() - run random actions on a random cluster
 * @f: fuzzer
 * @max: number of actions, at most
 */
void fuzz_life(struct fuzz *f, u32 max)
{
	struct sim *s = f->s;
	u32 i;

	fuzz_setup(f);
	for (i = 0; i < min(f->n_actions, max); i++) {
		if (s->failed[0] || s->count->events > f->max_events)
			break;
		fuzz_act(f, i + 1);
	}
}

/**
 * fuzz_uneven() - as fuzz_life(), but each node has its own settings and clock rate
 * @f: fuzzer
 * @max: number of actions, at most
 */
void fuzz_uneven(struct fuzz *f, u32 max)
{
	f->uneven = true;
	fuzz_life(f, max);
}

/**
 * fuzz_full() - as fuzz_life(), with logs that fill up and memory that runs out
 * @f: fuzzer
 * @max: number of actions, at most
 *
 * When the faults end, memory is available again and half-full logs are compacted. The group must
 * then make progress without any log being enlarged.
 */
void fuzz_full(struct fuzz *f, u32 max)
{
	f->full = true;
	fuzz_life(f, max);
}
