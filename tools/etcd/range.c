// SPDX-License-Identifier: GPL-2.0
/*
 * range.c - how keys are found and read.  Pure; must never change the store.
 */
#include <search.h>
#include <stdlib.h>

#include "store.h"

/* The last key on the way down that is not before @name is the first of them. */
struct probe {
	struct bytes name;
	struct key *found;
};

static int probe_compare(const void *a, const void *b)
{
	struct probe *p = (struct probe *)a;
	struct key *k = (struct key *)b;
	int diff = bytes_compare(p->name, k->name);

	if (diff <= 0)
		p->found = k;
	return diff;
}

/* The first key that is not before @name, or NULL. */
struct key *key_from(const struct store *s, struct bytes name)
{
	struct probe p = { .name = name };

	tfind(&p, &s->key_tree, probe_compare);
	return p.found;
}

/*
 * Whether a key that is not before @start belongs to the range: no @end means @start alone, and
 * one NUL everything.
 */
bool key_before(struct bytes name, struct bytes start, struct bytes end)
{
	if (!end.len)
		return !bytes_compare(name, start);
	return (end.len == 1 && !end.data[0]) || bytes_compare(name, end) < 0;
}

/* What is read of @k at @revision, or NULL. */
struct version *version_at(const struct key *k, int64_t revision)
{
	struct version *v = k->newest;

	while (v && v->kv.mod_revision > revision)
		v = v->older;
	return v && !v->deleted ? v : NULL;
}

const struct failure *range_check(const struct store *s, const struct range *r)
{
	if (r->revision > s->revision)
		return &future_revision;
	return r->revision > 0 && r->revision < s->compacted ? &compacted : NULL;
}

static bool is_within(int64_t value, int64_t min, int64_t max)
{
	return (!min || value >= min) && (!max || value <= max);
}

static int order(int64_t a, int64_t b)
{
	return (a > b) - (a < b);
}

static int kv_compare(const void *a, const void *b, void *context)
{
	const struct key_value *x = *(void *const *)a, *y = *(void *const *)b;
	const struct range *r = context;
	int diff = 0;

	switch (r->sort_target) {
	case BY_VERSION:
		diff = order(x->version, y->version);
		break;
	case BY_CREATE:
		diff = order(x->create_revision, y->create_revision);
		break;
	case BY_MOD:
		diff = order(x->mod_revision, y->mod_revision);
		break;
	case BY_VALUE:
		diff = bytes_compare(x->value, y->value);
		break;
	case BY_KEY:
		diff = bytes_compare(x->key, y->key);
	}
	if (r->sort_order == SORT_DESCEND)
		diff = -diff;
	return diff ? diff : bytes_compare(x->key, y->key);
}

/* The answer at @revision, if @r names none: a transaction sees its own writes. */
struct range_answer *range_get(const struct store *s, const struct range *r, int64_t revision,
			       struct arena *a)
{
	bool sorted = r->sort_order != SORT_NONE || r->sort_target != BY_KEY;
	struct range_answer *answer = arena_get(a, sizeof(*answer));
	struct key *k = key_from(s, r->key);
	size_t i;

	for (; k && key_before(k->name, r->key, r->range_end); k = TAILQ_NEXT(k, next)) {
		struct version *v = version_at(k, r->revision > 0 ? r->revision : revision);

		if (!v)
			continue;
		answer->count++;
		if (r->count_only ||
		    !is_within(v->kv.mod_revision, r->min_mod_revision, r->max_mod_revision) ||
		    !is_within(v->kv.create_revision, r->min_create_revision,
			       r->max_create_revision))
			continue;
		if (!sorted && r->limit > 0 && (int64_t)answer->kvs.n == r->limit)
			answer->more = true;
		else
			list_add(&answer->kvs, a, &v->kv);
	}
	if (sorted && answer->kvs.n)
		qsort_r(answer->kvs.at, answer->kvs.n, sizeof(void *), kv_compare, (void *)r);
	if (r->limit > 0 && (int64_t)answer->kvs.n > r->limit) {
		answer->kvs.n = r->limit;
		answer->more = true;
	}
	for (i = 0; r->keys_only && i < answer->kvs.n; i++) {
		struct key_value *kv = arena_get(a, sizeof(*kv));

		*kv = *(struct key_value *)answer->kvs.at[i];
		kv->value.len = 0;
		answer->kvs.at[i] = kv;
	}
	return answer;
}
