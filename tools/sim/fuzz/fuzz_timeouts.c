// SPDX-License-Identifier: GPL-2.0
/*
 * fuzz_timeouts.c - an operator changes the election timeouts of a healthy group, node by node.
 *
 * The leader must keep its lease without a gap, because a gap blocks a service's address. Mode
 * "uneven" changes timeouts during faults, where only the safety of leases can be checked.
 */
#include "fuzz.h"

#define SHORTEST	100000000ULL	/* ns */
#define DOUBLINGS	7		/* timeouts differ by a factor of up to 256 */

static u64 draw_timeout(struct fuzz *f)
{
	u64 least = SHORTEST << fuzz_random(f, DOUBLINGS + 1);

	return fuzz_between(f, least, 2 * least);
}

static void setup(struct fuzz *f)
{
	u32 i, voters = (u32)fuzz_between(f, 2, 5);
	struct sim *s = f->s;

	s->cfg.election_timeout = draw_timeout(f);
	s->cfg.heartbeat = s->cfg.election_timeout / 10;
	s->cfg.prevote = fuzz_percent(f, 75);
	s->cfg.lease_drift = (u32)fuzz_between(f, 1000, 100000);
	s->disk_delay = fuzz_between(f, SIM_DELAY, SHORTEST / 10);
	s->net.delay_min = fuzz_between(f, SIM_DELAY, SHORTEST / 20);
	s->net.delay_max = s->net.delay_min;
	for (i = 1; i <= voters; i++)
		sim_node(s, i)->member = true;
	/* A bare quorum has no reply to spare. */
	for (i = (u32)fuzz_random(f, (voters + 1) / 2); i < voters; i++)
		sim_boot(s, s->nodes[i], false);
	sim_run(s, s->now + 20 * s->cfg.election_timeout);
}

/* The heartbeat changes in the same step, as it does by default in the module. */
static void set_timeout(struct sim *s, struct sim_node *n, u64 timeout)
{
	sim_trace(s, "node %u: election timeout %llu us", n->id,
		  (unsigned long long)timeout / 1000);
	s->count->settings++;
	n->opt[SCN_OPT_HEARTBEAT] = timeout / 10;
	n->has_opt |= 1U << SCN_OPT_HEARTBEAT;
	if (!sim_set(s, n, SCN_OPT_ELECTION_TIMEOUT, timeout))
		sim_fail(s, "node %u refuses its new timeout", n->id);
}

static void run_with_lease(struct sim *s, const struct sim_node *leader, u64 until)
{
	bool more = true;

	while (more && !s->failed[0]) {
		u64 lease_until = leader->st.lease_until;

		more = sim_next(s, until);
		if (lease_until <= sim_clock(s, leader))
			sim_fail(s, "liveness: the lease of node %u has lapsed", leader->id);
	}
	sim_run(s, until);
}

/**
 * fuzz_timeouts() - change timeouts in a random order, and require an unbroken lease
 * @f: fuzzer
 * @max: number of changes, at most
 */
void fuzz_timeouts(struct fuzz *f, u32 max)
{
	u64 timeout = draw_timeout(f);
	struct sim_node *leader;
	struct sim *s = f->s;
	u32 i;

	setup(f);
	leader = fuzz_leader(s);
	if (!leader)
		sim_fail(s, "liveness: no leader");
	for (i = 0; i < min(max, 40U) && !s->failed[0]; i++) {
		sim_trace(s, "--- action %u", i + 1);
		if (fuzz_percent(f, 20))
			timeout = draw_timeout(f);
		set_timeout(s, s->nodes[fuzz_random(f, s->n_nodes)], timeout);
		run_with_lease(s, leader, s->now + fuzz_random(f, draw_timeout(f)));
	}
}
