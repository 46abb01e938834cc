// SPDX-License-Identifier: GPL-2.0
/*
 * query.c - read-only queries about nodes, shared by world/ and check/.
 */
#include "state.h"

/**
 * sim_alive() - does the node's thread run and answer?
 * @n: node
 *
 * Return: false if it is crashed, failed or paused.
 */
bool sim_alive(const struct sim_node *n)
{
	return n->running && !n->failed && !n->paused;
}

/* The node's clock at simulation time @t. @t must not precede the last change of clock rate. */
u64 sim_clock_at(const struct sim_node *n, u64 t)
{
	u64 since = t - n->rate_since;

	return n->rate_clock + since +
	       (u64)((s64)since * n->skew / (s64)SIM_MILLION);
}

/**
 * sim_clock() - read a node's lease clock, which keeps running during suspend
 * @s: simulation
 * @n: node
 *
 * Return: the time in ns.
 */
u64 sim_clock(const struct sim *s, const struct sim_node *n)
{
	return sim_clock_at(n, s->now);
}

/**
 * sim_initial() - get the initial configuration
 * @s: simulation
 * @m: array of RAFT_MAX_NODES members to fill
 *
 * Return: the number of members.
 */
u32 sim_initial(const struct sim *s, struct raft_member *m)
{
	u32 i, n = 0;

	for (i = 1; i <= SIM_MAX_ID; i++)
		if (s->by_id[i] && s->by_id[i]->member)
			m[n++] = (struct raft_member) {
				.id = i,
				.flags = s->by_id[i]->learner ?
					 RAFT_MEMBER_LEARNER :
					 s->by_id[i]->witness ?
					 RAFT_MEMBER_WITNESS : 0,
				.addr = { (u8)i },
			};
	return n;
}

/**
 * sim_entry() - an entry of the log of a node, in memory or on disk
 * @n: node
 * @index: index of the entry
 *
 * Return: the entry, NULL if it is in neither.
 */
const struct raft_entry *sim_entry(const struct sim_node *n, u64 index)
{
	const struct sim_disk *d = &n->disk;

	if (index >= n->st.window)
		return raft_entry_at(n->r, index);
	return index > n->seen->log.base && index <= d->n ? &d->e[index - 1] : NULL;
}
