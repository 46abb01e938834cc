// SPDX-License-Identifier: GPL-2.0
/*
 * queue.c - the event queue. Simultaneous events run in the order in which they were scheduled.
 */
#include "world.h"

static bool before(const struct sim_event *a, const struct sim_event *b)
{
	return a->time != b->time ? a->time < b->time : a->order < b->order;
}

/**
 * sim_schedule() - put an event into the queue
 * @s: simulation
 * @ev: the event, which is copied and given a sequence number
 */
void sim_schedule(struct sim *s, const struct sim_event *ev)
{
	struct sim_event new = *ev;
	u32 i, up;

	if (s->n_heap == s->cap_heap) {
		s->cap_heap = s->cap_heap ? 2 * s->cap_heap : 256;
		s->heap = sim_grow(s->heap, s->cap_heap * sizeof(*s->heap));
	}
	new.order = s->order++;
	for (i = s->n_heap++; i; i = up) {
		up = (i - 1) / 2;
		if (!before(&new, &s->heap[up]))
			break;
		s->heap[i] = s->heap[up];
	}
	s->heap[i] = new;
}

/* Take the earliest event out of the queue, which must not be empty. */
struct sim_event sim_pop(struct sim *s)
{
	struct sim_event first = s->heap[0];
	struct sim_event last = s->heap[--s->n_heap];
	u32 i = 0, down;

	for (;; i = down) {
		down = 2 * i + 1;
		if (down >= s->n_heap)
			break;
		if (down + 1 < s->n_heap &&
		    before(&s->heap[down + 1], &s->heap[down]))
			down++;
		if (!before(&s->heap[down], &last))
			break;
		s->heap[i] = s->heap[down];
	}
	if (s->n_heap)
		s->heap[i] = last;
	return first;
}
