// SPDX-License-Identifier: GPL-2.0
/*
 * backend.c - backends of the write-ahead log: direct I/O, and page cache and fsync.
 *
 * Owns the talk with the file system.  Must never be called by the owner
 * thread: all of it waits for the disk.
 *
 * direct: IOCB_DSYNC makes the data and the metadata needed to find it durable
 * before the completion, with a cache flush or FUA as the device wants.
 * buffered: where a file has no direct I/O (tmpfs on 6.1), its device cannot write
 * blocks as small as those of the log, or there is none: file systems of other
 * machines ignore IOCB_DSYNC (9p, CIFS, FUSE), but heed an fsync.
 *
 * Memory is passed as bvec: 6.1 cannot do direct I/O from a kvec.
 */
#include <linux/backing-dev.h>
#include <linux/blkdev.h>
#include <linux/dcache.h>
#include <linux/delay.h>
#include <linux/fs.h>
#include <linux/highmem.h>
#include <linux/pagemap.h>
#include <linux/uio.h>

#include "internal.h"

#define NOMEM_TRIES	500	/* of a write or read for which there is no memory */
#define NOMEM_DELAY_MS	20
#define SETTLE_TRIES	50	/* to drop pages that are in use */
#define SETTLE_DELAY_MS	20

/**
 * raft_file_host() - the inode that has the pages of a file
 * @file: any
 *
 * A block device has one, whatever its nodes; a file of overlayfs has that of the file
 * system below.
 *
 * Context: Any.
 * Return: the inode.
 */
struct inode *raft_file_host(const struct file *file)
{
	if (S_ISREG(file_inode(file)->i_mode))
		return d_real_inode(file->f_path.dentry);
	return file->f_mapping->host;
}

/**
 * raft_file_synced() - did a sync that has just succeeded reach the disk?
 * @file: regular file or block device
 *
 * An emergency remount (SysRq-u) leaves open files writable.  ext4 then overwrites them, but
 * flushes nothing.
 *
 * Context: Any.
 * Return: 0, or -EROFS.
 */
int raft_file_synced(const struct file *file)
{
	const struct inode *host = raft_file_host(file);

	return S_ISREG(host->i_mode) && sb_rdonly(host->i_sb) ? -EROFS : 0;
}

/**
 * raft_file_device() - where the bytes of a file are in the end
 * @file: regular file or block device
 *
 * Context: Any.
 * Return: the block device, NULL if there is none, or more than one.
 */
struct block_device *raft_file_device(const struct file *file)
{
	struct inode *host = raft_file_host(file);

	return S_ISBLK(host->i_mode) ? I_BDEV(host) : host->i_sb->s_bdev;
}

/**
 * raft_file_settle() - make the page cache of a file agree with the disk
 * @file: of a log, or of a slot of snapshots, before it is read
 *
 * A crash of the group (not of the machine) may leave dirty pages.  They become durable first, and
 * then all pages are dropped.  Otherwise a page whose writeback failed would be read as if it were
 * on the disk.
 *
 * Context: Process context; sleeps for the disk.
 * Return: 0; -EBUSY another process uses pages; or an error of the file system.
 */
int raft_file_settle(struct file *file)
{
	struct address_space *pages = raft_file_host(file)->i_mapping;
	int err = vfs_fsync(file, 0);
	int tries = 0;

	/* In memory there is nothing else (tmpfs). */
	if (err || !mapping_can_writeback(pages))
		return err;
	do
		err = invalidate_inode_pages2(pages);
	while (err == -EBUSY && ++tries < SETTLE_TRIES &&
	       !msleep_interruptible(SETTLE_DELAY_MS));
	return err;
}

/*
 * The file system had no memory: it has promised nothing, and a write or a read is tried
 * again, for ten seconds.  A sync is not, in any case.
 */
bool raft_wal_again(ssize_t ret, int *tries)
{
	if (ret != -ENOMEM || ++*tries == NOMEM_TRIES)
		return false;
	msleep(NOMEM_DELAY_MS);
	return true;
}

/*
 * Waits for the disk: the caller is a real-time thread of ours.  The completion of an
 * asynchronous write would come by a worker of the file system, which is none.
 */
static int direct_write(struct raft_wal *wal, u64 pos, struct bio_vec *bvec,
			u32 len)
{
	struct file *file = wal->file;
	struct iov_iter iter;
	struct kiocb iocb;
	int tries = 0;
	ssize_t ret;

	file_start_write(file);
	do {
		iov_iter_bvec(&iter, ITER_SOURCE, bvec,
			      DIV_ROUND_UP(len, PAGE_SIZE), len);
		init_sync_kiocb(&iocb, file);
		iocb.ki_pos = pos;
		iocb.ki_flags |= IOCB_DIRECT | IOCB_WRITE;
		if (!raft_wal_fault_nosync(wal))
			iocb.ki_flags |= IOCB_DSYNC;
		ret = file->f_op->write_iter(&iocb, &iter);
	} while (raft_wal_again(ret, &tries));
	file_end_write(file);
	if (ret < 0)
		return (int)ret;
	return ret == len ? raft_file_synced(file) : -EIO;	/* a short write */
}

/*
 * Through the page cache, also for files opened with O_DIRECT: recovery reads
 * so, after the cache was dropped and before the first write.
 */
static int file_read(struct raft_wal *wal, u64 pos, void *buf, u32 len)
{
	struct kvec kvec = { .iov_base = buf, .iov_len = len };
	struct iov_iter iter;
	struct kiocb iocb;
	ssize_t ret;

	iov_iter_kvec(&iter, ITER_DEST, &kvec, 1, len);
	init_sync_kiocb(&iocb, wal->file);
	iocb.ki_pos = pos;
	iocb.ki_flags &= ~IOCB_DIRECT;
	while (iov_iter_count(&iter)) {
		ret = wal->file->f_op->read_iter(&iocb, &iter);
		if (ret < 0)
			return (int)ret;
		if (!ret)
			return -EIO;	/* the file became shorter */
	}
	return 0;
}

/* Reads the disk, around the page cache. */
static int direct_fetch(struct raft_wal *wal, u64 pos, struct raft_wal_area *to,
			u32 at, u32 len)
{
	struct iov_iter iter;
	struct kiocb iocb;
	ssize_t ret;

	iov_iter_bvec(&iter, ITER_DEST, to->bvec,
		      DIV_ROUND_UP(at + len, PAGE_SIZE), at + len);
	iov_iter_advance(&iter, at);
	init_sync_kiocb(&iocb, wal->file);
	iocb.ki_pos = pos;
	iocb.ki_flags |= IOCB_DIRECT;
	ret = wal->file->f_op->read_iter(&iocb, &iter);
	if (ret < 0)
		return (int)ret;
	invalidate_kernel_vmap_range(to->buf + at, len);
	return ret == len ? 0 : -EIO;
}

static int buffered_fetch(struct raft_wal *wal, u64 pos,
			  struct raft_wal_area *to, u32 at, u32 len)
{
	return file_read(wal, pos, to->buf + at, len);
}

/*
 * Synchronous, and durable only by the fsync that follows.  It promises less: if another process
 * has the file open, that one may get an error of the writeback instead of us.
 */
static int buffered_write(struct raft_wal *wal, u64 pos, struct bio_vec *bvec,
			  u32 len)
{
	struct file *file = wal->file;
	struct iov_iter iter;
	struct kiocb iocb;
	int tries = 0;
	size_t left;
	ssize_t ret;

	iov_iter_bvec(&iter, ITER_SOURCE, bvec, DIV_ROUND_UP(len, PAGE_SIZE), len);
	init_sync_kiocb(&iocb, file);
	iocb.ki_pos = pos;
	iocb.ki_flags &= ~IOCB_DIRECT;
	iocb.ki_flags |= IOCB_WRITE;
	file_start_write(file);
	/*
	 * If memory runs out for a later page, the earlier ones are written already.  An error
	 * after bytes were taken is that of a sync, on a file system that syncs each write.
	 */
	do {
		left = iov_iter_count(&iter);
		ret = file->f_op->write_iter(&iocb, &iter);
	} while (iov_iter_count(&iter) == left ? raft_wal_again(ret, &tries) :
						 ret > 0 && iov_iter_count(&iter));
	file_end_write(file);
	if (ret < 0)
		return (int)ret;
	/* FUSE takes bytes from the iterator even if their write fails. */
	if (iocb.ki_pos != pos + len)
		return -EIO;
	return vfs_fsync_range(file, pos, pos + len - 1, 1) ?: raft_file_synced(file);
}

const struct raft_wal_backend raft_wal_direct = {
	.name = "direct",
	.write = direct_write,
	.read = file_read,
	.fetch = direct_fetch,
};

const struct raft_wal_backend raft_wal_buffered = {
	.name = "buffered",
	.write = buffered_write,
	.read = file_read,
	.fetch = buffered_fetch,
};
