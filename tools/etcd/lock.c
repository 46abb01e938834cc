// SPDX-License-Identifier: GPL-2.0
/*
 * lock.c - locks and elections for clients that leave them to the server.
 *
 * Runs in the thread of the daemon.  Must never keep anything that the store has not: a lock is a
 * key below its name, with a lease, and whose key is the oldest has it.  So these clients and
 * those that do it by transactions, as etcdctl, wait for each other.
 */
#include <stdio.h>
#include <string.h>

#include "daemon.h"

#define LEASE_TTL	60		/* of who brings none, as in etcd */

/* etcd has no code for these. */
static const struct failure not_leader = { "election: not leader", 2 };
static const struct failure no_election = { "election: no leader", 2 };
static const struct failure expired = { "concurrency: session is expired", 2 };

/**
 * struct place - a client in the row for a lock
 * @is_election: it hears more at the end, and has a value
 * @observes: it is in no row, but hears who leads
 * @entered: revision of the write that put it there; of who observes: the last one it heard of
 */
struct place {
	struct bytes prefix;
	struct leader_key own;
	int64_t entered;
	bool is_election, observes;
};

static void lock_answer(struct stream *s, const struct message *m, void *message)
{
	struct arena a = {};

	stream_answer(s, &a, m, message);
	arena_free(&a);
}

/* The oldest key below @prefix, or NULL. */
static struct version *oldest(struct bytes prefix)
{
	struct version *first = NULL, *v;
	struct key *k = key_from(&etcd.store, prefix);

	for (; k; k = TAILQ_NEXT(k, next)) {
		struct bytes name = k->name;

		if (name.len < prefix.len || memcmp(name.data, prefix.data, prefix.len))
			break;
		v = version_at(k, INT64_MAX);
		if (v && (!first || v->kv.create_revision < first->kv.create_revision))
			first = v;
	}
	return first;
}

static struct version *version_of(struct bytes key)
{
	struct key *k = key_from(&etcd.store, key);

	return k && !bytes_compare(k->name, key) ? version_at(k, INT64_MAX) : NULL;
}

/* Tells a client that waits that its turn has come. */
static void place_turn(struct stream *s)
{
	struct place *p = s->place;
	struct header h = { .revision = p->entered };
	struct lock_answer lock = { .key = p->own.key };
	struct campaign_answer campaign = { .header = &h, .leader = &p->own };
	struct version *v = version_of(p->own.key);

	if (!v || v->kv.create_revision != p->own.revision) {
		s->place = NULL;
		stream_end(s, &expired);
	} else if (oldest(p->prefix) == v) {
		s->place = NULL;
		if (p->is_election)
			lock_answer(s, &campaign_answer_message, &campaign);
		else
			lock_answer(s, &lock_answer_message, &lock);
	}
}

/* Tells a client that observes of another leader, or of the leader's new value. */
static void leader_turn(struct stream *s)
{
	struct version *v = oldest(s->place->prefix);
	struct leader_answer a = { .kv = v ? &v->kv : NULL };

	if (!v || v->kv.mod_revision == s->place->entered)
		return;
	s->place->entered = v->kv.mod_revision;
	lock_answer(s, &leader_answer_message, &a);
}

/* For each stream with a place, when the store has changed. */
void lock_turn(struct stream *s)
{
	if (s->place->observes)
		leader_turn(s);
	else
		place_turn(s);
}

/* Its client does not wait any more: others need not wait for it. */
void lock_leave(struct stream *s)
{
	struct bytes key = s->place->own.key;
	struct call *c;

	if (s->place->observes)
		return;
	c = call_new(NULL);
	c->command.op = arena_get(&c->memory, sizeof(*c->command.op));
	c->command.op->delete = arena_get(&c->memory, sizeof(*c->command.op->delete));
	c->command.op->delete->key = arena_copy(&c->memory, key.data, key.len);
	call_write(c);
}

/* --- Enter the row -------------------------------------------------------- */

static void entered(struct call *c, const struct outcome *o)
{
	const struct lock_request *r = c->request;
	struct stream *s = c->stream;
	struct version *v;
	struct place *p;

	if (o->failure) {
		stream_end(s, o->failure);
		return;
	}
	p = arena_get(&s->memory, sizeof(*p));
	p->is_election = s->route->request == &campaign_message;
	p->entered = etcd.store.revision;
	p->own.name = arena_copy(&s->memory, r->name.data, r->name.len);
	p->own.key = arena_copy(&s->memory, r->key.data, r->key.len);
	p->own.lease = r->lease;
	p->prefix = (struct bytes){ p->own.key.data, r->name.len + 1 };
	v = version_of(r->key);
	p->own.revision = v ? v->kv.create_revision : 0;
	s->place = p;
	stream_wake(s);
}

/* A transaction that does @put if its key compares so with 0, or with the value. */
static struct op *put_when(struct arena *a, enum target what, enum relation result,
			   const struct put *put)
{
	struct compare *when = arena_get(a, sizeof(*when));
	struct op *then = arena_get(a, sizeof(*then)), *op = arena_get(a, sizeof(*op));

	when->key = put->key;
	when->target = what;
	when->result = result;
	when->value = put->value;
	then->put = (struct put *)put;
	op->txn = arena_get(a, sizeof(*op->txn));
	list_add(&op->txn->compare, a, when);
	list_add(&op->txn->success, a, then);
	return op;
}

/*
 * Puts a key for this lease below the name, unless it is there.  In an election it gets the value
 * in any case.
 */
static void enter(struct stream *s, const struct lock_request *r, int64_t lease)
{
	struct call *c = call_new(entered);
	struct lock_request *own = arena_get(&c->memory, sizeof(*own));
	struct put *put = arena_get(&c->memory, sizeof(*put));
	char id[24];
	char *key;
	int len;

	len = snprintf(id, sizeof(id), "/%llx", (unsigned long long)lease);
	key = arena_get(&c->memory, r->name.len + len);
	if (r->name.len)
		memcpy(key, r->name.data, r->name.len);
	memcpy(key + r->name.len, id, len);
	own->name = arena_copy(&c->memory, r->name.data, r->name.len);
	own->key = (struct bytes){ key, r->name.len + len };
	own->lease = lease;
	put->key = own->key;
	put->value = arena_copy(&c->memory, r->value.data, r->value.len);
	put->lease = lease;
	c->request = own;
	c->command.op = put_when(&c->memory, TARGET_CREATE, IS_EQUAL, put);
	if (s->route->request == &campaign_message)
		list_add(&c->command.op->txn->failure, &c->memory,
			 put_when(&c->memory, TARGET_VALUE, IS_NOT_EQUAL, put));
	call_attach(c, s, r->name.len + r->value.len);
	api_write(c);
}

static void granted(struct call *c, const struct outcome *o)
{
	if (o->failure)
		stream_end(c->stream, o->failure);
	else
		enter(c->stream, c->request, c->command.grant->id);
}

/* For Lock and for Campaign. */
void serve_lock(struct call *c)
{
	const struct lock_request *r = c->request;

	if (r->lease) {
		enter(c->stream, r, r->lease);
		call_free(c);
		return;
	}
	c->command.grant = arena_get(&c->memory, sizeof(*c->command.grant));
	c->command.grant->id = lease_draw();
	c->command.grant->ttl = LEASE_TTL;
	c->done = granted;
	call_write(c);
}

/* --- What an owner does, and who asks for it ------------------------------ */

static void owner_done(struct call *c, const struct outcome *o)
{
	bool proclaims = c->stream->route->request == &proclaim_message;
	struct empty_answer a = {};

	if (o->failure)
		stream_end(c->stream, o->failure);
	else if (proclaims && o->answer.txn && !o->answer.txn->succeeded)
		stream_end(c->stream, &not_leader);
	else
		stream_answer(c->stream, &c->memory, &empty_answer_message, &a);
}

void serve_unlock(struct call *c)
{
	struct delete_range *d = arena_get(&c->memory, sizeof(*d));

	d->key = ((struct lock_request *)c->request)->key;
	c->command.op = arena_get(&c->memory, sizeof(*c->command.op));
	c->command.op->delete = d;
	c->done = owner_done;
	api_write(c);
}

/* For Proclaim, which has a new value, and for Resign: if the key is still that of the leader. */
void serve_leadership(struct call *c)
{
	const struct lock_request *r = c->request;
	const struct leader_key none = {}, *l = r->leader ? r->leader : &none;
	struct put *put = arena_get(&c->memory, sizeof(*put));
	struct compare *when;
	struct op *then;

	put->key = l->key;
	put->value = r->value;
	put->lease = l->lease;
	c->command.op = put_when(&c->memory, TARGET_CREATE, IS_EQUAL, put);
	when = c->command.op->txn->compare.at[0];
	when->create_revision = l->revision;
	if (c->stream->route->request == &resign_message) {
		then = c->command.op->txn->success.at[0];
		then->put = NULL;
		then->delete = arena_get(&c->memory, sizeof(*then->delete));
		then->delete->key = l->key;
	}
	c->done = owner_done;
	api_write(c);
}

static struct bytes prefix_of(struct arena *a, struct bytes name)
{
	char *prefix = arena_get(a, name.len + 1);

	if (name.len)
		memcpy(prefix, name.data, name.len);
	prefix[name.len] = '/';
	return (struct bytes){ prefix, name.len + 1 };
}

static void leader_told(struct call *c, const struct outcome *o)
{
	const struct lock_request *r = c->request;
	struct version *v = oldest(prefix_of(&c->memory, r->name));
	struct leader_answer a = { .kv = v ? &v->kv : NULL };

	if (o->failure || !v)
		stream_end(c->stream, o->failure ? o->failure : &no_election);
	else
		stream_answer(c->stream, &c->memory, &leader_answer_message, &a);
}

void serve_leader(struct call *c)
{
	c->done = leader_told;
	call_read(c);
}

static void observe_begin(struct call *c, const struct outcome *o)
{
	struct stream *s = c->stream;

	if (o->failure) {
		stream_end(s, o->failure);
		return;
	}
	s->place = arena_get(&s->memory, sizeof(*s->place));
	s->place->prefix = prefix_of(&s->memory, ((struct lock_request *)c->request)->name);
	s->place->observes = true;
	stream_wake(s);
}

/* The first leader that it hears of must not be one that has resigned before. */
void serve_observe(struct call *c)
{
	c->done = observe_begin;
	call_read(c);
}
