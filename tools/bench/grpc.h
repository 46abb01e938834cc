/* SPDX-License-Identifier: GPL-2.0 */
/*
 * grpc.h - a minimal client for etcd: concurrent gRPC calls with one request each, over one HTTP/2
 * connection, in one thread.
 */
#ifndef _RAFT_BENCH_GRPC_H
#define _RAFT_BENCH_GRPC_H

#include <nghttp2/nghttp2.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/**
 * struct grpc_call - one call; the caller allocates it, and may reuse it after completion
 * @body: the message, with room for a header of GRPC_HEAD bytes before it
 * @len: length of header and message
 * @sent: bytes sent so far
 * @status: grpc-status, or -1 if none was received
 * @is_open: the call has not ended
 * @done: optional completion callback; may restart the call
 * @response: gets the messages of the response, with their headers; NULL discards them
 */
struct grpc_call {
	uint8_t *body;
	size_t len;
	size_t sent;
	int status;
	bool is_open;
	void (*done)(struct grpc_call *call);
	FILE *response;
};

#define GRPC_HEAD	5u

/**
 * struct grpc - a connection
 * @fd: its socket
 * @out: writes to @fd
 * @buffer: of @out
 * @address: the server's address
 * @session: HTTP/2
 */
struct grpc {
	int fd;
	FILE *out;
	char buffer[32768];
	const char *address;
	nghttp2_session *session;
};

int grpc_connect(struct grpc *g, const char *address);
int grpc_start(struct grpc *g, const char *path, struct grpc_call *call);
int grpc_run(struct grpc *g, int64_t wait_ns);
void grpc_close(struct grpc *g);

#endif /* _RAFT_BENCH_GRPC_H */
