// SPDX-License-Identifier: GPL-2.0
/*
 * force_recover_snapshot.c - the snapshot before a survivor's log.
 *
 * Of the two files of a node, the one counts that the kernel would take (format/snapshot_head.h),
 * if every byte of it is as it was written.  In the new group it is the same snapshot, so its
 * index, term and id stay.  Only the head changes, because it names group and log.
 */
#include "force_recover.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK	(256u << 10)

static int content_check(int fd, const struct raft_snapshot_head *slot)
{
	u32 crc = 0, image_crc = 0, n;
	u8 *buf = malloc(CHUNK);
	int err = buf ? 0 : -ENOMEM;
	u64 at;

	progress_start("checking the snapshot", PROGRESS_BYTES);
	for (at = 0; !err && at < slot->of.total; at += n) {
		progress_update(at, slot->of.total);
		n = (u32)min_t(u64, CHUNK, slot->of.total - at);
		/* The image has a checksum of its own in the id. */
		if (at < slot->image)
			n = (u32)min_t(u64, n, slot->image - at);
		err = raft_pread(fd, RAFT_SNAPSHOT_HEAD_BYTES + at, buf, n);
		if (err)
			break;
		crc = raft_snapshot_crc(crc, buf, n);
		if (at + n == slot->image)
			image_crc = crc;
	}
	progress_finish();
	free(buf);
	if (!err && !raft_snapshot_is_bare(&slot->of) &&
	    raft_snapshot_id(image_crc, crc) != slot->of.id)
		err = -EILSEQ;
	return err;
}

/* Complete, and of this node and this log? */
static int head_read(const struct force_recover *s, int fd,
		     struct raft_snapshot_head *slot)
{
	u8 buf[RAFT_SNAPSHOT_HEAD_BYTES] = { 0 };
	struct stat st;
	int err;

	if (fstat(fd, &st))
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -ENXIO;
	err = raft_pread(fd, 0, buf,
			 (u32)min_t(u64, (u64)st.st_size, sizeof(buf)));
	if (!err)
		err = raft_snapshot_head_decode(slot, buf, (u64)st.st_size);
	if (err)
		return err;
	if (slot->group_id != s->group_id || slot->node_id != s->node_id ||
	    slot->log_id != s->log_id)
		return -ESTALE;
	return slot->state == RAFT_SLOT_COMPLETE ? 0 : -ENODATA;
}

/**
 * force_recover_snapshot() - look at one of the two files for snapshots
 * @s: the survivor; has the snapshot afterwards if it is good, and better than the
 *	one that it had
 * @path: the file, which need not be there
 *
 * Return: 0; -EILSEQ damaged; -ESTALE of another group, node or log; -EPROTO of
 * another version; -EMEDIUMTYPE something else; -ENXIO no regular file; -ENOMEM; or
 * any negative errno of open(2) or read(2).
 */
int force_recover_snapshot(struct force_recover *s, const char *path)
{
	struct raft_snapshot_head slot;
	int fd, err;

	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	err = head_read(s, fd, &slot);
	if (!err && s->snap_fd >= 0 && slot.of.index <= s->snap.of.index)
		err = -ENODATA;
	if (!err)
		err = content_check(fd, &slot);
	if (err) {
		close(fd);
		return err == -ENODATA ? 0 : err;
	}
	if (s->snap_fd >= 0)
		close(s->snap_fd);
	s->snap_fd = fd;
	s->snap = slot;
	return 0;
}

static int content_copy(int from, int to, u64 total)
{
	u8 *buf = malloc(CHUNK);
	int err = buf ? 0 : -ENOMEM;
	u32 n;

	progress_start("copying the snapshot", PROGRESS_BYTES);
	for (u64 at = 0; !err && at < total; at += n) {
		progress_update(at, total);
		n = (u32)min_t(u64, CHUNK, total - at);
		err = raft_pread(from, RAFT_SNAPSHOT_HEAD_BYTES + at, buf, n) ?:
		      snapshot_file_write(to, at, buf, n);
	}
	free(buf);
	return err;
}

/**
 * force_recover_copy_snapshot() - make the snapshot of the new group
 * @s: the survivor, with a snapshot
 * @path: a file that is not there; removed again if something fails
 * @log: the new log
 *
 * Return: 0; -EEXIST; -ENOMEM; or any negative errno of open(2), read(2), write(2) or
 * fsync(2).
 */
int force_recover_copy_snapshot(const struct force_recover *s, const char *path,
				const struct log_writer *log)
{
	int fd, err;

	fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	err = content_copy(s->snap_fd, fd, s->snap.of.total) ?:
	      snapshot_file_finish(fd, log, &s->snap.of, s->snap.image) ?:
	      content_check(fd, &s->snap);
	close(fd);
	if (!err)
		err = raft_logfile_dir_sync(path);
	if (err)
		unlink(path);
	return err;
}
