/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * api.h - etcd's services, and the operator's pages and calls.
 */
#ifndef _RAFT_ETCD_API_H
#define _RAFT_ETCD_API_H

#include "../replica/replica.h"

#define VERSION_SAID	"3.5.24"	/* clients enable features by this version */
#define NO_REVISION	-1		/* omits the revision from a header */
#define CHORES_MS	200		/* period of chores and timeouts */

/**
 * struct settings - options with a default
 * @retention_ms: automatic compaction keeps the history of this period
 * @retention_revisions: if not 0, the number of revisions to keep instead. Automatic
 *	compaction is off if both fields are 0
 * @retention_is_set: an option has set the retention. The default period shrinks when memory
 *	is short
 * @progress_ms: interval of progress notifications to idle watches
 */
struct settings {
	int64_t retention_ms, retention_revisions;
	bool retention_is_set;
	int64_t progress_ms;
};

extern struct settings settings;

/*
 * Whether a response may include fields that etcd added after the version that this daemon reports
 * (VERSION_SAID). gRPC clients skip unknown fields, but a JSON parser may reject them.
 */
static inline bool takes_newer_fields(const struct stream *s)
{
	return s->by == &by_grpc;
}

/* service.c */
void api_init(void);
void api_poll(void);
int api_patience(void);

/* alarm.c */
bool store_is_full(void);
bool alarm_is_active(enum alarm_type type);
struct list alarms_list(int64_t type, struct arena *a);
void serve_alarm(struct call *c);

/* chores.c */
void chores_introduce(void);
void chores_poll(void);

/* api.c */
const struct route *route_find(struct bytes name, bool is_grpc);
const char *route_elsewhere(struct bytes name, bool is_grpc);
void text_add(struct list *l, struct arena *a, const char *text);
const struct failure *api_admit(const struct stream *s);
const struct failure *api_dismiss(const struct stream *s);
void api_serve(struct stream *s, struct bytes data);

/* members.c */
void serve_members(struct call *c);

/* kv.c */
void api_write(struct call *c);
void serve_range(struct call *c);
void serve_put(struct call *c);
void serve_delete(struct call *c);
void serve_txn(struct call *c);
void serve_compaction(struct call *c);
void serve_hash(struct call *c);

/* lessor.c */
void serve_grant(struct call *c);
void serve_revoke(struct call *c);
void serve_keepalive(struct call *c);
void serve_time_to_live(struct call *c);
void serve_leases(struct call *c);
void lease_clock_poll(void);
void leases_expire(void);

/* watcher.c */
void serve_watch(struct call *c);
void watches_flush(void);
bool watches_are_runnable(void);
void watches_poll(void);

/* password.c */
void password_read(const char *path);
const struct failure *password_check(struct bytes shown);
bool password_is_required(void);
void serve_authenticate(struct call *c);

/* lock.c */
void serve_lock(struct call *c);
void serve_unlock(struct call *c);
void serve_leadership(struct call *c);
void serve_leader(struct call *c);
void serve_observe(struct call *c);

/* health.c */
void health_check(struct call *c);
void serve_health(struct call *c);
bool health_serve(struct stream *s, struct bytes path, struct bytes query);

/* metrics.c */
void metrics_call_started(struct stream *s);
void metrics_call_ended(struct stream *s, int code);
void metrics_sample(void);
void metrics_write(struct buffer *b);

/* maintenance.c */
void maintenance_init(void);
const struct route *server_route(struct bytes name, bool is_grpc);

/* import.c */
void serve_import(struct call *c);

/* download.c */
void serve_snapshot(struct call *c);

#endif /* _RAFT_ETCD_API_H */
