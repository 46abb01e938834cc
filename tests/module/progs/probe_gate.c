// SPDX-License-Identifier: GPL-2.0
/*
 * probe_gate.c - checks that RAFT_IOC_GATE and RAFT_IOC_FIT behave as raft.h documents.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../../tools/lib/ioc.h"
#include "probe.h"

static void wrong_gates(int fd, const struct raft_ioc_gate *good, const struct raft_ioc_status *st)
{
	struct raft_ioc_gate bad[11];
	unsigned int i;

	for (i = 0; i < 11; i++)
		bad[i] = *good;
	bad[0].flags = 1;
	bad[1].term = 0;
	bad[2].n_addresses = 0;
	bad[3].n_addresses = RAFT_GATE_ADDRESSES_MAX + 1;
	bad[4].addresses[0].family = AF_UNIX;
	bad[5].addresses[0].prefix = 33;
	bad[6].addresses[0].ifindex = 0;
	bad[7].addresses[0].addr[4] = 1;
	memset(bad[8].addresses[0].addr, 0, 4);
	for (i = 0; i < 9; i++)
		CHECK(raft_ioc_gate(fd, &bad[i]) == -EINVAL);
	bad[9].term++;
	CHECK(raft_ioc_gate(fd, &bad[9]) == -ESTALE);
	memcpy(bad[10].addresses[0].addr, st->listen.addr, 4);
	CHECK(raft_ioc_gate(fd, &bad[10]) == -EADDRINUSE);
	/* The next address belongs to a learner. */
	bad[10].addresses[0].addr[3]++;
	CHECK(raft_ioc_gate(fd, &bad[10]) == -EADDRINUSE);
}

/*
 * gate GROUP OTHER: check that the gate ioctl rejects bad arguments and callers, and that OTHER can
 * claim an address of GROUP's gate only after the descriptor that set up that gate is closed. Run
 * it on a node that leads both groups.
 */
int probe_gate(char **argv)
{
	int fd = attach(argv[0], O_RDWR), other = attach(argv[1], O_RDWR);
	struct raft_ioc_gate gate = {
		.n_addresses = 1,
		.addresses = { { AF_INET, 32, 1, { 10, 88, 0, 100 } } },
	};
	struct raft_ioc_status st;

	CHECK(!raft_ioc_status(fd, &st, NULL));
	gate.term = st.term;
	wrong_gates(fd, &gate, &st);
	CHECK(raft_ioc_gate(attach(argv[0], O_RDONLY), &gate) == -EBADF);
	CHECK(!raft_ioc_gate(fd, &gate));
	close(attach(argv[0], O_RDWR));
	CHECK(raft_ioc_gate(fd, &gate) == -EBUSY);
	CHECK(!raft_ioc_status(other, &st, NULL));
	gate.term = st.term;
	CHECK(raft_ioc_gate(other, &gate) == -EADDRINUSE);
	close(fd);
	CHECK(!raft_ioc_gate(other, &gate));
	CHECK(!raft_ioc_stop(other, argv[1]));
	CHECK(raft_ioc_gate(other, &gate) == -ECANCELED);
	/* The gate is removed at exit, although this process then has no privileges. */
	CHECK(!setuid(65534));
	CHECK(raft_ioc_gate(other, &gate) == -EPERM);
	return 0;
}

static bool becomes(int fd, uint32_t flags)
{
	struct raft_ioc_peer peers[RAFT_NODES_MAX];
	struct raft_ioc_status st;
	int i;

	for (i = 0; i < 300; i++) {
		usleep(100000);
		CHECK(!raft_ioc_status(fd, &st, peers));
		if ((peers[0].flags & (RAFT_PEER_FIT | RAFT_PEER_UNFIT | RAFT_PEER_RANK)) == flags)
			return true;
	}
	return false;
}

/* fit GROUP: run in a single-node group */
int probe_fit(char **argv)
{
	int fd = attach(argv[0], O_RDWR), second = attach(argv[0], O_RDWR);
	struct raft_ioc_fit flags = { .size = sizeof(flags), .flags = 4 };
	struct raft_ioc_fit reserved = { .size = sizeof(reserved), .reserved = 1 };

	CHECK(ioctl(fd, RAFT_IOC_FIT, &flags) && errno == EINVAL);
	CHECK(ioctl(fd, RAFT_IOC_FIT, &reserved) && errno == EINVAL);
	CHECK(raft_ioc_fit(attach(argv[0], O_RDONLY), RAFT_FIT_YES, 0) == -EBADF);
	CHECK(becomes(fd, 0));
	CHECK(raft_ioc_fit(fd, RAFT_FIT_YES | RAFT_FIT_RANK, 0) == -EINVAL);
	CHECK(!raft_ioc_fit(fd, 3 << RAFT_FIT_RANK_SHIFT, 0));
	CHECK(!raft_ioc_fit(second, 5 << RAFT_FIT_RANK_SHIFT, 0));
	CHECK(becomes(fd, RAFT_PEER_UNFIT | 3 << RAFT_PEER_RANK_SHIFT));
	CHECK(!raft_ioc_fit(second, RAFT_FIT_YES, 0));
	CHECK(!raft_ioc_fit(fd, RAFT_FIT_YES, 0) && becomes(fd, RAFT_PEER_FIT));
	CHECK(!raft_ioc_fit(second, 0, 0) && becomes(fd, RAFT_PEER_UNFIT));
	CHECK(!raft_ioc_fit(second, RAFT_FIT_YES, 3000) && becomes(fd, RAFT_PEER_FIT));
	CHECK(becomes(fd, RAFT_PEER_UNFIT));
	CHECK(!close(second) && becomes(fd, RAFT_PEER_FIT));
	CHECK(!raft_ioc_fit(fd, RAFT_FIT_YES, 1) && becomes(fd, 0));
	return 0;
}

static bool has_survivors(int fd)
{
	struct raft_ioc_peer peers[RAFT_NODES_MAX];
	struct raft_ioc_status st;
	uint32_t i;

	CHECK(!raft_ioc_status(fd, &st, peers));
	for (i = 0; i < st.n_peers; i++)
		if (peers[i].flags & RAFT_PEER_SELF)
			return peers[i].flags & RAFT_PEER_SURVIVORS;
	return false;
}

/* survivors GROUP OTHER EMPTY: leave GROUP with survivors.  EMPTY is an empty control group. */
int probe_survivors(char **argv)
{
	int fd = attach(argv[0], O_RDWR), root = open("/sys/fs/cgroup", O_RDONLY);

	CHECK(raft_ioc_survivors(fd, fd) == -EINVAL);
	CHECK(raft_ioc_survivors(fd, -1) == -EINVAL);
	CHECK(raft_ioc_fit(fd, RAFT_FIT_SURVIVORS | RAFT_FIT_YES, root) == -EINVAL);
	CHECK(raft_ioc_survivors(attach(argv[0], O_RDONLY), root) == -EBADF);
	CHECK(!has_survivors(fd));
	CHECK(!raft_ioc_survivors(fd, root) && has_survivors(fd));
	CHECK(!has_survivors(attach(argv[1], O_RDONLY)));
	CHECK(!raft_ioc_survivors(fd, open(argv[2], O_RDONLY)) && !has_survivors(fd));
	CHECK(!raft_ioc_survivors(fd, root));
	return 0;
}

/* disks GROUP DEVICE: the report of a disk lasts while an exclusive open holds it. */
int probe_disks(char **argv)
{
	int fd = attach(argv[0], O_RDWR), claim = open(argv[1], O_RDONLY | O_EXCL);
	struct raft_ioc_disks list = { .n_disks = 2 }, none = { };
	struct stat st;

	CHECK(!fstat(claim, &st));
	list.disks[0].dev = UINT32_MAX;
	list.disks[1].dev = st.st_rdev;
	CHECK(raft_ioc_disks(fd, &(struct raft_ioc_disks) { .flags = 1 }) == -EINVAL);
	CHECK(raft_ioc_disks(fd, &(struct raft_ioc_disks) { .reserved = 1 }) == -EINVAL);
	CHECK(raft_ioc_disks(fd, &(struct raft_ioc_disks) { .n_disks = RAFT_DISKS_MAX + 1 }) ==
	      -EINVAL);
	list.disks[1].flags = RAFT_DISK_RAW << 1;
	CHECK(raft_ioc_disks(fd, &list) == -EINVAL);
	list.disks[1].flags = RAFT_DISK_RAW;
	CHECK(!raft_ioc_disks(fd, &list) && !has_survivors(fd));
	list.disks[1].flags = 0;
	CHECK(raft_ioc_disks(attach(argv[0], O_RDONLY), &list) == -EBADF);
	CHECK(!raft_ioc_disks(fd, &list) && has_survivors(fd));
	CHECK(!raft_ioc_disks(fd, &none) && !has_survivors(fd));
	CHECK(!raft_ioc_disks(fd, &list) && has_survivors(fd));
	CHECK(!close(claim) && !has_survivors(fd));
	CHECK(open(argv[1], O_RDONLY | O_EXCL) >= 0 && !has_survivors(fd));
	return 0;
}

/* one-gate GROUP: open a gate, and exit */
int probe_one_gate(char **argv)
{
	struct raft_ioc_gate gate = {
		.n_addresses = 1,
		.addresses = { { AF_INET, 32, 1, { 10, 88, 0, 100 } } },
	};
	int fd = attach(argv[0], O_RDWR);
	struct raft_ioc_status st;

	CHECK(!raft_ioc_status(fd, &st, NULL));
	gate.term = st.term;
	CHECK(!raft_ioc_gate(fd, &gate));
	return 0;
}
