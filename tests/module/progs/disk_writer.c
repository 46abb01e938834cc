// SPDX-License-Identifier: GPL-2.0
/*
 * disk_writer.c - writes the first block of a file or a disk through io_uring, again and again.
 *
 *	module-disk-writer FILE
 *
 * The kernel lets this process exit while its write is in flight.
 */
#include <err.h>
#include <fcntl.h>
#include <liburing.h>
#include <unistd.h>

int main(int argc, char **argv)
{
	static _Alignas(4096) char block[4096];
	struct io_uring_cqe *done;
	struct io_uring ring;
	int fd;

	if (argc != 2)
		errx(2, "usage: module-disk-writer FILE");
	fd = open(argv[1], O_WRONLY | O_DIRECT);
	if (fd < 0 || io_uring_queue_init(1, &ring, 0))
		err(1, "%s", argv[1]);
	for (;;) {
		io_uring_prep_write(io_uring_get_sqe(&ring), fd, block, sizeof(block), 0);
		if (io_uring_submit(&ring) != 1 || io_uring_wait_cqe(&ring, &done) ||
		    done->res != sizeof(block))
			errx(1, "a write has failed");
		io_uring_cqe_seen(&ring, done);
		usleep(200000);
	}
}
