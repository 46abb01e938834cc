// SPDX-License-Identifier: GPL-2.0
/*
 * log.c - /dev/raft: reads the log, proposes, takes and loads snapshots.
 *
 * Runs in the thread of the daemon, which must never wait here.  What waits has a thread of its
 * own (the read barrier) or a process (the snapshot).
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../lib/ioc.h"
#include "../lib/text.h"
#include "log.h"

#define READ_MAX	(sizeof(struct raft_record) + RAFT_COMMAND_MAX)
#define BARRIER_MS	1000

static const struct log_user *user;
static int dev, epoll_fd;
static uint32_t own_node;
static uint64_t own_boot;
static pid_t saver;			/* takes a snapshot, or 0 */
static int64_t save_again;		/* not before, in ns */
static int ask[2], answer[2];		/* to and from the thread of the barrier */

static void status_get(struct raft_ioc_status *st, struct raft_ioc_peer *peers)
{
	int error = raft_ioc_status(dev, st, peers);

	if (error)
		errx(1, "the group does not answer: %s", strerror(-error));
	if (st->failed)
		errx(1, "the group %s has failed, see the kernel log", st->name);
	/* Its proposals are numbered anew, and those that wait here are never decided. */
	if (st->incarnation != own_boot)
		errx(1, "this node of %s goes on as a later boot: start again", st->name);
}

/* Each byte asks, and each number answers. */
static void *barrier_thread(void *unused)
{
	uint64_t index;
	char c;

	(void)unused;
	while (read(ask[0], &c, 1) == 1) {
		if (raft_ioc_read(dev, 0, BARRIER_MS, &index))
			index = 0;
		else
			index++;
		if (write(answer[1], &index, sizeof(index)) != sizeof(index))
			err(1, "answer of a read barrier");
	}
	return NULL;
}

void log_barrier(void)
{
	if (write(ask[1], "", 1) != 1)
		err(1, "read barrier");
}

/* Whether a snapshot that is asked for wakes the loop. */
static void watch_wish(bool on)
{
	struct epoll_event e = { .events = EPOLLIN | (on ? EPOLLPRI : 0) };

	if (epoll_ctl(epoll_fd, EPOLL_CTL_MOD, dev, &e))
		err(1, "epoll");
}

static void refuse(enum raft_ioc_op op, int error, const char *group)
{
	fputs("raft-etcd: ", stderr);
	raft_ioc_explain(stderr, op, error, group, NULL);
	fputc('\n', stderr);
	exit(1);
}

/* What the kernel would do to the state of this daemon if it were set so. */
static void settings_check(const struct raft_ioc_status *st)
{
	if (st->retain_entries || st->retain_bytes)
		errx(1, "%s has RetainEntries or RetainBytes, which would drop the keys: remove it",
		     st->name);
	if (!(st->snapshot_flags & RAFT_SNAPSHOT_FILES))
		errx(1, "%s has no files for snapshots: see Snapshots in raft.conf(5)", st->name);
	if (st->role == RAFT_ROLE_WITNESS)
		errx(1, "this node is a witness of %s, without commands: use others", st->name);
}

/* Opens the log of @group, the only one if it is NULL, and adds to @epoll what wakes for it. */
void log_open(const char *group, const struct log_user *u, int epoll)
{
	struct epoll_event e = { .events = EPOLLIN | EPOLLPRI };
	struct raft_ioc_status st;
	pthread_t thread;
	int error;

	user = u;
	epoll_fd = epoll;
	dev = raft_ioc_open(O_RDWR | O_NONBLOCK);
	if (dev < 0)
		refuse(RAFT_OP_OPEN, dev, group);
	error = raft_ioc_attach(dev, group);
	if (!error)
		error = raft_ioc_status(dev, &st, NULL);
	if (error)
		refuse(group ? RAFT_OP_ATTACH : RAFT_OP_STATUS, error, group);
	settings_check(&st);
	own_node = st.node_id;
	own_boot = st.incarnation;
	if (pipe2(ask, O_CLOEXEC) || pipe2(answer, O_CLOEXEC) ||
	    fcntl(answer[0], F_SETFL, O_NONBLOCK) ||
	    epoll_ctl(epoll, EPOLL_CTL_ADD, dev, &e) ||
	    epoll_ctl(epoll, EPOLL_CTL_ADD, answer[0], &e))
		err(1, "pipes for the read barrier");
	errno = pthread_create(&thread, NULL, barrier_thread, NULL);
	if (errno)
		err(1, "thread for the read barrier");
}

/* The state as it is in the current snapshot; reading goes on after it. */
static void snapshot_load(void)
{
	struct raft_ioc_snapshot_open o;
	struct buffer b = {};
	const char *wrong;
	ssize_t n = 1;
	int error;

	error = raft_ioc_snapshot_open(dev, &o);
	if (error)
		errx(1, "open the snapshot: %s", strerror(-error));
	while (n > 0) {
		n = read(o.fd, buffer_room(&b, 1 << 20), 1 << 20);
		b.end += n > 0 ? n : 0;
	}
	/* Damage is told at the end.  The kernel then fetches another one. */
	if (n < 0)
		err(1, "read the snapshot");
	close(o.fd);
	wrong = user->load((struct bytes){ b.data, b.end });
	if (wrong)
		errx(1, "the snapshot cannot be used: %s; is the group raft-etcd's alone?", wrong);
	buffer_free(&b);
	if (lseek(dev, o.index + 1, SEEK_SET) < 0)
		err(1, "go on after the snapshot");
}

/* In a process of its own, for the state is as large as the memory and the disk may be slow. */
static void snapshot_take(void)
{
	uint64_t index = log_next() - 1, bytes;
	struct buffer b = {};
	FILE *f;
	int error;

	saver = fork();
	if (saver) {
		watch_wish(false);
		if (saver > 0)
			return;
		warn("no process for a snapshot");
		saver = 0;
		save_again = raft_clock_ns() + RAFT_NS_PER_S;
		return;
	}
	/* Clients of the daemon must not wait for this process to end. */
	if (dup2(dev, 3) != 3 || close_range(4, ~0U, 0))
		err(1, "close the sockets");
	f = tmpfile();
	user->save(&b);
	if (!f || fwrite(b.data, 1, b.end, f) != b.end || fflush(f))
		err(1, "write a snapshot");
	error = raft_ioc_snapshot(3, fileno(f), index, 0, &bytes);
	if (error && error != -EEXIST)
		errx(1, "snapshot of %llu: %s", (unsigned long long)index, strerror(-error));
	_exit(0);
}

static void saver_end(void)
{
	int64_t now = raft_clock_ns();
	int status;

	if (saver && waitpid(saver, &status, WNOHANG) == saver) {
		saver = 0;
		/* It is asked for again as long as it is needed. */
		save_again = now + (status ? RAFT_NS_PER_S : 0);
	}
	if (!saver && save_again && now >= save_again) {
		save_again = 0;
		watch_wish(true);
	}
}

static void record_tell(const struct raft_record *r)
{
	bool own = r->origin == own_node && r->incarnation == own_boot;
	struct record record = {
		.index = r->index,
		.term = r->term,
		.data = { (const char *)r + r->size, r->len },
	};

	user->record(&record, own ? r->serial : 0);
}

/* Reads as many records as fit.  Returns whether there may be more. */
static bool records_read(void)
{
	static char *buf;
	struct raft_record *r;
	ssize_t n;
	char *p;

	if (!buf)
		buf = memory_need(READ_MAX);
	n = read(dev, buf, READ_MAX);
	if (n < 0 && errno == EAGAIN)
		return false;
	if (n < 0 && errno == EPIPE)
		return true;		/* entries were dropped: a snapshot comes next */
	if (n < 0)
		err(1, "read the log");	/* ECANCELED: the group was stopped */
	for (p = buf; p < buf + n; p += (r->size + r->len + 7) & ~7u) {
		r = (void *)p;
		if (r->flags & ~RAFT_RECORD_SNAPSHOT)
			errx(1, "the log has a record of an unknown kind: this program is too old");
		if (r->flags & RAFT_RECORD_SNAPSHOT) {
			snapshot_load();	/* may be newer than this record: read again */
			return true;
		}
		record_tell(r);
	}
	return true;
}

/* Does what there is to do, without waiting.  Returns whether there may be more. */
bool log_turn(void)
{
	struct pollfd p = { .fd = dev, .events = POLLPRI };
	uint64_t index;
	bool more;

	saver_end();
	while (read(answer[0], &index, sizeof(index)) == sizeof(index))
		user->barrier(index);
	more = records_read();
	if (poll(&p, 1, 0) < 0)
		err(1, "poll");
	if (p.revents & POLLPRI && !more && !saver && !save_again)
		snapshot_take();
	return more;
}

/* Index of the next record: everything before it was told. */
uint64_t log_next(void)
{
	return lseek(dev, 0, SEEK_CUR);
}

/*
 * Hands over commands and does not wait for them.  Returns how many were taken, from the first
 * one on, and their numbers in @serials.  The others certainly did not happen.
 */
size_t log_propose(const struct bytes *commands, size_t n, uint64_t *serials)
{
	struct raft_ioc_command c[LOG_BATCH] = {};
	size_t i;

	for (i = 0; i < n; i++) {
		c[i].data = (uintptr_t)commands[i].data;
		c[i].len = commands[i].len;
	}
	/* After a time-out the module could still take them, and they would be proposed twice. */
	raft_ioc_batch(dev, c, n, RAFT_PROPOSE_NOWAIT | RAFT_PROPOSE_NONBLOCK, RAFT_WAIT_FOREVER);
	for (i = 0; i < n && !c[i].error; i++)
		serials[i] = c[i].serial;
	return i;
}

/* Whether the proposal @serial will not come as a record any more, if it has not yet. */
bool log_decided(uint64_t serial)
{
	struct raft_ioc_wait w;

	return raft_ioc_wait(dev, RAFT_WAIT_SERIAL, serial, 0, &w) != -ETIMEDOUT;
}

uint32_t log_leader(void)
{
	struct raft_ioc_wait w;

	raft_ioc_wait(dev, RAFT_WAIT_LEADER, 0, 0, &w);
	return w.leader;
}

void log_status(struct log_status *status)
{
	struct raft_ioc_status st;

	status_get(&st, NULL);
	*status = (struct log_status){
		.group = st.group_id,
		.term = st.term,
		.last = st.last,
		.applied = st.applied,
		.node = st.node_id,
		.leader = st.leader,
		.election_ms = st.election_timeout_ms,
		.is_learner = st.role == RAFT_ROLE_LEARNER,
	};
}

/* The members of the group: struct member with id, address and role. */
struct list log_members(struct arena *a)
{
	struct raft_ioc_peer peers[RAFT_NODES_MAX];
	char address[RAFT_ADDR_STRLEN];
	struct raft_ioc_status st;
	struct list all = {};
	uint32_t i;

	status_get(&st, peers);
	for (i = 0; i < st.n_peers; i++) {
		struct member *m = arena_get(a, sizeof(*m));
		struct bytes *url = arena_get(a, sizeof(*url));

		raft_addr_format(peers[i].family, peers[i].addr, peers[i].scope_id, peers[i].port,
				 address, sizeof(address));
		*url = bytes_of(arena_print(a, "udp://%s", address));
		m->id = peers[i].id;
		m->is_learner = peers[i].flags & RAFT_MEMBER_LEARNER;
		list_add(&m->peer_urls, a, url);
		list_add(&all, a, m);
	}
	return all;
}
