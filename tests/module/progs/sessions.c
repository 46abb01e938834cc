// SPDX-License-Identifier: GPL-2.0
/*
 * sessions.c N [TEXT] - opens N sessions, one after the other, and waits while the log is full.
 * Then it proposes TEXT as the first command of each session.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <linux/raft.h>

static void call(int dev, unsigned long request, void *arg)
{
	for (int waited = 0; ioctl(dev, request, arg); waited++) {
		if (errno != ENOSPC || waited == 60)
			err(1, "a session");
		sleep(1);
	}
}

int main(int argc, char **argv)
{
	int dev = open("/dev/raft", O_RDWR), n = argc > 1 ? atoi(argv[1]) : 0;
	uint64_t *clients = calloc(n, sizeof(*clients));

	for (int i = 0; i < n; i++) {
		struct raft_ioc_session s = { .size = sizeof(s) };

		call(dev, RAFT_IOC_SESSION, &s);
		clients[i] = s.client;
	}
	for (int i = 0; argc > 2 && i < n; i++) {
		struct raft_ioc_propose p = {
			.size = sizeof(p),
			.data = (uintptr_t)argv[2],
			.len = strlen(argv[2]),
			.client = clients[i],
			.client_serial = 1,
		};

		call(dev, RAFT_IOC_PROPOSE, &p);
	}
	return 0;
}
