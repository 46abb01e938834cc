// SPDX-License-Identifier: GPL-2.0
/*
 * check_apply.c - invariants of applied entries and of the results that proposers get.
 *
 * This is an independent implementation of the rules in kmod/core/dedup.c and client_session.c. An
 * entry's fate (applied or dropped) must be the same on every node. Every command is applied once,
 * in the order in which its origin proposed it.
 */
#include <stdlib.h>

#include "check.h"

typedef unsigned long long ull;

struct session {
	u64 incarnation;
	u64 serial;
};

/* An incarnation of a node that has had a proposal applied. */
struct boot {
	u32 origin;
	u64 incarnation;
};

struct client {
	u64 id;
	u64 serial;
	u64 index;			/* index at which @serial was applied */
	u64 used;
};

/* An entry that has been applied or dropped. */
struct decided {
	u8 fate;		/* RAFT_ENTRY_*; 0: not a proposal */
	u8 type;
	u64 term;
	u64 client;
	u64 client_serial;
	struct sim_payload *payload;	/* a reference, or NULL */
};

struct check_apply {
	struct decided *at;	/* by index */
	u64 cap;
	u64 decided;		/* last index that was applied or dropped */
	struct session sessions[SIM_MAX_ID + 1];
	u32 n_origins;
	struct boot *boots;
	u32 n_boots;
	struct client clients[RAFT_MAX_CLIENTS];
	u32 n_clients;
};

/**
 * check_apply_new() - allocate an empty checker for applied entries
 *
 * Return: the checker.
 */
struct check_apply *check_apply_new(void)
{
	return sim_alloc(sizeof(struct check_apply));
}

/**
 * check_apply_free() - free the checker for applied entries
 * @c: checker
 */
void check_apply_free(struct check_apply *c)
{
	u64 i;

	for (i = 0; i < c->cap; i++)
		if (c->at[i].payload)
			raft_payload_put(c->at[i].payload);
	free(c->at);
	free(c->boots);
	free(c);
}

static struct client *client(struct check_apply *c, u64 id)
{
	u32 i;

	for (i = 0; i < c->n_clients; i++)
		if (c->clients[i].id == id)
			return &c->clients[i];
	return NULL;
}

static void client_open(struct check_apply *c, u64 index)
{
	struct client *slot = &c->clients[c->n_clients];
	u32 i;

	if (c->n_clients == RAFT_MAX_CLIENTS) {
		slot = &c->clients[0];
		for (i = 1; i < c->n_clients; i++)
			if (c->clients[i].used < slot->used)
				slot = &c->clients[i];
	} else {
		c->n_clients++;
	}
	*slot = (struct client) { .id = index, .used = index };
}

/* Deduplicate as client_session.c does: a retry is dropped and gets the original's result. */
static u8 client_fate(struct check_apply *c, const struct raft_entry *e, u64 index)
{
	struct client *cl = client(c, e->client);

	if (!cl || e->client_serial < cl->serial)
		return RAFT_ENTRY_DROPPED;
	cl->used = index;
	if (e->client_serial == cl->serial)
		return RAFT_ENTRY_DROPPED;
	cl->serial = e->client_serial;
	cl->index = index;
	return RAFT_ENTRY_APPLIED;
}

/*
 * A group with many origins evicts some dedup records. An evicted origin may return with a new log
 * and a lower incarnation. Its first proposal is not a duplicate, so the group may apply it.
 */
static bool begins_anew(const struct check_apply *c, const struct raft_entry *e)
{
	u32 i;

	if (c->n_origins <= 2 * RAFT_MAX_NODES || e->serial != 1)
		return false;
	for (i = 0; i < c->n_boots; i++)
		if (c->boots[i].origin == e->origin && c->boots[i].incarnation == e->incarnation)
			return false;
	return e->flags & RAFT_ENTRY_APPLIED;
}

static u8 fate(struct check_apply *c, const struct raft_entry *e, u64 index)
{
	struct session *ses = &c->sessions[e->origin];
	bool next = e->incarnation == ses->incarnation ?
		    e->serial == ses->serial + 1 :
		    e->incarnation > ses->incarnation && e->serial == 1;

	if (!e->origin)
		return RAFT_ENTRY_APPLIED;
	if (!next && !begins_anew(c, e))
		return RAFT_ENTRY_DROPPED;
	if (e->serial == 1) {
		c->n_origins += !ses->incarnation;
		c->boots = sim_grow(c->boots, (c->n_boots + 1) * sizeof(*c->boots));
		c->boots[c->n_boots++] = (struct boot) { e->origin, e->incarnation };
	}
	ses->incarnation = e->incarnation;
	ses->serial = e->serial;
	if (e->type == RAFT_ENTRY_OPEN)
		client_open(c, index);
	else if (e->client)
		return client_fate(c, e, index);
	return RAFT_ENTRY_APPLIED;
}

static void fate_room(struct check_apply *c, u64 index)
{
	u64 cap = max_t(u64, 1024, 2 * index);

	if (index < c->cap)
		return;
	c->at = sim_grow(c->at, cap * sizeof(*c->at));
	memset(c->at + c->cap, 0, (cap - c->cap) * sizeof(*c->at));
	c->cap = cap;
}

static void decide(const struct sim *s, u64 index, const struct raft_entry *e)
{
	struct check_apply *c = s->applied;
	struct decided *d;

	fate_room(c, index);
	d = &c->at[index];
	d->fate = fate(c, e, index);
	d->type = e->type;
	d->term = e->term;
	d->client = e->client;
	d->client_serial = e->client_serial;
	d->payload = e->payload;
	if (d->payload)
		raft_payload_get(d->payload);
	c->decided = index;
	s->count->dropped += d->fate == RAFT_ENTRY_DROPPED;
}

/* Check that node @n is right to apply or drop the proposal @e. */
void check_fate(const struct sim *s, const struct sim_node *n, u64 index,
		const struct raft_entry *e)
{
	struct check_apply *c = s->applied;
	u8 is = e->flags & (RAFT_ENTRY_APPLIED | RAFT_ENTRY_DROPPED);

	if (e->origin > SIM_MAX_ID) {
		sim_fail(s, "entry %llu has origin %u", (ull)index, e->origin);
		return;
	}
	if (index > c->decided)
		decide(s, index, e);
	if (is == RAFT_ENTRY_APPLIED && e->payload &&
	    ((const struct sim_payload *)e->payload)->refused)
		sim_fail(s, "node %u applies entry %llu, which was refused",
			 n->id, (ull)index);
	if (is != c->at[index].fate)
		sim_unkept(s, "exactly once: node %u %s entry %llu (serial %llu of %u), to be %s",
			   n->id, is == RAFT_ENTRY_APPLIED ? "applies" : "drops",
			   (ull)index, (ull)e->serial, e->origin,
			   c->at[index].fate == RAFT_ENTRY_APPLIED ?
			   "applied" : "dropped");
}

/* Retry @i in this update must refer to the entry that first applied the client's command. */
void check_repeated(const struct sim *s, const struct sim_node *n, u32 i)
{
	const struct raft_update *up = &s->up;
	const struct raft_entry *e = raft_applied_entry(n->r, up->repeated[i].index);
	u64 first = up->repeated[i].first;
	const struct decided *was = &s->applied->at[min(first, s->applied->decided)];

	if (!e || !e->client || e->flags & RAFT_ENTRY_APPLIED ||
	    (first && (was->client != e->client || was->client_serial != e->client_serial ||
		       was->fate != RAFT_ENTRY_APPLIED || was->term != up->repeated[i].term)))
		sim_unkept(s, "node %u takes entry %llu for a copy of %llu",
			   n->id, (ull)up->repeated[i].index, (ull)first);
}

/* Are the entries from @first to @last the next ones that node @n must apply? */
bool check_applies(const struct sim *s, const struct sim_node *n, u64 first, u64 last)
{
	if (first == n->applied + 1 && last >= first && last == n->st.applied)
		return true;
	sim_fail(s, "node %u applies %llu to %llu after %llu, says %llu",
		 n->id, (ull)first, (ull)last, (ull)n->applied, (ull)n->st.applied);
	return false;
}

/* Check the number of client sessions after node @n has applied an update. */
void check_applied(const struct sim *s, const struct sim_node *n)
{
	if (n->applied == s->applied->decided &&
	    n->st.clients != s->applied->n_clients)
		sim_fail(s, "node %u has %u clients at %llu, to be %u", n->id,
			 n->st.clients, (ull)n->applied, s->applied->n_clients);
}

/* The command that was applied at @index, or NULL. */
struct sim_payload *check_command(const struct sim *s, u64 index)
{
	const struct check_apply *c = s->applied;

	if (index > c->decided || c->at[index].fate != RAFT_ENTRY_APPLIED)
		return NULL;
	return c->at[index].payload;
}

/**
 * check_acked() - check that an acknowledged proposal was applied
 * @s: simulation
 * @p: the proposal
 */
void check_acked(const struct sim *s, const struct sim_prop *p)
{
	struct check_apply *c = s->applied;

	if (p->index > c->decided || c->at[p->index].fate != RAFT_ENTRY_APPLIED)
		sim_unkept(s, "node %u acknowledges '%s' at %llu, committed up to %llu",
			   p->node, p->payload->text, (ull)p->index,
			   (ull)check_committed(s));
}

/**
 * check_text() - the command of an entry that was applied
 * @s: simulation
 * @index: index of the entry
 *
 * Return: the text.
 */
const char *check_text(const struct sim *s, u64 index)
{
	const struct check_apply *c = s->applied;

	if (index > c->decided || !c->at[index].payload)
		return "?";
	return c->at[index].payload->text;
}

/**
 * check_find() - where a command was applied
 * @s: simulation
 * @id: payload id of the command
 *
 * Return: the index of its entry, or 0 if it was not applied.
 */
u64 check_find(const struct sim *s, u64 id)
{
	const struct check_apply *c = s->applied;
	u64 i;

	for (i = c->decided; i; i--)
		if (c->at[i].fate == RAFT_ENTRY_APPLIED && c->at[i].payload &&
		    c->at[i].payload->id == id)
			break;
	return i;
}

/**
 * check_is_fate() - is a proposal applied at the index that its caller was told?
 * @s: simulation
 * @p: proposal with an index
 *
 * Return: true if that entry holds the proposal or, for a retry, the original command.
 */
bool check_is_fate(const struct sim *s, const struct sim_prop *p)
{
	const struct check_apply *c = s->applied;
	const struct decided *d = &c->at[p->index];

	if (p->index > c->decided || d->fate != RAFT_ENTRY_APPLIED)
		return false;
	if (p->opens)
		return d->type == RAFT_ENTRY_OPEN;
	if (p->client)
		return d->client == p->client &&
		       d->client_serial == p->client_serial;
	return d->payload == p->payload;
}

/* The state machine must have the state that all others had at this index. */
static void check_machine(const struct sim *s, const struct sim_node *n, u64 index)
{
	const struct check_apply *c = s->applied;
	u64 i, k = 0, last = min(index, c->decided);

	for (i = 1; i <= last; i++) {
		if (c->at[i].type != RAFT_ENTRY_COMMAND ||
		    c->at[i].fate != RAFT_ENTRY_APPLIED)
			continue;
		if (k >= n->n_list || n->list[k].index != i ||
		    n->list[k].id != sim_payload_id(c->at[i].payload))
			break;
		k++;
	}
	if (i <= last || k != n->n_list)
		sim_fail(s, "state machine safety: node %u has another state at %llu than others",
			 n->id, (ull)index);
}

/**
 * check_installs() - check that a node may load its snapshot
 * @s: simulation
 * @n: node, with its new status
 * @boot: the node is booting
 *
 * Return: false if loading the snapshot would break an invariant.
 */
bool check_installs(const struct sim *s, const struct sim_node *n, bool boot)
{
	u64 index = n->disk.snap.of.index;

	if (n->st.snapshot != index || n->st.applied < index ||
	    (!boot && (n->st.first > index + 1 ||
		       (index <= n->applied && !n->stateless))) ||
	    index > check_committed(s)) {
		sim_fail(s, "node %u has applied %llu, takes over snapshot %llu, and applies %llu",
			 n->id, (ull)n->applied, (ull)index,
			 (ull)n->st.applied);
		return false;
	}
	return true;
}

/* Check the state of node @n after it has loaded a snapshot, at @boot or from the leader. */
void check_installed(const struct sim *s, const struct sim_node *n, bool boot)
{
	u64 index = n->disk.snap.of.index;

	/* Skip incomplete state machines. A boot may have applied entries without commands. */
	if (!raft_snapshot_is_bare(&n->disk.snap.of) && !n->stateless &&
	    !(boot && n->st.bare))
		check_machine(s, n, n->applied);
	if (index >= s->applied->decided && n->st.applied == index &&
	    n->st.clients != s->applied->n_clients)
		sim_fail(s, "node %u has %u clients at %llu, to be %u", n->id,
			 n->st.clients, (ull)index, s->applied->n_clients);
}
