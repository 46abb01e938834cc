// SPDX-License-Identifier: GPL-2.0
/*
 * lease.c - the leases and which keys go with them.
 *
 * Pure.  Must never decide that a lease is over: a node proposes that, and names the last
 * renewal that it knew.  A later one in the log makes it void, so it does not matter which
 * node proposes it, how many do, or what their clocks say.
 */
#include <err.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "store.h"

static int id_compare(const void *a, const void *b)
{
	const struct lease *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

struct lease *lease_find(const struct store *s, int64_t id)
{
	struct lease sought = { .id = id }, **found;

	found = tfind(&sought, &s->lease_tree, id_compare);
	return found ? *found : NULL;
}

static void lease_seen(struct store *s, struct lease *l, uint64_t index)
{
	l->seen = index;
	l->until = s->now + l->ttl * 1000;
}

struct lease *lease_add(struct store *s, int64_t id, int64_t ttl, uint64_t seen)
{
	struct lease *l = memory_need(sizeof(*l));

	l->id = id;
	l->ttl = ttl;
	lease_seen(s, l, seen);
	LIST_INIT(&l->keys);
	TAILQ_INSERT_TAIL(&s->leases, l, next);
	if (!tsearch(l, &s->lease_tree, id_compare))
		err(1, "memory for a lease");
	return l;
}

void lease_free(struct store *s, struct lease *l)
{
	tdelete(l, &s->lease_tree, id_compare);
	TAILQ_REMOVE(&s->leases, l, next);
	free(l);
}

/* From now on @k goes with @l, or with none. */
void lease_attach(struct key *k, struct lease *l)
{
	if (k->lease)
		LIST_REMOVE(k, of_lease);
	k->lease = l;
	if (l)
		LIST_INSERT_HEAD(&l->keys, k, of_lease);
}

const struct failure *lease_grant(struct store *s, const struct lease_request *r, uint64_t index)
{
	if (r->ttl < 1 || r->ttl > LIMIT_TTL)
		return &ttl_too_large;
	if (lease_find(s, r->id))
		return &lease_exists;
	lease_add(s, r->id, r->ttl, index);
	return NULL;
}

static int key_compare(const void *a, const void *b)
{
	const struct key *x = *(void *const *)a, *y = *(void *const *)b;

	return bytes_compare(x->name, y->name);
}

/* All keys go in one revision, in their order. */
static void lease_end(struct store *s, struct lease *l)
{
	struct arena a = {};
	struct list keys = {};
	struct key *k;
	size_t i;

	LIST_FOREACH(k, &l->keys, of_lease)
		list_add(&keys, &a, k);
	if (keys.n)
		qsort(keys.at, keys.n, sizeof(void *), key_compare);
	for (i = 0; i < keys.n; i++) {
		struct key_value kv = { .mod_revision = s->revision + 1 };

		k = keys.at[i];
		lease_attach(k, NULL);
		key_write(s, k->name, &kv, true);
	}
	s->revision += keys.n > 0;
	arena_free(&a);
	lease_free(s, l);
}

const struct failure *lease_revoke(struct store *s, int64_t id)
{
	struct lease *l = lease_find(s, id);

	if (!l)
		return &no_lease;
	lease_end(s, l);
	return NULL;
}

void lease_renew(struct store *s, int64_t id, uint64_t index)
{
	struct lease *l = lease_find(s, id);

	if (l)
		lease_seen(s, l, index);
}

void lease_expire(struct store *s, const struct lease_end *end)
{
	struct lease *l = lease_find(s, end->id);

	if (l && l->seen == end->seen)
		lease_end(s, l);
}
