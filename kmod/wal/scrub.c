// SPDX-License-Identifier: GPL-2.0
/*
 * scrub.c - reads a running log back, to detect that another program or the disk has changed it.
 *
 * A pass verifies the entries that were committed when it began, in several steps.  Each step
 * first checks the file's size, the superblock and the hard state.  Uncommitted entries are left
 * out, because one that is being truncated would look damaged until the truncation is durable.
 *
 * The scrub writes nothing, and never fails the log: memory may have the only copy of the entries.
 * A read error is not damage, or a short fault of shared storage would condemn every node's log.
 *
 * Context: a worker other than the log's own.  May block on the disk indefinitely.
 */
#include <linux/fadvise.h>
#include <linux/fs.h>
#include <linux/sched/mm.h>

#include "internal.h"

/* The number of records that fill one read if each has a block of its own. */
#define SCRUB_RECORDS	(RAFT_SCRUB_READ / RAFT_DISK_BLOCK_MAX)

static int scrub_fetch(struct raft_wal_walk *w, u64 pos, u8 *buf, u32 len)
{
	struct raft_wal_scrub *sc = &w->wal->scrub;
	int err;

	/* A disk can need seconds to give up on a sector, and the log's writes wait meanwhile. */
	if (sc->error && pos < sc->error_pos + sc->error_len && sc->error_pos < pos + len)
		return -EIO;
	/* The page cache then reads just this range, and not its much larger read-ahead. */
	if (w->wal->backend == &raft_wal_buffered)
		vfs_fadvise(w->wal->file, pos, len, POSIX_FADV_WILLNEED);
	/* A write may wait for this read, which must not queue behind other real-time logs. */
	w->area->ioprio = READ_ONCE(w->wal->ioprio);
	err = raft_wal_walk_read(w, pos, buf, len);
	if (!err || err == -ENOMEM)
		return err;
	sc->error = err;
	sc->error_pos = pos;
	sc->error_len = len;
	return -EIO;
}

/* Returns 0, -ENOMEM, or -EIO for any other error. */
static int scrub_read(void *walk, u64 pos, void *buf, u32 len)
{
	int err = 0;
	u32 done;

	for (done = 0; done < len && !err; done += RAFT_SCRUB_READ)
		err = scrub_fetch(walk, pos + done, (u8 *)buf + done,
				  min_t(u32, len - done, RAFT_SCRUB_READ));
	return err;
}

static void scrub_walk_init(struct raft_wal *wal)
{
	struct raft_wal_reader *rd = wal->scrub.reader;

	raft_wal_walk_init(&rd->walk, wal, &rd->area);
	rd->walk.scan.read = scrub_read;
}

/* Check the size, the superblock and the hard state.  Returns -EILSEQ if they are damaged. */
static int scrub_head(struct raft_wal *wal, struct raft_disk_bad *bad)
{
	struct raft_disk_scan *s = &wal->scrub.reader->walk.scan;
	u64 generation;
	int err;

	spin_lock(&wal->lock);
	generation = wal->durable.generation;
	spin_unlock(&wal->lock);
	scrub_walk_init(wal);
	s->size = i_size_read(wal->host);
	/* An unplugged disk has no size.  Its content may be intact, so let the read fail. */
	if (!s->size && S_ISBLK(wal->host->i_mode))
		s->size = wal->super.data_end;
	err = raft_disk_check_head(s, &wal->super, generation);
	*bad = s->bad;
	scrub_walk_init(wal);
	return err;
}

/* The alarm ends only after a whole pass without damage, so the next step begins a new pass. */
static void scrub_found(struct raft_wal *wal, const struct raft_disk_bad *bad)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	if (!sc->damaged)
		pr_err("%s: node %u: the log no longer holds what the node wrote, at entry %llu, byte %llu: %s. Stop no node until a backup has succeeded\n",
		       wal->name, wal->super.node_id, bad->index, bad->pos,
		       raft_disk_reason_name(bad->reason));
	WRITE_ONCE(sc->damaged, true);
	sc->in_pass = false;
}

static void scrub_pass_begin(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	spin_lock(&wal->lock);
	sc->at = wal->durable.base;
	sc->last = min(wal->durable.commit, wal->durable.durable);
	spin_unlock(&wal->lock);
	sc->step_bytes = raft_scrub_step_bytes(READ_ONCE(wal->used));
	sc->incomplete = false;
	sc->in_pass = true;
}

static void scrub_pass_end(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	sc->in_pass = false;
	if (sc->incomplete)
		return;
	if (sc->damaged)
		pr_info("%s: node %u: the log is intact again\n", wal->name, wal->super.node_id);
	WRITE_ONCE(sc->damaged, false);
	sc->logged = false;
}

/* Returns false if the step cannot go on to the entries. */
static bool scrub_step_begin(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	struct raft_disk_bad bad;
	int err;

	sc->error = 0;
	err = scrub_head(wal, &bad);
	/* The first read may have overlapped a write of the hard state. */
	if (err == -EILSEQ)
		err = scrub_head(wal, &bad);
	if (err == -EILSEQ) {
		scrub_found(wal, &bad);
		return false;
	}
	if (!sc->in_pass)
		scrub_pass_begin(wal);
	sc->incomplete |= !!err;
	sc->left = sc->step_bytes;
	return true;
}

static void scrub_step_end(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	raft_wal_reader_free(sc->reader);
	sc->reader = NULL;
	if (!sc->error || (sc->logged && sc->logged_pos == sc->error_pos))
		return;
	pr_warn("%s: node %u: the log cannot be read back near byte %llu (error %d): check the disk\n",
		wal->name, wal->super.node_id, sc->error_pos, sc->error);
	sc->logged = true;
	sc->logged_pos = sc->error_pos;
}

/* The next entry is unreadable.  Only a mark tells where a later record begins. */
static void scrub_skip(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	sc->incomplete = true;
	spin_lock(&wal->lock);
	sc->in_pass = raft_wal_mark_after(wal, sc->at.index, &sc->at);
	spin_unlock(&wal->lock);
}

static int scrub_entry(void *ctx, u64 index, const struct raft_entry *e, const u8 *data)
{
	return 0;
}

/* Verify the next few entries.  Returns their bytes in the file, or 0 to end the step. */
static u64 scrub_entries(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	struct raft_wal_reader *rd = sc->reader;
	u64 bytes;
	int ret;

	do {
		spin_lock(&wal->lock);
		if (sc->at.index < wal->durable.base.index)
			sc->at = wal->durable.base;
		spin_unlock(&wal->lock);
		if (sc->at.index >= sc->last) {
			scrub_pass_end(wal);
			return 0;
		}
		ret = raft_wal_read_quietly(wal, rd, sc->at.index + 1,
					    min_t(u64, sc->last - sc->at.index, SCRUB_RECORDS),
					    RAFT_SCRUB_READ, scrub_entry, NULL);
	} while (ret == -ENODATA);
	if (ret == -EIO || (ret == -EILSEQ && raft_disk_next_is_unread(&rd->walk.scan)))
		scrub_skip(wal);
	else if (ret == -EILSEQ)
		scrub_found(wal, &rd->walk.scan.bad);
	if (ret <= 0)
		return 0;
	bytes = raft_disk_distance(&wal->super, &sc->at, &rd->at);
	sc->at = rd->at;
	return bytes;
}

/* Returns true if the step has more to read. */
static bool scrub_slice(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	u64 bytes, done = 0;

	do {
		bytes = scrub_entries(wal);
		done += bytes;
	} while (bytes && done < RAFT_SCRUB_READ);
	sc->left -= min(sc->left, done);
	return bytes && sc->left;
}

/**
 * raft_wal_scrub() - begin or continue a step of the scrub
 * @wal: a log that the caller holds; one call at a time
 *
 * Each call reads only a little, so that a stop or a suspend need not wait for the whole step.
 *
 * Return: true if the step is unfinished, and the next call should follow at once.
 */
bool raft_wal_scrub(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	bool begins = !sc->reader, more;
	unsigned int noio;

	if (begins && !READ_ONCE(wal->error))
		sc->reader = raft_wal_reader_new();
	if (!sc->reader)
		return false;
	/* A read holds the inode's lock, so it must not wait for reclaim. */
	noio = memalloc_noio_save();
	more = begins ? scrub_step_begin(wal) : scrub_slice(wal);
	memalloc_noio_restore(noio);
	if (!more)
		scrub_step_end(wal);
	return more;
}

/* Has the scrub found that the file lacks something that was written to it?  Any context. */
bool raft_wal_is_damaged(const struct raft_wal *wal)
{
	return READ_ONCE(wal->scrub.damaged);
}
