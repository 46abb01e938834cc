// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * watcher.c - the Watch service: creating, scheduling and canceling the watches of a stream.
 *
 * An idle watch is not polled. It only registers a callback for its key range (struct trigger). A
 * write in that range puts the watch on its stream's list of pending watches.
 */
#include <err.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "api.h"

#define ALL_WATCHES	-1		/* watch id of a response for no single watch */
#define RESPONSE_COST	4

TAILQ_HEAD(watcher_list, watcher);

/**
 * struct watcher - a client's watch; its key and range end follow in memory
 * @of_stream: in @pending of its stream if the cursor has a backlog, or else in @idle
 * @by_age: in the list of watches with progress notifications
 * @sent_at: time of its last response
 */
struct watcher {
	struct trigger trigger;
	struct watch cursor;
	struct watch_stream *owner;

	TAILQ_ENTRY(watcher) of_stream, by_age;
	int64_t id, start_revision, sent_at;
	bool is_pending, wants_progress;
};

/**
 * struct watch_stream - the watches of a stream
 * @of_all: in the list of all watch streams
 * @next: in the list of runnable streams
 * @latest_start: no watch has a higher start revision
 * @is_runnable: it has pending watches, and was not found congested
 */
struct watch_stream {
	TAILQ_ENTRY(watch_stream) of_all, next;
	struct stream *stream;
	void *by_id;
	struct watcher_list idle, pending;
	int64_t next_id, latest_start;
	bool is_runnable, progress_requested;
};

static TAILQ_HEAD(, watch_stream) streams = TAILQ_HEAD_INITIALIZER(streams);
static TAILQ_HEAD(, watch_stream) runnable = TAILQ_HEAD_INITIALIZER(runnable);
static struct watcher_list notified = TAILQ_HEAD_INITIALIZER(notified);

static void watcher_advance(struct watcher *w, int64_t *budget);
static bool watch_stream_poll(struct stream *s);
static void watch_stream_free(struct stream *s);

static void set_runnable(struct watch_stream *ws, bool is_runnable)
{
	if (ws->is_runnable && !is_runnable)
		TAILQ_REMOVE(&runnable, ws, next);
	if (!ws->is_runnable && is_runnable)
		TAILQ_INSERT_TAIL(&runnable, ws, next);
	ws->is_runnable = is_runnable;
}

static struct watcher_list *queue_of(const struct watcher *w)
{
	return w->is_pending ? &w->owner->pending : &w->owner->idle;
}

/*
 * Moves @w to its stream's idle or pending list. Call this when its number of unsent events has
 * changed. A watch that must scan the history will find new writes there, so disarm its trigger.
 */
static void requeue(struct watcher *w)
{
	etcd.count.slow_watchers -= !w->trigger.is_armed;
	trigger_arm(&w->trigger, w->cursor.backlog < BACKLOG_UNKNOWN);
	etcd.count.slow_watchers += !w->trigger.is_armed;
	TAILQ_REMOVE(queue_of(w), w, of_stream);
	w->is_pending = w->cursor.backlog;
	if (w->cursor.is_split)
		TAILQ_INSERT_HEAD(queue_of(w), w, of_stream);
	else
		TAILQ_INSERT_TAIL(queue_of(w), w, of_stream);
}

/*
 * Returns the watch that is partway through a fragmented response, or NULL. Clients reassemble
 * fragments per stream, so no other response may come between the fragments.
 */
static struct watcher *split_watcher(const struct watch_stream *ws)
{
	struct watcher *w = TAILQ_FIRST(&ws->pending);

	return w && w->cursor.is_split ? w : NULL;
}

static void schedule(struct watcher *w)
{
	requeue(w);
	if (!w->is_pending)
		return;
	set_runnable(w->owner, true);
	stream_wake(w->owner->stream);
}

static void key_changed(struct trigger *t, const struct version *v, size_t position)
{
	struct watcher *w = (struct watcher *)t;

	watch_note(&w->cursor, v, position);
	schedule(w);
}

static void store_replaced(struct trigger *t, int64_t revision)
{
	struct watcher *w = (struct watcher *)t;

	watch_rescan(&w->cursor, revision);
	schedule(w);
}

static void respond(struct stream *s, struct watch_answer *answer)
{
	struct header header = {};

	answer->header = answer->header ?: &header;
	stream_answer(s, NULL, &watch_answer_message, answer);
	answer->header = NULL;
}

/* --- Requests ------------------------------------------------------------- */

static int id_compare(const void *a, const void *b)
{
	return int_compare(((const struct watcher *)a)->id, ((const struct watcher *)b)->id);
}

static struct watcher *watcher_find(const struct watch_stream *ws, int64_t id)
{
	struct watcher **found = tfind(&(struct watcher){ .id = id }, &ws->by_id, id_compare);

	return found ? *found : NULL;
}

static void watcher_new(struct watch_stream *ws, struct watch_create c)
{
	struct watcher *w = memory_need(sizeof(*w) + c.key.len + c.range_end.len);
	char *keys = (char *)(w + 1);

	c.key.data = memcpy(keys, c.key.data, c.key.len);
	if (c.range_end.len)
		c.range_end.data = memcpy(keys + c.key.len, c.range_end.data, c.range_end.len);
	*w = (struct watcher){
		.trigger = { .key = c.key, .end = c.range_end, .fire = key_changed,
			     .reset = store_replaced },
		.owner = ws,
		.id = c.watch_id,
		.start_revision = c.start_revision,
		.sent_at = now_ms,
		.wants_progress = c.progress_notify,
	};
	watch_init(&w->cursor, &etcd.store, &c);
	trigger_add(&w->trigger);
	if (!tsearch(w, &ws->by_id, id_compare))
		err(1, "memory for a watch");
	TAILQ_INSERT_TAIL(&ws->idle, w, of_stream);
	if (w->wants_progress)
		TAILQ_INSERT_TAIL(&notified, w, by_age);
	ws->latest_start = MAX(ws->latest_start, c.start_revision);
	etcd.count.watchers++;
	schedule(w);
}

static void watcher_free(struct watcher *w)
{
	trigger_remove(&w->trigger);
	tdelete(w, &w->owner->by_id, id_compare);
	TAILQ_REMOVE(queue_of(w), w, of_stream);
	if (w->wants_progress)
		TAILQ_REMOVE(&notified, w, by_age);
	etcd.count.watchers--;
	etcd.count.slow_watchers -= !w->trigger.is_armed;
	free(w);
}

/* Creates a watch. The "created" response carries no events, because some clients drop them. */
static void watch_create(struct watch_stream *ws, struct watch_create c)
{
	struct watch_answer answer = { .created = true, .watch_id = ALL_WATCHES };
	const char *error = NULL;

	/* As in etcd, no key means the smallest key. */
	if (!c.key.len)
		c.key = (struct bytes){ "", 1 };
	if (c.start_revision < 0)
		error = compacted.text;
	else if (!range_contains(c.key, c.range_end, c.key))
		error = "mvcc: watcher range is empty";
	else if (c.watch_id && watcher_find(ws, c.watch_id))
		error = "mvcc: duplicate watch ID provided on the WatchStream";
	if (error) {
		answer.canceled = true;
		answer.cancel_reason = bytes_of(error);
	} else {
		while (!c.watch_id && watcher_find(ws, ws->next_id))
			ws->next_id++;
		c.watch_id = c.watch_id ?: ws->next_id++;
		answer.watch_id = c.watch_id;
		watcher_new(ws, c);
	}
	respond(ws->stream, &answer);
}

/* A request of an unknown kind is ignored, as in etcd. */
void serve_watch(struct call *c)
{
	static const struct stream_ops ops = { watch_stream_poll, watch_stream_free };
	const struct watch_request *r = c->request;
	struct watch_stream *ws = c->stream->state;
	struct watcher *w;

	if (!ws) {
		ws = memory_need(sizeof(*ws));
		ws->stream = c->stream;
		TAILQ_INIT(&ws->idle);
		TAILQ_INIT(&ws->pending);
		TAILQ_INSERT_TAIL(&streams, ws, of_all);
		c->stream->ops = &ops;
		c->stream->state = ws;
	}
	while (!r->progress && (w = split_watcher(ws)))
		watcher_advance(w, &(int64_t){ 1 });
	if (r->create)
		watch_create(ws, *r->create);
	if (r->progress)
		ws->progress_requested = true;
	w = r->cancel ? watcher_find(ws, r->cancel->watch_id) : NULL;
	if (w) {
		respond(c->stream, &(struct watch_answer){ .canceled = true, .watch_id = w->id });
		watcher_free(w);
	}
	call_free(c);
}

static void watch_stream_free(struct stream *s)
{
	struct watch_stream *ws = s->state;
	struct watcher *w;

	while ((w = TAILQ_FIRST(&ws->idle) ?: TAILQ_FIRST(&ws->pending)))
		watcher_free(w);
	set_runnable(ws, false);
	TAILQ_REMOVE(&streams, ws, of_all);
	free(ws);
}

/* --- Responses ------------------------------------------------------------ */

static void restart_progress_timer(struct watcher *w)
{
	if (!w->wants_progress)
		return;
	w->sent_at = now_ms;
	TAILQ_REMOVE(&notified, w, by_age);
	TAILQ_INSERT_TAIL(&notified, w, by_age);
}

/* Sends at most one response, and requeues @w. */
static void watcher_advance(struct watcher *w, int64_t *budget)
{
	struct header none = { .revision = NO_REVISION };
	struct arena a = {};
	struct watch_answer *answer = watch_next(&etcd.store, &w->cursor, &a, budget);

	*budget -= RESPONSE_COST;
	if (answer) {
		answer->watch_id = w->id;
		answer->header = answer->header ?: &none;
		etcd.count.events += answer->events.n;
		respond(w->owner->stream, answer);
		restart_progress_timer(w);
	}
	if (answer && answer->canceled)
		watcher_free(w);
	else
		requeue(w);
	arena_free(&a);
}

/*
 * Whether a watch starts at a future revision. Such a watch must get no progress notification:
 * after a reconnect, its client would resume from the notified revision, which is too early.
 */
static bool is_future(int64_t start_revision)
{
	return start_revision > etcd.store.revision + 1;
}

/* Call this only when no watch of the stream has unsent events. */
static void answer_progress_request(struct watch_stream *ws)
{
	const struct watcher *w;

	ws->progress_requested = false;
	if (is_future(ws->latest_start))
		TAILQ_FOREACH(w, &ws->idle, of_stream)
			if (is_future(w->start_revision))
				return;
	ws->latest_start = 0;
	respond(ws->stream, &(struct watch_answer){ .watch_id = ALL_WATCHES });
}

/*
 * Sends events until this event loop iteration has used up its work budget. Returns whether the
 * stream still has a watch.
 */
static bool watch_stream_poll(struct stream *s)
{
	struct watch_stream *ws = s->state;
	int64_t granted = MAX(etcd.budget, COST_TRIVIAL), budget = granted;
	struct watcher *w;

	while ((w = TAILQ_FIRST(&ws->pending)) && budget > 0 && !stream_congested(ws->stream))
		watcher_advance(w, &budget);
	etcd.budget -= granted - budget;
	set_runnable(ws, w && budget <= 0);
	if (!w && ws->progress_requested)
		answer_progress_request(ws);
	return ws->by_id;
}

static void watch_stream_flush(struct watch_stream *ws)
{
	bool was_congested = stream_congested(ws->stream);
	int64_t budget = COST_PER_ITERATION;
	struct watcher *w;

	/* A burst can congest the stream of a client that reads promptly, so use the reserve. */
	while ((w = TAILQ_FIRST(&ws->pending)) && budget > 0 &&
	       (!was_congested || stream_has_reserve(ws->stream))) {
		/*
		 * Do not charge the first event of each response to the budget. A single write may
		 * have produced an event for every watch.
		 */
		budget += RESPONSE_COST + 1;
		watcher_advance(w, &budget);
	}
}

/* Sends pending events before a compaction, which would otherwise cancel their watches. */
void watches_flush(void)
{
	struct watch_stream *ws;

	TAILQ_FOREACH(ws, &streams, of_all)
		if (!TAILQ_EMPTY(&ws->pending))
			watch_stream_flush(ws);
}

bool watches_are_runnable(void)
{
	return !TAILQ_EMPTY(&runnable);
}

/* Resumes the streams that ran out of budget, and sends the progress notifications that are due. */
void watches_poll(void)
{
	struct watch_stream *ws;
	struct watcher *w;

	TAILQ_FOREACH(ws, &runnable, next)
		stream_wake(ws->stream);
	while ((w = TAILQ_FIRST(&notified)) && now_ms - w->sent_at > settings.progress_ms) {
		struct stream *s = w->owner->stream;

		if (!w->is_pending && !is_future(w->start_revision) && !split_watcher(w->owner) &&
		    !stream_congested(s))
			respond(s, &(struct watch_answer){ .watch_id = w->id });
		restart_progress_timer(w);
	}
}
