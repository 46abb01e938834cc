// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * once.c DEVICE TEXT - proposes TEXT so that it is applied once, and waits out any outage.
 *
 * DEVICE is /dev/raft-NAME/log.  Exit code 0 means that TEXT was applied once, and 1 that it never
 * will be.  After exit code 3 or a kill, the outcome is unknown, and a second run may apply TEXT
 * twice.  Each run opens one of the group's 1024 sessions.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <linux/raft.h>

/* The kernel resends a pending call by itself.  A retry after a timeout would add a log entry. */
#define FOREVER UINT32_MAX

static bool undecided;	/* an attempt may have been applied, and no later error changes that */

static void give_up(const char *why)
{
	errx(undecided ? 3 : 1, "%s: %s", why, undecided ? "outcome unknown" : "not applied");
}

/* Returns 0 once the command is applied, or an errno. */
static int attempt(int dev, struct raft_ioc_propose *p)
{
	struct raft_ioc_session session = { .size = sizeof(session), .timeout_ms = FOREVER };
	struct raft_ioc_read barrier = { .size = sizeof(barrier) };
	struct raft_ioc_status now = { .size = sizeof(now) };
	static struct raft_ioc_status opened;

	/* A node with a new log learns its history from the leader, so ask after a barrier. */
	if (ioctl(dev, RAFT_IOC_READ, &barrier) || ioctl(dev, RAFT_IOC_STATUS, &now))
		return errno;
	if (!p->client) {
		if (ioctl(dev, RAFT_IOC_SESSION, &session))
			return errno;
		p->client = session.client;
		opened = now;
	}
	/* In another history, this session's id may belong to another client. */
	if (now.group_id != opened.group_id || now.history != opened.history)
		give_up("the group was restored, recovered or created again");
	if (!ioctl(dev, RAFT_IOC_PROPOSE, p))
		return 0;
	undecided |= errno == ETIMEDOUT || errno == ECANCELED || errno == EINTR;
	return errno;
}

static bool permanent(int error)
{
	return error == EACCES || error == EPERM || error == ENOTTY || error == EINVAL ||
	       error == EISDIR || error == EMSGSIZE || error == EOPNOTSUPP || error == EKEYEXPIRED;
}

int main(int argc, char **argv)
{
	struct raft_ioc_propose p = { .size = sizeof(p), .timeout_ms = FOREVER };

	if (argc != 3)
		errx(1, "usage: once DEVICE TEXT");
	p.data = (uintptr_t)argv[2];
	p.len = strlen(argv[2]);
	p.client_serial = 1;			/* the same number in every attempt */
	for (;; sleep(1)) {
		/* Open it each time: a file stays bound to a stopped node, and blocks rmmod. */
		int dev = open(argv[1], O_RDWR), error = dev < 0 ? errno : attempt(dev, &p);

		close(dev);
		if (!error)
			break;
		if (error == EKEYEXPIRED && !undecided)
			p.client = 0;		/* the session was closed unused: open another */
		else if (permanent(error))
			give_up(strerror(error));
		warnx("%s: %s; trying again", argv[1], strerror(error));
	}
	printf("committed at index %llu\n", (unsigned long long)p.index);
	return 0;
}
