// SPDX-License-Identifier: GPL-2.0
/*
 * probe_fence.c - checks that RAFT_IOC_FENCE behaves as raft.h documents.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "../../../tools/lib/ioc.h"
#include "probe.h"

static void wrong_arguments(int fd, uint64_t term)
{
	struct raft_ioc_fence f = { .size = sizeof(f) };

	CHECK(raft_ioc_fence_arm(fd, 0, term, 1000, 1000) == -EINVAL);
	CHECK(raft_ioc_fence_arm(fd, 7, 0, 1000, 1000) == -EINVAL);
	CHECK(raft_ioc_fence_arm(fd, 7, term, 0, 1000) == -EINVAL);
	CHECK(raft_ioc_fence_arm(fd, 7, term, 1000, 999) == -EINVAL);
	CHECK(raft_ioc_fence_arm(fd, 7, term + 1, 1000, 1000) == -ESTALE);
	for (f.flags = 3; f.flags < 8; f.flags++)
		CHECK(ioctl(fd, RAFT_IOC_FENCE, &f) && errno == EINVAL);
}

/* fence GROUP: run on the leader; leaves the fence disarmed */
int probe_fence(char **argv)
{
	int fd = attach(argv[0], O_RDWR), reader = attach(argv[0], O_RDONLY);
	struct raft_ioc_status st;

	CHECK(!raft_ioc_status(fd, &st, NULL));
	wrong_arguments(fd, st.term);
	CHECK(raft_ioc_fence_arm(reader, 7, st.term, 1000, 1000) == -EBADF);
	CHECK(!raft_ioc_fence_token(reader));
	CHECK(!raft_ioc_fence_arm(fd, 7, st.term, 1000, 1000));
	CHECK(raft_ioc_fence_arm(fd, 8, st.term, 1000, 1000) == -EBUSY);
	CHECK(raft_ioc_stop(fd, argv[0]) == -EBUSY);
	CHECK(raft_ioc_fence_disarm(reader, 7) == -EBADF);
	CHECK(!raft_ioc_fence_disarm(fd, 8));
	close(fd);
	CHECK(raft_ioc_fence_token(reader) == 7);
	CHECK(!raft_ioc_fence_disarm(attach(argv[0], O_RDWR), 7));
	CHECK(!raft_ioc_fence_token(reader));
	return 0;
}
