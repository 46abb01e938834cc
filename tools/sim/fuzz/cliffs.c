// SPDX-License-Identifier: GPL-2.0
/*
 * cliffs.c - raft-sim cliffs: a small change of the conditions must not cost much performance.
 *
 * Each seed draws a group and a load, and runs them twice with one difference. So no comparison
 * needs an expected figure. simulator.rst names the known cliffs, which are never drawn.
 */
#include "fuzz.h"
#include "transport/window.h"
#include "trial.h"

#define US		1000ULL
#define MS		1000000ULL

/* Two trials, of which @changed must not do much worse than @usual. */
struct pair {
	u64 random;
	struct trial usual;
	struct trial changed;
	struct trial_result was;
	struct trial_result is;
};

static u64 draw(struct pair *p, u64 from, u64 to)
{
	p->random = sim_hash(p->random, 1);
	return from + p->random % (to - from + 1);
}

/* Draw on a logarithmic scale: each of the @doublings octaves above @from is equally likely. */
static u64 draw_scale(struct pair *p, u64 from, u32 doublings)
{
	u64 low = from << draw(p, 0, doublings - 1);

	return draw(p, low, 2 * low);
}

/* Users and the transport's thresholds both favour powers of two. */
static u32 draw_size(struct pair *p)
{
	if (draw(p, 0, 1))
		return (u32)draw_scale(p, 64, 11);
	return (u32)((4096 << draw(p, 0, 4)) - (draw(p, 0, 2) ? 0 : draw(p, 0, 300)));
}

static void draw_group(struct pair *p, u32 load_bytes)
{
	struct trial *t = &p->usual;

	t->nodes = draw(p, 0, 2) ? 3 : 5;
	t->sealed = draw(p, 0, 1);
	t->round_trip = draw_scale(p, 125 * US, 9);
	t->disk = draw_scale(p, 100 * US, 5);
	t->client_node = draw(p, 0, 2) ? TRIAL_LEADER : 2;
	t->size = draw(p, 0, 7) ? draw_size(p) : 0;
	t->clients = (u32)draw_scale(p, 2, 4);
	t->clients = min(t->clients, load_bytes / max(t->size, 1U));
	t->rounds = 12;
}

static bool keeps_half_the_rate(struct pair *p)
{
	p->was = trial_run(&p->usual);
	p->is = trial_run(&p->changed);
	return 2 * p->is.rate >= p->was.rate;
}

/* Compare a group that has an impaired minority with one in which those nodes are unplugged. */
static bool minority(struct pair *p)
{
	struct trial *t = &p->usual;
	u64 faults = draw(p, 0, 3) ? 1U << draw(p, 0, 3) : draw(p, 1, 15);

	t->sick = (u32)draw(p, 1, t->nodes / 2);
	t->rounds = 24;
	if (draw(p, 0, 2))
		t->first_round_trip = t->round_trip * draw(p, 10, 120) / 100;
	if (faults & 1)
		t->line.loss = (u32)draw_scale(p, 10000, 5);
	if (faults & 2) {
		t->line.rate = draw_scale(p, 500000, 8);
		t->line.queue = draw_scale(p, 16384, 6);
	}
	if (faults & 4)
		t->line.delay = draw_scale(p, MS, 7);
	if (faults & 8)
		t->slow_disk = draw_scale(p, 4 * MS, 6);
	p->changed = *t;
	t->unplugged = true;
	return keeps_half_the_rate(p);
}

/* Changing the command size by a tenth must not halve or double the rate. */
static bool size(struct pair *p)
{
	p->usual.size = p->usual.size ?: RAFT_DATAGRAM_MAX;
	p->changed = p->usual;
	p->changed.size = p->usual.size * (draw(p, 0, 1) ? 11 : 9) / 10;
	return keeps_half_the_rate(p) && 2 * p->was.rate >= p->is.rate;
}

/* A shorter round trip must not halve the rate. */
static bool round_trip(struct pair *p)
{
	/* Pacing begins at 2 ms. A slow disk would hide its effect. */
	if (draw(p, 0, 1)) {
		p->usual.round_trip = draw(p, 2 * MS, 2200 * US);
		p->usual.disk /= 4;
	}
	p->changed = p->usual;
	p->changed.round_trip = p->usual.round_trip * draw(p, 50, 95) / 100;
	return keeps_half_the_rate(p);
}

/* One lost datagram may cost at most four retransmission timeouts, even with a bare quorum. */
static bool one_loss(struct pair *p)
{
	struct trial *t = &p->usual;
	struct raft_rtt ack = { .latest = 1, .smoothed = t->round_trip + t->disk };

	t->client_node = (u32)draw(p, TRIAL_LEADER, 2);
	if (draw(p, 0, 2))
		t->clients = 1;
	/* Favour small commands: with large ones, nearly every loss hits a middle fragment. */
	if (draw(p, 0, 1))
		t->size = min(t->size, 256U);
	t->sick = (u32)draw(p, 0, t->nodes / 2);
	t->unplugged = true;
	p->was = trial_run(t);
	p->changed = *t;
	p->changed.lost_datagram = draw(p, 1, p->was.datagrams / 2 + 1);
	p->is = trial_run(&p->changed);
	return p->is.slowest <= p->was.slowest + 4 * raft_rtt_timeout(&ack);
}

static const struct {
	const char *name;
	bool (*holds)(struct pair *p);
	u32 load_kib;		/* Limit for all clients together. More takes longer to simulate. */
} comparisons[] = {
	{ "minority", minority, 192 },
	{ "size", size, 512 },
	{ "round trip", round_trip, 512 },
	{ "one loss", one_loss, 128 },
};

/* Returns true if @seed finds no cliff. */
static bool compare(u64 seed, bool trace)
{
	struct pair p = { .random = sim_hash(seed, 2), .usual = { .seed = seed, .trace = trace } };
	u32 kind = seed % ARRAY_SIZE(comparisons);
	bool ok;

	draw_group(&p, comparisons[kind].load_kib * 1024);
	ok = comparisons[kind].holds(&p) && !p.was.failed && !p.is.failed;
	if (ok && !trace)
		return true;
	printf("%s seed %llu: %s\n", ok ? "PASS" : "FAIL", (unsigned long long)seed,
	       comparisons[kind].name);
	trial_print(&p.usual, &p.was);
	trial_print(&p.changed, &p.is);
	return ok;
}

/* raft-sim cliffs A..B [--trace]. Returns the exit status. */
int sim_cliffs_command(int argc, char **argv)
{
	bool trace = argc == 2 && !strcmp(argv[1], "--trace");
	u64 from, to, seed;
	u32 failures = 0;

	if (argc != 1 + trace || !fuzz_parse_seeds(argv[0], &from, &to)) {
		fprintf(stderr, "usage: raft-sim cliffs A..B [--trace]\n");
		return 2;
	}
	for (seed = from; seed <= to; seed++)
		failures += !compare(seed, trace);
	printf("seeds %llu, failed %u\n", (unsigned long long)(to - from + 1), failures);
	return !!failures;
}
