/* SPDX-License-Identifier: GPL-2.0 */
/*
 * client.h - the connections of clients, and the streams on them.
 *
 * A stream is a request with its answer, or a row of requests with their answers.  By HTTP/1.1 a
 * connection has one at a time, by gRPC many.
 *
 *   client.c  connections: their bytes, and their turn
 *   http.c    HTTP/1.1 with JSON
 *   grpc.c    HTTP/2 with protobuf
 *   stream.c  what is the same for both
 */
#ifndef _RAFT_ETCD_CLIENT_H
#define _RAFT_ETCD_CLIENT_H

#include "watch.h"

#define MESSAGE_MAX	2097152		/* of a client, as in etcd; 1 MiB in base64 fits, too */
#define OUT_ENOUGH	65536		/* a watch gets no more before this has left */

struct call;
struct client;
struct place;
struct stream;
struct watch_stream;

LIST_HEAD(stream_calls, call);
TAILQ_HEAD(stream_list, stream);
TAILQ_HEAD(watch_list, watch);

/**
 * struct protocol - how a client speaks
 * @receive: takes from @in of struct client what is whole, and serves it
 * @flush: adds to @out what there is to send.  Returns whether there is more
 * @read: fills a new message.  Returns NULL, or what is wrong with it
 * @send: an answer of a stream
 * @end: the last of a stream: all is well, or why it is not
 * @free: what belongs to the protocol
 */
struct protocol {
	void (*receive)(struct client *c);
	bool (*flush)(struct client *c);
	const char *(*read)(struct arena *a, const struct message *m, struct bytes data,
			    void **out);
	void (*send)(struct stream *s, const struct message *m, const void *from);
	void (*end)(struct stream *s, const struct failure *f);
	void (*free)(struct client *c);
};

/**
 * struct client - a connection
 * @by: NULL until its first bytes have told
 * @session: of HTTP/2
 * @waiting: bytes of its requests that wait for the log
 * @parts: bytes of its requests that are not whole yet, of HTTP/2
 * @events: what epoll looks for
 * @closes: after what is in @out
 * @is_gone: to be freed at the end of the turn
 * @continues: was told to send the body of its request
 * @touched: something happened to it
 * @held: something waits until answers have left
 */
struct client {
	TAILQ_ENTRY(client) next;
	int fd;
	const struct protocol *by;
	void *session;
	struct buffer in, out;
	struct stream_list streams;
	size_t waiting, parts;
	unsigned int events;
	bool closes, is_gone, continues, touched, held;
};

/**
 * struct stream - a request of a client, and where its answers go
 * @route: what it asks for; NULL while that is not known
 * @denied: why its token is refused, or NULL
 * @calls: those that wait for the log
 * @watches: what it follows
 * @watching: its watches, or NULL
 * @place: what it waits for in the row for a lock
 * @next_watch: id of the next one that has none
 * @out: where its answers wait for the client
 * @until: when the client gives up, or 0
 * @begun: an answer has left
 * @is_whole: the client has said all
 * @ended: so has the server
 * @needs_leader: it ends when there is none for long
 * @asks_progress: it wants to hear when all watches have told everything
 * @memory: what lives as long as it does
 * @id: the remaining ones are of gRPC; see grpc.c
 */
struct stream {
	TAILQ_ENTRY(stream) next;
	struct client *client;
	const struct route *route;
	const struct failure *denied;
	struct stream_calls calls;
	struct watch_list watches;
	struct watch_stream *watching;
	struct place *place;
	int64_t next_watch;
	struct buffer *out;
	int64_t until;
	bool begun, is_whole, ended, needs_leader, asks_progress;
	struct arena memory;

	int32_t id;
	struct buffer in, body;
	struct failure refusal;
	const char *encoding;
	bool is_grpc;
};

extern const struct protocol by_http, by_grpc;

/* client.c */
void clients_listen(const char *address, int epoll);
void clients_event(void *data, unsigned int events);
bool clients_turn(void);
void client_wake(struct client *c);
void stream_wake(struct stream *s);
bool stream_congested(struct stream *s);

/* stream.c */
struct stream *stream_new(struct client *c);
void stream_free(struct stream *s);
void stream_answer(struct stream *s, struct arena *a, const struct message *m, void *message);
void stream_end(struct stream *s, const struct failure *f);
void stream_turn(struct stream *s);
void stream_watch(struct stream *s, struct arena *a, const struct watch_request *r);

#endif /* _RAFT_ETCD_CLIENT_H */
