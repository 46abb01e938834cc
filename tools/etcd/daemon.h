/* SPDX-License-Identifier: GPL-2.0 */
/*
 * daemon.h - the parts of the daemon around the store, which share one thread.
 *
 *   main.c      options, and the loop that gives each part its turn
 *   client.h    clients, and how they speak
 *   api.c       from a request to its answer
 *   lock.c      locks and elections
 *   password.c  which clients may use the keys
 *   calls.c     requests that wait for the log
 *   replica.c   the store as a state machine of libraftko
 *   format.c    the format that all daemons can read
 *   chores.c    what the daemon proposes by itself
 */
#ifndef _RAFT_ETCD_DAEMON_H
#define _RAFT_ETCD_DAEMON_H

#include <raftko.h>

#include "client.h"
#include "store.h"

#define VERSION_SAID	"3.4.0"		/* clients make numbers of it: digits and dots */
#define REQUEST_MS	7000		/* until a request is given up, as in etcd */
#define NO_REVISION	-1		/* in a header that has none */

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

/**
 * struct call - a request that waits for the log, of a client or of the daemon itself
 * @queue: where it waits
 * @stream: gets the answer; NULL if it is over, or if the call is the daemon's own
 * @size: bytes of the request
 * @done: called once, unless the stream is over
 * @wanted: it may be proposed again if it becomes void
 * @request: of the client, as it was decoded into @memory
 * @until: when it is given up, by @now of struct daemon
 */
struct call {
	TAILQ_ENTRY(call) next;
	LIST_ENTRY(call) of_stream;
	struct call_list *queue;
	struct stream *stream;
	size_t size;
	void (*done)(struct call *c, const struct outcome *o);
	bool wanted;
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
 * struct daemon - what all parts use
 * @now: of this turn, ms; a clock that nobody sets or slews
 * @outcome: of the last command that was applied
 * @log: updated when the leader changes, and five times a second
 * @format_max: the highest format that this daemon may use
 * @self: what this daemon says of itself in the log
 */
struct daemon {
	struct store store;
	int64_t now;
	struct raftko *replica;
	struct outcome outcome;
	struct raftko_status log;
	uint64_t format_max;
	struct member self;
	bool listening;
	struct daemon_counters count;
};

extern struct daemon etcd;

/* calls.c */
struct call *call_new(void (*done)(struct call *c, const struct outcome *o));
void call_attach(struct call *c, struct stream *s, size_t size);
void call_write(struct call *c);
void call_read(struct call *c);
void call_renew(struct call *c);
void call_leave(struct call *c);
void call_free(struct call *c);
void calls_wake(void);
void calls_learn_clock(void);
void calls_begin(void);
void calls_turn(void);
int calls_patience(void);

/* replica.c */
extern const struct raftko_machine replica_machine;
int replica_check(int result);
void replica_refresh_status(void);
bool replica_is_saving(void);
void replica_turn(void);

/* format.c */
void format_follow(void);
void format_announce(void);
uint64_t format_negotiate(void);

/* alarm.c */
int64_t quota_bytes(void);
bool alarm_is_active(enum alarm_type type);

/* chores.c */
void chores_introduce(void);
void chores_turn(void);

/* api.c */
const struct route *route_find(struct bytes name, bool is_grpc);
const char *route_elsewhere(struct bytes name, bool is_grpc);
void api_serve(struct stream *s, struct bytes data);
void api_write(struct call *c);
int64_t lease_draw(void);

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
