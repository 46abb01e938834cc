/* SPDX-License-Identifier: GPL-2.0 */
/*
 * client.h - client connections and their streams.
 *
 * A stream is one RPC: a request and its response, or a sequence of both.  An HTTP/1.1 connection
 * has one stream at a time, a gRPC connection has many.
 *
 *   client.c  socket I/O, scheduling and backpressure
 *   http.c    HTTP/1.1 with JSON
 *   grpc.c    HTTP/2 with protobuf
 *   stream.c  the part of a stream that is independent of the protocol
 */
#ifndef _RAFT_ETCD_CLIENT_H
#define _RAFT_ETCD_CLIENT_H

#include <sys/queue.h>

#include "event.h"
#include "store.h"

#define MESSAGE_MAX	(2 << 20)	/* of a gRPC request, as in etcd */
#define BODY_MAX	(3 << 20)	/* of an HTTP request: MESSAGE_MAX in base64 */
#define STREAMS_MAX	10000		/* concurrent requests on a connection */
#define WAITING_MAX	(16 << 20)	/* of a client's pending requests; then reading pauses */
#define OUT_ENOUGH	65536		/* unsent bytes at which a stream is congested */
#define PEER_NAME_MAX	64

struct call;
struct client;
struct place;
struct stream;
struct watch_stream;

LIST_HEAD(stream_calls, call);
TAILQ_HEAD(stream_list, stream);

/**
 * struct protocol - HTTP/1.1 or gRPC
 * @receive: consumes the client's input, and serves the complete requests
 * @flush: moves pending output to the client's @out.  Returns whether more is pending
 * @read: decodes a request.  Returns NULL, or an error message
 * @send: encodes a response
 * @end: ends a stream, successfully if @f is NULL
 * @drain: accepts no further requests, and closes the connection after the current ones
 * @free: releases the client's @session
 */
struct protocol {
	void (*receive)(struct client *c);
	bool (*flush)(struct client *c);
	const char *(*read)(struct arena *a, const struct message *m, struct bytes data,
			    void **out);
	void (*send)(struct stream *s, const struct message *m, const void *from);
	void (*end)(struct stream *s, const struct failure *f);
	void (*drain)(struct client *c);
	void (*free)(struct client *c);
};

/**
 * struct backlog - responses that wait for HTTP/2 flow control
 * @bytes: in the @body of all streams
 * @overflow: bytes added in spite of congestion, because a write's response cannot wait
 * @blocked: streams to resume when the congestion ends
 */
struct backlog {
	size_t bytes, overflow;
	struct stream_list blocked;
};

/**
 * struct client - a connection
 * @peer: its remote address, for the log
 * @tls: NULL for plaintext
 * @by: NULL until the first bytes identify the protocol
 * @session: the protocol's state
 * @woken: streams that need a call of stream_turn()
 * @backlog: of unary and of streaming calls, so that unread watches do not block reads
 * @waiting: bytes of requests that wait for the log
 * @partial: bytes of incomplete requests
 * @charged: its share of the limit on all buffers
 * @active_at: when it last sent or accepted a byte
 * @deadline: when it is closed in any case, or 0
 * @metrics_only: it came through --listen-metrics-urls
 * @over_limit: there are too many connections, so its calls are refused
 * @closing: it is closed when @out is empty
 * @lingering: everything is sent, and input is discarded until the client closes
 * @dead: it is freed in its next turn
 * @scheduled: it is in the run queue, or has its turn
 * @touched: it was woken since its input was last processed
 */
struct client {
	struct event_source socket;

	TAILQ_ENTRY(client) next, next_scheduled;
	char peer[PEER_NAME_MAX];
	struct ssl_st *tls;
	const struct protocol *by;
	void *session;
	struct buffer in, out;
	struct stream_list streams, woken;
	struct backlog backlog[2];
	size_t waiting, partial, charged;
	int64_t active_at, deadline;
	bool metrics_only, over_limit, closing, lingering, dead, scheduled, touched;
};

/**
 * struct stream - an RPC
 * @queue: the client's @woken, a list of blocked streams, or NULL
 * @route: the method; NULL if it is unknown
 * @denied: why its token is refused, or NULL
 * @calls: requests that wait for the log
 * @watching: its watches, or NULL
 * @place: its position in the queue of a lock, or NULL
 * @download: the backup that it sends, or NULL
 * @release: optional; is called before the stream is freed
 * @out: its unsent responses
 * @until: the client's deadline, or 0
 * @method: its metrics, until it has ended
 * @begun: a response was sent
 * @is_whole: the client has sent its last request
 * @ended: the server has sent its status
 * @needs_leader: it ends if the group stays without a leader
 * @memory: is freed with the stream
 * @id: this field and the following ones belong to grpc.c
 */
struct stream {
	TAILQ_ENTRY(stream) next, next_queued;
	struct stream_list *queue;
	struct client *client;
	const struct route *route;
	const struct failure *denied;
	struct stream_calls calls;
	struct watch_stream *watching;
	struct place *place;
	struct download *download;
	void (*release)(struct stream *s);
	struct buffer *out;
	int64_t until;
	struct method *method;
	uint64_t started_ns;
	bool begun, is_whole, ended, needs_leader;
	struct arena memory;

	int32_t id;
	struct buffer in, body;
	struct failure refusal;
	const char *encoding;
	bool is_grpc, has_request;
};

extern const struct protocol by_http, by_grpc;

/* client.c */
struct client *client_new(int fd);
void client_wake(struct client *c);
void client_log(const struct client *c, const char *reason);
void client_abort(struct client *c, const char *reason);
void stream_wake(struct stream *s);
bool stream_congested(struct stream *s);
void stream_backlog_add(struct stream *s, size_t len);
void stream_backlog_take(struct stream *s, size_t len);
void stream_close(struct stream *s);
bool clients_turn(void);
void clients_tick(void);
void clients_evict_over_limit(void);
void clients_drain(void);
bool clients_drained(void);

/* stream.c */
struct stream *stream_new(struct client *c);
void stream_free(struct stream *s);
void stream_answer(struct stream *s, struct arena *a, const struct message *m, void *message);
void stream_end(struct stream *s, const struct failure *f);
void stream_turn(struct stream *s);
void stream_watch(struct stream *s, struct arena *a, const struct watch_request *r);

#endif /* _RAFT_ETCD_CLIENT_H */
