// SPDX-License-Identifier: GPL-2.0
/*
 * http.c - HTTP/1.1 with JSON: requests, one after the other, and their answers.
 *
 * Runs in the thread of the daemon.  Must never trust what it reads.
 *
 * Without a password any client may write, as with etcd.  But a web page must not: so a request
 * of a browser is refused, and one for a host name that is not this machine's.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "daemon.h"

#define HEAD_MAX	65536

struct request {
	struct bytes method, path, host, token;
	size_t body;
	bool has_length, expects, closes, is_browser;
};

/* --- Answers -------------------------------------------------------------- */

/* As etcd's gateway makes them of gRPC's codes. */
static int status_of(int code)
{
	static const short status[] = {
		[2] = 500, [3] = 400, [5] = 404, [8] = 429, [9] = 412, [11] = 400, [12] = 501,
		[14] = 503, [16] = 401,
	};

	return status[code];
}

static const char *reason(int status)
{
	switch (status) {
	case 200:
		return "OK";
	case 401:
		return "Unauthorized";
	case 404:
		return "Not Found";
	case 503:
		return "Service Unavailable";
	default:
		return status < 500 ? "Bad Request" : "Error";
	}
}

/* A whole answer. */
static void http_answer(struct client *c, int status, const struct buffer *body)
{
	bool is_json = buffer_len(body) && body->data[body->start] == '{';

	buffer_print(&c->out, "HTTP/1.1 %d %s\r\nContent-Type: %s\r\nContent-Length: %zu\r\n%s\r\n",
		     status, reason(status), is_json ? "application/json" : "text/plain",
		     buffer_len(body), c->closes ? "Connection: close\r\n" : "");
	buffer_add(&c->out, body->data + body->start, buffer_len(body));
	c->touched = true;
}

static void http_say(struct client *c, int status, const char *text)
{
	struct buffer b = {};

	buffer_print(&b, "%s", text);
	http_answer(c, status, &b);
	buffer_free(&b);
}

static void http_fail(struct client *c, int status, const char *text, int code)
{
	struct buffer b = {};

	buffer_print(&b, "{\"error\":");
	json_text(&b, bytes_of(text));
	buffer_print(&b, ",\"message\":");
	json_text(&b, bytes_of(text));
	buffer_print(&b, ",\"code\":%d}", code);
	http_answer(c, status, &b);
	buffer_free(&b);
}

/* The connection ends after this answer: what follows cannot be understood. */
static void http_refuse(struct client *c, int status, const char *text)
{
	c->closes = true;
	http_fail(c, status, text, 3);
}

/* A part of an answer whose end is not known yet, as one chunk: some clients parse each. */
static void http_part(struct stream *s, struct bytes part)
{
	struct buffer *out = &s->client->out;

	if (!s->begun)
		buffer_print(out, "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"
				  "Transfer-Encoding: chunked\r\n\r\n");
	s->begun = true;
	buffer_print(out, "%zx\r\n", part.len);
	buffer_add(out, part.data, part.len);
	buffer_add(out, "\r\n", 2);
}

static void http_send(struct stream *s, const struct message *m, const void *from)
{
	struct buffer b = {};

	if (s->route->has_many) {
		buffer_print(&b, "{\"result\":");
		json_write(&b, m, from);
		buffer_print(&b, "}\n");
		http_part(s, (struct bytes){ b.data, b.end });
	} else {
		json_write(&b, m, from);
		http_answer(s->client, 200, &b);
	}
	buffer_free(&b);
}

static void http_end(struct stream *s, const struct failure *f)
{
	struct buffer b = {};

	if (f && !s->begun) {
		http_fail(s->client, status_of(f->code), f->text, f->code);
		return;
	}
	if (!s->route->has_many)
		return;
	if (f) {
		buffer_print(&b, "{\"error\":{\"grpc_code\":%d,\"http_code\":%d,\"message\":",
			     f->code, status_of(f->code));
		json_text(&b, bytes_of(f->text));
		buffer_print(&b, ",\"http_status\":\"%s\"}}\n", reason(status_of(f->code)));
		http_part(s, (struct bytes){ b.data, b.end });
	}
	http_part(s, (struct bytes){});
	buffer_free(&b);
}

/* --- Requests ------------------------------------------------------------- */

static bool text_is(struct bytes s, const char *text)
{
	return s.len == strlen(text) && !strncasecmp(s.data, text, s.len);
}

static bool length_read(struct bytes value, struct request *r)
{
	size_t i;

	if (!value.len || value.len > 9 || r->has_length)
		return false;
	for (i = 0; i < value.len; i++) {
		if (!isdigit((unsigned char)value.data[i]))
			return false;
		r->body = r->body * 10 + value.data[i] - '0';
	}
	r->has_length = true;
	return true;
}

/* Returns NULL, or what is wrong with the head of a request. */
static const char *head_read(struct bytes head, struct request *r)
{
	struct bytes line, name, version;

	if (!bytes_take(&head, "\r\n", &line) || !bytes_take(&line, " ", &r->method) ||
	    !bytes_take(&line, " ", &r->path))
		return "this is not HTTP/1.1";
	version = line;
	if (!text_is(version, "HTTP/1.1") && !text_is(version, "HTTP/1.0"))
		return "only HTTP/1.1 and HTTP/2 are spoken here";
	r->closes = text_is(version, "HTTP/1.0");
	while (bytes_take(&head, "\r\n", &line) && line.len) {
		if (!bytes_take(&line, ":", &name))
			return "a header has no colon";
		while (line.len && isspace((unsigned char)*line.data)) {
			line.data++;
			line.len--;
		}
		while (line.len && isspace((unsigned char)line.data[line.len - 1]))
			line.len--;
		if (text_is(name, "Host"))
			r->host = line;
		else if (text_is(name, "Authorization"))
			r->token = line;
		else if (text_is(name, "Origin"))
			r->is_browser = true;
		else if (text_is(name, "Expect"))
			r->expects = true;
		else if (text_is(name, "Connection") && text_is(line, "close"))
			r->closes = true;
		else if (text_is(name, "Transfer-Encoding"))
			return "Transfer-Encoding is not understood: send Content-Length";
		else if (text_is(name, "Content-Length") && !length_read(line, r))
			return "Content-Length is wrong";
	}
	return NULL;
}

/* An address, localhost, or a name that this daemon goes by. */
static bool host_is_own(struct bytes host)
{
	char name[256], *port;
	struct in6_addr a;
	size_t i;

	if (!host.len)
		return true;
	if (host.len >= sizeof(name))
		return false;
	memcpy(name, host.data, host.len);
	name[host.len] = '\0';
	if (*name == '[')
		return true;		/* IPv6 */
	port = strchr(name, ':');
	if (port)
		*port = '\0';
	if (!strcasecmp(name, "localhost") || inet_pton(AF_INET, name, &a) == 1)
		return true;
	for (i = 0; i < etcd.self.client_urls.n; i++) {
		struct bytes url = *(struct bytes *)etcd.self.client_urls.at[i];
		const char *at = memmem(url.data, url.len, "://", 3);
		size_t len = strlen(name);

		if (at && !strncasecmp(at + 3, name, len) && strchr(":/", at[3 + len]))
			return true;
	}
	return false;
}

static bool is(struct bytes text, const char *other)
{
	return !bytes_compare(text, bytes_of(other));
}

static void get_serve(struct client *c, struct bytes path)
{
	if (is(path, "/version"))
		http_say(c, 200, "{\"etcdserver\":\"" VERSION_SAID "\",\"etcdcluster\":\""
				 VERSION_SAID "\"}");
	else if (!is(path, "/health"))
		http_say(c, 404, "404 page not found\n");
	else if (etcd.log.leader)
		http_say(c, 200, "{\"health\":\"true\"}");
	else
		http_say(c, 503, "{\"health\":\"false\"}");
}

/* A whole request.  It is answered now or later, once. */
static void request_serve(struct client *c, const struct request *r, struct bytes body)
{
	struct bytes path = r->path;
	const struct route *route;
	const char *elsewhere;
	struct stream *s;

	/* The others are names that older clients use. */
	if (!bytes_start(&path, "/v3/") && !bytes_start(&path, "/v3beta/") &&
	    !bytes_start(&path, "/v3alpha/")) {
		get_serve(c, path);
		return;
	}
	route = route_find(path, false);
	elsewhere = route_elsewhere(path, false);
	if (route && is(r->method, "POST")) {
		s = stream_new(c);
		s->route = route;
		s->denied = password_check(r->token);
		s->is_whole = true;
		api_serve(s, body);
	} else if (route) {
		http_say(c, 405, "Method Not Allowed\n");
	} else if (elsewhere) {
		http_fail(c, 501, elsewhere, 12);
	} else {
		http_say(c, 404, "Not Found\n");
	}
}

/* Serves the next request if all of it is there. */
static bool request_take(struct client *c)
{
	struct bytes in = buffer_bytes(&c->in);
	struct request r = {};
	struct bytes head;
	const char *wrong;
	size_t len;

	if (!TAILQ_EMPTY(&c->streams) || c->closes || !in.len)
		return false;
	if (buffer_len(&c->out) >= OUT_ENOUGH) {
		c->held = true;
		return false;
	}
	if (!bytes_take(&in, "\r\n\r\n", &head)) {
		if (in.len > HEAD_MAX)
			http_refuse(c, 431, "the head of the request is too long");
		return false;
	}
	len = head.len + 4;
	wrong = head_read((struct bytes){ head.data, len }, &r);
	if (wrong) {
		http_refuse(c, 400, wrong);
		return false;
	}
	if (r.is_browser || !host_is_own(r.host)) {
		http_refuse(c, 403, r.is_browser ?
			    "no web page may use this: the request has an Origin" :
			    "the request is for another host: name it in --advertise");
		return false;
	}
	if (r.body > MESSAGE_MAX) {
		http_refuse(c, 400, too_large.text);
		return false;
	}
	if (in.len < r.body) {
		if (r.expects && !c->continues)
			buffer_print(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
		c->continues = true;
		return false;
	}
	c->continues = false;
	c->closes = r.closes;
	request_serve(c, &r, (struct bytes){ in.data, r.body });
	buffer_take(&c->in, len + r.body);
	return true;
}

static void http_receive(struct client *c)
{
	do {
		struct stream *s = TAILQ_FIRST(&c->streams);

		if (s && s->ended)
			stream_free(s);
	} while (request_take(c));
}

static bool http_flush(struct client *c)
{
	(void)c;
	return false;
}

static void http_free(struct client *c)
{
	(void)c;
}

const struct protocol by_http = {
	http_receive, http_flush, json_read, http_send, http_end, http_free
};
