// SPDX-License-Identifier: GPL-2.0
/*
 * probe_uring.c - writes to /dev/raft by io_uring, without a library for it.
 */
#include <fcntl.h>
#include <linux/io_uring.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "probe.h"

#define WRITES_MAX	64

/* The two rings, which are one mapping: IORING_FEAT_SINGLE_MMAP. */
struct ring {
	int fd;
	char *map;
	struct io_uring_params p;
	struct io_uring_sqe *sqe;
};

static uint32_t *at(struct ring *r, uint32_t offset)
{
	return (uint32_t *)(r->map + offset);
}

static void ring_open(struct ring *r)
{
	size_t sq, cq;

	memset(r, 0, sizeof(*r));
	r->fd = syscall(SYS_io_uring_setup, WRITES_MAX, &r->p);
	CHECK(r->fd >= 0 && r->p.features & IORING_FEAT_SINGLE_MMAP);
	sq = r->p.sq_off.array + r->p.sq_entries * sizeof(uint32_t);
	cq = r->p.cq_off.cqes + r->p.cq_entries * sizeof(struct io_uring_cqe);
	r->map = mmap(NULL, sq > cq ? sq : cq, PROT_READ | PROT_WRITE,
		      MAP_SHARED, r->fd, IORING_OFF_SQ_RING);
	CHECK(r->map != MAP_FAILED);
	r->sqe = mmap(NULL, r->p.sq_entries * sizeof(*r->sqe),
		      PROT_READ | PROT_WRITE, MAP_SHARED, r->fd,
		      IORING_OFF_SQES);
	CHECK(r->sqe != MAP_FAILED);
}

static uint32_t completed(struct ring *r)
{
	return __atomic_load_n(at(r, r->p.cq_off.tail), __ATOMIC_ACQUIRE);
}

/*
 * uring GROUP N: submits N writes while nothing can be committed, and says "asked" when
 * the kernel has taken them all and none is done; then waits for them
 */
int probe_uring(char **argv)
{
	uint32_t n = strtoul(argv[1], NULL, 0), i;
	int fd = attach(argv[0], O_WRONLY);
	char text[WRITES_MAX][16];
	struct io_uring_cqe *cqe;
	struct ring r;

	CHECK(n && n <= WRITES_MAX);
	ring_open(&r);
	for (i = 0; i < n; i++) {
		r.sqe[i] = (struct io_uring_sqe) {
			.opcode = IORING_OP_WRITE,
			.fd = fd,
			.addr = (uintptr_t)text[i],
			.len = snprintf(text[i], sizeof(text[i]), "uring-%u",
					i + 1),
			.off = -1,
		};
		at(&r, r.p.sq_off.array)[i] = i;
	}
	__atomic_store_n(at(&r, r.p.sq_off.tail), n, __ATOMIC_RELEASE);
	CHECK(syscall(SYS_io_uring_enter, r.fd, n, 0, 0, NULL, 0) == n);
	CHECK(!completed(&r));
	puts("asked");
	fflush(stdout);
	CHECK(syscall(SYS_io_uring_enter, r.fd, 0, n, IORING_ENTER_GETEVENTS,
		      NULL, 0) == 0);
	CHECK(completed(&r) == n);
	cqe = (struct io_uring_cqe *)(r.map + r.p.cq_off.cqes);
	for (i = 0; i < n; i++)
		CHECK(cqe[i].res > 0);
	return 0;
}
