// SPDX-License-Identifier: GPL-2.0
/*
 * api.c - etcd's API: which request asks for what, and what is answered.
 *
 * Runs in the thread of the daemon.  Must never answer with another text or code than etcd:
 * clients compare them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "daemon.h"

#define COMMAND_SLACK	64		/* of a command besides its operation */

static void refuse(struct call *c, const struct failure *f)
{
	stream_end(c->stream, f);
}

static void answer(struct call *c, const struct message *m, void *message)
{
	stream_answer(c->stream, &c->memory, m, message);
}

/* --- Keys ----------------------------------------------------------------- */

static void op_answer(struct call *c, const struct op_answer *o)
{
	if (o->range)
		answer(c, &range_answer_message, o->range);
	else if (o->put)
		answer(c, &put_answer_message, o->put);
	else if (o->delete)
		answer(c, &delete_answer_message, o->delete);
	else
		answer(c, &txn_answer_message, o->txn);
}

static void op_written(struct call *c, const struct outcome *o)
{
	if (o->failure)
		refuse(c, o->failure);
	else
		op_answer(c, &o->answer);
}

/* An operation that only reads does not go through the log. */
static void op_read(struct call *c, const struct outcome *o)
{
	struct op_answer read = {};
	const struct failure *f = o->failure;

	if (!f)
		f = op_run(&etcd.store, c->command.op, &c->memory, &read);
	if (f)
		refuse(c, f);
	else
		op_answer(c, &read);
}

static bool fits(const struct command *command)
{
	struct buffer b = {};
	bool fits;

	proto_write(&b, &command_message, command);
	fits = b.end + COMMAND_SLACK <= RAFTKO_COMMAND_MAX;
	buffer_free(&b);
	return fits;
}

/* Proposes the operation of @c if it makes sense, fits, and there is room for it. */
void api_write(struct call *c)
{
	const struct failure *f = op_check(c->command.op, &c->memory);

	if (!f && !c->command.op->delete && alarm_is_active(ALARM_NOSPACE))
		f = &no_space;
	if (!f && !fits(&c->command))
		f = &too_large;
	if (!f) {
		call_write(c);
		return;
	}
	refuse(c, f);
	call_free(c);
}

static void serve_op(struct call *c, struct op op)
{
	const struct outcome now = {};
	const struct failure *f;

	c->command.op = arena_get(&c->memory, sizeof(op));
	*c->command.op = op;
	c->done = op_written;
	if (op_writes(&op)) {
		api_write(c);
		return;
	}
	f = op_check(&op, &c->memory);
	c->done = op_read;
	if (!f && !(op.range && op.range->serializable)) {
		call_read(c);
		return;
	}
	if (f)
		refuse(c, f);
	else
		op_read(c, &now);
	call_free(c);
}

static void serve_range(struct call *c)
{
	serve_op(c, (struct op){ .range = c->request });
}

static void serve_put(struct call *c)
{
	serve_op(c, (struct op){ .put = c->request });
}

static void serve_delete(struct call *c)
{
	serve_op(c, (struct op){ .delete = c->request });
}

static void serve_txn(struct call *c)
{
	serve_op(c, (struct op){ .txn = c->request });
}

static void written(struct call *c, const struct outcome *o)
{
	struct empty_answer empty = {};

	if (o->failure)
		refuse(c, o->failure);
	else
		answer(c, &empty_answer_message, &empty);
}

static void serve_compaction(struct call *c)
{
	c->command.compaction = c->request;
	c->done = written;
	call_write(c);
}

/* --- Leases --------------------------------------------------------------- */

static void granted(struct call *c, const struct outcome *o)
{
	struct lease_answer a = { .id = c->command.grant->id, .ttl = c->command.grant->ttl };

	if (o->failure)
		refuse(c, o->failure);
	else
		answer(c, &lease_answer_message, &a);
}

int64_t lease_draw(void)
{
	int64_t id = 0;

	while (!id)
		if (getrandom(&id, sizeof(id), 0) == sizeof(id))
			id &= INT64_MAX;
	return id;
}

/* Who proposes draws the id and rounds the time: all nodes must do the same. */
static void serve_grant(struct call *c)
{
	struct lease_request *r = c->request;
	int64_t least = (2 * etcd.log.election_timeout_ms + 999) / 1000;

	if (r->ttl > LIMIT_TTL) {
		refuse(c, &ttl_too_large);
		call_free(c);
		return;
	}
	if (least < 2)
		least = 2;
	if (r->ttl < least)
		r->ttl = least;
	if (!r->id)
		r->id = lease_draw();
	c->command.grant = r;
	c->done = granted;
	call_write(c);
}

static void serve_revoke(struct call *c)
{
	c->command.revoke = c->request;
	c->done = written;
	call_write(c);
}

static int64_t lease_left(const struct lease *l)
{
	int64_t left = (l->until - etcd.store.now) / 1000;

	return left > 0 ? left : 0;
}

/* Of a lease that is gone TTL is 0, and so left out. */
static void renewed(struct call *c, const struct outcome *o)
{
	struct lease_answer a = { .id = ((struct lease_request *)c->request)->id };
	struct lease *l = lease_find(&etcd.store, a.id);

	if (o->failure) {
		refuse(c, o->failure);
		return;
	}
	a.ttl = l ? l->ttl : 0;
	answer(c, &lease_answer_message, &a);
}

static void serve_keepalive(struct call *c)
{
	c->done = renewed;
	call_renew(c);
}

static void lease_told(struct call *c, const struct outcome *o)
{
	const struct lease_request *r = c->request;
	struct lease_answer a = { .id = r->id, .ttl = -1 };
	struct lease *l = lease_find(&etcd.store, r->id);
	struct key *k;

	if (o->failure) {
		refuse(c, o->failure);
		return;
	}
	if (l) {
		a.ttl = lease_left(l);
		a.granted_ttl = l->ttl;
	}
	if (l && r->keys)
		LIST_FOREACH(k, &l->keys, of_lease)
			list_add(&a.keys, &c->memory, &k->name);
	answer(c, &lease_answer_message, &a);
}

static void serve_time_to_live(struct call *c)
{
	c->done = lease_told;
	call_read(c);
}

static void leases_told(struct call *c, const struct outcome *o)
{
	struct leases_answer a = {};
	struct lease *l;

	if (o->failure) {
		refuse(c, o->failure);
		return;
	}
	TAILQ_FOREACH(l, &etcd.store.leases, next) {
		struct lease_request *r = arena_get(&c->memory, sizeof(*r));

		r->id = l->id;
		list_add(&a.leases, &c->memory, r);
	}
	answer(c, &leases_answer_message, &a);
}

static void serve_leases(struct call *c)
{
	c->done = leases_told;
	call_read(c);
}

static void serve_watch(struct call *c)
{
	stream_watch(c->stream, &c->memory, c->request);
	call_free(c);
}

/* --- The cluster ---------------------------------------------------------- */

static void serve_members(struct call *c)
{
	struct header none = { .revision = NO_REVISION };
	struct member_answer a = { .header = &none };
	struct raftko_member peers[RAFTKO_MEMBERS_MAX];
	int i, n = replica_check(raftko_members(etcd.replica, peers, RAFTKO_MEMBERS_MAX));

	for (i = 0; i < n; i++) {
		const struct member *said = member_find(&etcd.store, peers[i].id);
		struct member *m = arena_get(&c->memory, sizeof(*m));
		struct bytes *url = arena_get(&c->memory, sizeof(*url));

		*url = bytes_of(arena_print(&c->memory, "udp://%s", peers[i].address));
		m->id = peers[i].id;
		m->is_learner = peers[i].flags & RAFTKO_LEARNER;
		list_add(&m->peer_urls, &c->memory, url);
		list_add(&a.members, &c->memory, m);
		/* Clients look for endpoints here, also before the log has this daemon's. */
		if (m->id == etcd.self.id)
			said = &etcd.self;
		if (said) {
			m->name = said->name;
			m->client_urls = said->client_urls;
		}
	}
	answer(c, &member_answer_message, &a);
	call_free(c);
}

static void serve_status(struct call *c)
{
	struct status_answer a = {
		.version = bytes_of(VERSION_SAID),
		.db_size = etcd.store.used,
		.db_size_in_use = etcd.store.used,
	};

	replica_refresh_status();
	a.leader = etcd.log.leader;
	a.raft_index = etcd.log.last;
	a.raft_term = etcd.log.term;
	a.raft_applied_index = etcd.log.applied;
	a.is_learner = etcd.log.flags & RAFTKO_LEARNER;
	if (!a.leader) {
		struct bytes text = bytes_of(no_leader.text);

		list_add(&a.errors, &c->memory, arena_get(&c->memory, sizeof(text)));
		*(struct bytes *)a.errors.at[0] = text;
	}
	answer(c, &status_answer_message, &a);
	call_free(c);
}

/*
 * Of all versions up to a revision that are still there.  Members whose last compaction is the
 * same must have the same hash.
 */
static void hashed(struct call *c, const struct outcome *o)
{
	int64_t revision = ((struct compaction *)c->request)->revision;
	const struct range at = { .revision = revision };
	struct hash_answer a = { .compact_revision = etcd.store.compacted };
	const struct failure *f = o->failure ? o->failure : range_check(&etcd.store, &at);
	const struct version *v;
	const struct key *k;
	struct buffer b = {};
	uint32_t hash = 2166136261;	/* FNV-1a */

	if (f) {
		refuse(c, f);
		return;
	}
	TAILQ_FOREACH(k, &etcd.store.keys, next) {
		for (v = k->newest; v; v = v->older) {
			if (revision && v->kv.mod_revision > revision)
				continue;
			proto_write(&b, &key_value_message, &v->kv);
			for (; buffer_len(&b); buffer_take(&b, 1))
				hash = (hash ^ (unsigned char)b.data[b.start]) * 16777619;
		}
	}
	buffer_free(&b);
	a.hash = hash;
	answer(c, &hash_answer_message, &a);
}

static void serve_hash(struct call *c)
{
	c->done = hashed;
	call_read(c);
}

static void serve_health(struct call *c)
{
	struct health_answer serves = { .status = 1 };

	answer(c, &health_answer_message, &serves);
	call_free(c);
}

/* There are no alarms, and there is nothing to defragment. */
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
	{ "", MAINTENANCE "HashKV", &hash_request_message, serve_hash },
	{ "maintenance/alarm", MAINTENANCE "Alarm", &nothing_message, serve_nothing },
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
	{ "", "/grpc.health.v1.Health/Check", &nothing_message, serve_health, .is_open = true },
};

/* What etcd has and this program has not, and what does it instead. */
static const char *const elsewhere[][3] = {
	{ "cluster/member/", CLUSTER, "members are changed by raftctl" },
	{ "maintenance/transfer-leadership", MAINTENANCE "MoveLeader",
	  "raftctl transfer does this" },
	{ "maintenance/", MAINTENANCE,
	  "the module keeps log and snapshots; copy keys with a client" },
	{ "auth/", "/etcdserverpb.Auth/", "the only user is that of --password-file" },
};

/* What @name asks for, or NULL.  gRPC has other names than JSON. */
const struct route *route_find(struct bytes name, bool is_grpc)
{
	const struct route *r;

	for (r = routes; r < routes + sizeof(routes) / sizeof(*routes); r++)
		if (name.len && !bytes_compare(name, bytes_of(is_grpc ? r->method : r->path)))
			return r;
	return NULL;
}

/* What does what this program does not, or NULL. */
const char *route_elsewhere(struct bytes name, bool is_grpc)
{
	size_t i;

	for (i = 0; i < sizeof(elsewhere) / sizeof(*elsewhere); i++)
		if (bytes_start(&name, elsewhere[i][is_grpc]))
			return elsewhere[i][2];
	return NULL;
}

/* A message of a client.  It is answered now or later, once. */
void api_serve(struct stream *s, struct bytes data)
{
	const char *wrong;
	struct call *c;

	if (s->denied && !s->route->is_open) {
		stream_end(s, s->denied);
		return;
	}
	c = call_new(NULL);
	/* The client may send more before this is answered. */
	data = arena_copy(&c->memory, data.data, data.len);
	wrong = s->client->by->read(&c->memory, s->route->request, data, &c->request);
	call_attach(c, s, data.len);
	if (wrong) {
		refuse(c, &(struct failure){ wrong, s->client->by == &by_grpc ? 13 : 3 });
		call_free(c);
		return;
	}
	s->route->serve(c);
}
