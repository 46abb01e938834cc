// SPDX-License-Identifier: GPL-2.0
/*
 * history.c - records client operations, and checks their linearizability with tests/lincheck.
 *
 * Each proposal is a write, an append or a compare-and-swap (CAS). Each read examines the objects
 * of machine.c as soon as its barrier completes. In the end, some order of these operations must
 * explain all results.
 *
 * The check is independent of the protocol: it uses no logs, roles or commit indexes. Operations
 * have their own random numbers, so a seed behaves the same with and without a history.
 *
 * Retries within a session count as one operation, from the first call to the first answer. No
 * value is written twice. CAS makes the search expensive, so each CAS register is used for only a
 * few operations.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "../../../tests/lincheck/lincheck.h"
#include "world.h"

#define PER_REGISTER	12	/* commands per compare-and-swap register */
#define LIMIT		1000000	/* limit on search steps; a seed needs about 1000 */

static const enum lin_model models[] = { LIN_REGISTER, LIN_LIST };
static const char *const names[] = { "register", "list" };
static const char *const kinds[] = {
	[LIN_WRITE] = "write",
	[LIN_CAS] = "compare and swap",
	[LIN_APPEND] = "append",
};

/* A client's command, including all its retries. */
struct sim_op {
	struct sim_op *next;	/* next older operation */
	struct lin_op lin;
	u64 client;		/* its session, 0 if none */
	u64 serial;
	u32 copies;
	u32 failed;		/* attempts known to have failed; counted at the end */
	bool told;
};

struct history {
	struct lin_history *lin[ARRAY_SIZE(models)];
	FILE *out[ARRAY_SIZE(models)];
	u32 lines[ARRAY_SIZE(models)];
	struct sim_op *ops;
	u64 n_ops;
	u64 n_cas;		/* commands so far on compare-and-swap registers */
	u64 time;
	bool last;		/* final phase: reads cover every object */
	char *why;
};

static FILE *out_open(const char *path, u32 m)
{
	char name[4096];
	FILE *out;

	snprintf(name, sizeof(name), "%s.%s", path, names[m]);
	out = fopen(name, "w");
	if (!out) {
		perror(name);
		exit(2);
	}
	fprintf(out, "model %s\n", names[m]);
	return out;
}

/**
 * history_new() - allocate an empty history
 * @path: if not NULL, also write the history to @path.register and @path.list
 *
 * Return: the history.
 */
struct history *history_new(const char *path)
{
	struct history *h = sim_alloc(sizeof(*h));
	u32 m;

	for (m = 0; m < ARRAY_SIZE(models); m++) {
		h->lin[m] = lin_new(models[m]);
		h->lines[m] = 1;
		if (path)
			h->out[m] = out_open(path, m);
	}
	return h;
}

/**
 * history_free() - free a history and close its files
 * @h: history, or NULL
 */
void history_free(struct history *h)
{
	struct sim_op *op;
	u32 m;

	if (!h)
		return;
	for (m = 0; m < ARRAY_SIZE(models); m++) {
		lin_free(h->lin[m]);
		if (h->out[m] && fclose(h->out[m])) {
			perror("history");
			exit(2);
		}
	}
	while ((op = h->ops)) {
		h->ops = op->next;
		free(op);
	}
	free(h->why);
	free(h);
}

/*
 * The trace time, made strictly increasing. Simultaneous events still run in sequence, and the
 * linearizability checker must see their order.
 */
static u64 now(struct sim *s)
{
	struct history *h = s->history;

	h->time = max(s->now - SIM_EPOCH, h->time + 1);
	return h->time;
}

static void tell(struct sim *s, u32 m, struct lin_op *op)
{
	struct history *h = s->history;
	const char *wrong;

	op->line = ++h->lines[m];
	s->count->ops++;
	if (h->out[m])
		lin_op_print(models[m], op, h->out[m]);
	wrong = lin_add(h->lin[m], op);
	if (wrong)
		sim_fail(s, "history: %s", wrong);
}

/* Draw a write or a CAS. A CAS expects one of the last two proposed values, so it may fail. */
static void draw_cas(struct history *h, u64 dice, struct sim_command *c)
{
	const struct sim_op *op = h->ops;
	u64 skip = dice >> 8 & 1;

	c->object = SIM_CAS + h->n_cas++ / PER_REGISTER;
	c->kind = dice >> 16 & 3 ? LIN_CAS : LIN_WRITE;
	c->expect = LIN_NIL;
	for (; op; op = op->next) {
		if (op->lin.key != c->object)
			continue;
		c->expect = op->lin.value;
		if (!skip--)
			break;
	}
}

static void draw(struct sim *s, struct sim_command *c)
{
	struct history *h = s->history;
	u64 dice = sim_hash(s->seed, ++h->n_ops);

	c->value = h->n_ops;
	switch (dice % 3) {
	case 0:
		c->kind = LIN_WRITE;
		c->object = SIM_REGISTER;
		break;
	case 1:
		c->kind = LIN_APPEND;
		c->object = SIM_LIST;
		break;
	case 2:
		draw_cas(h, dice, c);
		break;
	}
}

static struct sim_op *op_new(struct sim *s, const struct sim_prop *p)
{
	struct history *h = s->history;
	struct sim_op *op = sim_alloc(sizeof(*op));
	struct sim_command c = { 0 };

	draw(s, &c);
	op->lin = (struct lin_op) {
		.kind = c.kind,
		.client = p->node,
		.key = c.object,
		.call = now(s),
		.value = c.value,
		.expect = c.expect,
	};
	op->client = p->client;
	op->serial = p->client_serial;
	op->next = h->ops;
	h->ops = op;
	return op;
}

static struct sim_op *op_find(struct sim *s, const struct sim_prop *p)
{
	struct sim_op *op;

	if (!p->client)
		return NULL;
	for (op = s->history->ops; op; op = op->next)
		if (op->client == p->client && op->serial == p->client_serial)
			return op;
	return NULL;
}

/**
 * history_propose() - record the start of a client's command
 * @s: simulation; nothing happens if it has no history
 * @p: the proposal, not yet submitted; its payload is filled with the state machine command
 */
void history_propose(struct sim *s, struct sim_prop *p)
{
	struct sim_op *op;

	if (!s->history)
		return;
	op = op_find(s, p);
	if (!op)
		op = op_new(s, p);
	op->copies++;
	p->op = op;
	p->payload->command = (struct sim_command) {
		.kind = op->lin.kind,
		.object = op->lin.key,
		.value = op->lin.value,
		.expect = op->lin.expect,
	};
	sim_trace(s, "node %u: client: object %llu: %s %llu", p->node,
		  (unsigned long long)op->lin.key, kinds[op->lin.kind],
		  (unsigned long long)op->lin.value);
}

/**
 * history_told() - record that a client's proposal was acknowledged
 * @s: simulation
 * @n: the acknowledging node
 * @p: the proposal, with the index where it was applied
 */
void history_told(struct sim *s, const struct sim_node *n,
		  const struct sim_prop *p)
{
	const struct sim_version *v;
	struct sim_op *op = p->op;

	if (!op || op->told)
		return;
	v = machine_result(&n->machine, p->index);
	/* A witness knows that the command was applied, but not its result. */
	if (op->lin.kind == LIN_CAS &&
	    (n->stateless || (n->seen->log.bare && n->seen->log.bare <= p->index)))
		return;
	if (!v && op->lin.kind == LIN_CAS) {
		sim_fail(s, "node %u has no result of the command at %llu",
			 n->id, (unsigned long long)p->index);
		return;
	}
	op->told = true;
	op->lin.outcome = !v || v->done ? LIN_DONE : LIN_NO;
	op->lin.ret = now(s);
	if (op->lin.kind == LIN_APPEND)
		op->lin.index = p->index;
}

/**
 * history_read() - a client begins to read
 * @s: simulation
 * @p: the read
 */
void history_read(struct sim *s, struct sim_prop *p)
{
	if (s->history)
		p->call = now(s);
}

static void look(struct sim *s, const struct sim_node *n,
		 const struct sim_prop *p, u64 object)
{
	struct sim_version v = machine_at(&n->machine, object, p->index);
	struct lin_op op = {
		.kind = LIN_READ,
		.outcome = LIN_DONE,
		.client = n->id,
		.key = object,
		.call = p->call,
		.ret = s->history->time,
		.value = v.value,
		.count = v.count,
		.hash = v.hash,
	};
	u64 *elements = NULL;

	if (s->history->last && object == SIM_LIST) {
		elements = sim_alloc((v.count + 1) * sizeof(*elements));
		machine_list(&n->machine, p->index, elements);
		op.elements = elements;
	}
	sim_trace(s, "node %u: client: object %llu: read %lld, %llu elements",
		  n->id, (unsigned long long)object, (long long)v.value,
		  (unsigned long long)v.count);
	tell(s, object == SIM_LIST, &op);
	free(elements);
}

/**
 * history_answered() - read the objects after a read barrier, and record the results
 * @s: simulation
 * @n: the node that answers
 * @p: the read, with its index
 *
 * A client sees only the state that the node has applied, so a premature answer shows up as a stale
 * read.
 */
void history_answered(struct sim *s, const struct sim_node *n,
		      const struct sim_prop *p)
{
	struct history *h = s->history;
	u64 object = SIM_CAS, newest = SIM_CAS;

	/* There is no state machine to look at. */
	if (!h || n->stateless)
		return;
	now(s);
	if (h->n_cas)
		newest += (h->n_cas - 1) / PER_REGISTER;
	if (!h->last)
		object = newest;
	look(s, n, p, SIM_LIST);
	look(s, n, p, SIM_REGISTER);
	for (; object <= newest; object++)
		look(s, n, p, object);
}

/**
 * history_last() - all faults have ended, and from now on clients read all objects
 * @s: simulation
 *
 * That includes old registers, and the list with its elements.
 */
void history_last(struct sim *s)
{
	if (s->history)
		s->history->last = true;
}

/* Pass all commands to lincheck. An unanswered one may have run, unless every attempt failed. */
static void ops_tell(struct sim *s)
{
	const struct sim_prop *p;
	struct sim_op *op;

	for (p = s->props; p; p = p->next)
		if (p->op && p->outcome == SCN_FAILED)
			p->op->failed++;
	for (op = s->history->ops; op; op = op->next) {
		if (!op->told)
			op->lin.outcome = op->failed == op->copies ?
					  LIN_FAILED : LIN_UNKNOWN;
		tell(s, op->lin.key == SIM_LIST, &op->lin);
	}
}

/**
 * history_judge() - check that the client history is linearizable
 * @s: finished simulation; marked as failed on a violation, see history_why()
 *
 * Does nothing without a history. If the group was stuck and could not serve the final reads, the
 * search may hit its limit, which is then not a failure.
 */
void history_judge(struct sim *s)
{
	struct history *h = s->history;
	enum lin_verdict verdict;
	const char *why;
	u32 m;

	if (!h)
		return;
	ops_tell(s);
	for (m = 0; m < ARRAY_SIZE(models) && !s->failed[0]; m++) {
		verdict = lin_judge(h->lin[m], LIMIT);
		if (verdict == LIN_GOOD ||
		    (verdict == LIN_UNDECIDED && s->waits))
			continue;
		why = lin_why(h->lin[m]);
		h->why = strdup(why);
		sim_fail(s, "history, %s: %.*s", names[m],
			 (int)strcspn(why, "\n"), why);
	}
}

/**
 * history_why() - explain a failed linearizability check
 * @s: simulation
 *
 * Return: lines of text, or "" if the check passed or did not run.
 */
const char *history_why(const struct sim *s)
{
	return s->history && s->history->why ? s->history->why : "";
}
