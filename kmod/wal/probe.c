// SPDX-License-Identifier: GPL-2.0
/*
 * probe.c - tests the disk of a log without changing it.
 */
#include <linux/fs.h>
#include <linux/sched/mm.h>
#include <linux/uio.h>

#include "internal.h"

/* Return the log's file, which is valid while the log is open.  Any context. */
struct file *raft_wal_file(const struct raft_wal *wal)
{
	return wal->file;
}

/* A buffered log is not read, because the page cache would answer. */
static int probe_read(struct raft_wal *wal)
{
	struct raft_wal_area area = {};
	int err;

	if (wal->backend != &raft_wal_direct)
		return 0;
	err = raft_wal_area_init(&area, RAFT_DISK_BLOCK_MAX, GFP_KERNEL | __GFP_NOWARN) ?:
	      wal->backend->fetch(wal, 0, &area, 0, RAFT_DISK_BLOCK_MAX);
	raft_wal_area_free(&area);
	return err;
}

/*
 * Since Linux 6.15, an ext4 that an error has made read-only still reads, and lacks SB_RDONLY.  It
 * does refuse a write of zero bytes, which causes no I/O and changes no timestamp.
 */
static int probe_write(struct raft_wal *wal)
{
	struct file *file = wal->file;
	struct iov_iter iter;
	struct kiocb iocb;
	ssize_t ret;

	/* Waiting for a frozen file system would look like a hung disk. */
	if (!file_start_write_trylock(file))
		return -EAGAIN;
	iov_iter_bvec(&iter, ITER_SOURCE, &wal->page_bvec, 1, 0);
	init_sync_kiocb(&iocb, file);
	iocb.ki_flags = IOCB_WRITE;
	ret = file->f_op->write_iter(&iocb, &iter);
	file_end_write(file);
	return (int)ret;
}

/**
 * raft_wal_probe() - check that the log's disk is readable, and its file system writable
 * @wal: a log that the caller holds
 *
 * An error does not fail the log.
 *
 * Context: A worker other than the log's own.  May block on the disk indefinitely.
 * Return: 0; -EAGAIN if a freeze or a lack of memory prevented the test; -EROFS; or an I/O error.
 */
int raft_wal_probe(struct raft_wal *wal)
{
	unsigned int noio = memalloc_noio_save();
	int err = raft_file_synced(wal->file) ?: probe_read(wal) ?: probe_write(wal);

	memalloc_noio_restore(noio);
	return err == -ENOMEM ? -EAGAIN : err;
}
