/* SPDX-License-Identifier: GPL-2.0 */
/*
 * daemon.h - the parts of the daemon around the store, which share one thread.
 *
 *   main.c      options, and the event loop
 *   client.h    connections and their protocols
 *   api.c       routes to the services: kv.c, lessor.c, watcher.c, lock.c, alarm.c, password.c
 *   calls.c     requests that wait for the log
 *   query.c     scheduling of reads
 *   trigger.h   from a changed key to its watches and waiters
 *   replica.c   the store as a state machine of libraftko
 *   format.c    the format that all daemons can read
 *   chores.c    periodic proposals
 */
#ifndef _RAFT_ETCD_DAEMON_H
#define _RAFT_ETCD_DAEMON_H

#include <raftko.h>
#include <sys/types.h>

#include "client.h"
#include "store.h"

#define VERSION_SAID	"3.5.24"	/* clients enable features by this version */
#define REQUEST_MS	7000		/* until a request is given up, as in etcd */
#define NO_REVISION	-1		/* in a header that has none */
#define CHORES_MS	200		/* period of chores and timeouts */
#define COST_PER_TURN	20000		/* keys that reads and watches may visit in a turn */
#define COST_TRIVIAL	100		/* so little work never waits for the next turn */

/**
 * struct route - a call of etcd's API
 * @path: its name by JSON, after the version; empty if it has none there
 * @method: its name by gRPC
 * @has_many: it may have several requests, and several answers to each
 * @has_no_codes: all its failures have the code 2, as in etcd
 * @is_open: it needs no password: clients ask for it before they have a token
 */
struct route {
	const char *path, *method;
	const struct message *request;
	void (*serve)(struct call *c);
	bool has_many, has_no_codes, is_open;
};

/* A message of @type, unless @failure is set.  @bytes estimates its size if it may be large. */
struct response {
	const struct message *type;
	void *message;
	const struct failure *failure;
	uint64_t bytes;
};

/**
 * struct query - a kind of read
 * @cost: estimates the work, in keys read
 * @run: may be called in a child process
 */
struct query {
	int64_t (*cost)(struct call *c);
	struct response (*run)(struct call *c);
};

/**
 * struct call - a pending request of a client or of the daemon itself
 * @queue: where it waits
 * @stream: gets the response; NULL if it is closed, or if the call is the daemon's own
 * @size: bytes of the request
 * @done: completes the call, which is then freed unless @done has queued it again
 * @abandoned: optional; replaces @done if the stream closes while the command is in flight
 * @wanted: it may be proposed again if it becomes void
 * @in_flight: requests of the library, or child processes, that refer to it
 * @error: the first error of those requests
 * @unsupported: if set, the command needs FORMAT_LIBRARY, and fails with this error otherwise
 * @request: the client's message, decoded into @memory
 * @until: its deadline, by @now of struct daemon
 */
struct call {
	TAILQ_ENTRY(call) next;
	LIST_ENTRY(call) of_stream;
	struct call_list *queue;
	struct stream *stream;
	size_t size;
	void (*done)(struct call *c, const struct outcome *o);
	void (*abandoned)(struct call *c, const struct outcome *o);
	bool wanted;
	int in_flight, error;
	const struct failure *unsupported;
	const struct query *query;
	struct arena memory;
	void *request;
	struct command command;
	int64_t until;
};

TAILQ_HEAD(call_list, call);

/**
 * struct settings - options with a default
 * @retention_ms: automatic compaction keeps the history of this period
 * @retention_revisions: or, if not 0, this many revisions.  Both 0: no automatic compaction
 * @retention_is_set: by an option.  Otherwise the period shrinks when memory is short
 * @progress_ms: interval of progress notifications to idle watches
 */
struct settings {
	int64_t retention_ms, retention_revisions;
	bool retention_is_set;
	int64_t progress_ms;
};

extern struct settings settings;

/* For metrics.  The first three are gauges. */
struct daemon_counters {
	uint64_t watchers, slow_watchers, proposals_pending;
	uint64_t events, proposals_failed, reads_failed, leader_changes;
};

/**
 * struct daemon - the shared state
 * @now: of this turn, ms; a clock that nobody sets or slews
 * @outcome: of the last command that was applied
 * @log: updated when the leader changes, and five times a second
 * @format_max: the highest format that this daemon may use
 * @self: this daemon's description for the log
 * @members: updated five times a second
 * @budget: the rest of COST_PER_TURN
 */
struct daemon {
	struct store store;
	int64_t now;
	struct raftko *replica;
	struct outcome outcome;
	struct raftko_status log;
	uint64_t format_max;
	struct member self;
	struct raftko_member members[RAFTKO_MEMBERS_MAX];
	int n_members;
	int64_t budget;
	bool listening;
	struct daemon_counters count;
};

extern struct daemon etcd;

/* calls.c */
int64_t random_id(void);
int64_t date_ms(void);
struct call *call_new(void (*done)(struct call *c, const struct outcome *o));
void call_attach(struct call *c, struct stream *s, size_t size);
void call_write(struct call *c);
void call_read(struct call *c);
void call_renew(struct call *c);
void call_dispatch(struct call *c);
void call_after_sweep(struct call *c);
void call_move(struct call *c, struct call_list *to);
void call_end(struct call *c, const struct outcome *o);
void call_respond(struct call *c, struct response r);
void call_acknowledge(struct call *c, const struct outcome *o);
void call_refuse(struct call *c, const struct failure *f);
void call_leave(struct call *c);
void call_free(struct call *c);
void calls_wake(void);
void calls_learn_clock(void);
void calls_begin(void);
void calls_turn(void);
int calls_patience(void);

/* query.c */
pid_t fork_with(int fd);
void query_begin(struct call *c, const struct query *query, bool serializable);
void query_respond(struct call *c, struct response r);
void query_resume(struct stream *s);
bool queries_are_runnable(void);
bool queries_have_children(void);
void queries_turn(void);

/* stream.c */
void stream_encode(const struct stream *s, struct arena *a, const struct message *m, void *message,
		   struct buffer *out);

/* replica.c */
extern const struct raftko_machine replica_machine;
int replica_check(int result);
void replica_refresh_status(void);
void replica_refresh_members(void);
bool replica_is_saving(void);
void replica_turn(void);

/* format.c */
bool format_needs_bump(void);
bool format_is_upgraded(void);
bool format_can_upgrade(void);
void format_follow(void);
void format_announce(void);
uint64_t format_negotiate(void);

/* alarm.c */
void quota_update(void);
int64_t quota_bytes(void);
bool store_is_full(void);
bool alarm_is_active(enum alarm_type type);
struct list alarms_list(int64_t type, struct arena *a);
void serve_alarm(struct call *c);

/* chores.c */
void chores_introduce(void);
void chores_turn(void);

/* api.c */
const struct route *route_find(struct bytes name, bool is_grpc);
const char *route_elsewhere(struct bytes name, bool is_grpc);
void api_serve(struct stream *s, struct bytes data);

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
void leases_doubt(void);
void lease_clock_turn(void);
void leases_expire(void);

/* watcher.c */
void serve_watch(struct call *c);
bool watch_stream_turn(struct watch_stream *ws);
void watch_stream_free(struct watch_stream *ws);
void watches_flush(void);
bool watches_are_runnable(void);
void watches_turn(void);

/* password.c */
void password_read(const char *path);
const struct failure *password_check(struct bytes shown);
void serve_authenticate(struct call *c);

/* lock.c */
void serve_lock(struct call *c);
void serve_unlock(struct call *c);
void serve_leadership(struct call *c);
void serve_leader(struct call *c);
void serve_observe(struct call *c);
void lock_turn(struct stream *s);
void lock_leave(struct stream *s);

#endif /* _RAFT_ETCD_DAEMON_H */
