// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * health.c - /health, /livez and /readyz as in etcd 3.5, and gRPC's health service.
 *
 * Writes can fail even if there is a leader and a quorum. So the node reports that it is ready only
 * after it has committed an empty command.
 */
#include "api.h"

/* Minimum interval between the checks of a Health.Watch. Streams are polled only once a second. */
#define RECHECK_MS	500

enum { SERVING = 1, NOT_SERVING };	/* status values of grpc.health.v1 */
enum check { CHECK_CORRUPTION, CHECK_SERIALIZABLE, CHECK_LINEARIZABLE, CHECKS };

static const char *const check_names[CHECKS] = {
	"data_corruption", "serializable_read", "linearizable_read"
};

/**
 * struct probe - a health check request
 * @respond: gets the failure of the commit, or NULL
 * @checks: a bit for each enum check
 */
struct probe {
	void (*respond)(struct stream *s, const struct probe *p, const struct failure *read);
	unsigned int checks;
	bool verbose;
};

/* Ends @c without a failure if this node can serve, and an empty write commits. */
void health_check(struct call *c)
{
	const struct outcome refused = { .failure = serving_refusal(NEED_HEALTH) };

	if (refused.failure)
		call_end(c, &refused);
	else
		commits_probe(c);
}

static void service_checked(struct call *c, const struct outcome *o)
{
	struct health_answer answer = { o->failure ? NOT_SERVING : SERVING };

	call_respond(c, (struct response){ &health_answer_message, &answer });
}

/* The state of a Health.Watch stream.  @sent is the last response. */
struct health_watch {
	struct health_answer sent;
	int64_t next_check;
};

static void health_watch_checked(struct call *c, const struct outcome *o)
{
	int64_t status = o->failure ? NOT_SERVING : SERVING;
	struct health_watch *w = c->stream->state;

	w->next_check = now_ms + RECHECK_MS;
	if (status == w->sent.status)
		return;
	w->sent.status = status;
	call_respond(c, (struct response){ &health_answer_message, &w->sent });
}

static bool health_watch_poll(struct stream *s)
{
	const struct health_watch *w = s->state;

	if (!s->ended && LIST_EMPTY(&s->calls) && now_ms >= w->next_check) {
		struct call *c = call_new(health_watch_checked);

		call_attach(c, s, 0);
		health_check(c);
	}
	return true;
}

void serve_health(struct call *c)
{
	static const struct stream_ops ops = { health_watch_poll };
	struct stream *s = c->stream;

	c->done = service_checked;
	if (s->route->has_many) {
		s->ops = &ops;
		s->state = s->state ?: arena_get(&s->memory, sizeof(struct health_watch));
		c->done = health_watch_checked;
	}
	health_check(c);
}

/* --- Pages ---------------------------------------------------------------- */

/* Whether @query has the parameter @name with @value, or with any value if that is NULL. */
static bool query_has(struct bytes query, const char *name, const char *value)
{
	struct bytes pair;

	while (query.len) {
		if (!bytes_take(&query, "&", &pair)) {
			pair = query;
			query.len = 0;
		}
		if (bytes_start(&pair, name) && (!pair.len || bytes_start(&pair, "=")) &&
		    (!value || bytes_are(pair, value)))
			return true;
	}
	return false;
}

static void commit_done(struct call *c, const struct outcome *o)
{
	const struct probe *p = c->request;

	p->respond(c->stream, p, o->failure);
}

static void probe_run(struct stream *s, const struct probe *p)
{
	static const struct route route;
	struct call *call;

	if (!(p->checks & 1 << CHECK_LINEARIZABLE)) {
		p->respond(s, p, NULL);
		return;
	}
	if (s->client->over_limit) {
		p->respond(s, p, &too_many_connections);
		return;
	}
	call = call_new(commit_done);
	call->request = (void *)arena_copy(&call->memory, p, sizeof(*p)).data;
	call_attach(call, s, 0);
	s->route = &route;
	health_check(call);
}

static void health_fail(struct stream *s, const char *reason, const char *detail)
{
	char body[256];

	server_count.health_failures++;
	snprintf(body, sizeof(body), "{\"health\":\"false\",\"reason\":\"%s%s\"}", reason, detail);
	http_respond(s, 503, bytes_of(body));
}

static void health_respond(struct stream *s, const struct probe *p, const struct failure *read)
{
	(void)p;
	if (read == &no_leader) {
		health_fail(s, "RAFT NO LEADER", "");
	} else if (read) {
		health_fail(s, "RANGE ERROR:", read->text);
	} else {
		server_count.health_successes++;
		http_respond(s, 200, bytes_of("{\"health\":\"true\"}"));
	}
}

static void health_run(struct stream *s, struct bytes query)
{
	struct probe p = { health_respond };

	if (!query_has(query, "serializable", "true"))
		p.checks = 1 << CHECK_LINEARIZABLE;
	if (alarm_is_active(ALARM_NOSPACE) && !query_has(query, "exclude", "NOSPACE"))
		health_fail(s, "ALARM ", "NOSPACE");
	else if (alarm_is_active(ALARM_CORRUPT) && !query_has(query, "exclude", "CORRUPT"))
		health_fail(s, "ALARM ", "CORRUPT");
	else
		probe_run(s, &p);
}

/* The store is in memory and belongs to this thread, so a serializable read cannot fail. */
static void checks_respond(struct stream *s, const struct probe *p, const struct failure *read)
{
	const char *errors[CHECKS] = { [CHECK_LINEARIZABLE] = read ? read->text : NULL };
	struct buffer b = {};
	bool failed = false;
	int i;

	if (alarm_is_active(ALARM_CORRUPT))
		errors[CHECK_CORRUPTION] = "alarm activated: CORRUPT";
	for (i = 0; i < CHECKS; i++) {
		if (!(p->checks & 1 << i))
			continue;
		if (errors[i])
			buffer_print(&b, "[-]%s failed: %s\n", check_names[i], errors[i]);
		else
			buffer_print(&b, "[+]%s ok\n", check_names[i]);
		failed = failed || errors[i];
	}
	buffer_print(&b, failed ? "\n" : "ok\n");
	http_respond(s, failed ? 503 : 200,
		     failed || p->verbose ? buffer_bytes(&b) : bytes_of("ok\n"));
	buffer_free(&b);
}

/* Responds now or later.  Returns false if @path is not a health endpoint. */
bool health_serve(struct stream *s, struct bytes path, struct bytes query)
{
	struct probe p = { checks_respond, .verbose = query_has(query, "verbose", NULL) };
	bool liveness, found = false;
	int i;

	if (bytes_are(path, "/health")) {
		health_run(s, query);
		return true;
	}
	liveness = bytes_start(&path, "/livez");
	if ((!liveness && !bytes_start(&path, "/readyz")) || (path.len && !bytes_start(&path, "/")))
		return false;
	for (i = 0; i < CHECKS; i++) {
		if ((liveness && i != CHECK_SERIALIZABLE) ||
		    (path.len && !bytes_are(path, check_names[i])))
			continue;
		found = true;
		if (!query_has(query, "exclude", check_names[i]))
			p.checks |= 1 << i;
	}
	if (found)
		probe_run(s, &p);
	return found;
}
