// SPDX-License-Identifier: GPL-2.0
/*
 * scrub.c - reads a running log back, to detect that another program or the disk has changed it.
 *
 * A pass verifies the entries that were committed when it began, in several steps.  Each step
 * first checks the file's size, the superblock and the hard state.  Uncommitted entries are left
 * out, because one that is being truncated would look damaged until the truncation is durable.
 *
 * The scrub has repair.c rewrite the damage.  It never fails the log, because memory may have the
 * only copy of the entries.  A read error counts as damage only while the disk answers other reads,
 * or a short fault of shared storage would condemn every node's log.
 *
 * Context: a worker other than the log's own, unless noted otherwise.  May block on the disk
 * indefinitely.
 */
#include <linux/fs.h>
#include <linux/sched/mm.h>

#include "internal.h"

/* The number of records that fill one read if each has a block of its own. */
#define SCRUB_RECORDS	(RAFT_SCRUB_READ / RAFT_DISK_BLOCK_MAX)
#define REPAIR_TRIES	2	/* new damage may strike between a repair and its check */

static bool is_temporary(int err)
{
	return err == -EAGAIN || err == -ENOMEM || err == -ENXIO;
}

static const char *failure_text(int err)
{
	switch (err) {
	case -ESTALE:
		return "the file or device may be somebody else's";
	case -ENOENT:
		return "the damaged entries are not in memory";
	case -EBADMSG:
		return "the entries in memory do not match their checksums";
	default:
		return "the disk does not keep the rewritten blocks";
	}
}

/* Record that the repair of @bad has ended with @err. */
static void scrub_repair_ended(struct raft_wal *wal, const struct raft_disk_bad *bad, int err)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	sc->incomplete = true;
	/* A read error that has gone away by itself is no damage. */
	if (sc->rewrote || (err && !is_temporary(err)))
		raft_wal_set_damaged(wal, bad);
	if (sc->rewrote)
		WRITE_ONCE(sc->repaired, true);
	if (!err || is_temporary(err) || err == sc->logged_failure)
		return;
	pr_err("%s: node %u: the log cannot be repaired at byte %llu (error %d): %s. Stop no node until a backup has succeeded\n",
	       wal->name, wal->super.node_id, bad->pos, err, failure_text(err));
	sc->logged_failure = err;
}

/* Verify the head, and repair it.  Returns false if the step cannot go on to the entries. */
static bool scrub_head(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	struct raft_wal_reader *rd = sc->reader;
	u64 writes = READ_ONCE(wal->writes);
	bool was_away = sc->away;
	struct raft_wal_head head;
	int err;

	err = raft_wal_verify_head(wal, &rd->walk, &rd->area, &head);
	/* The first read may have overlapped a write of the hard state. */
	if (err == -EILSEQ)
		err = raft_wal_verify_head(wal, &rd->walk, &rd->area, &head);
	/* raft_wal_probe() reports a disk that stays away, but reads only an idle, direct log. */
	if (err == -EIO && was_away && (writes != sc->writes || wal->backend != &raft_wal_direct))
		raft_wal_set_damaged(wal, &(struct raft_disk_bad) { RAFT_DISK_UNREAD });
	sc->away = err == -EIO;
	sc->writes = writes;
	if (err != -EILSEQ)
		return !err;
	if (head.bad.reason != RAFT_DISK_UNREAD)
		raft_wal_set_damaged(wal, &head.bad);
	err = raft_wal_repair_head(wal);
	scrub_repair_ended(wal, &head.bad, err);
	/* The entries may still be worth verifying, but not in a file that has other content. */
	return !err || head.bad.reason == RAFT_DISK_UNREAD;
}

static int scrub_entry(void *ctx, u64 index, const struct raft_entry *e, const u8 *data)
{
	return 0;
}

/* The reader has failed after @tries repairs.  Returns 0 to read again, or why the damage stays. */
static int scrub_repair(struct raft_wal *wal, int tries)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	struct raft_disk_scan *s = &sc->reader->walk.scan;
	struct raft_disk_bad bad = s->bad;
	int err = -EIO;

	if (raft_disk_next_is_unread(s))
		bad.reason = RAFT_DISK_UNREAD;
	else
		raft_wal_set_damaged(wal, &bad);
	/* A disk that loses the repair as well must not cause a loop. */
	if (tries < REPAIR_TRIES) {
		sc->error = 0;
		err = raft_wal_repair_entry(wal, s, bad.index);
	}
	/* Find out whether the whole disk is away, or has become somebody else's. */
	if (err && !is_temporary(err))
		err = raft_wal_repair_head(wal) ?: err;
	scrub_repair_ended(wal, &bad, err);
	/* The compaction after a snapshot would write to the file, so that too must be ours. */
	sc->needs_snapshot |= err && !is_temporary(err) && err != -ESTALE;
	return err;
}

/* Verify up to @n entries from @first on, and repair them.  Returns their number, or an errno. */
static int scrub_verify(struct raft_wal *wal, u64 first, u32 n)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	int ret;

	for (int tries = 0; ; tries++) {
		ret = raft_wal_read_quietly(wal, sc->reader, first, n, RAFT_SCRUB_READ, scrub_entry,
					    NULL);
		sc->suspect_all |= tries && ret > 0 && sc->rewrote;
		if (ret != -EILSEQ)
			return ret;
		ret = scrub_repair(wal, tries);
		if (ret)
			return is_temporary(ret) ? -EAGAIN : -EILSEQ;
		/* Damage tends to be contiguous, so the step goes on while it finds more. */
		sc->left = max(sc->left, sc->step_bytes);
	}
}

static void scrub_pass_begin(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	spin_lock(&wal->lock);
	sc->at = wal->durable.base;
	sc->last = min(wal->durable.commit, wal->durable.durable);
	spin_unlock(&wal->lock);
	/* Neither the repair of an emptied file nor the end of the alarm must take hours. */
	sc->step_bytes = sc->suspect_all ? U64_MAX : raft_scrub_step_bytes(READ_ONCE(wal->used));
	sc->incomplete = sc->rewrote;
	sc->suspect_all = false;
	sc->in_pass = true;
}

/* The alarm ends only after a whole pass without damage. */
static void scrub_pass_end(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	bool ends;

	sc->in_pass = false;
	if (sc->incomplete)
		return;
	sc->logged = false;
	sc->logged_failure = 0;
	spin_lock(&wal->lock);
	ends = sc->damaged && !sc->suspect;
	if (ends)
		WRITE_ONCE(sc->damaged, false);
	spin_unlock(&wal->lock);
	if (!ends)
		return;
	pr_info("%s: node %u: the log is intact again\n", wal->name, wal->super.node_id);
	raft_wal_damage_notify(wal);
}

/* Returns false if the step cannot go on to the entries. */
static bool scrub_step_begin(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	struct raft_wal_reader *rd = sc->reader;
	u64 suspect;

	sc->error = 0;
	if (!sc->in_pass)
		scrub_pass_begin(wal);
	if (!scrub_head(wal)) {
		sc->in_pass = false;
		return false;
	}
	if (sc->suspect_all)
		scrub_pass_begin(wal);
	sc->left = sc->step_bytes;
	raft_wal_walk_init(&rd->walk, wal, &rd->area);
	rd->walk.scan.read = raft_wal_verify_read;
	spin_lock(&wal->lock);
	suspect = sc->suspect;
	WRITE_ONCE(sc->suspect, 0);
	spin_unlock(&wal->lock);
	if (suspect && scrub_verify(wal, suspect, 1) == -ENOMEM)
		sc->incomplete = true;
	return true;
}

static void scrub_step_end(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	raft_wal_reader_free(sc->reader);
	sc->reader = NULL;
	if (sc->rewrote)
		pr_warn("%s: node %u: damaged blocks of the log were written again from memory: check the disk\n",
			wal->name, wal->super.node_id);
	if (sc->needs_snapshot) {
		WRITE_ONCE(sc->snapshot_requests, sc->snapshot_requests + 1);
		raft_wal_damage_notify(wal);
	}
	sc->rewrote = false;
	sc->needs_snapshot = false;
	if (!sc->error || (sc->logged && sc->logged_pos == sc->error_pos))
		return;
	pr_warn("%s: node %u: the log cannot be read back near byte %llu (error %d): check the disk\n",
		wal->name, wal->super.node_id, sc->error_pos, sc->error);
	sc->logged = true;
	sc->logged_pos = sc->error_pos;
}

/* The next entry stays damaged.  Only a mark tells where a later record begins. */
static bool scrub_skip(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;

	spin_lock(&wal->lock);
	sc->in_pass = raft_wal_mark_after(wal, sc->at.index, &sc->at);
	spin_unlock(&wal->lock);
	/* A bad sector has held up the log's writes for long enough. */
	return sc->in_pass && !sc->error;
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
		ret = scrub_verify(wal, sc->at.index + 1,
				   min_t(u64, sc->last - sc->at.index, SCRUB_RECORDS));
	} while (ret == -ENODATA);
	if (ret == -EILSEQ)
		return scrub_skip(wal) ? RAFT_SCRUB_READ : 0;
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

/* Fill in @d with the findings of the scrub and of the log's readers.  Any context. */
void raft_wal_damage(const struct raft_wal *wal, struct raft_wal_damage *d)
{
	const struct raft_wal_scrub *sc = &wal->scrub;

	d->damaged = READ_ONCE(sc->damaged);
	d->repaired = READ_ONCE(sc->repaired);
	d->suspected = READ_ONCE(sc->suspect);
	d->snapshot_requests = READ_ONCE(sc->snapshot_requests);
}

/* Does the file lack something that was written to it, or did it in the last pass?  Any context. */
bool raft_wal_is_damaged(const struct raft_wal *wal)
{
	return READ_ONCE(wal->scrub.damaged);
}
