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

static int content_check(int fd, const struct raft_snapshot_head *slot)
{
	int err;

	progress_start("checking the snapshot", PROGRESS_BYTES);
	err = offline_snapshot_read(fd, slot, NULL, NULL, progress_update);
	progress_finish();
	return err;
}

/* Complete, and of this node and this log? */
static int head_read(const struct force_recover *s, int fd,
		     struct raft_snapshot_head *slot)
{
	struct stat st;
	int err;

	if (fstat(fd, &st))
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -ENXIO;
	err = offline_snapshot_head(fd, slot);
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

static int copy_piece(void *fd, u64 offset, const void *data, size_t len)
{
	return snapshot_file_write(*(int *)fd, offset, data, len);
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
	progress_start("copying the snapshot", PROGRESS_BYTES);
	err = offline_snapshot_read(s->snap_fd, &s->snap, copy_piece, &fd, progress_update) ?:
	      snapshot_file_finish(fd, log, &s->snap.of, s->snap.image) ?:
	      content_check(fd, &s->snap);
	close(fd);
	if (!err)
		err = raft_logfile_dir_sync(path);
	if (err)
		unlink(path);
	return err;
}
