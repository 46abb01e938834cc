// SPDX-License-Identifier: GPL-2.0
/*
 * sim_total_test.c - a long fuzzer run must fail if it never exercises an expected feature.
 */
#include "../../tools/sim/fuzz/fuzz.h"
#include "tap.h"

/* Totals of a run with every kind of event except newcomers, which only SIM_LONG has. */
static struct sim_count run_of(u64 seeds)
{
	struct sim_count c;

	memset(&c, 1, sizeof(c));
	c.seeds = seeds;
	c.newcomers = 0;
	return c;
}

int main(void)
{
	struct sim_count enough = run_of(1000), few = run_of(999);

	ok(!fuzz_lacks_subject(&enough, 1U << SIM_LIFE), "a run with all that its mode can have");
	ok(fuzz_lacks_subject(&enough, 1U << SIM_LONG), "long lives without a newcomer");
	enough.snapshots = 0;
	few.snapshots = 0;
	ok(fuzz_lacks_subject(&enough, 1U << SIM_LIFE), "1000 seeds without a snapshot");
	ok(!fuzz_lacks_subject(&few, 1U << SIM_LIFE), "fewer seeds may lack anything");
	return tap_done();
}
