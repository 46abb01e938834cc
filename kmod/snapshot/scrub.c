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
static int scrub_read(struct raft_snapshots *s, struct raft_slot_file *slot, u64 pos, u32 len)
{
	struct raft_snapshot_scrub *sc = &s->scrub;
	int err = raft_file_read_direct(slot->file, pos, &sc->area, 0, len);

	if (err == -EINVAL || err == -EOPNOTSUPP) {
		/* The page cache then reads just this range, and not its much larger read-ahead. */
		vfs_fadvise(slot->file, pos, len, POSIX_FADV_WILLNEED);
		err = raft_file_io(slot->file, pos, sc->area.buf, len, false);
	}
	if (!err || err == -ENOMEM)
		return err;
	if (!sc->logged)
		pr_warn("%s: node %u: snapshot file %zd cannot be read back near byte %llu (error %d): check the disk\n",
			s->name, s->identity.node_id, slot - s->slot, pos, err);
	sc->logged = true;
	return -EIO;
}

/* Returns -EILSEQ if the file is too short, or its header is not that of the current snapshot. */
static int scrub_head(struct raft_snapshots *s, struct raft_slot_file *slot)
{
	u64 size = i_size_read(slot->host);
	struct raft_snapshot_head head;
	int err;

	if (size < RAFT_SNAPSHOT_HEAD_BYTES + slot->head.of.total)
		return -EILSEQ;
	err = scrub_read(s, slot, 0, RAFT_SNAPSHOT_HEAD_BYTES);
	if (err)
		return err;
	if (raft_snapshot_head_decode(&head, s->scrub.area.buf, size) ||
	    head.state != RAFT_SLOT_COMPLETE || head.log_id != slot->head.log_id ||
	    head.generation != slot->head.generation)
		return -EILSEQ;
	return 0;
}

/* Returns -EILSEQ if this is the end of the content, and the checksum is wrong. */
static int scrub_content(struct raft_snapshots *s, struct raft_slot_file *slot)
{
	struct raft_snapshot_scrub *sc = &s->scrub;
	const struct raft_snapshot *of = &slot->head.of;
	u32 len = min_t(u64, of->total - sc->sum.at, RAFT_SCRUB_READ);
	int err = scrub_read(s, slot, RAFT_SNAPSHOT_HEAD_BYTES + sc->sum.at, len);

	if (err)
		return err;
	if (!raft_snapshot_sum_add(&sc->sum, of, sc->sum.at, sc->area.buf, len))
		return -EILSEQ;
	sc->left -= min_t(u64, sc->left, len);
	if (sc->sum.at == of->total) {
		sc->slot = NULL;
		sc->left = 0;
		sc->logged = false;
	}
	return 0;
}

/* Do the next read.  The caller holds the semaphore, which keeps @slot the current slot. */
static int scrub_next(struct raft_snapshots *s, struct raft_slot_file *slot)
{
	struct raft_snapshot_scrub *sc = &s->scrub;

	if (sc->slot != slot || sc->content != slot->content) {
		sc->slot = slot;
		sc->content = slot->content;
		sc->sum = (struct raft_snapshot_sum) {};
	}
	if (sc->left)
		return scrub_content(s, slot);
	sc->left = raft_scrub_step_bytes(slot->head.of.total);
	return scrub_head(s, slot);
}

/**
 * raft_snapshots_scrub() - begin or continue a step of the scrub
 * @s: the snapshots, not closed, or NULL; one call at a time
 *
 * Return: true if the step is unfinished, and the next call should follow at once.
 */
bool raft_snapshots_scrub(struct raft_snapshots *s)
{
	struct raft_slot_file *slot = NULL;
	struct raft_snapshot_scrub *sc;
	int err = 0;

	if (!s)
		return false;
	sc = &s->scrub;
	if (!sc->left)
		err = raft_wal_area_init(&sc->area, RAFT_SCRUB_READ, GFP_KERNEL | __GFP_NOWARN);
	if (!err) {
		down_read(&s->sem);
		slot = raft_snapshots_slot(s);
		err = slot && !slot->damaged ? scrub_next(s, slot) : -ENOENT;
		up_read(&s->sem);
	}
	if (err == -EILSEQ)
		raft_snapshots_damaged(s, slot, sc->content);
	if (!err && sc->left)
		return true;
	raft_wal_area_free(&sc->area);
	sc->area = (struct raft_wal_area) {};
	sc->left = 0;
	return false;
}
