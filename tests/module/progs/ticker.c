// SPDX-License-Identifier: GPL-2.0
/*
 * ticker.c - a service that says when and where it runs, for the tests of raftctl lead.
 *
 *	RAFT_TOKEN=N [TICK_MS=5] module-ticker FILE NODE
 *
 * It appends a line "CLOCK TOKEN NODE" every few milliseconds, until it is killed.  CLOCK is in ms,
 * and is shared by all nodes on one machine.  If two instances run at once, their tokens interleave
 * when the lines are sorted by CLOCK.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

int main(int argc, char **argv)
{
	const char *token = getenv("RAFT_TOKEN");
	int fd = argc == 3 ? open(argv[1], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600) : -1;
	int pause_ms = atoi(getenv("TICK_MS") ?: "5");
	struct timespec ts;

	if (fd < 0 || !token) {
		fprintf(stderr, "module-ticker: see the top of ticker.c\n");
		return 2;
	}
	do {
		usleep(1000 * pause_ms);
		clock_gettime(CLOCK_MONOTONIC, &ts);
	} while (dprintf(fd, "%lld %s %s\n", ts.tv_sec * 1000LL + ts.tv_nsec / 1000000, token,
			 argv[2]) > 0);
	perror(argv[1]);
	return 1;
}
