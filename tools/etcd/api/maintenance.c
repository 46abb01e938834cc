// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * maintenance.c - the operator's calls that do not involve the store.
 */
#include "api.h"

#define ERROR_MAX	256

struct move_leader {
	uint64_t target;
};

FIELDS(move_leader) = {
	{ NAMED(move_leader, 1, UINT, target, "targetID") },
};

static TABLE(move_leader, move_leader);

struct auth_status {
	struct header *header;
	bool enabled;
	uint64_t revision;
};

FIELDS(auth_status) = {
	HEADER(auth_status),
	{ FIELD(auth_status, 2, BOOL, enabled) },
	{ NAMED(auth_status, 3, UINT, revision, "authRevision") },
};

static TABLE(auth_status, auth_status);

static const struct failure not_leader = { "etcdserver: not leader", GRPC_FAILED_PRECONDITION };
static const struct failure bad_transferee = {
	"etcdserver: bad leader transferee", GRPC_FAILED_PRECONDITION
};

static const struct failure transfer_busy = {
	"another leadership transfer is in progress", GRPC_UNAVAILABLE
};

static struct event_source helper;
static bool transferring;
static struct stream *requester;	/* NULL if the client has left */

static void helper_run(int socket)
{
	for (;;) {
		char error[ERROR_MAX] = "";
		uint32_t target;

		helper_receive(socket, &target, sizeof(target));
		snprintf(error, sizeof(error), "%s", module_transfer(target) ?: "");
		helper_send(socket, error, sizeof(error));
	}
}

static void requester_release(struct stream *s)
{
	if (requester == s)
		requester = NULL;
}

static void transfer_done(struct event_source *source, unsigned int events)
{
	char error[ERROR_MAX];

	(void)events;
	helper_receive(source->fd, error, sizeof(error));
	transferring = false;
	if (requester && *error)
		stream_end(requester, &(struct failure){ error, GRPC_FAILED_PRECONDITION });
	else if (requester)
		stream_answer(requester, &requester->memory, &nothing_message, NULL);
}

void maintenance_init(void)
{
	helper.ready = transfer_done;
	helper_start(&helper, "(move-leader)", helper_run);
}

static bool can_lead(uint64_t id)
{
	struct raftko_member members[RAFTKO_MEMBERS_MAX];
	int i, n = replica_check(raftko_members(etcd.replica, members, RAFTKO_MEMBERS_MAX));

	for (i = 0; i < n; i++)
		if (members[i].id == id)
			return !(members[i].flags & (RAFTKO_LEARNER | RAFTKO_WITNESS));
	return false;
}

static void serve_move_leader(struct call *c)
{
	static const struct stream_ops ops = { .release = requester_release };
	uint64_t target = ((struct move_leader *)c->request)->target;
	struct stream *s = c->stream;

	call_free(c);
	replica_refresh_status();
	if (etcd.log.leader != etcd.log.node) {
		stream_end(s, &not_leader);
	} else if (target == etcd.log.node) {
		stream_answer(s, &s->memory, &nothing_message, NULL);
	} else if (!can_lead(target)) {
		stream_end(s, &bad_transferee);
	} else if (transferring) {
		stream_end(s, &transfer_busy);
	} else {
		transferring = true;
		requester = s;
		s->ops = &ops;
		helper_send(helper.fd, &(uint32_t){ target }, sizeof(uint32_t));
	}
}

static void serve_auth_status(struct call *c)
{
	struct auth_status status = { .enabled = password_is_required(), .revision = 1 };

	stream_answer(c->stream, &c->memory, &auth_status_message, &status);
	call_free(c);
}

static const struct route routes[] = {
	{ "maintenance/transfer-leadership", "/etcdserverpb.Maintenance/MoveLeader",
	  &move_leader_message, serve_move_leader, NEED_STORE },
	{ "maintenance/snapshot", "/etcdserverpb.Maintenance/Snapshot", &nothing_message,
	  serve_snapshot, NEED_NOTHING, .has_many = true },
	{ "auth/status", "/etcdserverpb.Auth/AuthStatus", &nothing_message, serve_auth_status,
	  NEED_STORE },
};

/* Finds a call of the store or of this file, by its gRPC method or its JSON path. */
const struct route *server_route(struct bytes name, bool is_grpc)
{
	const struct route *r, *found = route_find(name, is_grpc);

	for (r = routes; !found && r < routes + ARRAY_SIZE(routes); r++)
		if (bytes_are(name, is_grpc ? r->method : r->path))
			found = r;
	return found;
}
