// SPDX-License-Identifier: GPL-2.0
/*
 * client.c - the connections of clients: their bytes, and their turn.
 *
 * Runs in the thread of the daemon.  Must never wait for a client, and never free one while
 * another part may still speak of it: that is done at the end of a turn.
 */
#include <err.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "daemon.h"

#define READ_SIZE	65536
#define IN_MAX		(MESSAGE_MAX + 2 * READ_SIZE)
/* Limit on a client's pending requests, in bytes.  Above it, stop reading from the client. */
#define WAITING_MAX	16777216
#define LOOK_MS		1000		/* between looks at clients to whom nothing happens */

/* With these bytes each connection of HTTP/2 begins. */
static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

static TAILQ_HEAD(, client) clients = TAILQ_HEAD_INITIALIZER(clients);
static int listener = -1, epoll_fd;

/* Schedules the input and output of @c for the next turn. */
void client_wake(struct client *c)
{
	c->touched = true;
}

/* Schedules a call of stream_turn() for @s. */
void stream_wake(struct stream *s)
{
	client_wake(s->client);
}

/* Whether the next response must wait for the client to read.  If so, @s is woken afterwards. */
bool stream_congested(struct stream *s)
{
	if (buffer_len(s->out) < OUT_ENOUGH)
		return false;
	s->client->held = true;
	return true;
}

static void client_free(struct client *c)
{
	if (c->by)
		c->by->free(c);
	while (!TAILQ_EMPTY(&c->streams))
		stream_free(TAILQ_FIRST(&c->streams));
	buffer_free(&c->in);
	buffer_free(&c->out);
	/* A process that takes a snapshot has it, too: closing alone does not end its events. */
	if (epoll_ctl(epoll_fd, EPOLL_CTL_DEL, c->fd, NULL))
		err(1, "epoll");
	close(c->fd);
	TAILQ_REMOVE(&clients, c, next);
	free(c);
}

static void clients_accept(void)
{
	struct epoll_event e = { .events = EPOLLIN };
	struct client *c;
	int fd, one = 1;

	while ((fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0) {
		/* Answers are small.  A machine that is gone says no goodbye. */
		if (setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)) ||
		    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof(one)))
			warn("options of a connection");
		c = memory_need(sizeof(*c));
		c->fd = fd;
		c->events = e.events;
		TAILQ_INIT(&c->streams);
		TAILQ_INSERT_TAIL(&clients, c, next);
		e.data.ptr = c;
		if (epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd, &e))
			err(1, "epoll");
	}
	if (errno != EAGAIN && errno != ECONNABORTED && errno != EINTR)
		warn("accept");
}

/* The first bytes tell. */
static const struct protocol *protocol_find(const struct buffer *in)
{
	size_t len = buffer_len(in), whole = sizeof(preface) - 1;

	if (!len)
		return NULL;
	if (memcmp(in->data + in->start, preface, len < whole ? len : whole))
		return &by_http;
	return len < whole ? NULL : &by_grpc;
}

static void client_receive(struct client *c)
{
	ssize_t n = recv(c->fd, buffer_room(&c->in, READ_SIZE), READ_SIZE, 0);

	if (n > 0)
		c->in.end += n;
	else if (!n || (errno != EAGAIN && errno != EINTR))
		c->is_gone = true;
	/* Nobody needs to send that much ahead of an answer. */
	if (buffer_len(&c->in) > IN_MAX)
		c->is_gone = true;
	if (!c->by)
		c->by = protocol_find(&c->in);
}

static void client_send(struct client *c)
{
	struct epoll_event e = { .data.ptr = c };
	bool more = c->by && c->by->flush(c);
	ssize_t n = 0;

	if (buffer_len(&c->out))
		n = send(c->fd, c->out.data + c->out.start, buffer_len(&c->out), MSG_NOSIGNAL);
	if (n > 0) {
		buffer_take(&c->out, n);
		c->touched = c->held;
	} else if (n < 0 && errno != EAGAIN && errno != EINTR) {
		c->is_gone = true;
	}
	more = more || buffer_len(&c->out);
	if (!more && c->closes && (c->session || TAILQ_EMPTY(&c->streams)))
		c->is_gone = true;
	e.events = (c->waiting < WAITING_MAX ? EPOLLIN : 0) | (more ? EPOLLOUT : 0);
	if (e.events == c->events || c->is_gone)
		return;
	c->events = e.events;
	if (epoll_ctl(epoll_fd, EPOLL_CTL_MOD, c->fd, &e))
		err(1, "epoll");
}

/* What epoll says of @data, which clients_listen() or a client gave it. */
void clients_event(void *data, unsigned int events)
{
	struct client *c = data;

	if (data == &listener) {
		clients_accept();
		return;
	}
	if (events & (EPOLLIN | EPOLLHUP | EPOLLERR))
		client_receive(c);
	c->touched = true;
}

/* Returns whether there is more to do at once. */
static bool client_turn(struct client *c)
{
	struct stream *s, *next;

	c->held = false;
	/* An answer makes room for the next request. */
	while (c->touched && !c->is_gone) {
		c->touched = false;
		if (c->by)
			c->by->receive(c);
		for (s = TAILQ_FIRST(&c->streams); s; s = next) {
			next = TAILQ_NEXT(s, next);
			stream_turn(s);
		}
	}
	if (!c->is_gone)
		client_send(c);
	if (!c->is_gone)
		return c->touched;
	client_free(c);
	return false;
}

/* Ends what wants a leader, when there has been none for three election time-outs. */
static void leader_look(void)
{
	static int64_t led;
	struct client *c;
	struct stream *s;

	if (etcd.log.leader)
		led = etcd.now;
	if (etcd.now - led <= 3 * (int64_t)etcd.log.election_timeout_ms)
		return;
	TAILQ_FOREACH(c, &clients, next)
		TAILQ_FOREACH(s, &c->streams, next)
			if (s->needs_leader)
				stream_end(s, &no_leader);
}

/*
 * Each client that something happened to; all if the store has changed, for their watches.
 * Returns whether one can go on at once.
 */
bool clients_turn(void)
{
	static int64_t seen, looked;
	bool all = etcd.store.revision != seen || etcd.now - looked >= LOOK_MS;
	struct client *c, *next;
	bool more = false;

	if (etcd.now - looked >= LOOK_MS) {
		looked = etcd.now;
		leader_look();
	}
	seen = etcd.store.revision;
	for (c = TAILQ_FIRST(&clients); c; c = next) {
		next = TAILQ_NEXT(c, next);
		c->touched = c->touched || all;
		if (c->touched)
			more = client_turn(c) || more;
	}
	return more;
}

/* Takes clients at @address, "127.0.0.1:2379" or "[::]:2379", from now on. */
void clients_listen(const char *address, int epoll)
{
	const struct addrinfo hints = {
		.ai_flags = AI_PASSIVE | AI_NUMERICHOST | AI_NUMERICSERV,
		.ai_socktype = SOCK_STREAM,
	};
	struct epoll_event e = { .events = EPOLLIN, .data.ptr = &listener };
	const char *port = strrchr(address, ':');
	struct addrinfo *a;
	char host[64] = "";
	int one = 1;

	if (port && port - address < (int)sizeof(host))
		memcpy(host, address, port - address);
	if (*host == '[' && host[strlen(host) - 1] == ']') {
		host[strlen(host) - 1] = '\0';
		memmove(host, host + 1, strlen(host));
	}
	if (!*host || getaddrinfo(host, port + 1, &hints, &a))
		errx(2, "--listen %s: an address and a port are expected, as 127.0.0.1:2379",
		     address);
	epoll_fd = epoll;
	listener = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (listener < 0 || setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) ||
	    bind(listener, a->ai_addr, a->ai_addrlen) || listen(listener, 1024) ||
	    epoll_ctl(epoll, EPOLL_CTL_ADD, listener, &e))
		err(1, "listen at %s", address);
	freeaddrinfo(a);
}
