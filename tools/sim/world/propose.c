// SPDX-License-Identifier: GPL-2.0
/*
 * propose.c - proposals, and the answers that their callers get.
 *
 * A proposal starts as pending. It becomes committed when its origin applies the entry, failed if
 * the origin refuses it, and unknown if the origin crashes. This file also keeps the list of all
 * requests, including those of ask.c.
 */
#include <stdlib.h>

#include "world.h"

/* Larger batches of proposals only generate load, and are left out of the client history. */
#define CLIENTS_AT_ONCE	5

/**
 * sim_prop_new() - begin a request
 * @s: simulation
 * @n: node that is asked
 * @kind: kind of the request
 *
 * Return: the request, pending.  It lives as long as the simulation.
 */
struct sim_prop *sim_prop_new(struct sim *s, struct sim_node *n, enum sim_kind kind)
{
	struct sim_prop *p = sim_alloc(sizeof(*p));

	p->node = n->id;
	p->kind = kind;
	p->earlier = n->asked;
	n->asked = p;
	*s->props_tail = p;
	s->props_tail = &p->next;
	return p;
}

static struct sim_prop *prop_new(struct sim *s, struct sim_node *n,
				 const char *text, u64 size)
{
	struct sim_prop *p = sim_prop_new(s, n, SIM_COMMAND);

	/* Two commands with the same text are different commands. */
	p->payload = sim_payload_new(text, size, sim_hash(~0ULL, s->order++));
	return p;
}

static struct sim_prop *propose(struct sim *s, struct sim_node *n,
				struct sim_prop *first, u32 count)
{
	struct sim_item item = {
		.type = RAFT_EV_PROPOSE,
		.prop = first,
		.n_props = count,
	};
	struct sim_prop *last = first;

	while (last->more)
		last = last->more;
	if (n->running && !n->failed)
		sim_item(s, n, &item);
	else
		for (; first; first = first->more)
			first->outcome = SCN_FAILED;
	return last;
}

/**
 * sim_propose() - propose commands at a node
 * @s: simulation
 * @n: node
 * @name: name of the last proposal, or NULL
 * @text: command text; with @count, a prefix to which a number is appended
 * @size: bytes per command, or 0 for the length of the text
 * @count: number of commands, or 0 for a single unnumbered one
 *
 * Return: the last proposal.
 */
struct sim_prop *sim_propose(struct sim *s, struct sim_node *n, const char *name,
			     const char *text, u64 size, u32 count)
{
	struct sim_prop *p = NULL, *first = NULL;
	char numbered[512];
	u32 i;

	for (i = 0; i < max(count, 1U); i++) {
		snprintf(numbered, sizeof(numbered), "%s%u", text, i + 1);
		if (!p) {
			p = prop_new(s, n, count ? numbered : text, size);
			first = p;
		} else {
			p->more = prop_new(s, n, numbered, size);
			p = p->more;
		}
		if (count <= CLIENTS_AT_ONCE)
			history_propose(s, p);
	}
	sim_prop_name(s, p, name);
	return propose(s, n, first, max(count, 1U));
}

/**
 * sim_propose_client() - a client with a session proposes, or opens sessions
 * @s: simulation
 * @n: node
 * @client: session id, or 0 to open sessions
 * @serial: number of its command
 * @count: number of sessions to open; 1 for a command
 *
 * Return: the last proposal.
 */
struct sim_prop *sim_propose_client(struct sim *s, struct sim_node *n,
				    u64 client, u64 serial, u32 count)
{
	struct sim_prop *p, *first = NULL, **at = &first;
	u32 i;

	for (i = 0; i < count; i++) {
		p = prop_new(s, n, client ? "c" : "open", 0);
		p->client = client;
		p->client_serial = serial;
		p->opens = !client;
		if (client)
			history_propose(s, p);
		*at = p;
		at = &p->more;
	}
	return propose(s, n, first, count);
}

static void own_add(struct sim_node *n, struct sim_prop *p)
{
	if (n->n_own == n->cap_own) {
		n->cap_own = n->cap_own ? 2 * n->cap_own : 64;
		n->own = sim_grow(n->own, n->cap_own * sizeof(struct sim_prop *));
	}
	n->own[n->n_own++] = p;
	p->serial = n->n_own;
}

static void prop_step(struct sim *s, struct sim_node *n,
		      struct sim_prop *first, u32 count)
{
	struct raft_event ev = { .type = RAFT_EV_PROPOSE };
	struct raft_entry *e = sim_alloc(count * sizeof(*e));
	u64 before = n->n_own;
	struct sim_prop *p = first;
	u32 i;

	for (i = 0; i < count; i++, p = p->more) {
		e[i].client = p->client;
		e[i].client_serial = p->client_serial;
		e[i].type = p->opens ? RAFT_ENTRY_OPEN : RAFT_ENTRY_COMMAND;
		if (!p->opens) {
			e[i].payload = p->payload;
			e[i].len = p->payload->len;
		}
		/* Register the proposal before the step, which may apply it at once. */
		own_add(n, p);
	}
	ev.propose.entries = e;
	ev.propose.n = count;
	ev.propose.no_room = s->swarm && sim_chance(s, SIM_MILLION / 50);
	s->count->crowded += ev.propose.no_room;
	sim_event(s, n, &ev);
	free(e);
	n->n_own = before + s->accepted;
	sim_trace(s, "node %u: proposed %u, '%s'..., accepted %u from serial %llu, refused %d",
		  n->id, count, first->payload->text, s->accepted,
		  (unsigned long long)s->first_serial, s->refused);
	if (s->accepted && s->first_serial != before + 1)
		sim_fail(s, "node %u: first serial is %llu after %llu", n->id,
			 (unsigned long long)s->first_serial,
			 (unsigned long long)before);
	for (i = 0, p = first; i < count; i++, p = p->more) {
		if (i < s->accepted)
			continue;
		if (p->outcome == SCN_COMMITTED)
			sim_fail(s, "node %u: a refused proposal is applied",
				 n->id);
		p->serial = 0;
		if (s->no_slot && n->running && !n->failed) {
			n->waiting = p;
			n->n_waiting = count - i;
			return;
		}
		s->count->full += s->refused == -ENOSPC || s->refused == -ENOMEM;
		p->outcome = SCN_FAILED;
		p->error = s->refused;
		p->payload->refused = true;
	}
	if (s->accepted < count && !s->refused)
		sim_fail(s, "node %u: refuses without a reason", n->id);
}

/**
 * sim_prop_go_on() - retry the proposals that RAFT_MAX_PENDING has blocked
 * @s: simulation
 * @n: node
 *
 * Callers of the module block in write(2) in the same way.
 */
void sim_prop_go_on(struct sim *s, struct sim_node *n)
{
	while (n->waiting && n->running && !n->failed && !s->failed[0] &&
	       n->st.pending < RAFT_MAX_PENDING) {
		struct sim_prop *first = n->waiting;

		n->waiting = NULL;
		prop_step(s, n, first, n->n_waiting);
	}
}

/**
 * sim_prop_come() - submit proposals to the core, or queue them behind blocked ones
 * @s: simulation
 * @n: node that runs
 * @first: the first of them
 * @count: how many
 */
void sim_prop_come(struct sim *s, struct sim_node *n, struct sim_prop *first,
		   u32 count)
{
	struct sim_prop *last = n->waiting;

	if (!last) {
		prop_step(s, n, first, count);
		return;
	}
	while (last->more)
		last = last->more;
	last->more = first;
	n->n_waiting += count;
}

/* The proposal of an entry, if this boot of the node made it. */
static struct sim_prop *own(struct sim *s, struct sim_node *n,
			    const struct raft_entry *e)
{
	struct sim_prop *p;

	if (e->incarnation != n->incarnation)
		return NULL;
	if (!e->serial || e->serial > n->n_own) {
		sim_fail(s, "node %u applied serial %llu, which it never gave out",
			 n->id, (unsigned long long)e->serial);
		return NULL;
	}
	p = n->own[e->serial - 1];
	if (p->outcome == SCN_PENDING &&
	    (raft_entry_is_bare(e) ||
	     e->payload == (p->opens ? NULL : p->payload)))
		return p;
	sim_unkept(s, "node %u: serial %llu applied twice or with another command",
		   n->id, (unsigned long long)e->serial);
	return NULL;
}

/**
 * sim_prop_repeated() - complete a client's retry that was dropped as a duplicate
 * @s: simulation
 * @n: the origin
 * @first: index of the original command; 0 if the session is closed or has a later command
 * @e: entry of the retry
 */
void sim_prop_repeated(struct sim *s, struct sim_node *n, u64 first,
		       const struct raft_entry *e)
{
	struct sim_prop *p = own(s, n, e);

	if (!p)
		return;
	p->outcome = first ? SCN_COMMITTED : SCN_FAILED;
	p->index = first;
	s->acked = max(s->acked, first);
	s->count->repeated++;
	if (first) {
		check_acked(s, p);
		history_told(s, n, p);
	}
	sim_trace(s, "node %u: command %llu of client %llu was applied at %llu",
		  n->id, (unsigned long long)e->client_serial,
		  (unsigned long long)e->client, (unsigned long long)first);
}

/**
 * sim_prop_applied() - a node applied an entry that it proposed
 * @s: simulation
 * @n: the origin
 * @index: index of the entry
 * @e: the entry
 */
void sim_prop_applied(struct sim *s, struct sim_node *n, u64 index,
		      const struct raft_entry *e)
{
	struct sim_prop *p = own(s, n, e);

	if (!p)
		return;
	p->outcome = SCN_COMMITTED;
	p->index = index;
	s->acked = max(s->acked, index);
	s->count->acked++;
	check_acked(s, p);
	history_told(s, n, p);
	sim_trace(s, "node %u: '%s' is committed at %llu", n->id,
		  p->payload->text, (unsigned long long)index);
}

/**
 * sim_prop_installed() - complete the local proposals that an installed snapshot covers
 * @s: simulation
 * @n: the origin
 * @before: last serial that was already decided
 *
 * The proposals were applied, but only the checker knows at which index. A command in a session may
 * have been a duplicate, so its outcome is unknown.
 */
void sim_prop_installed(struct sim *s, struct sim_node *n, u64 before)
{
	struct sim_prop *p;
	u64 i;

	for (i = before; i < n->serial && i < n->n_own && !s->failed[0]; i++) {
		p = n->own[i];
		if (p->outcome != SCN_PENDING) {
			sim_fail(s, "node %u: serial %llu is decided twice",
				 n->id, (unsigned long long)i + 1);
		} else if (p->client || p->opens) {
			p->outcome = SCN_UNKNOWN;
		} else {
			p->outcome = SCN_COMMITTED;
			p->index = check_find(s, p->payload->id);
			s->acked = max(s->acked, p->index);
			if (!p->index || p->index > n->st.snapshot)
				sim_fail(s, "node %u: '%s' is not in snapshot %llu",
					 n->id, p->payload->text,
					 (unsigned long long)n->st.snapshot);
		}
	}
}

/**
 * sim_prop_forgotten() - move a running node to a new incarnation, abandoning its proposals
 * @s: simulation
 * @n: node
 * @incarnation: the new incarnation
 */
void sim_prop_forgotten(struct sim *s, struct sim_node *n, u64 incarnation)
{
	u64 i;

	sim_trace(s, "node %u goes on as a later boot", n->id);
	if (incarnation <= n->incarnation || incarnation > n->disk.incarnation)
		sim_fail(s, "node %u goes on as a boot that is not later, or not durable",
			 n->id);
	n->incarnation = incarnation;
	for (i = 0; i < n->n_own; i++)
		if (n->own[i]->outcome == SCN_PENDING)
			n->own[i]->outcome = SCN_UNKNOWN;
	n->n_own = 0;
	n->serial = 0;
}

/**
 * sim_prop_lost() - end the pending requests of a node that has crashed or failed
 * @n: node
 *
 * Reads and transfers fail. Proposals and membership changes have an unknown outcome.
 */
void sim_prop_lost(struct sim_node *n)
{
	struct sim_prop *p;

	for (p = n->asked; p; p = p->earlier)
		if (p->outcome == SCN_PENDING)
			p->outcome = p->kind == SIM_READ ||
				     p->kind == SIM_TRANSFER ?
				     SCN_FAILED : SCN_UNKNOWN;
	n->asked = NULL;
	n->n_own = 0;
	n->waiting = NULL;
	sim_ask_lost(n);
}

/**
 * sim_prop_find() - the latest request with a name
 * @s: simulation
 * @name: NAME
 *
 * Return: the proposal, NULL if none.
 */
struct sim_prop *sim_prop_find(struct sim *s, const char *name)
{
	struct sim_prop *p = s->named;

	while (p && strcmp(p->name, name))
		p = p->next_named;
	return p;
}

/* Named requests have their own list, because "await" looks one up after every event. */
void sim_prop_name(struct sim *s, struct sim_prop *p, const char *name)
{
	if (!name)
		return;
	p->name = name;
	p->next_named = s->named;
	s->named = p;
}

/**
 * sim_prop_forget() - free all requests
 * @s: simulation
 */
void sim_prop_forget(struct sim *s)
{
	struct sim_prop *p;

	while ((p = s->props)) {
		s->props = p->next;
		if (p->payload)
			raft_payload_put(p->payload);
		free(p->change);
		free(p);
	}
	s->props_tail = &s->props;
	s->named = NULL;
}
