// SPDX-License-Identifier: GPL-2.0
/*
 * stream.c - the streams of clients: their answers, their watches and their end.
 *
 * Runs in the thread of the daemon.  Must never free a stream by itself: a part of the daemon may
 * still speak of it.  Its protocol frees it when the client has everything.
 */
#include <stdlib.h>

#include "daemon.h"

/* What etcd says of a watch that cannot be. */
static const char empty_range[] = "mvcc: watcher range is empty";
static const char duplicate_id[] = "mvcc: duplicate watch ID provided on the WatchStream";

struct stream *stream_new(struct client *c)
{
	struct stream *s = memory_need(sizeof(*s));

	s->client = c;
	s->out = &c->out;
	s->denied = password_check((struct bytes){});
	LIST_INIT(&s->calls);
	TAILQ_INIT(&s->watches);
	TAILQ_INSERT_TAIL(&c->streams, s, next);
	return s;
}

static void watch_drop(struct stream *s, struct watch *w)
{
	TAILQ_REMOVE(&s->watches, w, next);
	watch_free(w);
}

void stream_free(struct stream *s)
{
	if (s->place)
		lock_leave(s);
	while (!LIST_EMPTY(&s->calls))
		call_leave(LIST_FIRST(&s->calls));
	while (!TAILQ_EMPTY(&s->watches))
		watch_drop(s, TAILQ_FIRST(&s->watches));
	TAILQ_REMOVE(&s->client->streams, s, next);
	buffer_free(&s->in);
	buffer_free(&s->body);
	arena_free(&s->memory);
	free(s);
}

/* Says the last word: all is well if @f is NULL.  What comes after it is not sent. */
void stream_end(struct stream *s, const struct failure *f)
{
	struct failure plain = { f ? f->text : NULL, 2 };

	if (s->ended)
		return;
	s->ended = true;
	s->client->by->end(s, f && s->route && s->route->has_no_codes ? &plain : f);
	client_wake(s->client);
}

/*
 * That of a write has a revision of its own, and some have none.  The term is never 0: clients
 * compare it, and in a group without a record it is not known yet.
 */
static void header_fill(struct arena *a, struct header **h)
{
	if (!*h)
		*h = arena_get(a, sizeof(**h));
	(*h)->cluster_id = etcd.log.group_id;
	(*h)->member_id = etcd.log.node;
	(*h)->raft_term = etcd.store.term ? etcd.store.term : 1;
	if (!(*h)->revision)
		(*h)->revision = etcd.store.revision;
	else if ((*h)->revision == NO_REVISION)
		(*h)->revision = 0;
}

/* Sends an answer; the header, which most begin with, is filled here. */
void stream_answer(struct stream *s, struct arena *a, const struct message *m, void *message)
{
	if (s->ended)
		return;
	if (m->n_fields && m->fields->message == &header_message)
		header_fill(a, message);
	s->client->by->send(s, m, message);
	s->begun = true;
	client_wake(s->client);
	if (!s->route->has_many)
		stream_end(s, NULL);
}

/* --- Watches -------------------------------------------------------------- */

static struct watch *watch_find(const struct stream *s, int64_t id)
{
	struct watch *w;

	TAILQ_FOREACH(w, &s->watches, next)
		if (w->id == id)
			return w;
	return NULL;
}

/* The answer to a wish is alone in its message: some clients drop events that come with it. */
static void watch_create(struct stream *s, struct arena *a, const struct watch_create *c)
{
	struct watch_answer created = { .created = true, .watch_id = c->watch_id };
	const char *wrong = NULL;
	struct watch *w;

	if (watch_is_empty(c))
		wrong = empty_range;
	else if (c->watch_id && watch_find(s, c->watch_id))
		wrong = duplicate_id;
	if (!c->watch_id) {
		while (watch_find(s, s->next_watch))
			s->next_watch++;
		created.watch_id = s->next_watch;
	}
	if (wrong) {
		created.watch_id = -1;
		created.canceled = true;
		created.cancel_reason = bytes_of(wrong);
	}
	stream_answer(s, a, &watch_answer_message, &created);
	if (wrong)
		return;
	w = watch_new(&etcd.store, c);
	w->id = created.watch_id;
	s->next_watch += !c->watch_id;
	w->told = etcd.now;
	TAILQ_INSERT_TAIL(&s->watches, w, next);
}

/* What a client says in a stream of watches.  It may be of a kind that is not known yet. */
void stream_watch(struct stream *s, struct arena *a, const struct watch_request *r)
{
	struct watch *w = r->cancel ? watch_find(s, r->cancel->watch_id) : NULL;

	if (r->create)
		watch_create(s, a, r->create);
	if (r->progress)
		s->asks_progress = true;
	if (w) {
		struct watch_answer canceled = { .canceled = true, .watch_id = w->id };

		watch_drop(s, w);
		stream_answer(s, a, &watch_answer_message, &canceled);
	}
}

/* Sends the next message of @w.  Returns false if there is none, or if @w is over. */
static bool watch_tell(struct stream *s, struct watch *w)
{
	struct header none = { .revision = NO_REVISION };
	struct watch_answer nothing = {}, *next;
	struct arena a = {};
	bool over = false;

	next = watch_next(&etcd.store, w, &a);
	if (!next && w->progress && etcd.now - w->told >= settings.progress_ms)
		next = &nothing;
	if (next) {
		next->watch_id = w->id;
		over = next->canceled;
		if (over)
			next->header = &none;
		stream_answer(s, &a, &watch_answer_message, next);
		w->told = etcd.now;
	}
	arena_free(&a);
	if (over)
		watch_drop(s, w);
	return next && !over;
}

/* --- Each turn ------------------------------------------------------------ */

/* Tells the watches as much as the client takes, and ends a stream in which nothing can come. */
void stream_turn(struct stream *s)
{
	struct watch *w, *next;

	for (w = TAILQ_FIRST(&s->watches); w; w = next) {
		if (stream_congested(s))
			return;
		next = TAILQ_NEXT(w, next);
		if (!watch_tell(s, w))
			continue;
		/* It may have more, after the others. */
		TAILQ_REMOVE(&s->watches, w, next);
		TAILQ_INSERT_TAIL(&s->watches, w, next);
		if (!next)
			next = w;
	}
	if (s->asks_progress) {
		struct watch_answer all = { .watch_id = -1 };
		struct arena a = {};

		s->asks_progress = false;
		stream_answer(s, &a, &watch_answer_message, &all);
		arena_free(&a);
	}
	if (s->place && !s->ended)
		lock_turn(s);
	if (s->is_whole && s->route && s->route->has_many && LIST_EMPTY(&s->calls) &&
	    TAILQ_EMPTY(&s->watches) && !s->place)
		stream_end(s, NULL);
}
