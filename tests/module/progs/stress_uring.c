// SPDX-License-Identifier: GPL-2.0
/*
 * stress_uring.c - the io_uring calls of module-stress.  Each thread has its own ring.
 */
#include <errno.h>
#include <liburing.h>
#include <unistd.h>

#include "stress.h"

#define ENTRIES	64

static __thread struct io_uring ring;
static __thread pid_t ring_owner;

static bool ring_open(void)
{
	struct io_uring_params params = { .sq_thread_idle = 1 };

	if (one_in(3))
		params.flags = IORING_SETUP_SQPOLL;
	else if (one_in(3))
		params.flags = IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN;
	errno = -io_uring_queue_init_params(ENTRIES, &ring, &params);
	if (note(params.flags & IORING_SETUP_SQPOLL ? "sqpoll" : "ring", errno ? -1 : 0))
		return false;
	io_uring_register_files(&ring, files, STRESS_FILES);
	ring_owner = getpid();
	return true;
}

static const char *prepare(struct io_uring_sqe *sqe, int fd, bool fixed)
{
	switch (below(12)) {
	case 0:
		io_uring_prep_read(sqe, fd, some_buffer(), some_length(), -1);
		return "uring-read";
	case 1:
		io_uring_prep_poll_multishot(sqe, fd, below(8));
		return "uring-poll";
	case 2:
		io_uring_prep_cancel(sqe, NULL, IORING_ASYNC_CANCEL_ANY);
		return "uring-cancel";
	default:
		io_uring_prep_write(sqe, fd, some_buffer(), some_length(), -1);
		return fixed ? "uring-fixed-write" : "uring-write";
	}
}

void call_uring(int fd)
{
	int n = 1 + below(one_in(4) ? ENTRIES : 4);
	struct io_uring_sqe *sqe;
	struct io_uring_cqe *cqe;

	if (ring_owner != getpid() && !ring_open())
		return;
	while (n-- && (sqe = io_uring_get_sqe(&ring))) {
		bool fixed = one_in(2);
		const char *call = prepare(sqe, fixed ? (int)below(STRESS_FILES) : fd, fixed);

		io_uring_sqe_set_data(sqe, (void *)call);
		sqe->flags = (fixed ? IOSQE_FIXED_FILE : 0) | (one_in(3) ? IOSQE_ASYNC : 0) |
			     (one_in(20) ? IOSQE_IO_LINK : 0);
	}
	io_uring_submit_and_get_events(&ring);
	for (; !io_uring_peek_cqe(&ring, &cqe); io_uring_cqe_seen(&ring, cqe)) {
		errno = -cqe->res;
		note(io_uring_cqe_get_data(cqe), cqe->res);
	}
	if (one_in(20)) {
		io_uring_queue_exit(&ring);
		ring_owner = 0;
	}
}
