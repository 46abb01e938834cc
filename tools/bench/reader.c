// SPDX-License-Identifier: GPL-2.0
/*
 * reader.c - a state machine that counts commands, like the one of libraft_node.c.
 */
#include "bench.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "../lib/ioc.h"

static uint64_t count_records(const char *buf, size_t len)
{
	uint64_t n = 0;

	for (size_t at = 0; at < len; n++) {
		const struct raft_record *r = (const void *)(buf + at);

		at += (r->size + r->len + 7) & ~7u;
	}
	return n;
}

/* Read the log from its start.  The exit code is 0 once @args->count commands have been read. */
int bench_follow(const struct bench_args *args)
{
	static uint64_t buf[(sizeof(struct raft_record) + RAFT_COMMAND_MAX) / sizeof(uint64_t)];
	int fd = raft_ioc_open(O_RDONLY);
	int err = fd < 0 ? fd : raft_ioc_attach(fd, args->group);

	if (err)
		return bench_fail("cannot open the group: %s", strerror(-err));
	for (uint64_t n = 0; !args->count || n < args->count;) {
		ssize_t len = read(fd, buf, sizeof(buf));

		if (len <= 0)
			return bench_fail("after %" PRIu64 " commands: %s", n,
					  len ? strerror(errno) : "the group has stopped");
		n += count_records((const char *)buf, len);
	}
	return 0;
}
