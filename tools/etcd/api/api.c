// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * api.c - the routes of etcd's API, the member list and the status.
 *
 * Errors must have etcd's texts and codes, because clients compare them.
 */
#include "api.h"

enum { SERVING = 1, NOT_SERVING };	/* of grpc.health.v1 */

static void answer(struct call *c, const struct message *m, void *message)
{
	stream_answer(c->stream, &c->memory, m, message);
}

void text_add(struct list *l, struct arena *a, const char *text)
{
	struct bytes *item = arena_get(a, sizeof(*item));

	*item = bytes_of(text);
	list_add(l, a, item);
}

/* --- The cluster ---------------------------------------------------------- */

static const char *alarm_text(struct arena *a, const struct alarm *alarm)
{
	return arena_print(a, "memberID:%ju alarm:%s ", (uintmax_t)alarm->member,
			   alarm->type == ALARM_NOSPACE ? "NOSPACE" : "CORRUPT");
}

static void serve_status(struct call *c)
{
	struct list alarms = alarms_list(ALARM_NONE, &c->memory);
	struct header none = { .revision = NO_REVISION };
	/* It is never 0, because etcdctl divides by it. */
	int64_t size = etcd.store.used ?: 1;
	struct status_answer a = {
		.version = bytes_of(VERSION_SAID),
		.db_size = size,
		.db_size_in_use = size,
	};

	replica_refresh_status();
	a.leader = etcd.log.leader;
	a.raft_index = etcd.log.last;
	a.raft_term = etcd.log.term;
	a.raft_applied_index = etcd.log.applied;
	a.is_learner = etcd.log.flags & RAFTKO_LEARNER;
	if (!a.leader)
		text_add(&a.errors, &c->memory, no_leader.text);
	else if (etcd.stalled || etcd.log_is_full)
		text_add(&a.errors, &c->memory, commits_stalled.text);
	if (replica_unavailable()) {
		a.header = &none;
		text_add(&a.errors, &c->memory, replica_unavailable()->text);
	}
	if (store_is_importing(&etcd.store))
		text_add(&a.errors, &c->memory, import_unfinished.text);
	for (size_t i = 0; i < alarms.n; i++)
		text_add(&a.errors, &c->memory, alarm_text(&c->memory, alarms.at[i]));
	answer(c, &status_answer_message, &a);
	call_free(c);
}

static void serve_health(struct call *c)
{
	bool refuses = replica_unavailable() || store_is_importing(&etcd.store);
	struct health_answer serves = { refuses ? NOT_SERVING : SERVING };

	answer(c, &health_answer_message, &serves);
	call_free(c);
}

/* There is nothing to defragment. */
static void serve_nothing(struct call *c)
{
	answer(c, &nothing_message, NULL);
	call_free(c);
}

/* --- Routes --------------------------------------------------------------- */

#define KV		"/etcdserverpb.KV/"
#define LEASE		"/etcdserverpb.Lease/"
#define CLUSTER		"/etcdserverpb.Cluster/"
#define MAINTENANCE	"/etcdserverpb.Maintenance/"
#define LOCK		"/v3lockpb.Lock/"
#define ELECTION	"/v3electionpb.Election/"

static const struct route routes[] = {
	{ "kv/range", KV "Range", &range_message, serve_range },
	{ "kv/put", KV "Put", &put_message, serve_put },
	{ "kv/deleterange", KV "DeleteRange", &delete_range_message, serve_delete },
	{ "kv/txn", KV "Txn", &txn_message, serve_txn },
	{ "kv/compaction", KV "Compact", &compaction_message, serve_compaction },
	{ "watch", "/etcdserverpb.Watch/Watch", &watch_request_message, serve_watch, true },
	{ "lease/grant", LEASE "LeaseGrant", &lease_grant_message, serve_grant },
	{ "lease/revoke", LEASE "LeaseRevoke", &lease_request_message, serve_revoke },
	{ "lease/keepalive", LEASE "LeaseKeepAlive", &lease_request_message, serve_keepalive,
	  true },
	{ "lease/timetolive", LEASE "LeaseTimeToLive", &lease_request_message,
	  serve_time_to_live },
	{ "lease/leases", LEASE "LeaseLeases", &nothing_message, serve_leases },
	{ "kv/lease/revoke", "", &lease_request_message, serve_revoke },
	{ "kv/lease/timetolive", "", &lease_request_message, serve_time_to_live },
	{ "kv/lease/leases", "", &nothing_message, serve_leases },
	{ "cluster/member/list", CLUSTER "MemberList", &nothing_message, serve_members,
	  .is_open = true },
	{ "maintenance/status", MAINTENANCE "Status", &nothing_message, serve_status,
	  .is_open = true },
	{ "maintenance/hash", MAINTENANCE "Hash", &nothing_message, serve_hash },
	{ "maintenance/hashkv", MAINTENANCE "HashKV", &hash_request_message, serve_hash },
	{ "maintenance/alarm", MAINTENANCE "Alarm", &alarm_message, serve_alarm },
	{ "maintenance/defragment", MAINTENANCE "Defragment", &nothing_message, serve_nothing },
	{ "auth/authenticate", "/etcdserverpb.Auth/Authenticate", &credentials_message,
	  serve_authenticate, .is_open = true },
	{ "lock/lock", LOCK "Lock", &lock_message, serve_lock, false, true },
	{ "lock/unlock", LOCK "Unlock", &unlock_message, serve_unlock, false, true },
	{ "election/campaign", ELECTION "Campaign", &campaign_message, serve_lock, false,
	  true },
	{ "election/proclaim", ELECTION "Proclaim", &proclaim_message, serve_leadership,
	  false, true },
	{ "election/leader", ELECTION "Leader", &lock_message, serve_leader, false, true },
	{ "election/observe", ELECTION "Observe", &lock_message, serve_observe, true, true },
	{ "election/resign", ELECTION "Resign", &resign_message, serve_leadership, false,
	  true },
	{ "", IMPORT_METHOD, &import_message, serve_import },
	{ "", "/grpc.health.v1.Health/Check", &nothing_message, serve_health, .is_open = true },
};

/* Unsupported parts of etcd's API, with the alternative. */
static const char *const elsewhere[][3] = {
	{ "cluster/member/", CLUSTER, "members are changed by raftctl" },
	{ "maintenance/", MAINTENANCE, "this maintenance call is not supported" },
	{ "auth/", "/etcdserverpb.Auth/", "the only user is that of --password-file" },
};

/* Returns the route of a gRPC method or a JSON path, or NULL. */
const struct route *route_find(struct bytes name, bool is_grpc)
{
	const struct route *r;

	for (r = routes; r < routes + sizeof(routes) / sizeof(*routes); r++)
		if (name.len && bytes_are(name, is_grpc ? r->method : r->path))
			return r;
	return NULL;
}

/* Returns the alternative to an unsupported call, or NULL. */
const char *route_elsewhere(struct bytes name, bool is_grpc)
{
	size_t i;

	for (i = 0; i < sizeof(elsewhere) / sizeof(*elsewhere); i++)
		if (bytes_start(&name, elsewhere[i][is_grpc]))
			return elsewhere[i][2];
	return NULL;
}

/* Serves one request message. */
void api_serve(struct stream *s, struct bytes data)
{
	const char *error;
	struct call *c;

	if (s->denied && !s->route->is_open) {
		stream_end(s, s->denied);
		return;
	}
	c = call_new(NULL);
	/* The client may send more before this is answered. */
	data = arena_copy(&c->memory, data.data, data.len);
	error = s->by->read(&c->memory, s->route->request, data, &c->request);
	call_attach(c, s, data.len);
	if (error)
		call_refuse(c, &(struct failure){ error, s->by == &by_grpc ? 13 : 3 });
	else if (!replica_unavailable())
		call_dispatch(c);
	else if (s->route->serve == serve_status || s->route->serve == serve_health ||
		 s->route->serve == serve_snapshot)
		s->route->serve(c);
	else
		call_refuse(c, replica_unavailable());
}
