/* SPDX-License-Identifier: GPL-2.0 */
/*
 * server.h - the parts of the daemon that face the network and the operator.
 *
 *   options.c      the command line
 *   listener.c     listening sockets, and the connection limit
 *   tls.c          TLS by OpenSSL
 *   helper.c       child processes that keep the privileges which --user drops
 *   health.c       /health, /livez and /readyz
 *   metrics.c      /metrics
 *   maintenance.c  MoveLeader, and the routes of the operator's calls
 *   download.c     Snapshot
 *   module.c       the module's calls that libraftko does not offer
 */
#ifndef _RAFT_ETCD_SERVER_H
#define _RAFT_ETCD_SERVER_H

#include <linux/raft.h>

#include "daemon.h"

#define ARRAY_SIZE(a)	(sizeof(a) / sizeof(*(a)))

enum grpc_code {
	GRPC_CANCELED = 1,
	GRPC_INVALID_ARGUMENT = 3,
	GRPC_RESOURCE_EXHAUSTED = 8,
	GRPC_FAILED_PRECONDITION = 9,
	GRPC_UNIMPLEMENTED = 12,
	GRPC_INTERNAL = 13,
	GRPC_UNAVAILABLE = 14,
	GRPC_CODES = 17,
};

static inline bool bytes_are(struct bytes b, const char *text)
{
	return !bytes_compare(b, bytes_of(text));
}

/* main.c */
extern const char *const program_version;

/* options.c */
enum tls_file { TLS_CERT, TLS_KEY, TLS_CA, TLS_CRL, TLS_FILES };

struct options {
	const char *group, *password_file;
	const struct passwd *user;
	const char *tls_files[TLS_FILES];
	struct list cipher_suites;		/* strings */
	bool tls13_only, wait;
};

extern struct options options;
void options_parse(int argc, char **argv);

/* listener.c */
extern const struct failure too_many_connections;
void listener_add(const char *url, bool metrics_only);
void listeners_bind(void);
void listeners_start(void);
void listeners_resume(void);
void listeners_close(void);

/* tls.c */
void tls_init(void);
void tls_accept(struct client *c);
size_t tls_read(struct client *c, char *to, size_t room);
size_t tls_write(struct client *c, struct bytes data);
bool tls_wants_write(const struct client *c);
void tls_shutdown(struct client *c);
void tls_free(struct client *c);
double tls_expiry(void);

/* helper.c */
void helper_start(struct event_source *source, const char *name, void (*run)(int socket));
void helper_send(int socket, const void *data, size_t len);
void helper_receive(int socket, void *data, size_t len);

/* http.c */
void http_respond(struct client *c, int status, struct bytes body);

/* health.c */
bool health_serve(struct client *c, struct bytes path, struct bytes query);

/* metrics.c */
struct server_counters {
	uint64_t connections, connections_max, files_max, buffered;	/* gauges */
	uint64_t refused, aborted, received, sent, health_successes, health_failures;
};

extern struct server_counters server_count;
void metrics_call_started(struct stream *s);
void metrics_call_ended(struct stream *s, int code);
void metrics_sample(void);
void metrics_write(struct buffer *b);

/* maintenance.c */
void maintenance_init(void);
const struct route *server_route(struct bytes name, bool is_grpc);

/* download.c */
void serve_snapshot(struct call *c);
void download_turn(struct stream *s);

/* password.c */
bool password_is_required(void);

/* module.c */
struct backup_job;
void module_wait(void);
void module_open(void);
int module_backup(struct backup_job *job);
bool module_status(struct raft_ioc_status *status, struct raft_ioc_peer peers[RAFT_NODES_MAX]);
const char *module_transfer(uint32_t target);

#endif /* _RAFT_ETCD_SERVER_H */
