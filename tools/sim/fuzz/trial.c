// SPDX-License-Identifier: GPL-2.0
/*
 * trial.c - runs a steady load on a new group with the module's default settings, and measures it.
 */
#include <stdlib.h>

#include "trial.h"

#define SECOND		1000000000ULL
#define INTERFACE_RATE	25000000000ULL	/* bit/s; the leader's uplink is never the bottleneck */

struct request {
	const struct sim_prop *prop;
	u64 sent_at;
};

/* A node answers in order, so the clients' requests form a ring. */
struct load {
	const struct trial *t;
	struct sim *s;
	struct request *ring;
	u64 sent;
	u64 answered;
	u64 slowest;
};

static void set_round_trip(struct sim *s, u64 round_trip)
{
	s->net.delay_min = round_trip / 2;
	s->net.delay_max = round_trip / 2;
}

static struct sim *start_group(const struct trial *t)
{
	struct sim *s = sim_new(t->seed);
	u32 id;

	sim_module_defaults(&s->cfg);
	s->net.datagrams = true;
	s->net.sealed = t->sealed;
	s->net.interface_rate = INTERFACE_RATE;
	s->disk_delay = t->disk;
	set_round_trip(s, t->first_round_trip ?: t->round_trip);
	for (id = 1; id <= t->nodes; id++)
		sim_node(s, id)->member = true;
	for (id = 1; id <= t->nodes; id++)
		sim_boot(s, s->by_id[id], false);
	sim_campaign(s, s->by_id[TRIAL_LEADER]);
	sim_run(s, s->now + SECOND);
	return s;
}

static void impair(struct sim *s, const struct trial *t)
{
	u32 id;

	for (id = t->nodes - t->sick + 1; id <= t->nodes; id++) {
		s->net.line[id] = t->line;
		s->by_id[id]->disk.extra_delay = t->slow_disk;
		if (t->unplugged)
			sim_isolate(s, id);
	}
	/* Wait until the leader treats unplugged nodes as unreachable. */
	sim_run(s, s->now + 2 * s->cfg.election_timeout);
}

static void send_requests(struct load *l)
{
	struct sim_node *n = l->s->by_id[l->t->client_node];

	while (l->sent < l->answered + l->t->clients)
		l->ring[l->sent++ % l->t->clients] = (struct request) {
			.prop = l->t->size ? sim_propose(l->s, n, NULL, "x", l->t->size, 0) :
					     sim_read(l->s, n, NULL, false),
			.sent_at = l->s->now,
		};
}

static void collect_answers(struct load *l)
{
	for (; l->answered < l->sent; l->answered++) {
		const struct request *oldest = &l->ring[l->answered % l->t->clients];

		if (oldest->prop->outcome == SCN_PENDING)
			return;
		if (oldest->prop->outcome != SCN_COMMITTED)
			sim_fail(l->s, "a request has failed with error %d", oldest->prop->error);
		l->slowest = max(l->slowest, l->s->now - oldest->sent_at);
	}
}

/* Run until each client has had @rounds more answers. */
static void run_rounds(struct load *l, u32 rounds)
{
	u64 goal = l->answered + rounds * l->t->clients, give_up = l->s->now + 600 * SECOND;

	while (l->answered < goal && !l->s->failed[0]) {
		send_requests(l);
		if (!sim_next(l->s, give_up))
			sim_fail(l->s, "the clients get no answers");
		collect_answers(l);
	}
}

struct trial_result trial_run(const struct trial *t)
{
	struct sim *s = start_group(t);
	struct load l = { .t = t, .s = s, .ring = sim_alloc(t->clients * sizeof(*l.ring)) };
	u64 began, answered, datagrams;
	struct trial_result result;

	impair(s, t);
	s->trace = t->trace;
	run_rounds(&l, t->rounds / 2);
	set_round_trip(s, t->round_trip);
	run_rounds(&l, t->rounds / 2);

	sim_trace(s, "the measurement begins");
	began = s->now;
	answered = l.answered;
	datagrams = s->count->datagrams;
	l.slowest = 0;
	s->net.lost_datagram = t->lost_datagram ? datagrams + t->lost_datagram : 0;
	run_rounds(&l, t->rounds);
	if (s->by_id[TRIAL_LEADER]->st.term != 1)
		sim_fail(s, "the leader was deposed");
	if (s->failed[0])
		printf("seed %llu: %s\n", (unsigned long long)t->seed, s->failed);
	result = (struct trial_result) {
		.rate = (double)(l.answered - answered) * 1e9 / (double)(s->now - began),
		.slowest = l.slowest,
		.datagrams = s->count->datagrams - datagrams,
		.failed = s->failed[0],
	};
	s->trace = false;
	sim_free(s);
	free(l.ring);
	return result;
}

static double ms(u64 ns)
{
	return (double)ns / 1e6;
}

void trial_print(const struct trial *t, const struct trial_result *result)
{
	printf("  %.0f/s, slowest %.1f ms: %u nodes%s, disk %.1f ms, round trip %.2f ms",
	       result->rate, ms(result->slowest), t->nodes, t->sealed ? ", key" : "", ms(t->disk),
	       ms(t->round_trip));
	if (t->first_round_trip)
		printf(" (first %.2f)", ms(t->first_round_trip));
	printf(", node %u has %u ", t->client_node, t->clients);
	printf(t->size ? "writers of %u bytes" : "readers", t->size);
	if (t->sick && t->unplugged)
		printf(", %u unplugged", t->sick);
	else if (t->sick)
		printf(", %u sick (loss %.1f %%, line %.1f Mbit/s, delay %.1f ms, disk %.1f ms)",
		       t->sick, t->line.loss / 1e4, (double)t->line.rate / 1e6, ms(t->line.delay),
		       ms(t->slow_disk));
	if (t->lost_datagram)
		printf(", datagram %llu lost", (unsigned long long)t->lost_datagram);
	putchar('\n');
}
