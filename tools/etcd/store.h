/* SPDX-License-Identifier: GPL-2.0 */
/*
 * store.h - the state machine: keys with all their versions, leases, and what becomes of them
 * when an entry of the log is applied.
 *
 * Everything here is pure: the same entries make the same state on every node.  Clocks, sizes
 * and options are looked at before an entry is proposed, never while it is applied.
 */
#ifndef _RAFT_ETCD_STORE_H
#define _RAFT_ETCD_STORE_H

#include <sys/queue.h>

#include "message.h"

#define STORE_MARK	"\xbbK\x01"	/* begins each command: raft-etcd, format 1 */
#define STORE_LATE	7000		/* ms after which a command is void */
#define LIMIT_OPS	128		/* in each part of a transaction, as in etcd */
#define LIMIT_TTL	9000000000

/* Formats of the log and of snapshots.  format.c decides which one is in force. */
#define FORMAT_FIRST	1
#define FORMAT_LIBRARY	2		/* libraftko's snapshot header, and packed commands */
#define FORMAT_MAX	FORMAT_LIBRARY

/* An answer that is no success.  @code is that of gRPC; HTTP's follows from it. */
struct failure {
	const char *text;
	int code;
};

extern const struct failure no_key, key_not_found, value_provided, lease_provided, too_many_ops,
	duplicate_key, too_large, compacted, future_revision, no_lease, lease_exists, ttl_too_large,
	no_space, no_leader, timed_out, two_requests;

TAILQ_HEAD(key_list, key);
LIST_HEAD(lease_keys, key);
TAILQ_HEAD(lease_list, lease);

/* What a write left of a key.  A delete leaves one, too. */
struct version {
	struct key_value kv;
	struct key *key;
	struct version *older, *newer;
	bool deleted;
	char value[];
};

struct key {
	TAILQ_ENTRY(key) next;		/* in their order */
	LIST_ENTRY(key) of_lease;
	struct lease *lease;
	struct version *newest;
	struct bytes name;
};

/**
 * struct lease - keys that go when nobody renews it
 * @seen: log index of the grant or of the last renewal
 * @until: by @now of struct store; only this node's, and in no snapshot
 */
struct lease {
	TAILQ_ENTRY(lease) next;
	struct lease_keys keys;
	int64_t id, ttl, until;
	uint64_t seen;
};

/* For metrics.  The first two are gauges, and the others count since the daemon started. */
struct store_counters {
	uint64_t keys, leases;
	uint64_t puts, deletes, ranges, txns;
	uint64_t leases_granted, leases_renewed, leases_revoked, leases_expired;
};

/**
 * struct store - the state
 * @revision: of the last write; 1 if there was none
 * @compacted: older versions than at this revision are gone
 * @term: of the last record that was applied
 * @clock: highest time of all commands, ms
 * @format: FORMAT_*, or 0 if no command has set it: use store_format()
 * @format_index: log index of that command
 * @used: bytes of keys and versions
 * @history: versions since @compacted, from @first to @last, in order of revision
 * @now: clock of the leases at this node, ms.  Its owner moves it; nothing else depends on it
 */
struct store {
	int64_t revision, compacted;
	uint64_t term;
	int64_t clock;
	uint64_t format, format_index;
	size_t used;
	void *key_tree, *lease_tree;
	struct key_list keys;
	struct lease_list leases;
	struct version **history;
	size_t first, last, room;
	struct list members;		/* struct member, by id */
	struct arena member_memory;
	int64_t now;
	struct store_counters count;
};

static inline uint64_t store_format(const struct store *s)
{
	return s->format ?: FORMAT_FIRST;
}

struct record {
	uint64_t index, term;
	struct bytes data;
	bool is_packed;
};

/**
 * struct outcome - what became of an entry
 * @is_void: it came too late: nothing happened, and it may be proposed again
 * @failure: why nothing happened, or NULL
 * @answer: of its operation.  Points into the store: use it before the next entry
 */
struct outcome {
	bool is_void;
	const struct failure *failure;
	struct op_answer answer;
};

void store_init(struct store *s);
void store_free(struct store *s);
void store_apply(struct store *s, const struct record *r, struct arena *a, struct outcome *o);

/* range.c */
struct key *key_from(const struct store *s, struct bytes name);
bool key_before(struct bytes name, struct bytes start, struct bytes end);
struct version *version_at(const struct key *k, int64_t revision);
const struct failure *range_check(const struct store *s, const struct range *r);
struct range_answer *range_get(const struct store *s, const struct range *r, int64_t revision,
			       struct arena *a);

/* key.c */
struct version *key_write(struct store *s, struct bytes name, const struct key_value *kv,
			  bool deleted);
const struct failure *store_compact(struct store *s, int64_t revision);
size_t history_from(const struct store *s, int64_t revision);

/* lease.c */
struct lease *lease_find(const struct store *s, int64_t id);
struct lease *lease_add(struct store *s, int64_t id, int64_t ttl, uint64_t seen);
void lease_attach(struct key *k, struct lease *l);
const struct failure *lease_grant(struct store *s, const struct lease_request *r, uint64_t index);
const struct failure *lease_revoke(struct store *s, int64_t id);
void lease_renew(struct store *s, int64_t id, uint64_t index);
void lease_expire(struct store *s, const struct lease_end *end);
void lease_free(struct store *s, struct lease *l);

/* txn.c */
const struct failure *op_check(const struct op *op, struct arena *a);
bool op_writes(const struct op *op);
const struct failure *op_run(struct store *s, const struct op *op, struct arena *a,
			     struct op_answer *answer);

/* member.c */
struct member *member_find(const struct store *s, uint64_t id);
void member_set(struct store *s, const struct member *m);

/* snapshot.c */
void store_save(const struct store *s, struct buffer *b);
const char *store_load(struct store *s, struct bytes data);

#endif /* _RAFT_ETCD_STORE_H */
