// SPDX-License-Identifier: GPL-2.0
/*
 * reader.c - the readers of a log: a state machine that counts commands, like the one of
 * libraft_node.c, and the delays that a reader sees after a write on another node.
 */
#include "bench.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

#include "../lib/ioc.h"

static uint64_t records[(sizeof(struct raft_record) + RAFT_COMMAND_MAX) / sizeof(uint64_t)];

static int group_open(const struct bench_args *args, int flags)
{
	int fd = raft_ioc_open(flags);
	int err = fd < 0 ? fd : raft_ioc_attach(fd, args->group);

	if (!err)
		return fd;
	bench_fail("cannot open the group: %s", strerror(-err));
	if (fd >= 0)
		close(fd);
	return -1;
}

static size_t record_size(const struct raft_record *r)
{
	return (r->size + r->len + 7) & ~7u;
}

static uint64_t count_records(const char *buf, size_t len)
{
	uint64_t n = 0;

	for (size_t at = 0; at < len; n++)
		at += record_size((const void *)(buf + at));
	return n;
}

/* Read the log from its start.  The exit code is 0 once @args->count commands have been read. */
int bench_follow(const struct bench_args *args)
{
	int fd = group_open(args, O_RDONLY);

	if (fd < 0)
		return 1;
	for (uint64_t n = 0; !args->count || n < args->count;) {
		ssize_t len = read(fd, records, sizeof(records));

		if (len <= 0)
			return bench_fail("after %" PRIu64 " commands: %s", n,
					  len ? strerror(errno) : "the group has stopped");
		n += count_records((const char *)records, len);
	}
	return 0;
}

/* Read the log up to the entry @index.  Returns 0 or a negative errno. */
static int read_until(int fd, uint64_t index)
{
	const struct raft_record *r;

	do {
		ssize_t len = read(fd, records, sizeof(records)), at = 0;

		if (len <= 0)
			return len ? -errno : -ESHUTDOWN;
		do {
			r = (const void *)((const char *)records + at);
			at += record_size(r);
		} while (at < len);
	} while (r->index < index);
	return 0;
}

/* Open the group in the network namespace @args->target, which this process then stays in. */
static int writer_open(const struct bench_args *args)
{
	int netns = open(args->target, O_RDONLY | O_CLOEXEC), fd = -1;

	if (netns < 0 || setns(netns, CLONE_NEWNET))
		bench_fail("%s: %s", args->target, strerror(errno));
	else
		fd = group_open(args, O_RDWR);
	if (netns >= 0)
		close(netns);
	return fd;
}

/* With @barrier, time a read barrier after each commit.  Else time the commit and its read(2). */
static int after_write(const struct bench_args *args, struct bench_result *r, bool barrier)
{
	static char command[RAFT_COMMAND_MAX];
	int reader = group_open(args, O_RDWR), writer = reader < 0 ? -1 : writer_open(args);
	struct raft_ioc_propose p;
	struct bench_pace pace;
	uint64_t began, index;
	int err = 0;

	if (writer < 0)
		return 1;
	memset(command, '.', args->size);
	bench_pace_start(&pace, args);
	while (!err && (began = bench_pace_wait(&pace))) {
		err = raft_ioc_propose(writer, command, args->size, 0, args->timeout_ms, &p);
		if (!err && barrier) {
			began = raft_clock_ns();
			err = raft_ioc_read(reader, 0, args->timeout_ms, &index);
		} else if (!err) {
			err = read_until(reader, p.index);
		}
		if (!err)
			bench_pace_done(&pace, &r->hist, began);
	}
	bench_pace_end(&pace, r);
	r->failed = !!err;
	return err ? bench_fail("%s: %s", args->mode, strerror(-err)) : 0;
}

/* Times a proposal on another node, until it has returned and a local reader has the command. */
int bench_visible(const struct bench_args *args, struct bench_result *r)
{
	return after_write(args, r, false);
}

/* A read barrier that starts when a proposal on another node returns. */
int bench_read_after_write(const struct bench_args *args, struct bench_result *r)
{
	return after_write(args, r, true);
}
