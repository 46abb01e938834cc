// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * lease.c - leases and their keys.
 *
 * The store never decides that a lease has expired.  A daemon proposes that, citing the last
 * renewal that it knows.  A later renewal in the log voids the proposal, so the daemons' clocks
 * need not agree.
 */
#include <err.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "store.h"

static int id_compare(const void *a, const void *b)
{
	const struct lease *x = a, *y = b;

	return int_compare(x->id, y->id);
}

struct lease *lease_find(const struct store *s, int64_t id)
{
	struct lease sought = { .id = id }, **found;

	found = tfind(&sought, &s->lease_tree, id_compare);
	return found ? *found : NULL;
}

static bool expires_no_later(const void *a, const void *b)
{
	return ((const struct lease *)a)->until <= ((const struct lease *)b)->until;
}

static void lease_start(struct store *s, struct lease *l, uint64_t index, int64_t date)
{
	l->seen = index;
	l->date = date;
	l->until = s->now + l->ttl * 1000;
	tree_insert(&s->deadlines, l, tree_seek(&s->deadlines, l, expires_no_later));
}

void lease_set_deadline(struct store *s, struct lease *l, int64_t until)
{
	tree_remove(&s->deadlines, l);
	l->until = until;
	tree_insert(&s->deadlines, l, tree_seek(&s->deadlines, l, expires_no_later));
}

void lease_free(struct store *s, struct lease *l)
{
	tdelete(l, &s->lease_tree, id_compare);
	tree_remove(&s->deadlines, l);
	TAILQ_REMOVE(&s->leases, l, next);
	s->used -= sizeof(*l);
	s->count.leases--;
	free(l);
}

/* Moves @k to the lease @l, which may be NULL. */
void lease_attach(struct key *k, struct lease *l)
{
	if (k->lease) {
		LIST_REMOVE(k, of_lease);
		k->lease->n_keys--;
	}
	k->lease = l;
	if (l) {
		LIST_INSERT_HEAD(&l->keys, k, of_lease);
		l->n_keys++;
	}
}

const struct failure *lease_grant(struct store *s, const struct lease_request *r, uint64_t index,
				  int64_t date)
{
	struct lease *l;

	if (r->ttl < 1 || r->ttl > LIMIT_TTL)
		return &ttl_too_large;
	if (lease_find(s, r->id))
		return &lease_exists;
	l = memory_need(sizeof(*l));
	l->id = r->id;
	l->ttl = r->ttl;
	lease_start(s, l, index, date);
	TAILQ_INSERT_TAIL(&s->leases, l, next);
	if (!tsearch(l, &s->lease_tree, id_compare))
		err(1, "memory for a lease");
	s->used += sizeof(*l);
	s->count.leases++;
	s->count.leases_granted++;
	return NULL;
}

static int key_compare(const void *a, const void *b)
{
	const struct key *x = *(void *const *)a, *y = *(void *const *)b;

	return bytes_compare(x->name, y->name);
}

/* Deletes all keys of @l in one revision, in key order. */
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
	for (i = 0; i < keys.n; i++)
		key_delete(s, keys.at[i]);
	s->count.leases_revoked++;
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

void lease_renew(struct store *s, int64_t id, uint64_t index, int64_t date)
{
	struct lease *l = lease_find(s, id);

	if (!l)
		return;
	tree_remove(&s->deadlines, l);
	lease_start(s, l, index, date);
	s->count.leases_renewed++;
}

void lease_expire(struct store *s, const struct lease_end *end)
{
	struct lease *l = lease_find(s, end->id);

	if (!l || l->seen != end->seen)
		return;
	lease_end(s, l);
	s->count.leases_expired++;
}
