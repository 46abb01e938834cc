// SPDX-License-Identifier: GPL-2.0
/*
 * line.c - link rates and drop-tail queues.
 *
 * A packet leaves through its sender's interface, whose queue is unlimited. The sender or the
 * receiver may also be behind a "line": a bottleneck link with a bounded queue in each direction.
 */
#include "world.h"

/* Without an explicit interface rate, each packet takes the time of 1250 bytes at 1 Gbit/s. */
#define PACKET_NS	10000

static u64 transmit_ns(u64 bytes, u64 rate)
{
	return (u64)((double)bytes * 8e9 / (double)rate);
}

/* Put node @id behind a bottleneck of @rate bit/s (0: none), with queues of @queue bytes. */
void sim_line_set(struct sim *s, u32 id, u64 rate, u64 queue)
{
	s->net.line[id].rate = rate;
	s->net.line[id].queue = queue;
	s->net.datagrams |= rate != 0;
}

static bool enqueue(struct sim *s, const struct sim_line *line, u64 *busy, u32 len, u64 *time)
{
	u64 done = max(*busy, *time) + transmit_ns(len + SIM_HEADER_BYTES, line->rate);

	if (done - *time > transmit_ns(line->queue, line->rate)) {
		s->count->lost++;
		return false;
	}
	*busy = done;
	*time = done;
	return true;
}

/* Node @id sends @len bytes. Returns false if they are dropped, or sets the @time they leave. */
bool sim_line_send(struct sim *s, u32 id, u32 len, u64 *time)
{
	struct sim_line *line = &s->net.line[id];
	u64 rate = s->net.interface_rate;

	*time = max(s->net.busy[id], s->now) +
		(rate ? transmit_ns(len + SIM_HEADER_BYTES, rate) : PACKET_NS);
	s->net.busy[id] = *time;
	return !line->rate || enqueue(s, line, &line->busy_out, len, time);
}

/*
 * Pass the packet of @ev, with @len bytes, through the bottleneck of receiver @id. If the result is
 * SIM_LINE_QUEUED, the event fires again when the packet leaves the queue.
 */
enum sim_line_result sim_line_receive(struct sim *s, u32 id, u32 len, const struct sim_event *ev)
{
	struct sim_line *line = &s->net.line[id];
	struct sim_event later = *ev;

	if (!line->rate || ev->past_line)
		return SIM_LINE_PASSED;
	if (!enqueue(s, line, &line->busy_in, len, &later.time))
		return SIM_LINE_DROPPED;
	later.past_line = true;
	sim_schedule(s, &later);
	return SIM_LINE_QUEUED;
}
