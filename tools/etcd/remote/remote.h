/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote.h - a gRPC client of etcd's API, for "raft-etcd import" and "raft-etcd undo".
 *
 *   remote.c   calls with a login, retries and a choice of endpoints
 *   channel.c  one gRPC call at a time
 *   dial.c     endpoints, TCP and TLS
 *
 * All of it blocks.  A function that cannot return an error prints it, and exits.
 */
#ifndef _RAFT_ETCD_REMOTE_H
#define _RAFT_ETCD_REMOTE_H

#include <openssl/ssl.h>
#include <stdio.h>

#include "../codec/codec.h"

struct endpoint {
	const char *url, *authority, *host, *port;
	bool uses_tls;
};

/**
 * struct channel - a connection
 * @token: from the login, or NULL
 * @stream: id of the current call
 * @out: the unsent part of its request
 * @in: the unread part of its responses
 * @code: its gRPC status, with the message @error
 * @has_answered: some call has got a status, perhaps on an earlier connection
 */
struct channel {
	const struct endpoint *endpoint;
	BIO *bio;
	struct nghttp2_session *session;
	char *token;
	int32_t stream;
	struct buffer out, in;
	bool has_ended, has_answered;
	int code;
	char error[512];
};

/**
 * struct remote - a server of etcd's API, with etcdctl's options
 * @role: for messages, such as "the source"
 * @prefix: prefix of its command-line options: "" or "dest-"
 * @wants_tls: use TLS for endpoints without a scheme
 * @current: index in @endpoints
 * @cluster_id: the cluster id in the first response
 * @corrupt: the ids of the members that have a CORRUPT alarm, as uint64_t
 */
struct remote {
	const char *role, *prefix;
	const char *cacert, *cert, *key, *user, *password;
	bool wants_tls, skips_verify;
	int64_t dial_ms, command_ms;
	struct arena memory;
	struct list endpoints;
	size_t current;
	SSL_CTX *tls;
	struct channel channel;
	uint64_t cluster_id;
	struct list corrupt;
};

struct rpc {
	const char *method;
	const struct message *request, *response;
	bool is_stream;
	bool is_headerless;	/* some versions of etcd send this response without a header */
};

/* remote.c */
extern const struct rpc range_rpc;

_Noreturn void remote_fail(const struct remote *r);
void *remote_try(struct remote *r, const struct rpc *rpc, const void *request, struct arena *a);
void *remote_call(struct remote *r, const struct rpc *rpc, const void *request, struct arena *a);
struct header remote_header(struct remote *r);

/* channel.c */
void channel_open(struct channel *c, BIO *bio);
void channel_close(struct channel *c);
void *channel_call(struct channel *c, const struct rpc *rpc, const void *request, struct arena *a);
void *channel_next(struct channel *c, const struct rpc *rpc, struct arena *a);

/* dial.c */
void endpoints_parse(struct remote *r, const char *text);
const char *io_error(void);
BIO *dial(struct remote *r, const struct endpoint *e, const char **error);

#endif /* _RAFT_ETCD_REMOTE_H */
