// SPDX-License-Identifier: GPL-2.0
/*
 * stream.c - the part of a stream that is independent of the protocol.
 *
 * Ending a stream does not free it.  Its protocol does that when the client has the last response.
 */
#include <stdlib.h>

#include "daemon.h"

struct stream *stream_new(struct client *c)
{
	struct stream *s = memory_need(sizeof(*s));

	s->client = c;
	s->out = &c->out;
	s->denied = password_check((struct bytes){});
	LIST_INIT(&s->calls);
	TAILQ_INSERT_TAIL(&c->streams, s, next);
	return s;
}

void stream_free(struct stream *s)
{
	if (s->place)
		lock_leave(s);
	while (!LIST_EMPTY(&s->calls))
		call_leave(LIST_FIRST(&s->calls));
	if (s->watching)
		watch_stream_free(s->watching);
	TAILQ_REMOVE(&s->client->streams, s, next);
	buffer_free(&s->in);
	buffer_free(&s->body);
	arena_free(&s->memory);
	free(s);
}

/* Sends the status, which is success if @f is NULL.  Later responses are dropped. */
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
 * A header keeps a revision that is already set.  The term is never 0, because clients compare it,
 * although it is unknown until the first record is applied.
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

/* Encodes a response with a header, to be sent later as an encoded_message. */
void stream_encode(const struct stream *s, struct arena *a, const struct message *m, void *message,
		   struct buffer *out)
{
	header_fill(a, message);
	if (s->client->by == &by_grpc)
		proto_write(out, m, message);
	else
		json_write(out, m, message);
}

/* Completes the header and sends a response.  @a is needed only if the header is NULL. */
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

/* Continues the work of a woken stream, and ends it if no more responses can come. */
void stream_turn(struct stream *s)
{
	bool has_watches = s->watching && watch_stream_turn(s->watching);

	query_resume(s);
	if (s->place && !s->ended)
		lock_turn(s);
	if (s->is_whole && s->route && s->route->has_many && LIST_EMPTY(&s->calls) &&
	    !has_watches && !s->place)
		stream_end(s, NULL);
}
