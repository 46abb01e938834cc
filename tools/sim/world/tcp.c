// SPDX-License-Identifier: GPL-2.0
/*
 * tcp.c - a model of an endless TCP transfer, as a yardstick and as competing traffic.
 *
 * The model is Reno with selective acknowledgments and at most 3 MiB in flight. Its segments pass
 * the same lines as the datagrams. It errs in TCP's favor: acknowledgments are never queued or
 * lost, and every segment that arrives counts, as if a retransmission had always filled the gap.
 */
#include "world.h"

#define MSS		1448
#define WINDOW_INITIAL	10
#define WINDOW_MAX	((3 << 20) / MSS)
#define TIMEOUT_NS	200000000

static void send_segments(struct sim *s, u32 to)
{
	struct sim_event ev = { .kind = SIM_TCP_SEGMENT, .node = to };
	struct sim_tcp *t = &s->net.tcp[to];

	while (t->sent - t->acked < (u64)t->window) {
		ev.token = ++t->sent;
		if (!sim_line_send(s, t->from, MSS, &ev.time) || sim_chance(s, s->net.loss))
			continue;
		ev.time += s->net.delay_min;
		sim_schedule(s, &ev);
	}
}

/* The timeout is the current round trip plus a margin, as on Linux. */
static void arm_timer(struct sim *s, u32 to)
{
	u64 drained = max(s->net.line[to].busy_in, s->net.line[s->net.tcp[to].from].busy_out);

	sim_schedule(s, &(struct sim_event) {
		.kind = SIM_TCP_TIMER,
		.time = max(drained, s->now) + 2 * s->net.delay_min + TIMEOUT_NS,
		.node = to,
		.token = s->net.tcp[to].acked,
	});
}

/* Start a transfer between the machines of two nodes. A node receives at most one transfer. */
void sim_tcp_start(struct sim *s, u32 from, u32 to)
{
	s->net.tcp[to] = (struct sim_tcp) {
		.from = from,
		.window = WINDOW_INITIAL,
		.threshold = WINDOW_MAX,
	};
	send_segments(s, to);
	arm_timer(s, to);
}

static void halve(struct sim_tcp *t)
{
	t->threshold = max(t->window / 2, 2.0);
	t->window = t->threshold;
	t->recover = t->sent;
}

static void acknowledge(struct sim_tcp *t, u64 segment)
{
	if (segment <= t->acked)
		return;
	if (segment > max(t->acked, t->recover) + 1)
		halve(t);
	else if (segment > t->recover && t->window < WINDOW_MAX)
		t->window += t->window < t->threshold ? 1 : 1 / t->window;
	t->acked = segment;
}

void sim_tcp_event(struct sim *s, const struct sim_event *ev)
{
	struct sim_tcp *t = &s->net.tcp[ev->node];
	struct sim_event ack = *ev;

	if (ev->kind == SIM_TCP_ACK) {
		acknowledge(t, ev->token);
	} else if (ev->kind == SIM_TCP_TIMER) {
		if (t->acked == ev->token) {
			halve(t);
			t->window = 1;
			t->acked = t->sent;
		}
		arm_timer(s, ev->node);
	} else if (sim_line_receive(s, ev->node, MSS, ev) == SIM_LINE_PASSED) {
		t->delivered += MSS;
		ack.kind = SIM_TCP_ACK;
		ack.time = s->now + s->net.delay_min;
		sim_schedule(s, &ack);
	}
	send_segments(s, ev->node);
}
