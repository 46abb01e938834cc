// SPDX-License-Identifier: GPL-2.0
/*
 * slot_file.c - one slot: bytes to and from its file.
 *
 * Owns the talk with the file system, through the page cache, with the privileges of the
 * process that opened the file.  Decides nothing: slots.c knows which slot has what.
 *
 * Zeros are not written: a hole is left in their place, so a sparse snapshot stays sparse.
 *
 * Context: a process or a worker; sleeps as long as the disk likes.  Never the owner
 * thread.
 */
#include <linux/cred.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/string.h>

#include "internal.h"
#include "wal/raft_wal.h"

#define WRITE_ONCE_BYTES	65536	/* looked at for zeros */

/**
 * raft_slot_file_unfit() - why can an open file not be a slot?
 * @file: what one of snapshot_fd names
 *
 * Context: any.
 * Return: NULL: it can; or the reason, in words.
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
 * raft_slot_file_open() - take a file for a slot
 * @slot: zeroed
 * @file: fit for it; the slot takes a reference of its own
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
	return 0;
}

/**
 * raft_slot_file_close() - give the file back
 * @slot: open or not; nobody uses its file any more
 */
void raft_slot_file_close(struct raft_slot_file *slot)
{
	if (!slot->file)
		return;
	raft_claim_drop(&slot->claim);
	fput(slot->file);
	slot->file = NULL;
}

/* All of @len bytes, or an error. */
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
	return n < 0 ? (int)n : -EIO;	/* 0 of a read: the file became shorter */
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
 * raft_slot_file_load() - read the head of a slot
 * @slot: open; its head is filled in, empty if there is none
 * @buf: RAFT_SNAPSHOT_HEAD_BYTES bytes to work in
 *
 * Return: 0, what raft_snapshot_head_decode() says but -ENODATA, or an error of the file
 * system.
 */
int raft_slot_file_load(struct raft_slot_file *slot, u8 *buf)
{
	u64 size = i_size_read(slot->host);
	int err;

	memset(buf, 0, RAFT_SNAPSHOT_HEAD_BYTES);
	memset(&slot->head, 0, sizeof(slot->head));
	/* The log was cut because the snapshot has the rest: trust the disk, not a dirty page. */
	err = raft_file_settle(slot->file);
	if (!err)
		err = file_read(slot->file, 0, buf,
				min_t(u64, size, RAFT_SNAPSHOT_HEAD_BYTES));
	if (!err)
		err = raft_snapshot_head_decode(&slot->head, buf, size);
	return err == -ENODATA ? 0 : err;
}

/**
 * raft_slot_file_cut() - cut a slot
 * @slot: not current
 * @bytes: of content that stay; 0: nothing, not even the head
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
 * raft_slot_file_write() - write content, all zeros as a hole
 * @slot: cut at @offset, or before
 * @offset: in the content
 * @buf: bytes
 * @len: how many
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

/**
 * raft_slot_file_read() - read content
 * @slot: the slot
 * @offset: in the content
 * @buf: filled
 * @len: bytes, all of which the slot has
 *
 * Return: 0 or an error of the file system.
 */
int raft_slot_file_read(struct raft_slot_file *slot, u64 offset, void *buf,
			size_t len)
{
	return file_read(slot->file, RAFT_SNAPSHOT_HEAD_BYTES + offset, buf, len);
}

/**
 * raft_slot_file_sync() - make the head and content durable
 * @slot: the slot
 * @to: so many bytes of the content; those that are durable already cost nothing
 *
 * Return: 0 or an error of the file system.
 */
int raft_slot_file_sync(struct raft_slot_file *slot, u64 to)
{
	/* A hole at the end needs the size of the file. */
	if (i_size_read(slot->host) < RAFT_SNAPSHOT_HEAD_BYTES + to) {
		int err = raft_slot_file_cut(slot, to);

		if (err)
			return err;
	}
	return file_sync(slot, RAFT_SNAPSHOT_HEAD_BYTES + to);
}

/**
 * raft_slot_file_put_head() - write the head of a slot
 * @slot: the slot; its head in memory stays as it is
 * @head: what to write
 * @buf: RAFT_SNAPSHOT_HEAD_BYTES bytes to work in
 * @sync: make it durable; else the next sync does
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
