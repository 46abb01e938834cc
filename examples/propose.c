// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * propose.c TEXT - proposes TEXT to the only group on this machine, and waits for the commit.
 *
 * A real program names its group, by opening /dev/raft-NAME/log instead.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <linux/raft.h>

int main(int argc, char **argv)
{
	struct raft_ioc_propose p = { .size = sizeof(p) };
	int fd;

	if (argc != 2)
		errx(2, "usage: propose TEXT");
	p.data = (uintptr_t)argv[1];
	p.len = strlen(argv[1]);
	fd = open("/dev/raft", O_RDWR);
	if (fd < 0 || ioctl(fd, RAFT_IOC_PROPOSE, &p)) {
		if (errno == ETIMEDOUT || errno == EINTR || errno == ECANCELED)
			err(1, "the command may still commit: /dev/raft");
		err(1, "/dev/raft");
	}
	printf("committed at index %llu\n", (unsigned long long)p.index);
	return 0;
}
