// SPDX-License-Identifier: GPL-2.0
/*
 * writeback.c - sends large files to the disk in steps.
 *
 * mq-deadline serves a long sequential write first, for up to five seconds. One large fsync() would
 * thus stall the log of a running group on the same disk, and depose its leader.
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>

#define STEP	(4u << 20)

/* A @len of 0 extends to the end of the file. A later fsync() does not repeat an I/O error. */
static int write_back(int fd, uint64_t pos, uint64_t len)
{
	/* A sandbox may lack or forbid the call. Without flags, it only tests for that. */
	if (sync_file_range(fd, pos, len, 0))
		return 0;
	if (sync_file_range(fd, pos, len, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER))
		return -errno;
	return 0;
}

int writeback_pwrite(int fd, uint64_t pos, const void *buf, size_t len)
{
	int err = raft_pwrite(fd, pos, buf, len);

	return err || pos / STEP == (pos + len) / STEP ? err : write_back(fd, 0, 0);
}

int writeback_file(int fd, uint64_t size)
{
	int err = 0;

	for (uint64_t pos = 0; !err && pos + STEP < size; pos += STEP)
		err = write_back(fd, pos, STEP);
	return err;
}
