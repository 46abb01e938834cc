// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * watch.c - the responses of a watch.
 *
 * A watch has no queue.  It is a position in the history, which advances when its client has room.
 * So a slow client costs no memory, and is canceled if a compaction removes an event that it has
 * not received.  A revision's events share one response, unless the client accepts fragments.
 */
#include "store.h"

/* Of a response, unless a single revision has more. */
#define EVENTS_MAX	1000
#define BYTES_MAX	1048576

/* @w points to the key and the range end of @c. */
void watch_init(struct watch *w, const struct store *s, const struct watch_create *c)
{
	const struct key *k;

	*w = (struct watch){
		.key = c->key,
		.range_end = c->range_end,
		.revision = c->start_revision > 0 ? c->start_revision : s->revision + 1,
		.puts = true,
		.deletes = true,
		.prev_kv = c->prev_kv,
		.fragment = c->fragment,
	};
	for (size_t i = 0; i < c->filters.n; i++) {
		if (*(int64_t *)c->filters.at[i])
			w->deletes = false;
		else
			w->puts = false;
	}
	if (w->revision > s->revision)
		return;
	/* Clients reconnect with old revisions.  An unchanged single key needs no scan. */
	k = key_find(s, w->key);
	if (w->range_end.len || w->revision < s->compacted ||
	    (k && k->newest->kv.mod_revision >= w->revision))
		w->backlog = BACKLOG_UNKNOWN;
}

static bool passes_filter(const struct watch *w, const struct version *v)
{
	return v->deleted ? w->deletes : w->puts;
}

/* Call for each new version in the range.  @position counts from the start of its revision. */
void watch_note(struct watch *w, const struct version *v, size_t position)
{
	if (!passes_filter(w, v) || v->kv.mod_revision < w->revision)
		return;
	if (!w->backlog) {
		w->revision = v->kv.mod_revision;
		w->passed = position;
	}
	w->backlog += w->backlog < BACKLOG_UNKNOWN;
}

/* The history has changed without watch_note(), which was last called for revision @noted. */
void watch_rescan(struct watch *w, int64_t noted)
{
	if (!w->backlog && w->revision <= noted)
		w->revision = noted + 1;
	if (!w->is_split)
		w->passed = 0;
	w->backlog = BACKLOG_UNKNOWN;
}

/* Returns the size of the event. */
static size_t event_add(struct watch_answer *answer, const struct store *s, const struct watch *w,
			struct version *v, struct arena *a)
{
	struct event *e = arena_get(a, sizeof(*e));
	struct version *previous = NULL;

	/* As in etcd, this is a read at the revision before, unless the key was created. */
	if (w->prev_kv && v->kv.mod_revision > s->compacted && v->kv.version != 1)
		previous = v->older;
	while (previous && previous->kv.mod_revision == v->kv.mod_revision)
		previous = previous->older;
	e->type = v->deleted ? EVENT_DELETE : EVENT_PUT;
	e->kv = &v->kv;
	e->prev_kv = previous && !previous->deleted ? &previous->kv : NULL;
	list_add(&answer->events, a, e);
	return v->kv.key.len + v->kv.value.len + (previous ? previous->kv.value.len : 0);
}

/*
 * Returns the next response of @w, or NULL if it found no event.  The watch ends with a response
 * that is a cancellation.  Subtracts its work from @budget, and stops early when that is used up.
 */
struct watch_answer *watch_next(const struct store *s, struct watch *w, struct arena *a,
				int64_t *budget)
{
	struct watch_answer *answer = arena_get(a, sizeof(*answer));
	size_t i, bytes = 0;

	if (w->backlog && w->revision < s->compacted) {
		answer->canceled = true;
		answer->compact_revision = s->compacted;
		return answer;
	}
	for (i = history_from(s, w->revision) + w->passed; w->backlog && i < s->last; i++) {
		struct version *v = s->history[i];
		bool is_full = answer->events.n >= EVENTS_MAX || bytes >= BYTES_MAX;

		if (v->kv.mod_revision > w->revision) {
			w->revision = v->kv.mod_revision;
			w->passed = 0;
		}
		if ((is_full || *budget <= 0) && (!w->passed || !answer->events.n))
			break;
		if (passes_filter(w, v) && range_contains(w->key, w->range_end, v->kv.key)) {
			answer->fragment = is_full && w->fragment;
			if (answer->fragment)
				break;
			bytes += event_add(answer, s, w, v, a);
			w->backlog -= w->backlog < BACKLOG_UNKNOWN;
		}
		w->passed++;
		--*budget;
	}
	if (i >= s->last)
		w->backlog = 0;
	w->is_split = answer->fragment;
	*budget -= bytes / BYTES_PER_COST;
	answer->header = arena_get(a, sizeof(*answer->header));
	answer->header->revision = w->backlog ? w->revision - !answer->fragment : s->revision;
	return answer->events.n ? answer : NULL;
}
