// SPDX-License-Identifier: GPL-2.0
/*
 * applied.c - tracks proposals, their outcomes, and the commands that each node has applied.
 *
 * For other requests see ask.c.  Applied commands are read from each node's /dev/raft, from the
 * start.  Matching a record by (origin, incarnation, serial) gives a proposal's index.  A proposal
 * without a record is pending, or has an unknown outcome once its origin has crashed or failed.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "run.h"

#define READ_BYTES	(2 << 20)

static char buffer[READ_BYTES];

static void walk(struct run *r, u32 id, const char *buf, size_t n,
		 run_record_fn fn, void *ctx)
{
	const struct raft_record *rec;
	size_t at, size;
	char *state;

	for (at = 0; at < n; at += (rec->size + rec->len + 7u) & ~7u) {
		rec = (const void *)(buf + at);
		if (rec->flags & RAFT_RECORD_SNAPSHOT) {
			state = run_snapshot_read(r, id, &size);
			walk(r, id, state, size, fn, ctx);
			free(state);
		} else {
			fn(ctx, rec, buf + at + rec->size);
		}
	}
}

/**
 * run_records() - call a function for every record that a node has applied
 * @r: the run
 * @id: node id
 * @fn: called in the order of the records, also for those in a snapshot
 * @ctx: for @fn
 */
void run_records(struct run *r, u32 id, run_record_fn fn, void *ctx)
{
	int fd = run_node_up(r, id)->fd;
	ssize_t n;

	if (lseek(fd, 0, SEEK_SET) < 0)
		fail(r, "node %u: lseek: %s", id, strerror(errno));
	while ((n = read(fd, buffer, sizeof(buffer))) > 0)
		walk(r, id, buffer, (size_t)n, fn, ctx);
	/*
	 * A failed node returns EIO, so its applied commands are unknown.  A witness returns
	 * EOPNOTSUPP at the first entry whose command it lacks.
	 */
	if (n < 0 && errno != EAGAIN && errno != EIO && errno != EOPNOTSUPP)
		fail(r, "node %u: read: %s", id, strerror(errno));
}

static void print_text(void *ctx, const struct raft_record *rec,
		       const char *data)
{
	FILE *f = ctx;

	if (ftell(f))
		fputc(',', f);
	fwrite(data, 1, strnlen(data, rec->len), f);
}

/**
 * run_applied() - the commands that a node has applied
 * @r: the run
 * @id: node id
 *
 * Return: the texts with commas between them; the caller frees it.
 */
char *run_applied(struct run *r, u32 id)
{
	char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);

	if (!f)
		exit(2);
	run_records(r, id, print_text, f);
	fclose(f);
	return text;
}

/**
 * run_prop_add() - allocate a slot for a proposal, read, change or transfer
 * @r: the run
 * @d: the directive; an earlier request with the same name loses that name
 *
 * Return: the slot.  If the table is full, the scenario is skipped.
 */
struct run_prop *run_prop_add(struct run *r, const struct scn_dir *d)
{
	struct run_prop *p;
	u32 i;

	if (r->n_props == RUN_MAX_PROPS)
		skip(r, "more than %u proposals", RUN_MAX_PROPS);
	for (i = 0; d->name && i < r->n_props; i++)
		if (r->props[i].name && !strcmp(r->props[i].name, d->name))
			r->props[i].name = NULL;
	p = &r->props[r->n_props++];
	memset(p, 0, sizeof(*p));
	p->op = d->op;
	p->node = d->id;
	return p;
}

static void propose_one(struct run *r, const struct scn_dir *d, u32 k)
{
	static char data[RAFT_COMMAND_MAX + 4096];
	struct run_prop *p = run_prop_add(r, d);
	struct raft_ioc_propose out;
	size_t len;
	int err;

	/* Pad with nonzero bytes, so that a partly written command does not look complete. */
	memset(data, 'x', d->size < sizeof(data) ? d->size : sizeof(data));
	len = (size_t)(d->count ? snprintf(data, 256, "%s%u", d->word, k) :
				  snprintf(data, 256, "%s", d->word));
	if (d->size > sizeof(data))
		skip(r, "a command of %llu bytes", (unsigned long long)d->size);
	if (d->size > len)
		len = d->size;
	err = raft_ioc_propose(r->node[d->id].fd, data, (u32)len,
			       RAFT_PROPOSE_NONBLOCK | RAFT_PROPOSE_NOWAIT, 0,
			       &out);
	p->incarnation = r->node[d->id].incarnation;
	p->serial = out.serial;
	p->error = err;
	if (err == -ETIMEDOUT || err == -EINTR || err == -ECANCELED)
		p->outcome = SCN_UNKNOWN;
	else if (err)
		p->outcome = SCN_FAILED;
	if (d->name && (!d->count || k == d->count))
		p->name = d->name;
}

/**
 * run_propose() - propose commands on a node, without waiting
 * @r: the run
 * @d: the directive
 */
void run_propose(struct run *r, const struct scn_dir *d)
{
	u32 k;

	if (run_node_up(r, d->id)->paused)
		skip(r, "a proposal at a paused node waits for its thread");
	if (r->node[d->id].witness)
		skip(r, "a witness does not show what became of a proposal");
	/* Whether the node accepts this many non-blocking proposals would depend on timing. */
	if (d->count > RAFT_MAX_PENDING)
		skip(r, "more than %u proposals at once: callers here do not wait",
		     RAFT_MAX_PENDING);
	for (k = 1; k <= (d->count ? d->count : 1); k++)
		propose_one(r, d, k);
}

static void note_record(void *ctx, const struct raft_record *rec,
			const char *data)
{
	struct run *r = ctx;
	u32 i;

	(void)data;
	for (i = 0; i < r->n_props; i++) {
		struct run_prop *p = &r->props[i];

		if (p->node != rec->origin || p->serial != rec->serial ||
		    p->incarnation != rec->incarnation ||
		    p->outcome == SCN_FAILED)
			continue;
		if (p->outcome == SCN_PENDING)
			p->outcome = SCN_COMMITTED;
		p->index = rec->index;
		return;
	}
}

/**
 * run_outcomes() - update pending requests from their replies and their origins' logs
 * @r: the run
 */
void run_outcomes(struct run *r)
{
	u32 id, i;

	for (i = 0; i < r->n_props; i++)
		if (r->props[i].ask && r->props[i].outcome == SCN_PENDING)
			run_ask_answer(r, &r->props[i]);
	for (id = 1; id <= r->n_nodes; id++) {
		for (i = 0; i < r->n_props; i++)
			if (r->props[i].node == id &&
			    r->props[i].outcome == SCN_PENDING)
				break;
		if (i == r->n_props || !run_alive(r, id))
			continue;
		run_records(r, id, note_record, r);
		if (run_failed(r, id))
			run_outcomes_lost(r, id);
	}
}

/**
 * run_outcomes_lost() - mark the pending proposals of a crashed or failed node as unknown
 * @r: the run
 * @id: the origin
 */
void run_outcomes_lost(struct run *r, u32 id)
{
	u32 i;

	for (i = 0; i < r->n_props; i++) {
		struct run_prop *p = &r->props[i];

		if (p->node != id || p->outcome != SCN_PENDING)
			continue;
		if (p->ask)
			run_ask_lost(p);
		else
			p->outcome = SCN_UNKNOWN;
	}
}

static void count_record(void *ctx, const struct raft_record *rec,
			 const char *data)
{
	struct run *r = ctx;
	u32 i;

	(void)data;
	for (i = 0; i < r->n_props; i++)
		if (r->props[i].node == rec->origin &&
		    r->props[i].serial == rec->serial &&
		    r->props[i].incarnation == rec->incarnation)
			r->props[i].index++;
}

/**
 * run_invariants() - check the invariants that must hold after every scenario
 * @r: the run
 *
 * Of any two nodes, one must have applied a prefix of the other's commands (state machine safety).
 * The longest list must have each acknowledged command, and no command twice.
 */
void run_invariants(struct run *r)
{
	char *longest = strdup(""), *text;
	u32 id, i, best = 0;

	run_outcomes(r);
	for (id = 1; id <= r->n_nodes; id++) {
		size_t a, b;

		if (!run_alive(r, id) || run_failed(r, id))
			continue;
		text = run_applied(r, id);
		a = strlen(longest);
		b = strlen(text);
		if (strncmp(longest, text, a < b ? a : b))
			fail(r, "expected one history, got %.300s at node %u, %.300s at node %u",
			     longest, best, text, id);
		if (b >= a) {
			free(longest);
			longest = text;
			best = id;
		} else {
			free(text);
		}
	}
	free(longest);
	if (!best)
		return;
	for (i = 0; i < r->n_props; i++)
		r->props[i].index = 0;
	run_records(r, best, count_record, r);
	for (i = 0; i < r->n_props; i++)
		if (r->props[i].op == SCN_PROPOSE &&
		    (r->props[i].index > 1 ||
		     (r->props[i].outcome == SCN_COMMITTED &&
		      !r->props[i].index)))
			fail(r, "expected proposal %llu of node %u applied once, got %llu times",
			     (unsigned long long)r->props[i].serial,
			     r->props[i].node,
			     (unsigned long long)r->props[i].index);
}
