// SPDX-License-Identifier: GPL-2.0
/*
 * main.c - the options of raft-etcd, its start, and the loop in which each part has its
 * turn.  Must never do anything that waits, but for epoll_wait().
 */
#include <err.h>
#include <getopt.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#include "../lib/text.h"
#include "daemon.h"

#define EVENTS		64
#define LISTEN_MS	3000		/* after so long clients are heard in any case */
#define MEMORY_DEFAULT	(256 << 20)
#define MEMORY_LEAST	(1 << 20)

struct daemon etcd;

static const char usage[] =
	"Usage: raft-etcd [OPTION]...\n"
	"Speaks etcd's API, version 3 by gRPC and JSON, for a group of raft.ko on this node.\n"
	"\n"
	"  -g, --group NAME       the group, if several run here; it must be raft-etcd's alone\n"
	"  -l, --listen ADDR:PORT where clients come; default 127.0.0.1:2379\n"
	"  -a, --advertise URL    what clients are told to use; default http://ADDR:PORT\n"
	"  -n, --name NAME        of this member; default the name of the machine\n"
	"  -m, --memory SIZE      for keys and their history; default 256M, the least of all\n"
	"                         members counts\n"
	"  -p, --password-file FILE\n"
	"                         clients need the NAME:PASSWORD in it; the same on all members\n"
	"  -u, --user NAME        runs as this user once /dev/raft is open\n"
	"      --format NUMBER    the highest format of log and snapshots; 1 allows a downgrade\n"
	"  -h, --help\n"
	"  -V, --version\n";

static const struct option options[] = {
	{ "group", required_argument, NULL, 'g' },
	{ "listen", required_argument, NULL, 'l' },
	{ "advertise", required_argument, NULL, 'a' },
	{ "name", required_argument, NULL, 'n' },
	{ "memory", required_argument, NULL, 'm' },
	{ "password-file", required_argument, NULL, 'p' },
	{ "user", required_argument, NULL, 'u' },
	{ "format", required_argument, NULL, 'F' },
	{ "help", no_argument, NULL, 'h' },
	{ "version", no_argument, NULL, 'V' },
	{}
};

static const char *group, *password_file, *listen_at = "127.0.0.1:2379";
static const struct passwd *user;
static int epoll_fd;

static int64_t clock_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC_RAW, &t);
	return t.tv_sec * 1000ll + t.tv_nsec / 1000000;
}

static int64_t memory_parse(const char *text)
{
	uint64_t bytes;

	if (raft_size_parse(text, &bytes) || bytes > INT64_MAX)
		errx(2, "--memory %s: a size is expected, as 256M", text);
	if (bytes < MEMORY_LEAST)
		errx(2, "--memory %s: at least 1M is needed", text);
	return bytes;
}

static uint64_t format_parse(const char *text)
{
	char *end;
	long format = strtol(text, &end, 10);

	if (*end || format < FORMAT_FIRST || format > FORMAT_MAX)
		errx(2, "--format %s: a number from %d to %d is expected", text, FORMAT_FIRST,
		     FORMAT_MAX);
	return format;
}

static void options_read(int argc, char **argv)
{
	static char machine[65];
	static struct bytes url;
	static void *urls[] = { &url };
	int c;

	gethostname(machine, sizeof(machine) - 1);
	etcd.self.name = bytes_of(machine);
	etcd.self.memory = MEMORY_DEFAULT;
	etcd.format_max = FORMAT_MAX;
	while ((c = getopt_long(argc, argv, "g:l:a:n:m:p:u:hV", options, NULL)) != -1) {
		switch (c) {
		case 'g':
			group = optarg;
			break;
		case 'l':
			listen_at = optarg;
			break;
		case 'a':
			if (!strstr(optarg, "://"))
				errx(2, "--advertise %s: a URL is expected, as http://192.0.2.1:2379",
				     optarg);
			url = bytes_of(optarg);
			break;
		case 'n':
			etcd.self.name = bytes_of(optarg);
			break;
		case 'm':
			etcd.self.memory = memory_parse(optarg);
			break;
		case 'p':
			password_file = optarg;
			break;
		case 'u':
			user = getpwnam(optarg);
			if (!user)
				errx(2, "--user %s: there is no such user", optarg);
			break;
		case 'F':
			etcd.format_max = format_parse(optarg);
			break;
		case 'h':
			fputs(usage, stdout);
			exit(0);
		case 'V':
			puts("raft-etcd " RAFT_VERSION);
			exit(0);
		default:
			fputs("Try raft-etcd --help.\n", stderr);
			exit(2);
		}
	}
	if (optind < argc)
		errx(2, "%s: no argument is expected here", argv[optind]);
	if (!url.len) {
		static struct arena forever;

		url = bytes_of(arena_print(&forever, "http://%s", listen_at));
	}
	etcd.self.client_urls = (struct list){ urls, 1 };
}

static void clients_welcome(struct call *c, const struct outcome *o)
{
	(void)c;
	(void)o;
	if (etcd.listening)
		return;
	/* The store stays empty until a damaged snapshot is replaced. */
	replica_refresh_status();
	if (etcd.log.applied < etcd.log.snapshot)
		return;
	calls_begin();
	chores_introduce();
	clients_listen(listen_at, epoll_fd);
	etcd.listening = true;
	fprintf(stderr, "raft-etcd: serves at %s\n", listen_at);
}

/*
 * This node may know less than it had shown before it started again.  So clients come when
 * everything that was acknowledged is here, or when nobody can tell for a while.
 */
static void start(void)
{
	struct epoll_event event = { .events = EPOLLIN };

	if (epoll_ctl(epoll_fd, EPOLL_CTL_ADD, raftko_fd(etcd.replica), &event))
		err(1, "epoll");
	etcd.now = clock_ms();
	while (epoll_wait(epoll_fd, &event, 1, 0))
		replica_turn();
	replica_refresh_status();
	call_read(call_new(clients_welcome));
}

int main(int argc, char **argv)
{
	struct epoll_event events[EVENTS];
	int64_t began = clock_ms();
	bool more = false;
	int i, n;

	raft_stdio_open();
	signal(SIGPIPE, SIG_IGN);
	options_read(argc, argv);
	store_init(&etcd.store);
	epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (epoll_fd < 0)
		err(1, "epoll");
	replica_check(raftko_open(&etcd.replica, group, &replica_machine, &etcd.store));
	replica_refresh_status();
	if (password_file)
		password_read(password_file);
	if (user && (initgroups(user->pw_name, user->pw_gid) || setgid(user->pw_gid) ||
		     setuid(user->pw_uid)))
		err(1, "become %s", user->pw_name);
	etcd.self.id = etcd.log.node;
	start();
	for (;;) {
		n = epoll_wait(epoll_fd, events, EVENTS, more ? 0 : calls_patience());
		etcd.now = clock_ms();
		for (i = 0; i < n; i++)
			if (events[i].data.ptr)
				clients_event(events[i].data.ptr, events[i].events);
		if (!etcd.listening && etcd.now - began > LISTEN_MS)
			clients_welcome(NULL, NULL);
		/* First what clients say: a renewal that has come must not come too late. */
		clients_turn();
		calls_turn();
		replica_turn();
		chores_turn();
		more = clients_turn();
	}
}
