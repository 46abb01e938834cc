// SPDX-License-Identifier: GPL-2.0
/*
 * key.c - the keys, their versions, and the history.  Pure; must never drop a version
 * that can still be read or watched.
 */
#include <err.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "store.h"

static int name_compare(const void *a, const void *b)
{
	return bytes_compare(((const struct key *)a)->name, ((const struct key *)b)->name);
}

static void history_add(struct store *s, struct version *v)
{
	if (s->last == s->room && s->first > s->room / 2) {
		s->last -= s->first;
		memmove(s->history, s->history + s->first, s->last * sizeof(*s->history));
		s->first = 0;
	}
	if (s->last == s->room) {
		s->room = s->room ? 2 * s->room : 64;
		s->history = reallocarray(s->history, s->room, sizeof(*s->history));
		if (!s->history)
			err(1, "a history of %zu versions", s->room);
	}
	s->history[s->last++] = v;
}

/* Where the versions of @revision and later begin in the history. */
size_t history_from(const struct store *s, int64_t revision)
{
	size_t low = s->first, high = s->last;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (s->history[middle]->kv.mod_revision < revision)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct key *key_add(struct store *s, struct bytes name, struct key *after)
{
	struct key *k = memory_need(sizeof(*k) + name.len);

	memcpy(k + 1, name.data, name.len);
	k->name = (struct bytes){ (const char *)(k + 1), name.len };
	if (!tsearch(k, &s->key_tree, name_compare))
		err(1, "memory for a key");
	if (after)
		TAILQ_INSERT_BEFORE(after, k, next);
	else
		TAILQ_INSERT_TAIL(&s->keys, k, next);
	s->used += sizeof(*k) + name.len;
	return k;
}

/* A new version of the key @name, which is made if need be.  Its lease is the caller's. */
struct version *key_write(struct store *s, struct bytes name, const struct key_value *kv,
			  bool deleted)
{
	struct key *k = key_from(s, name);
	struct version *v;

	if (!k || bytes_compare(k->name, name))
		k = key_add(s, name, k);
	v = memory_need(sizeof(*v) + kv->value.len);
	v->kv = *kv;
	v->kv.key = k->name;
	if (kv->value.len)
		memcpy(v->value, kv->value.data, kv->value.len);
	v->kv.value.data = v->value;
	v->key = k;
	v->deleted = deleted;
	v->older = k->newest;
	if (v->older)
		v->older->newer = v;
	k->newest = v;
	s->used += sizeof(*v) + kv->value.len;
	history_add(s, v);
	return v;
}

static void version_free(struct store *s, struct version *v)
{
	struct key *k = v->key;

	if (v->older)
		v->older->newer = v->newer;
	if (v->newer)
		v->newer->older = v->older;
	else
		k->newest = v->older;
	s->used -= sizeof(*v) + v->kv.value.len;
	free(v);
	if (k->newest)
		return;
	tdelete(k, &s->key_tree, name_compare);
	TAILQ_REMOVE(&s->keys, k, next);
	s->used -= sizeof(*k) + k->name.len;
	free(k);
}

/*
 * Of each key the version that is read at @revision stays.  All that was written at @revision
 * stays, too: who read the state there goes on to watch from there.
 */
const struct failure *store_compact(struct store *s, int64_t revision)
{
	size_t i, start, end;

	if (revision <= s->compacted)
		return &compacted;
	if (revision > s->revision)
		return &future_revision;
	s->compacted = revision;
	start = history_from(s, revision);
	end = history_from(s, revision + 1);
	for (i = s->first; i < end; i++) {
		struct version *v = s->history[i];

		/* It was before this one in the history, or left that earlier. */
		if (v->older)
			version_free(s, v->older);
		if (v->deleted && i < start && (!v->newer || v->newer->kv.mod_revision > revision))
			version_free(s, v);
	}
	s->first = start;
	return NULL;
}

void store_init(struct store *s)
{
	*s = (struct store){ .revision = 1, .compacted = -1 };
	TAILQ_INIT(&s->keys);
	TAILQ_INIT(&s->leases);
}

void store_free(struct store *s)
{
	struct lease *l;
	struct key *k;

	while ((k = TAILQ_FIRST(&s->keys))) {
		while (k->newest->older)
			version_free(s, k->newest->older);
		version_free(s, k->newest);
	}
	while ((l = TAILQ_FIRST(&s->leases)))
		lease_free(s, l);
	arena_free(&s->member_memory);
	free(s->history);
}
