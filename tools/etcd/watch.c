// SPDX-License-Identifier: GPL-2.0
/*
 * watch.c - what a watch tells.  Pure.
 *
 * There are no queues.  A watch is a place in the history, which moves when its client has room
 * for more.  So a slow client costs nothing, and is told if a compaction overtakes it.  All
 * events of a revision must come in one message, unless the client takes them in pieces.
 */
#include <stdlib.h>

#include "watch.h"

/* Of a message, unless one revision has more. */
#define EVENTS_MAX	1000
#define BYTES_MAX	1048576

/* Whether no key can ever be in the range. */
bool watch_is_empty(const struct watch_create *c)
{
	return c->range_end.len && (c->range_end.len > 1 || c->range_end.data[0]) &&
	       bytes_compare(c->key, c->range_end) >= 0;
}

struct watch *watch_new(const struct store *s, const struct watch_create *c)
{
	struct watch *w = memory_need(sizeof(*w));
	size_t i;

	w->key = arena_copy(&w->memory, c->key.data, c->key.len);
	w->range_end = arena_copy(&w->memory, c->range_end.data, c->range_end.len);
	if (!w->key.len) {
		w->key = arena_copy(&w->memory, "", 1);		/* as in etcd: from the first one */
		if (!w->range_end.len)
			w->range_end = w->key;
	}
	w->revision = c->start_revision > 0 ? c->start_revision : s->revision + 1;
	w->puts = true;
	w->deletes = true;
	for (i = 0; i < c->filters.n; i++) {
		if (*(int64_t *)c->filters.at[i])
			w->deletes = false;
		else
			w->puts = false;
	}
	w->prev_kv = c->prev_kv;
	w->fragment = c->fragment;
	w->progress = c->progress_notify;
	return w;
}

void watch_free(struct watch *w)
{
	if (!w)
		return;
	arena_free(&w->memory);
	free(w);
}

static bool is_watched(const struct watch *w, const struct version *v)
{
	return (v->deleted ? w->deletes : w->puts) &&
	       bytes_compare(v->key->name, w->key) >= 0 &&
	       key_before(v->key->name, w->key, w->range_end);
}

static void event_add(struct watch_answer *answer, const struct watch *w, struct version *v,
		      struct arena *a)
{
	struct event *e = arena_get(a, sizeof(*e));

	e->type = v->deleted ? EVENT_DELETE : EVENT_PUT;
	e->kv = &v->kv;
	if (w->prev_kv && v->older && !v->older->deleted)
		e->prev_kv = &v->older->kv;
	list_add(&answer->events, a, e);
}

static size_t event_size(const struct watch *w, const struct version *v)
{
	return v->key->name.len + v->kv.value.len +
	       (w->prev_kv && v->older ? v->older->kv.value.len : 0);
}

/* The next message of @w, or NULL if there is nothing to tell.  After a cancel it is over. */
struct watch_answer *watch_next(const struct store *s, struct watch *w, struct arena *a)
{
	struct watch_answer *answer = NULL;
	size_t i, bytes = 0;

	if (w->revision > s->revision)
		return NULL;
	if (w->revision < s->compacted) {
		answer = arena_get(a, sizeof(*answer));
		answer->canceled = true;
		answer->compact_revision = s->compacted;
		return answer;
	}
	for (i = history_from(s, w->revision) + w->passed; i < s->last; i++) {
		struct version *v = s->history[i];
		bool full = answer && (answer->events.n >= EVENTS_MAX || bytes >= BYTES_MAX);

		if (v->kv.mod_revision > w->revision) {
			if (full)
				break;
			w->revision = v->kv.mod_revision;
			w->passed = 0;
		}
		if (full && w->fragment && is_watched(w, v))
			break;
		w->passed++;
		if (!is_watched(w, v))
			continue;
		if (!answer)
			answer = arena_get(a, sizeof(*answer));
		event_add(answer, w, v, a);
		bytes += event_size(w, v);
	}
	if (i < s->last && s->history[i]->kv.mod_revision == w->revision) {
		answer->fragment = true;
	} else {
		w->revision = i < s->last ? w->revision + 1 : s->revision + 1;
		w->passed = 0;
	}
	if (!answer)
		return NULL;
	answer->header = arena_get(a, sizeof(*answer->header));
	answer->header->revision = w->revision - !answer->fragment;
	return answer;
}
