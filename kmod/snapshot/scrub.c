// SPDX-License-Identifier: GPL-2.0
/*
 * scrub.c - reads the current snapshot back, to detect that its file has changed.
 *
 * As in wal/scrub.c, a pass takes several steps, and each step first checks the size and the
 * header.  The content has a single checksum, so only the last step of a pass can judge it.  For
 * the same reason, nothing can be skipped after a read error: the next step repeats that read.
 *
 * Context: a worker.  May block on disk I/O indefinitely.
 */
#include <linux/fadvise.h>
#include <linux/fs.h>

#include "internal.h"

/*
 * Read from the disk if the file system allows it.  The page cache could hide a change, and a large
 * snapshot would displace other programs' pages.  Returns 0, -ENOMEM, or -EIO for any other error.
 */
static int scrub_read(struct raft_snapshot_scrub *sc, u64 pos, u32 len)
{
	struct file *file = sc->slot->file;
	int err = raft_file_read_direct(file, pos, &sc->area, 0, len);

	if (err == -EINVAL || err == -EOPNOTSUPP) {
		/* The page cache then reads just this range, and not its much larger read-ahead. */
		vfs_fadvise(file, pos, len, POSIX_FADV_WILLNEED);
		err = raft_file_io(file, pos, sc->area.buf, len, false);
	}
	if (!err || err == -ENOMEM)
		return err;
	sc->error = err;
	sc->error_pos = pos;
	return -EIO;
}

/* Returns -EILSEQ if the file is too short, or its header is not that of the current snapshot. */
static int scrub_head(struct raft_snapshot_scrub *sc)
{
	u64 size = i_size_read(sc->slot->host);
	struct raft_snapshot_head head;
	int err;

	sc->left = raft_scrub_step_bytes(sc->head.of.total);
	if (size < RAFT_SNAPSHOT_HEAD_BYTES + sc->head.of.total)
		return -EILSEQ;
	err = scrub_read(sc, 0, RAFT_SNAPSHOT_HEAD_BYTES);
	if (err)
		return err;
	if (raft_snapshot_head_decode(&head, sc->area.buf, size) ||
	    head.state != RAFT_SLOT_COMPLETE || head.log_id != sc->head.log_id ||
	    head.generation != sc->head.generation)
		return -EILSEQ;
	return 0;
}

/* Returns -EILSEQ if this is the end of the content, and the checksum is wrong. */
static int scrub_content(struct raft_snapshot_scrub *sc)
{
	const struct raft_snapshot *of = &sc->head.of;
	u32 len = min_t(u64, of->total - sc->sum.at, RAFT_SCRUB_READ);
	int err = scrub_read(sc, RAFT_SNAPSHOT_HEAD_BYTES + sc->sum.at, len);

	if (err)
		return err;
	if (!raft_snapshot_sum_add(&sc->sum, of, sc->sum.at, sc->area.buf, len))
		return -EILSEQ;
	sc->left -= min_t(u64, sc->left, len);
	if (sc->sum.at == of->total) {
		sc->sum = (struct raft_snapshot_sum) {};
		sc->left = 0;
		sc->logged = false;
	}
	return 0;
}

/* Returns false if the pass is not on the current snapshot, and then begins a pass on it. */
static bool scrub_follow(struct raft_snapshots *s)
{
	struct raft_snapshot_scrub *sc = &s->scrub;
	struct raft_slot_file *slot;
	bool same;

	down_read(&s->sem);
	slot = raft_snapshots_slot(s);
	if (slot && slot->damaged)
		slot = NULL;
	same = slot && slot == sc->slot && slot->content == sc->content;
	sc->slot = slot;
	if (slot && !same) {
		sc->content = slot->content;
		sc->head = slot->head;
		sc->sum = (struct raft_snapshot_sum) {};
	}
	up_read(&s->sem);
	return same;
}

/*
 * Do the next read, without the semaphore: if the disk hangs, programs and followers can still get
 * the snapshot from the page cache.  So a failure counts only if the snapshot is still current.
 */
static int scrub_next(struct raft_snapshots *s)
{
	struct raft_snapshot_scrub *sc = &s->scrub;
	int err;

	scrub_follow(s);
	if (!sc->slot)
		return -ENOENT;
	err = sc->left ? scrub_content(sc) : scrub_head(sc);
	if (!err || !scrub_follow(s))
		return err;
	if (err == -EILSEQ)
		raft_snapshots_damaged(s, sc->slot, sc->content);
	if (err == -EIO && !sc->logged) {
		pr_warn("%s: node %u: snapshot file %zd cannot be read back near byte %llu (error %d): check the disk\n",
			s->name, s->identity.node_id, sc->slot - s->slot, sc->error_pos,
			sc->error);
		sc->logged = true;
	}
	return err;
}

/**
 * raft_snapshots_scrub() - begin or continue a step of the scrub
 * @s: the snapshots, not closed, or NULL; one call at a time
 *
 * Return: true if the step is unfinished, and the next call should follow at once.
 */
bool raft_snapshots_scrub(struct raft_snapshots *s)
{
	struct raft_snapshot_scrub *sc;
	int err = 0;

	if (!s)
		return false;
	sc = &s->scrub;
	if (!sc->left)
		err = raft_wal_area_init(&sc->area, RAFT_SCRUB_READ, GFP_KERNEL | __GFP_NOWARN);
	if (!err)
		err = scrub_next(s);
	if (!err && sc->left)
		return true;
	raft_wal_area_free(&sc->area);
	sc->area = (struct raft_wal_area) {};
	sc->left = 0;
	return false;
}
