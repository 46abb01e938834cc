// SPDX-License-Identifier: GPL-2.0
/*
 * grpc_fuzz.c - fuzzes raft-etcd's HTTP/2 and HTTP/1.1 input for crashes and leaked requests.
 *
 * The first byte selects how the rest is sent: as raw bytes, or as the messages of a gRPC call.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/api.h"

#define METHODS		(sizeof(methods) / sizeof(*methods))

int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size);

static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0";
static const char *const methods[] = {
	"etcdserverpb.KV/Range", "etcdserverpb.KV/Put", "etcdserverpb.KV/DeleteRange",
	"etcdserverpb.KV/Txn", "etcdserverpb.KV/Compact", "etcdserverpb.Watch/Watch",
	"etcdserverpb.Lease/LeaseGrant", "etcdserverpb.Lease/LeaseRevoke",
	"etcdserverpb.Lease/LeaseKeepAlive", "etcdserverpb.Lease/LeaseTimeToLive",
	"etcdserverpb.Lease/LeaseLeases", "etcdserverpb.Cluster/MemberList",
	"etcdserverpb.Maintenance/Status", "etcdserverpb.Maintenance/HashKV",
	"etcdserverpb.Auth/Authenticate", "etcdserverpb.KV/None", "v3lockpb.Lock/Lock",
	"v3lockpb.Lock/Unlock", "v3electionpb.Election/Campaign", "v3electionpb.Election/Proclaim",
	"v3electionpb.Election/Leader", "v3electionpb.Election/Observe",
	"v3electionpb.Election/Resign",
};

static void replica_open(void)
{
	struct raftko_test *group;

	api_init();
	store_init(&etcd.store);
	if (raftko_test_create(&group, 1) ||
	    raftko_test_open(&etcd.replica, group, 1, &replica_machine, &etcd.store))
		abort();
	raftko_test_destroy(group);
	replica_refresh_status();
	etcd.listening = true;
}

/* The daemon's loop, with a client that reads everything. */
static void turns(int socket)
{
	static char discarded[65536];
	int i;

	for (i = 0; i < 6; i++) {
		now_ms += 300;
		clients_poll();
		api_poll();
		replica_check(raftko_wait(etcd.replica));
		clients_tick(false);
		while (read(socket, discarded, sizeof(discarded)) > 0)
			;
	}
}

static void frame_add(struct buffer *b, char type, char flags, const void *data, size_t len)
{
	const char head[] = { len >> 16, len >> 8, len, type, flags, 0, 0, 0, 1 };

	buffer_add(b, head, sizeof(head));
	buffer_add(b, data, len);
}

/* Add a HEADERS frame for POST http://a/@method, using HPACK's static table and literals. */
static void call_add(struct buffer *b, const char *method)
{
	struct buffer head = {};

	buffer_print(&head, "\x83\x86\x01\x01%c\x04%c/%s", 'a',
		     (int)strlen(method) + 1, method);
	buffer_print(&head, "\x0f\x10\x10%s", "application/grpc");
	frame_add(b, 1, 4, head.data, head.end);
	buffer_free(&head);
}

/* Add a DATA frame.  In the fuzz input, each message is a length byte followed by its payload. */
static void messages_add(struct buffer *b, const unsigned char *data, size_t size)
{
	struct buffer m = {};

	while (size) {
		size_t len = *data < size ? *data : size - 1;
		const char prefix[] = { 0, 0, 0, 0, len };

		buffer_add(&m, prefix, sizeof(prefix));
		buffer_add(&m, data + 1, len);
		data += len + 1;
		size -= len + 1;
	}
	frame_add(b, 0, 1, m.data, m.end);
	buffer_free(&m);
}

int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size)
{
	struct client *c;
	int sockets[2];

	if (!size || size > 10000)
		return 0;
	replica_open();
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets))
		abort();
	c = client_new(sockets[0]);
	c->by = *data % 4 == 1 ? &by_http : &by_grpc;
	if (c->by == &by_grpc)
		buffer_add(&c->in, preface, sizeof(preface));
	if (*data % 4 > 1) {
		call_add(&c->in, methods[*data / 4 % METHODS]);
		messages_add(&c->in, data + 1, size - 1);
	} else {
		buffer_add(&c->in, data + 1, size - 1);
	}
	client_wake(c);
	turns(sockets[1]);
	if (server_count.connections)
		client_abort(c, NULL);
	clients_poll();
	close(sockets[1]);
	if (server_count.connections || server_count.buffered)
		abort();
	/* Propose and complete any requests that the client left behind. */
	api_poll();
	raftko_close(etcd.replica);
	store_free(&etcd.store);
	return 0;
}
