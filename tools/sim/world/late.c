// SPDX-License-Identifier: GPL-2.0
/*
 * late.c - the two ways in which the module's owner thread hands events to the core out of order.
 *
 * It sleeps through a disk report that raft_persisted_can_wait() allows to wait. And it may run the
 * timers while messages are still queued. Only mode "swarm" of the fuzzer does the same.
 */
#include "world.h"

/* Deliver the report that was kept back, if any. The thread of @n has woken for another reason. */
void sim_late_report(struct sim *s, struct sim_node *n)
{
	const struct sim_item item = n->late_report;
	u64 commit = n->st.commit;
	bool could_wait;

	if (!item.seq || s->failed[0])
		return;
	n->late_report.seq = 0;
	could_wait = item.seq <= raft_persisted_can_wait(n->r);
	sim_item(s, n, &item);
	if (could_wait && n->st.commit > commit)
		sim_fail(s, "node %u lets a report wait that commits entry %llu", n->id,
			 (unsigned long long)n->st.commit);
}

/* Keep the RAFT_EV_PERSISTED @item back, if it can wait. */
bool sim_late_keeps(struct sim *s, struct sim_node *n, const struct sim_item *item)
{
	sim_late_report(s, n);
	if (!s->swarm || !sim_alive(n) || item->seq > raft_persisted_can_wait(n->r))
		return false;
	n->late_report = *item;
	s->count->late_reports++;
	return true;
}

/* Run the timers of @n, which has just resumed, before it has read the events that wait. */
void sim_late_tick(struct sim *s, struct sim_node *n)
{
	struct raft_event ev = { .type = RAFT_EV_TICK, .unread_since = n->paused_at };

	if (!s->swarm || !n->inbox || !sim_alive(n) || sim_chance(s, SIM_MILLION / 2))
		return;
	sim_trace(s, "node %u: deadline, before its inbox", n->id);
	s->count->early_ticks++;
	sim_event(s, n, &ev);
}
