// SPDX-License-Identifier: GPL-2.0
/*
 * machine.c - behaves like a state machine, or like a program that resembles one.
 *
 *   module-machine STEP...
 *
 * Takes the steps on one open /dev/raft.  A step that fails prints its errno's name.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <unistd.h>

#include "../../../uapi/linux/raft.h"

static int select_readable(int fd)
{
	fd_set set;

	FD_ZERO(&set);
	FD_SET(fd, &set);
	return select(fd + 1, &set, NULL, NULL, &(struct timeval) { });
}

static int step(int fd, const char *name)
{
	__u64 index = lseek(fd, 0, SEEK_END) - 1;
	struct raft_ioc_name attach = { sizeof(attach), RAFT_ATTACH_STATE_MACHINE, "" };
	struct raft_ioc_applied applied = { .size = sizeof(applied), .index = index };
	struct raft_ioc_snapshot_open current = { .size = sizeof(current) };
	struct raft_ioc_snapshot empty = { .size = sizeof(empty), .index = index };

	if (!strcmp(name, "read-only"))
		return dup2(open("/dev/raft", O_RDONLY), fd);
	if (!strcmp(name, "declare"))
		return ioctl(fd, RAFT_IOC_ATTACH, &attach);
	if (!strcmp(name, "poll"))
		return poll(&(struct pollfd) { .fd = fd, .events = POLLIN | POLLPRI }, 1, 0);
	if (!strcmp(name, "select"))
		return select_readable(fd);
	if (!strcmp(name, "applied"))
		return ioctl(fd, RAFT_IOC_APPLIED, &applied);
	if (!strcmp(name, "open"))
		return ioctl(fd, RAFT_IOC_SNAPSHOT_OPEN, &current) ?: fputs("ready\n", stderr);
	if (!strcmp(name, "stay"))
		return pause();
	if (!strcmp(name, "empty")) {
		empty.fd = fileno(tmpfile());
		return ioctl(fd, RAFT_IOC_SNAPSHOT, &empty);
	}
	errno = EINVAL;
	return -1;
}

int main(int argc, char **argv)
{
	int fd = open("/dev/raft", O_RDWR), i;

	for (i = 1; i < argc; i++) {
		if (step(fd, argv[i]) < 0) {
			fprintf(stderr, "%s: %s\n", argv[i], strerrorname_np(errno));
			return 1;
		}
	}
	return 0;
}
