/* SPDX-License-Identifier: GPL-2.0 OR MIT */
/*
 * total.c - a replicated counter: the smallest state machine that does all it has to.
 *
 * A command is a decimal number; its result is the new total. The state is in memory: each
 * start builds it again from the snapshot and the log. So an error may end the program, and
 * whoever started it starts it again.
 *
 *	cc total.c -o total
 *	./total &
 *	raftctl propose --result 5
 */
#define _FILE_OFFSET_BITS 64	/* an offset is an index of the log */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <linux/raft.h>

#define RECORD_MAX	(sizeof(struct raft_record) + RAFT_COMMAND_MAX)

static long long total;		/* the state */

/* The same command must do the same on every node: also one that makes no sense. */
static bool add(const char *command, size_t len)
{
	char text[32] = "", *end;
	long long number, sum;

	if (len < sizeof(text))
		memcpy(text, command, len);
	errno = 0;
	number = strtoll(text, &end, 10);
	if (errno || end == text)
		return false;
	if (*end == '\n')
		end++;
	if (end != text + len || __builtin_add_overflow(total, number, &sum))
		return false;
	total = sum;
	return true;
}

static void apply(int dev, const struct raft_record *r)
{
	char result[32] = "not a number, or too large\n";
	struct raft_ioc_applied a = {
		.size = sizeof(a),
		.flags = RAFT_APPLIED_RESULT,
		.index = r->index,
		.result = (uintptr_t)result,
	};

	if (add((const char *)r + r->size, r->len))
		snprintf(result, sizeof(result), "%lld\n", total);
	a.result_len = strlen(result);
	/* For whoever waits for the result. If nobody does, or the group stops, no harm is done. */
	ioctl(dev, RAFT_IOC_APPLIED, &a);
}

/* Replace the state by that of the current snapshot, and go on reading after it. */
static void load(int dev)
{
	struct raft_ioc_snapshot_open o = { .size = sizeof(o) };
	char text[32] = "";
	size_t len;
	FILE *f;

	if (ioctl(dev, RAFT_IOC_SNAPSHOT_OPEN, &o))
		err(1, "open the snapshot");
	f = fdopen(o.fd, "r");
	if (!f)
		err(1, "open the snapshot");
	len = fread(text, 1, sizeof(text), f);
	if (ferror(f))			/* damage is reported at the end of the file */
		err(1, "read the snapshot");
	if (len == sizeof(text))
		errx(1, "the snapshot is not a total");
	fclose(f);
	total = atoll(text);		/* 0 if it is empty */
	lseek(dev, o.index + 1, SEEK_SET);
}

/* Hand the state to the kernel, which then drops the entries that are in it. */
static void save(int dev)
{
	struct raft_ioc_snapshot s = { .size = sizeof(s) };
	FILE *f = tmpfile();

	if (!f || fprintf(f, "%lld\n", total) < 0 || fflush(f))
		err(1, "write a snapshot");
	s.fd = fileno(f);
	s.index = lseek(dev, 0, SEEK_CUR) - 1;	/* all before the next record */
	if (ioctl(dev, RAFT_IOC_SNAPSHOT, &s)) {
		/* It is asked for again as long as it is needed. */
		warn("snapshot of %llu", (unsigned long long)s.index);
		sleep(1);
	}
	fclose(f);
}

/* Apply the next records, as many as fit. Returns false if there may be many more. */
static bool run(int dev, char *buf)
{
	ssize_t n = read(dev, buf, RECORD_MAX);
	char *p;

	if (n < 0 && errno == EPIPE)
		return false;		/* the entries were dropped: a snapshot comes next */
	if (n < 0 && errno != EAGAIN)
		err(1, "read");		/* ECANCELED: the group was stopped */
	for (p = buf; p < buf + n;) {
		struct raft_record *r = (void *)p;

		if (r->flags & ~RAFT_RECORD_SNAPSHOT)
			errx(1, "a record of an unknown kind");
		if (r->flags & RAFT_RECORD_SNAPSHOT) {
			load(dev);	/* may be newer than this record: read again */
			return false;
		}
		apply(dev, r);
		p += (r->size + r->len + 7) & ~7u;
	}
	return n < (ssize_t)RECORD_MAX / 2;
}

int main(void)
{
	struct pollfd pfd = { .events = POLLIN | POLLPRI };
	char *buf = malloc(RECORD_MAX);
	bool current;

	pfd.fd = open("/dev/raft", O_RDWR | O_NONBLOCK);
	if (pfd.fd < 0 || !buf)
		err(1, "/dev/raft");
	while (poll(&pfd, 1, -1) > 0) {
		current = !(pfd.revents & (POLLIN | POLLERR)) || run(pfd.fd, buf);
		if (current && pfd.revents & POLLPRI)
			save(pfd.fd);	/* the log fills up, and a snapshot makes room */
	}
	err(1, "poll");
}
