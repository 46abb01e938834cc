/* SPDX-License-Identifier: GPL-2.0 */
/*
 * mem_disk.h - a disk in memory with one file on it, a page cache above, and faults.
 *
 * What is on the medium and what a reader is given are two things, as with a real one.
 * When the power fails, each sector that was written and is not durable is on the medium
 * or is not.
 */
#ifndef _RAFT_TEST_MEM_DISK_H
#define _RAFT_TEST_MEM_DISK_H

#include "kernel.h"

#define MEM_SECTOR	512

/**
 * struct mem_disk - the disk, and what is wrong with it
 * @medium: what outlives a loss of power
 * @cache: what is read through the page cache
 * @dirty: for each sector: it is in the cache only
 * @size: bytes
 * @file: the file, as it is given to the log
 * @inode: has the pages
 * @pages: of @inode
 * @sb: file system of @inode
 * @bdev: of @sb, if that has one
 * @above: inode of an overlay, which has no pages
 * @above_pages: none
 * @above_sb: without a device
 * @dentry: leads to @inode
 * @random: state of a generator: what is left of a write that was in flight
 *
 * @ignores_dsync: writes become durable by a sync only
 * @syncs_writes: each write ends with a sync, whose failure is -ENOMEM
 * @drops_bytes: the next write takes all its bytes, but writes and counts so many less
 * @syncs_fail: so many syncs fail: the pages stay, and count as clean
 * @bad_from: bytes from here on cannot be read,
 * @bad_to: up to here,
 * @bad_until: before this time: kernel_ms
 * @bad_error: how the device says it; the page cache always says -EIO
 * @away: nothing can be read but what is in the page cache: all before @bad_from
 * @crash_in: so many writes and syncs are done, then the power fails; -1: never
 * @off: the power has failed
 * @during: called in each write, for what happens meanwhile; or NULL
 * @before_read: the same before each read
 * @writes: how many were begun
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
	bool away;
	int crash_in;
	bool off;
	void (*during)(void);
	void (*before_read)(void);
	u64 writes;
	u64 bytes_read;
};

/* A disk that is all zero, on which writes of @block bytes are not torn apart. */
void mem_disk_init(struct mem_disk *d, u64 size, u32 block);
void mem_disk_free(struct mem_disk *d);
/* The file is one of overlayfs. */
void mem_disk_overlay(struct mem_disk *d);
/* After a loss of power, or to drop all that is not durable. */
void mem_disk_power_on(struct mem_disk *d);

#endif /* _RAFT_TEST_MEM_DISK_H */
