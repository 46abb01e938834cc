// SPDX-License-Identifier: GPL-2.0
/*
 * probe.c - tests the disk of a log without writing to it.
 */
#include <linux/sched/mm.h>

#include "internal.h"

/* Return the log's file, which is valid while the log is open.  Any context. */
struct file *raft_wal_file(const struct raft_wal *wal)
{
	return wal->file;
}

/**
 * raft_wal_probe() - check that the log's disk is readable, and its file system writable
 * @wal: a log that the caller holds
 *
 * A buffered log is not read, because the page cache would answer.  An error does not fail the log.
 *
 * Context: A worker other than the log's own.  May block on the disk indefinitely.
 * Return: 0; -ENOMEM if nothing was tested; -EROFS; or an I/O error.
 */
int raft_wal_probe(struct raft_wal *wal)
{
	int err = raft_file_synced(wal->file);
	struct raft_wal_area area = {};
	unsigned int noio;

	if (err || wal->backend != &raft_wal_direct)
		return err;
	noio = memalloc_noio_save();
	err = raft_wal_area_init(&area, RAFT_DISK_BLOCK_MAX, GFP_KERNEL | __GFP_NOWARN) ?:
	      wal->backend->fetch(wal, 0, &area, 0, RAFT_DISK_BLOCK_MAX);
	memalloc_noio_restore(noio);
	raft_wal_area_free(&area);
	return err;
}
