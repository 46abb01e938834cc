// SPDX-License-Identifier: GPL-2.0
/*
 * apply.c - a node feeds committed entries to its state machine, and answers the proposers.
 */
#include "world.h"

/**
 * sim_list_apply() - append a command to a node's list of applied commands
 * @n: node
 * @index: index of its entry
 * @id: payload id of the command
 */
static void sim_list_apply(struct sim_node *n, u64 index, u64 id)
{
	if (n->n_list == n->cap_list) {
		n->cap_list = n->cap_list ? 2 * n->cap_list : 64;
		n->list = sim_grow(n->list, n->cap_list *
				      sizeof(*n->list));
	}
	n->list[n->n_list].index = index;
	n->list[n->n_list++].id = id;
}

static void apply_command(struct sim_node *n, u64 index, struct sim_payload *p)
{
	sim_list_apply(n, index, sim_payload_id(p));
	machine_apply(&n->machine, index, &p->command);
}

static void apply_entry(struct sim *s, struct sim_node *n, u64 index, const struct raft_entry *e)
{
	if (e->type != RAFT_ENTRY_COMMAND && e->type != RAFT_ENTRY_OPEN)
		return;
	check_fate(s, n, index, e);
	/* A witness has no commands, so it has no state machine. */
	if ((e->flags & RAFT_ENTRY_APPLIED) && e->payload && !n->stateless)
		apply_command(n, index, e->payload);
}

static void answer_repeated(struct sim *s, struct sim_node *n)
{
	const struct raft_update *up = &s->up;
	const struct raft_entry *e;
	u32 i;

	for (i = 0; i < up->n_repeated && !s->failed[0]; i++) {
		check_repeated(s, n, i);
		e = raft_applied_entry(n->r, up->repeated[i].index);
		if (s->failed[0] || !e)
			return;
		if (e->origin == n->id)
			sim_prop_repeated(s, n, up->repeated[i].first, e);
	}
}

/* Apply the entries of an update. */
void sim_apply(struct sim *s, struct sim_node *n, u64 first, u64 last)
{
	const struct raft_entry *e;
	u64 i;

	if (!check_applies(s, n, first, last))
		return;
	n->applied = last;
	for (i = first; i <= last && !s->failed[0]; i++) {
		e = raft_applied_entry(n->r, i);
		s->count->deferred += i < n->st.window;
		apply_entry(s, n, i, e);
		if ((e->flags & RAFT_ENTRY_APPLIED) && e->origin == n->id)
			sim_prop_applied(s, n, i, e);
	}
	answer_repeated(s, n);
	check_applied(s, n);
}

/* Apply entries that the node loads at its boot. */
void sim_apply_passed(struct sim *s, struct sim_node *n, u64 first, u64 last)
{
	u64 i;

	for (i = first; i <= last && !s->failed[0]; i++)
		apply_entry(s, n, i, raft_applied_entry(n->r, i));
	n->applied = last;
	s->count->passed += last - first + 1;
}

/* Replay the commands after @from, until the state machine reaches the node's applied index. */
void sim_apply_again(struct sim *s, struct sim_node *n, u64 from)
{
	struct sim_payload *p;
	u64 i;

	for (i = from + 1; i <= n->applied; i++) {
		p = check_command(s, i);
		if (p)
			apply_command(n, i, p);
	}
}

/* Load the node's snapshot into its state machine. At @boot it is loaded already, so only check. */
void sim_apply_snapshot(struct sim *s, struct sim_node *n, bool boot)
{
	u64 index = n->disk.snap.of.index;

	if (!check_installs(s, n, boot))
		return;
	sim_trace(s, "node %u has snapshot %llu", n->id, (unsigned long long)index);
	if (!boot) {
		s->count->mended += n->stateless;
		sim_list_load(s, n);
		n->stateless = false;
		n->applied = index;
	}
	check_installed(s, n, boot);
}
