/* SPDX-License-Identifier: GPL-2.0 */
/*
 * mem_disk.h - an in-memory disk with one file, a page cache and fault injection.
 *
 * As with a real disk, the cache may differ from the medium. When the power fails, each dirty
 * sector is either persisted or lost.
 */
#ifndef _RAFT_TEST_MEM_DISK_H
#define _RAFT_TEST_MEM_DISK_H

#include "kernel.h"

#define MEM_SECTOR	512

/**
 * struct mem_disk - a mock disk and its injected faults
 * @medium: the data that survives a power failure
 * @cache: the data in the page cache
 * @dirty: for each sector, whether it still needs a flush
 * @size: bytes
 * @file: the file, as it is given to the log
 * @inode: the inode that holds the page cache
 * @pages: mapping of @inode
 * @sb: file system of @inode
 * @bdev: block device of @sb, if any
 * @above: inode of an overlay, which has no pages
 * @above_pages: empty mapping of @above
 * @above_sb: file system of @above, without a device
 * @dentry: leads to @inode
 * @random: PRNG state; selects the dirty sectors that survive a power failure
 *
 * @ignores_dsync: writes become durable by a sync only
 * @syncs_writes: each write ends with a sync, whose failure is -ENOMEM
 * @drops_bytes: the next write consumes its whole iterator, but is short by this many bytes
 * @syncs_fail: number of syncs that will fail; their pages stay cached and are marked clean
 * @bad_from: start of an unreadable byte range
 * @bad_to: end of that range
 * @bad_until: the kernel_ms at which the range becomes readable
 * @bad_error: error of a direct read of the range; a buffered read gets -EIO
 * @remaps: a write of the whole range makes it readable
 * @away: the device is gone, so all direct reads fail
 * @crash_in: number of writes and syncs until the power fails; -1: never
 * @off: the power has failed
 * @during: optional hook, called during each write
 * @before_read: optional hook, called before each read
 * @writes: number of writes started
 * @last_pos: position of the last write
 * @last_len: its length
 * @bytes_read: total length of all reads
 */
struct mem_disk {
	u8 *medium;
	u8 *cache;
	bool *dirty;
	u64 size;
	struct file file;
	struct inode inode;
	struct address_space pages;
	struct super_block sb;
	struct block_device bdev;
	struct inode above;
	struct address_space above_pages;
	struct super_block above_sb;
	struct dentry dentry;
	u64 random;

	bool ignores_dsync;
	bool syncs_writes;
	u32 drops_bytes;
	u32 syncs_fail;
	u64 bad_from;
	u64 bad_to;
	u64 bad_until;
	int bad_error;
	bool remaps;
	bool away;
	int crash_in;
	bool off;
	void (*during)(void);
	void (*before_read)(void);
	u64 writes;
	u64 last_pos;
	u64 last_len;
	u64 bytes_read;
};

/* Creates a zeroed disk that reports a physical block size of @block bytes. */
void mem_disk_init(struct mem_disk *d, u64 size, u32 block);
void mem_disk_free(struct mem_disk *d);
/* Makes the file look like an overlayfs file. */
void mem_disk_overlay(struct mem_disk *d);
/* Restores the power, and drops all data that is not durable. */
void mem_disk_power_on(struct mem_disk *d);

#endif /* _RAFT_TEST_MEM_DISK_H */
