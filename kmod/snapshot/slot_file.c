// SPDX-License-Identifier: GPL-2.0
/*
 * slot_file.c - file I/O for one snapshot slot.
 *
 * I/O goes through the page cache, with the credentials of the process that opened the file.
 * slots.c decides which slot holds which snapshot.
 *
 * Zeros are not written: a hole is left in their place, so a sparse snapshot stays sparse.
 *
 * Context: a process or a worker, never the owner thread.  May block on disk I/O indefinitely.
 */
#include <linux/cred.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/string.h>

#include "internal.h"
#include "wal/raft_wal.h"

#define WRITE_ONCE_BYTES	65536	/* granularity of hole detection */

/**
 * raft_slot_file_unfit() - check whether an open file can serve as a slot
 * @file: a file passed in snapshot_fd
 *
 * Context: any.
 * Return: NULL if the file is suitable, or an error message.
 */
const char *raft_slot_file_unfit(const struct file *file)
{
	if (!S_ISREG(file->f_mapping->host->i_mode))
		return "snapshot_fd: not a regular file";
	if ((file->f_mode & (FMODE_READ | FMODE_WRITE)) !=
	    (FMODE_READ | FMODE_WRITE))
		return "snapshot_fd: not opened for reading and writing";
	if (file->f_flags & (O_APPEND | O_DIRECT))
		return "snapshot_fd: opened with O_APPEND or O_DIRECT";
	if (!(file->f_mode & FMODE_CAN_WRITE) || !file->f_op->write_iter ||
	    !file->f_op->read_iter)
		return "snapshot_fd: this file system cannot do it";
	return NULL;
}

/**
 * raft_slot_file_open() - claim a file for a slot
 * @slot: a zeroed slot
 * @file: a file that raft_slot_file_unfit() accepts; the slot takes its own reference
 *
 * Return: 0; -EBUSY: see raft_claim_take().
 */
int raft_slot_file_open(struct raft_slot_file *slot, struct file *file)
{
	int err = raft_claim_take(&slot->claim, file);

	if (err)
		return err;
	slot->host = raft_file_host(file);
	slot->file = get_file(file);
	raft_file_keep_atime(file);
	return 0;
}

/* Release the file of @slot, if it has one.  The file must no longer be in use. */
void raft_slot_file_close(struct raft_slot_file *slot)
{
	if (!slot->file)
		return;
	raft_claim_drop(&slot->claim);
	fput(slot->file);
	slot->file = NULL;
}

/* Read or write exactly @len bytes at offset @at.  Returns 0 or a negative errno. */
int raft_file_io(struct file *file, u64 at, void *buf, size_t len, bool write)
{
	const struct cred *old = override_creds(file->f_cred);
	loff_t pos = at;
	ssize_t n = 0;

	while (len) {
		n = write ? kernel_write(file, buf, len, &pos) :
			    kernel_read(file, buf, len, &pos);
		if (n <= 0)
			break;
		buf += n;
		len -= n;
	}
	revert_creds(old);
	if (!len)
		return 0;
	return n < 0 ? (int)n : -EIO;	/* EOF means that the file was truncated */
}

static int file_read(struct file *file, u64 at, void *buf, size_t len)
{
	return raft_file_io(file, at, buf, len, false);
}

static int note_no_space(struct raft_slot_file *slot, int err)
{
	if (err == -ENOSPC || err == -EDQUOT)
		WRITE_ONCE(slot->no_space, true);
	return err;
}

static int file_write(struct raft_slot_file *slot, u64 at, const void *buf, size_t len)
{
	return note_no_space(slot, raft_file_io(slot->file, at, (void *)buf, len, true));
}

static int file_sync(struct raft_slot_file *slot, u64 bytes)
{
	return note_no_space(slot, vfs_fsync_range(slot->file, 0, bytes - 1, 1)) ?:
	       raft_file_synced(slot->file);
}

/**
 * raft_slot_file_load() - read the header of a slot into @slot->head
 * @slot: an open slot; it is marked empty if the file has no header
 * @buf: scratch buffer of RAFT_SNAPSHOT_HEAD_BYTES bytes
 *
 * Return: 0, a file system error, or an error of raft_snapshot_head_decode() other than -ENODATA.
 */
int raft_slot_file_load(struct raft_slot_file *slot, u8 *buf)
{
	u64 size = i_size_read(slot->host);
	int err;

	memset(buf, 0, RAFT_SNAPSHOT_HEAD_BYTES);
	memset(&slot->head, 0, sizeof(slot->head));
	/* Log compaction relies on a durable snapshot, so read the disk, not cached pages. */
	err = raft_file_settle(slot->file);
	if (!err)
		err = file_read(slot->file, 0, buf,
				min_t(u64, size, RAFT_SNAPSHOT_HEAD_BYTES));
	if (!err)
		err = raft_snapshot_head_decode(&slot->head, buf, size);
	return err == -ENODATA ? 0 : err;
}

/**
 * raft_slot_file_cut() - set the size of a slot's file
 * @slot: the non-current slot
 * @bytes: new length of the content; 0 also removes the header
 *
 * Return: 0 or an error of the file system.
 */
int raft_slot_file_cut(struct raft_slot_file *slot, u64 bytes)
{
	const struct cred *old = override_creds(slot->file->f_cred);
	int err;

	err = vfs_truncate(&slot->file->f_path,
			   bytes ? RAFT_SNAPSHOT_HEAD_BYTES + bytes : 0);
	revert_creds(old);
	return note_no_space(slot, err);
}

/**
 * raft_slot_file_write() - append content, leaving holes for blocks of zeros
 * @slot: the slot; its content must end at or before @offset
 * @offset: offset in the content, which starts after the header
 * @buf: the data
 * @len: length of @buf
 *
 * Return: 0 or an error of the file system.
 */
int raft_slot_file_write(struct raft_slot_file *slot, u64 offset, const void *buf,
			 size_t len)
{
	size_t n;
	int err;

	for (; len; offset += n, buf += n, len -= n) {
		n = min_t(size_t, len, WRITE_ONCE_BYTES);
		if (!memchr_inv(buf, 0, n))
			continue;
		err = file_write(slot, RAFT_SNAPSHOT_HEAD_BYTES + offset, buf, n);
		if (err)
			return err;
	}
	return 0;
}

/* Read exactly @len bytes at @offset in the slot's content.  Returns 0 or a file system error. */
int raft_slot_file_read(struct raft_slot_file *slot, u64 offset, void *buf,
			size_t len)
{
	return file_read(slot->file, RAFT_SNAPSHOT_HEAD_BYTES + offset, buf, len);
}

/**
 * raft_slot_file_sync() - make the header and the content durable
 * @slot: the slot
 * @to: length of the content to sync; bytes that are already durable cost nothing
 *
 * Return: 0 or an error of the file system.
 */
int raft_slot_file_sync(struct raft_slot_file *slot, u64 to)
{
	/* If the content ends in a hole, extend the file to cover it. */
	if (i_size_read(slot->host) < RAFT_SNAPSHOT_HEAD_BYTES + to) {
		int err = raft_slot_file_cut(slot, to);

		if (err)
			return err;
	}
	return file_sync(slot, RAFT_SNAPSHOT_HEAD_BYTES + to);
}

/**
 * raft_slot_file_put_head() - write the header of a slot
 * @slot: the slot; @slot->head is not updated
 * @head: the header to write
 * @buf: scratch buffer of RAFT_SNAPSHOT_HEAD_BYTES bytes
 * @sync: make the header durable now, rather than with the next sync
 *
 * Return: 0 or an error of the file system.
 */
int raft_slot_file_put_head(struct raft_slot_file *slot, const struct raft_snapshot_head *head,
			    u8 *buf, bool sync)
{
	int err;

	raft_snapshot_head_encode(head, buf);
	err = file_write(slot, 0, buf, RAFT_SNAPSHOT_HEAD_BYTES);
	if (!err && sync)
		err = file_sync(slot, RAFT_SNAPSHOT_HEAD_BYTES);
	if (!err && head->state == RAFT_SLOT_COMPLETE)
		WRITE_ONCE(slot->no_space, false);
	return err;
}
