// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * client.c - socket I/O, scheduling and backpressure of client connections.
 *
 * Only clients and streams that were woken are polled, so idle ones add nothing to the cost of a
 * request.  A client is freed only by its own poll, when no caller can hold a pointer to it.
 *
 * Unsent responses are limited per stream, per connection and in total.  At each limit, reads and
 * watches wait before they build a response.  If the total stays at its limit, the connections that
 * hold the memory are closed.
 */
#include <err.h>
#include <errno.h>
#include <linux/sockios.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "net.h"

#define READ_SIZE		65536
#define PIPELINED_MAX		(BODY_MAX + 2 * READ_SIZE)
#define UNARY_MAX		(16 << 20)
#define STREAMING_MAX		(64 << 20)
#define RESERVE_MAX		(2 << 20)
#define OVERFLOW_MAX		(64 << 20)
#define BUFFERED_MAX		(256 << 20)
/*
 * One client counts toward BUFFERED_MAX with at most this many bytes. Otherwise a single huge
 * response would block all other clients while it is being read.
 */
#define CHARGE_MAX		(BUFFERED_MAX / 4)
#define STALLED_MS		2000
#define EXHAUSTED_MS		5000
#define LINGER_MS		5000
#define LOG_BURST		10
#define LOG_INTERVAL_MS		10000

const struct failure too_many_connections = {
	"too many connections: close some, or raise LimitNOFILE of raft-etcd", GRPC_UNAVAILABLE
};

struct service service;
struct net_options net_options;
struct server_counters server_count;

TAILQ_HEAD(client_list, client);
static struct client_list clients = TAILQ_HEAD_INITIALIZER(clients);
static struct client_list run_queue = TAILQ_HEAD_INITIALIZER(run_queue);
static int64_t exhausted_since;		/* when the buffers reached BUFFERED_MAX, or 0 */

/* Schedules the input and output of @c for the next run of clients_poll(). */
void client_wake(struct client *c)
{
	if (!c->scheduled)
		TAILQ_INSERT_TAIL(&run_queue, c, next_scheduled);
	c->scheduled = true;
	c->touched = true;
}

/* Reports why a connection ends.  Rate-limited, because clients reconnect in a loop. */
void client_log(const struct client *c, const char *reason)
{
	static int64_t interval_end;
	static unsigned int lines;

	server_count.aborted++;
	if (now_ms >= interval_end) {
		interval_end = now_ms + LOG_INTERVAL_MS;
		lines = 0;
	}
	if (++lines <= LOG_BURST)
		warnx("closing the connection from %s: %s%s", c->peer, reason,
		      lines == LOG_BURST ? " (suppressing such messages for up to 10 s)" : "");
}

/* Closes the connection without flushing it.  @reason is NULL for an ordinary disconnect. */
void client_abort(struct client *c, const char *reason)
{
	if (reason && !c->dead)
		client_log(c, reason);
	c->dead = true;
	client_wake(c);
}

static void stream_enqueue(struct stream *s, struct stream_list *queue)
{
	if (s->queue == queue)
		return;
	if (s->queue)
		TAILQ_REMOVE(s->queue, s, next_queued);
	s->queue = queue;
	if (queue)
		TAILQ_INSERT_TAIL(queue, s, next_queued);
}

/* Schedules a call of stream_poll() for @s. */
void stream_wake(struct stream *s)
{
	stream_enqueue(s, &s->client->woken);
	client_wake(s->client);
}

/* --- Backpressure --------------------------------------------------------- */

static struct backlog *backlog_of(const struct stream *s)
{
	if (s->route && s->route->has_many)
		return &s->client->backlog[BACKLOG_STREAMING];
	return &s->client->backlog[s->is_bulk ? BACKLOG_BULK : BACKLOG_UNARY];
}

static bool backlog_is_full(const struct client *c, const struct backlog *b)
{
	if (c->by && c->by->is_serial)
		return buffer_len(&c->out) >= OUT_ENOUGH;
	return b->bytes >= (b == &c->backlog[BACKLOG_STREAMING] ? STREAMING_MAX : UNARY_MAX);
}

static struct stream *client_resumable(const struct client *c)
{
	for (const struct backlog *b = c->backlog; b < c->backlog + BACKLOG_KINDS; b++)
		if (!TAILQ_EMPTY(&b->blocked) && !exhausted_since && !backlog_is_full(c, b))
			return TAILQ_FIRST(&b->blocked);
	return NULL;
}

static size_t client_unary_bytes(const struct client *c)
{
	return c->backlog[BACKLOG_UNARY].bytes + c->backlog[BACKLOG_BULK].bytes;
}

/* Recomputes how many bytes @c contributes to the total that is buffered for all clients. */
static void client_charge(struct client *c)
{
	size_t bytes = buffer_len(&c->in) + c->partial + buffer_len(&c->out) +
		       client_unary_bytes(c) + c->backlog[BACKLOG_STREAMING].bytes;

	server_count.buffered -= c->charged;
	c->charged = c->dead ? 0 : bytes < CHARGE_MAX ? bytes : CHARGE_MAX;
	server_count.buffered += c->charged;
	if (server_count.buffered >= BUFFERED_MAX && !exhausted_since)
		exhausted_since = now_ms;
}

/*
 * Whether @s must delay its next response because too much output is unsent. If so, @s is woken
 * when the congestion ends.
 */
bool stream_congested(struct stream *s)
{
	struct backlog *b = backlog_of(s);

	if (buffer_len(&s->body) >= OUT_ENOUGH)
		return true;
	if (!exhausted_since && !backlog_is_full(s->client, b))
		return false;
	stream_enqueue(s, &b->blocked);
	return true;
}

/*
 * Whether @s, although congested, may take a response that would otherwise be lost. The limits are
 * low, so that the reserves of stalled clients block no other call.
 */
bool stream_has_reserve(const struct stream *s)
{
	return backlog_of(s)->bytes < RESERVE_MAX && server_count.buffered < BUFFERED_MAX / 8;
}

/* Accounts for a new response, of which @len bytes went into the stream's @body. */
void stream_backlog_add(struct stream *s, size_t len)
{
	struct backlog *b = backlog_of(s);

	/*
	 * A read begins only without congestion. The backlog may fill while a child process builds
	 * the response, but that is not the client's fault, and there are few such processes.
	 */
	b->overflow = !s->is_bulk && backlog_is_full(s->client, b) ? b->overflow + len : 0;
	b->bytes += len;
	if (b->overflow > OVERFLOW_MAX)
		client_abort(s->client, "it sends requests, but does not read the responses");
	client_charge(s->client);
}

/* Drops @len bytes that have been sent from the stream's @body. */
void stream_backlog_take(struct stream *s, size_t len)
{
	bool was_congested = buffer_len(&s->body) >= OUT_ENOUGH;
	struct backlog *b = backlog_of(s);

	b->bytes -= len;
	b->overflow -= len < b->overflow ? len : b->overflow;
	buffer_take_sent(&s->body, len);
	if (was_congested && buffer_len(&s->body) < OUT_ENOUGH)
		stream_wake(s);
}

static void clients_resume(void)
{
	struct client *c;

	if (!exhausted_since || server_count.buffered >= BUFFERED_MAX)
		return;
	exhausted_since = 0;
	TAILQ_FOREACH(c, &clients, next)
		if (client_resumable(c))
			client_wake(c);
}

/* Under memory pressure, close stalled clients first, and slow ones if that is not enough. */
static void client_shed(struct client *c)
{
	if (!exhausted_since || c->charged < BUFFERED_MAX / 2 / server_count.connections)
		return;
	if (now_ms - c->active_at < STALLED_MS &&
	    (now_ms - exhausted_since < EXHAUSTED_MS || server_count.buffered < BUFFERED_MAX))
		return;
	client_abort(c, "it is too slow, and the buffers of all clients exceed 256 MiB");
	client_charge(c);
}

/* --- I/O ------------------------------------------------------------------ */

/* Turns the result of recv() or send() into a number of bytes. */
static size_t socket_result(struct client *c, ssize_t n)
{
	if (n > 0)
		return n;
	if (!n || errno == ECONNRESET || errno == EPIPE)
		client_abort(c, NULL);
	else if (errno != EAGAIN && errno != EINTR)
		client_abort(c, strerror(errno));
	return 0;
}

static void client_read(struct client *c)
{
	static char data[READ_SIZE];
	size_t n;

	if (c->tls && !c->lingering)
		n = tls_read(c, data, sizeof(data));
	else
		n = socket_result(c, recv(c->socket.fd, data, sizeof(data), 0));
	if (!n || c->closing)
		return;
	c->active_at = now_ms;
	server_count.received += n;
	buffer_add(&c->in, data, n);
	if (buffer_len(&c->in) > PIPELINED_MAX)
		client_abort(c, "more than 3 MiB of pipelined requests");
	if (!c->by)
		c->by = c->detect(buffer_bytes(&c->in));
}

static void client_write(struct client *c)
{
	struct bytes out = buffer_bytes(&c->out);
	size_t n;

	if (c->tls)
		n = tls_write(c, out);
	else
		n = socket_result(c, send(c->socket.fd, out.data, out.len, MSG_NOSIGNAL));
	if (!n)
		return;
	c->active_at = now_ms;
	server_count.sent += n;
	buffer_take_sent(&c->out, n);
	/* A pipelined HTTP/1.1 request may have been waiting for room in the output buffer. */
	if (c->by->is_serial && buffer_len(&c->in))
		client_wake(c);
}

/*
 * Shuts down only the sending side, and gives the client time to close. Closing a socket with
 * unread input would reset the connection before the client has read the response.
 */
static void client_linger(struct client *c)
{
	if (c->tls)
		tls_shutdown(c);
	shutdown(c->socket.fd, SHUT_WR);
	buffer_free(&c->in);
	c->lingering = true;
	c->deadline = now_ms + LINGER_MS;
}

static void client_flush(struct client *c)
{
	bool more = c->by && c->by->flush(c);
	/*
	 * Keep reading while unary responses are queued, even if too many requests are pending. The
	 * responses cannot be sent until the client's HTTP/2 window updates have been read.
	 */
	bool reads = c->waiting < WAITING_MAX || client_unary_bytes(c);

	if (buffer_len(&c->out))
		client_write(c);
	more = more || buffer_len(&c->out) || (c->tls && tls_wants_write(c));
	if (!more && c->closing)
		client_linger(c);
	event_watch(&c->socket, EPOLLHUP | (reads ? EPOLLIN : 0) | (more ? EPOLLOUT : 0));
}

static void client_ready(struct event_source *socket, unsigned int events)
{
	struct client *c = (struct client *)socket;

	/* A TLS handshake also continues when the socket becomes writable. */
	if (events & ~EPOLLOUT || (c->tls && !buffer_len(&c->out)))
		client_read(c);
	client_wake(c);
}

/* --- Lifetime and scheduling ---------------------------------------------- */

struct client *client_new(int fd)
{
	struct client *c = memory_need(sizeof(*c));

	c->socket = (struct event_source){ .fd = fd, .ready = client_ready };
	TAILQ_INIT(&c->streams);
	TAILQ_INIT(&c->woken);
	TAILQ_INIT(&c->send_queue);
	for (int kind = 0; kind < BACKLOG_KINDS; kind++)
		TAILQ_INIT(&c->backlog[kind].blocked);
	TAILQ_INSERT_TAIL(&clients, c, next);
	event_watch(&c->socket, EPOLLHUP | EPOLLIN);
	server_count.connections++;
	return c;
}

/* Frees a stream that its protocol no longer refers to. */
void stream_close(struct stream *s)
{
	service.ended(s, GRPC_CANCELED);
	backlog_of(s)->bytes -= buffer_len(&s->body);
	s->client->partial -= buffer_len(&s->in);
	stream_enqueue(s, NULL);
	/* Mark the stream as woken, so that ending its calls cannot queue it again. */
	s->queue = &s->client->woken;
	stream_free(s);
}

static void client_free(struct client *c)
{
	while (!TAILQ_EMPTY(&c->streams))
		stream_close(TAILQ_FIRST(&c->streams));
	if (c->session)
		c->by->free(c);
	tls_free(c);
	buffer_free(&c->in);
	buffer_free(&c->out);
	event_close(&c->socket);
	TAILQ_REMOVE(&clients, c, next);
	server_count.connections--;
	free(c);
}

/*
 * Runs the woken streams of @c. A stream that wakes itself again has to wait until the other
 * clients have been served.
 */
static void client_run_streams(struct client *c)
{
	struct stream_list batch = TAILQ_HEAD_INITIALIZER(batch);
	struct stream *s;

	while ((s = TAILQ_FIRST(&c->woken)))
		stream_enqueue(s, &batch);
	while ((s = client_resumable(c) ?: TAILQ_FIRST(&batch))) {
		stream_enqueue(s, NULL);
		stream_poll(s);
	}
}

static void client_poll(struct client *c)
{
	if (c->by && !c->dead && !c->closing)
		c->by->receive(c);
	if (!c->dead)
		client_run_streams(c);
	c->touched = false;
	if (!c->dead && !c->lingering)
		client_flush(c);
	client_charge(c);
	if (c->dead) {
		client_free(c);
		return;
	}
	c->scheduled = false;
	if (c->touched || !TAILQ_EMPTY(&c->woken) || client_resumable(c))
		client_wake(c);
}

/* Polls each woken client once.  Returns whether another iteration is due at once. */
bool clients_poll(void)
{
	struct client_list batch = TAILQ_HEAD_INITIALIZER(batch);
	struct client *c;

	TAILQ_CONCAT(&batch, &run_queue, next_scheduled);
	while ((c = TAILQ_FIRST(&batch))) {
		TAILQ_REMOVE(&batch, c, next_scheduled);
		client_poll(c);
	}
	clients_resume();
	return !TAILQ_EMPTY(&run_queue);
}

/*
 * Runs once a second to enforce timeouts and to let each stream check its timers. Streams should
 * survive a normal election. So the error "no leader" ends a stream only if @leaderless is set,
 * which means that there has been no leader for several election timeouts.
 */
void clients_tick(bool leaderless)
{
	struct client *c;
	struct stream *s;

	TAILQ_FOREACH(c, &clients, next) {
		bool is_logged = c->closing || c->over_limit;

		if (c->deadline && c->deadline <= now_ms)
			client_abort(c, is_logged ? NULL : "TLS: handshake timeout");
		client_shed(c);
		TAILQ_FOREACH(s, &c->streams, next) {
			const struct failure *f = service.dismiss(s);

			if (f && (f != &no_leader || leaderless))
				stream_end(s, f);
			if (!s->queue)
				stream_wake(s);
		}
	}
}

/*
 * Closes the connections above the connection limit, which were accepted only to be sent an error.
 * This frees their descriptors for new connections.
 */
void clients_evict_over_limit(void)
{
	struct client *c;

	TAILQ_FOREACH(c, &clients, next)
		if (c->over_limit)
			client_abort(c, NULL);
}

/* --- Shutdown ------------------------------------------------------------- */

void clients_drain(void)
{
	struct client *c;

	TAILQ_FOREACH(c, &clients, next) {
		if (c->session)
			c->by->drain(c);
		else
			c->closing = true;
		client_wake(c);
	}
}

/*
 * Whether the shutdown must still wait for @c. It does not wait for watches, keep-alives or lock
 * waiters, because clients resume those on another node.
 */
static bool client_is_busy(const struct client *c)
{
	const struct stream *s;
	int unsent = 0;

	TAILQ_FOREACH(s, &c->streams, next)
		if (s->route && !s->route->has_many && !(s->ops && s->ops->resumes_elsewhere))
			return true;
	if (now_ms - c->active_at >= STALLED_MS)
		return false;
	return c->partial || buffer_len(&c->out) ||
	       (!ioctl(c->socket.fd, SIOCOUTQNSD, &unsent) && unsent);
}

/* Whether all requests in flight have been answered. */
bool clients_drained(void)
{
	const struct client *c;

	TAILQ_FOREACH(c, &clients, next)
		if (client_is_busy(c))
			return false;
	return true;
}
