// SPDX-License-Identifier: GPL-2.0
/*
 * zeroed.c - LD_PRELOAD for libraft: fill each new segment with zeros, as raftctl does a new log.
 *
 * libraft only allocates its segments, so the first write to a block commits ext4's journal.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

int posix_fallocate(int fd, off_t offset, off_t len)
{
	/* A mapping is aligned for O_DIRECT. */
	void *zeros = mmap(NULL, len, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	int err;

	if (zeros == MAP_FAILED)
		return errno;
	err = pwrite(fd, zeros, len, offset) != len || fsync(fd) ? EIO : 0;
	munmap(zeros, len);
	return err;
}

int posix_fallocate64(int fd, off64_t offset, off64_t len)
{
	return posix_fallocate(fd, offset, len);
}
