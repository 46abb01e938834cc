// SPDX-License-Identifier: GPL-2.0
/*
 * web.c - the deployment's web server, and a client that measures interruptions.  Neither forks,
 * because a new process costs 20 ms in a guest.
 *
 *   runbook-web serve                               serves /var/lib/web/index.html
 *   runbook-web watch ADDRESS PORT REQUEST NETNS... sends the HTTP REQUEST until SIGTERM
 *
 * Like a client with several endpoints, the watcher moves on to the next network namespace after a
 * failure.  It prints the start and the end of each gap between two successes, in ms since boot.
 */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PAUSE_US	200000
#define TIMEOUT_US	200000
#define GAP_MS		500

static void limit_waits(int fd)
{
	const struct timeval limit = { .tv_usec = TIMEOUT_US };

	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
}

static void serve(void)
{
	struct sockaddr_in addr = { .sin_family = AF_INET, .sin_port = htons(80) };
	int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1, fd;
	char page[64] = "", request[1024];

	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (read(open("/var/lib/web/index.html", O_RDONLY), page, sizeof(page) - 1) < 0 ||
	    bind(listener, (void *)&addr, sizeof(addr)) || listen(listener, 16))
		err(1, "serve");
	while ((fd = accept(listener, NULL, NULL)) >= 0) {
		limit_waits(fd);
		if (read(fd, request, sizeof(request)) > 0)
			dprintf(fd, "HTTP/1.0 200 OK\r\n\r\n%s", page);
		close(fd);
	}
	err(1, "accept");
}

static bool succeeds(const char *netns, const struct sockaddr_in *addr, const char *request)
{
	int fd = open(netns, O_RDONLY);
	char reply[1024] = "";
	bool answered;

	if (setns(fd, CLONE_NEWNET))
		err(1, "%s", netns);
	close(fd);
	fd = socket(AF_INET, SOCK_STREAM, 0);
	limit_waits(fd);
	answered = !connect(fd, (const void *)addr, sizeof(*addr)) &&
		   dprintf(fd, "%s", request) > 0 && read(fd, reply, sizeof(reply) - 1) > 0;
	close(fd);
	return answered && strstr(reply, " 200 OK");
}

static long long note_gap(long long since)
{
	struct timespec ts;
	long long now;

	clock_gettime(CLOCK_BOOTTIME, &ts);
	now = ts.tv_sec * 1000LL + ts.tv_nsec / 1000000;
	if (since && now - since > GAP_MS)
		dprintf(STDOUT_FILENO, "%lld %lld\n", since, now);
	return now;
}

static void watch(const struct sockaddr_in *addr, const char *request, char **netns, int n)
{
	const struct timespec pause = { .tv_nsec = PAUSE_US * 1000 };
	long long last = note_gap(0);
	int at = 0, tries;
	sigset_t end;

	sigemptyset(&end);
	sigaddset(&end, SIGTERM);
	sigprocmask(SIG_BLOCK, &end, NULL);
	do {
		for (tries = 0; tries < n && !succeeds(netns[at], addr, request); tries++)
			at = (at + 1) % n;
		if (tries < n)
			last = note_gap(last);
	} while (sigtimedwait(&end, NULL, &pause) < 0);
	note_gap(last);
}

int main(int argc, char **argv)
{
	struct sockaddr_in addr = { .sin_family = AF_INET };

	signal(SIGPIPE, SIG_IGN);
	if (argc == 2 && !strcmp(argv[1], "serve"))
		serve();
	if (argc < 6 || strcmp(argv[1], "watch") || !inet_aton(argv[2], &addr.sin_addr))
		errx(2, "usage: serve | watch ADDRESS PORT REQUEST NETNS...");
	addr.sin_port = htons(atoi(argv[3]));
	watch(&addr, argv[4], argv + 5, argc - 5);
	return 0;
}
