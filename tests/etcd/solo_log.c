// SPDX-License-Identifier: GPL-2.0
/*
 * solo_log.c - a log in memory in place of tools/etcd/log.c, to test the daemon without the
 * module: a group of one node.
 *
 * It is no easier than the real one.  Now and then another term begins, which makes commands
 * void that are under way, and the state goes through a snapshot.
 */
#include <err.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "log.h"

#define TERM_LASTS	7		/* records */
#define SNAPSHOT_EVERY	13

static const struct log_user *user;
static struct entry {
	char *data;
	size_t len;
} *entries;
static uint64_t last, told, term = 1, told_term;
static int wake;
static bool barrier_asked;

void log_open(const char *group, const struct log_user *u, int epoll)
{
	struct epoll_event e = { .events = EPOLLIN };

	if (group)
		errx(1, "%s: there are no groups in here", group);
	user = u;
	wake = eventfd(0, EFD_NONBLOCK);
	if (wake < 0 || epoll_ctl(epoll, EPOLL_CTL_ADD, wake, &e))
		err(1, "eventfd");
}

/* As log.c does: a process that has the sockets of all clients, too, for a moment. */
static void process_begin(void)
{
	signal(SIGCHLD, SIG_IGN);
	if (fork())
		return;
	usleep(20000);
	_exit(0);
}

static void snapshot_pass(void)
{
	struct buffer once = {}, again = {};
	const char *wrong;

	process_begin();
	user->save(&once);
	wrong = user->load((struct bytes){ once.data, once.end });
	if (wrong)
		errx(1, "a snapshot cannot be loaded: %s", wrong);
	user->save(&again);
	if (once.end != again.end || memcmp(once.data, again.data, once.end))
		errx(1, "a snapshot is another one after it was loaded");
	buffer_free(&once);
	buffer_free(&again);
}

bool log_turn(void)
{
	/* Only a term that the daemon knows ends. Else a batch could be void each time. */
	bool known = told_term == term;
	uint64_t count;

	if (read(wake, &count, sizeof(count)) < 0)
		count = 0;
	while (told < last) {
		struct entry *e = &entries[told++];
		struct record r = { .index = told, .term = term, .data = { e->data, e->len } };

		user->record(&r, told);
		free(e->data);
		told_term = term;
		if (known && !(told % TERM_LASTS)) {
			term++;
			known = false;
		}
		if (!(told % SNAPSHOT_EVERY))
			snapshot_pass();
	}
	if (barrier_asked) {
		barrier_asked = false;
		user->barrier(last + 1);
	}
	return false;
}

uint64_t log_next(void)
{
	return told + 1;
}

static void wake_up(void)
{
	uint64_t one = 1;

	if (write(wake, &one, sizeof(one)) != sizeof(one))
		err(1, "eventfd");
}

size_t log_propose(const struct bytes *commands, size_t n, uint64_t *serials)
{
	size_t i;

	entries = reallocarray(entries, last + n, sizeof(*entries));
	if (!entries)
		err(1, "memory for the log");
	for (i = 0; i < n; i++) {
		struct entry *e = &entries[last];

		e->data = memory_need(commands[i].len);
		memcpy(e->data, commands[i].data, commands[i].len);
		e->len = commands[i].len;
		serials[i] = ++last;
	}
	wake_up();
	return n;
}

bool log_decided(uint64_t serial)
{
	return serial <= told;
}

void log_barrier(void)
{
	barrier_asked = true;
	wake_up();
}

uint32_t log_leader(void)
{
	return 1;
}

void log_status(struct log_status *status)
{
	*status = (struct log_status){
		.group = 4711,
		.term = term,
		.last = last,
		.applied = told,
		.node = 1,
		.leader = 1,
		.election_ms = 1000,
	};
}

struct list log_members(struct arena *a)
{
	struct member *m = arena_get(a, sizeof(*m));
	struct bytes *url = arena_get(a, sizeof(*url));
	struct list all = {};

	*url = bytes_of("udp://127.0.0.1:7000");
	m->id = 1;
	list_add(&m->peer_urls, a, url);
	list_add(&all, a, m);
	return all;
}
