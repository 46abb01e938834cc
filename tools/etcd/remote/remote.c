// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * remote.c - gRPC calls to a server of etcd's API.
 *
 * A call is retried after an election, an expired token, or the loss of one of several endpoints.
 * So each request must be safe to repeat.
 */
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "remote.h"

#define RETRIES		10
#define PAUSE_US	100000		/* multiplied by the retry count */

const struct rpc range_rpc = {
	"/etcdserverpb.KV/Range", &range_message, &range_answer_message
};

_Noreturn void remote_fail(const struct remote *r)
{
	const struct channel *c = &r->channel;

	warnx("%s %s: %s", r->role, c->endpoint->url, c->error);
	if (strstr(c->error, "user name is empty") || strstr(c->error, "permission denied"))
		warnx("give --%suser a user with access to all keys", r->prefix);
	else if (!c->has_answered && c->endpoint->uses_tls)
		warnx("if it needs a client certificate, check --%scert and --%skey", r->prefix,
		      r->prefix);
	else if (!c->has_answered)
		warnx("check that this is its client port; if it uses TLS, write https://");
	exit(1);
}

static bool log_in(struct remote *r, struct arena *a)
{
	static const struct rpc rpc = {
		"/etcdserverpb.Auth/Authenticate", &credentials_message, &token_answer_message
	};
	struct credentials user = { bytes_of(r->user), bytes_of(r->password) };
	const struct token_answer *answer = channel_call(&r->channel, &rpc, &user, a);

	if (answer && answer->token.len)
		r->channel.token = strndup(answer->token.data, answer->token.len);
	return answer || strstr(r->channel.error, "authentication is not enabled");
}

/* Exits if no endpoint accepts a connection. */
static void connect_any(struct remote *r)
{
	for (size_t i = 0; i < r->endpoints.n; i++, r->current++) {
		const struct endpoint *e = r->endpoints.at[r->current % r->endpoints.n];
		const char *error;
		BIO *bio = dial(r, e, &error);

		if (bio) {
			r->channel.endpoint = e;
			channel_open(&r->channel, bio);
			return;
		}
		warnx("%s %s: %s", r->role, e->url, error);
	}
	exit(1);
}

/* Check every response, because a retry can go to another member. */
static void member_check(const struct remote *r, uint64_t member)
{
	for (size_t i = 0; i < r->corrupt.n; i++)
		if (*(uint64_t *)r->corrupt.at[i] == member)
			errx(1, "%s %s is member %jx, which has a CORRUPT alarm: %s", r->role,
			     r->channel.endpoint->url, (uintmax_t)member,
			     "find the healthy members with etcdctl endpoint hashkv --cluster, and name only those in --endpoints");
}

static void *attempt(struct remote *r, const struct rpc *rpc, const void *request, struct arena *a)
{
	struct header **header;		/* the first field of the response */

	if (!r->channel.bio) {
		connect_any(r);
		if (r->user && !log_in(r, a))
			return NULL;
	}
	header = channel_call(&r->channel, rpc, request, a);
	if (!header || rpc->is_headerless)
		return header;
	if (!*header)
		errx(1, "%s %s: its response is not etcd's", r->role, r->channel.endpoint->url);
	r->cluster_id = r->cluster_id ?: (*header)->cluster_id;
	if (r->cluster_id != (*header)->cluster_id)
		errx(1, "%s %s: the endpoints belong to different clusters", r->role,
		     r->channel.endpoint->url);
	member_check(r, (*header)->member_id);
	return header;
}

/* Returns the first response, or NULL with the status in @r->channel. */
void *remote_try(struct remote *r, const struct rpc *rpc, const void *request, struct arena *a)
{
	struct channel *c = &r->channel;

	for (size_t retry = 1;; retry++) {
		void *response = attempt(r, rpc, request, a);

		if (response || (c->code != GRPC_UNAVAILABLE && c->code != GRPC_UNAUTHENTICATED))
			return response;
		/* If no endpoint has ever answered, the options are probably wrong. */
		if (retry >= r->endpoints.n + (c->has_answered ? RETRIES : 0))
			return NULL;
		if (retry > 1)
			warnx("%s %s: %s; retrying", r->role, c->endpoint->url, c->error);
		channel_close(c);
		r->current++;
		usleep(retry * PAUSE_US);
	}
}

void *remote_call(struct remote *r, const struct rpc *rpc, const void *request, struct arena *a)
{
	void *response = remote_try(r, rpc, request, a);

	if (!response)
		remote_fail(r);
	return response;
}

/* The header of a linearizable read. */
struct header remote_header(struct remote *r)
{
	struct range one = { key_nul, .count_only = true };
	const struct range_answer *answer;
	struct arena a = {};
	struct header header;

	answer = remote_call(r, &range_rpc, &one, &a);
	header = *answer->header;
	arena_free(&a);
	return header;
}
