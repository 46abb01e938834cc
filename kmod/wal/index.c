// SPDX-License-Identifier: GPL-2.0
/*
 * index.c - a sparse index for finding records in the log file.
 *
 * A mark holds the position at which a durable record ends.  Marks are kept in memory, at least
 * @every bytes apart, so the file size bounds their number.  Any other record is found by walking
 * the records on disk, starting at the preceding mark.  The record after a mark always begins a
 * write, so repair.c can rebuild the blocks between two marks.
 *
 * The start of each new epoch also gets a mark, which carries that epoch.  Truncated records may
 * still lie there, intact and correctly chained.  A walk from an earlier position would accept them
 * if their replacements were unreadable, so no walk crosses such a mark.
 */
#include <linux/delay.h>
#include <linux/math64.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "internal.h"

#define MARKS_MAX	4096			/* per log, excluding epoch marks */
#define MARK_BYTES	(128 * 1024)		/* minimum distance between marks */
#define APPLY_TRIES	100			/* waits for a damaged entry to be applied */
#define APPLY_DELAY_MS	100

/* --- marks -------------------------------------------------------------- */

/**
 * raft_wal_marks_init() - allocate the marks of a log
 * @m: marks, zeroed
 * @size: size of the log file in bytes
 *
 * Context: May sleep.
 * Return: 0, or -ENOMEM.  Call raft_wal_marks_free() in either case.
 */
int raft_wal_marks_init(struct raft_wal_marks *m, u64 size)
{
	m->ring = size;
	m->every = max_t(u64, MARK_BYTES, div_u64(size, MARKS_MAX) + 1);
	m->size = (u32)div64_u64(size, m->every) + 2;
	m->at = kvcalloc(m->size, sizeof(*m->at), GFP_KERNEL);
	return m->at ? 0 : -ENOMEM;
}

/* Context: Process context. */
void raft_wal_marks_free(struct raft_wal_marks *m)
{
	kvfree(m->at);
}

/* The @i-th mark, oldest first. */
static struct raft_disk_point *mark_at(struct raft_wal_marks *m, u32 i)
{
	i += m->first;
	return &m->at[i < m->size ? i : i - m->size];
}

/* Return the distance in bytes from @a to the later position @b. */
static u64 apart(const struct raft_wal_marks *m, const struct raft_disk_point *a,
		 const struct raft_disk_point *b)
{
	return b->pos - a->pos + (b->lap - a->lap) * m->ring;
}

/* Only the caller changes the marks, so it reads them without the lock. */
static void marks_grow(struct raft_wal *wal)
{
	struct raft_wal_marks *m = &wal->marks;
	struct raft_disk_point *old = m->at, *at;
	u32 i;

	at = kvcalloc(2 * m->size, sizeof(*at), GFP_KERNEL | __GFP_NOFAIL);
	for (i = 0; i < m->n; i++)
		at[i] = *mark_at(m, i);
	spin_lock(&wal->lock);
	m->at = at;
	m->first = 0;
	m->size *= 2;
	spin_unlock(&wal->lock);
	kvfree(old);
}

/* Append a mark, or replace the last mark if it has the same index. */
static void mark_add(struct raft_wal *wal, const struct raft_disk_point *at)
{
	struct raft_wal_marks *m = &wal->marks;

	if (m->n == m->size)
		marks_grow(wal);
	spin_lock(&wal->lock);
	if (!m->n || mark_at(m, m->n - 1)->index != at->index)
		m->n++;
	*mark_at(m, m->n - 1) = *at;
	spin_unlock(&wal->lock);
}

/**
 * raft_wal_mark() - add a mark, unless the previous mark is too close
 * @wal: log
 * @at: end of the last record, which must be durable
 *
 * Context: Worker, or recovery.
 */
void raft_wal_mark(struct raft_wal *wal, const struct raft_disk_point *at)
{
	struct raft_wal_marks *m = &wal->marks;

	if (!m->n || apart(m, mark_at(m, m->n - 1), at) >= m->every)
		mark_add(wal, at);
}

/**
 * raft_wal_mark_epoch() - add a mark if the next record starts a new epoch
 * @wal: log
 * @before: where the last record ends
 * @epoch: epoch of the next record
 *
 * Context: Worker, or recovery.  May sleep.
 */
void raft_wal_mark_epoch(struct raft_wal *wal, const struct raft_disk_point *before, u64 epoch)
{
	struct raft_disk_point at;

	if (epoch == before->epoch)
		return;
	at = *before;
	at.epoch = epoch;
	mark_add(wal, &at);
}

/* Does @base make @mark obsolete?  A mark at the base is still needed if it starts a new epoch. */
static bool is_dropped(const struct raft_disk_point *mark, const struct raft_disk_point *base)
{
	return mark->index < base->index ||
	       (mark->index == base->index && mark->epoch <= base->epoch);
}

/**
 * raft_wal_marks_trim() - forget marks and gaps outside the log
 * @wal: log
 *
 * Readers start from the durable base, so marks are kept until a later base is durable.
 *
 * Context: Worker, which has moved the tail or written a base.
 */
void raft_wal_marks_trim(struct raft_wal *wal)
{
	struct raft_wal_marks *m = &wal->marks;

	spin_lock(&wal->lock);
	while (m->n && mark_at(m, m->n - 1)->index > wal->tail.index)
		m->n--;
	while (m->n && is_dropped(mark_at(m, 0), &wal->durable.base)) {
		m->first = m->first + 1 < m->size ? m->first + 1 : 0;
		m->n--;
	}
	raft_wal_gaps_trim(&wal->gaps, wal->durable.base.index, wal->tail.index);
	spin_unlock(&wal->lock);
}

/* Count the marks that exceed neither @index nor @epoch.  The marks are sorted by both. */
static u32 marks_up_to(struct raft_wal_marks *m, u64 index, u64 epoch)
{
	u32 low = 0, high = m->n, mid;

	while (low < high) {
		mid = low + (high - low) / 2;
		if (mark_at(m, mid)->index <= index && mark_at(m, mid)->epoch <= epoch)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

/**
 * raft_wal_mark_before() - find where to start scanning for the end of a record
 * @wal: log, whose lock is held
 * @base: where the log begins
 * @index: index of the record, at least @base->index
 *
 * Context: Any, under wal->lock.
 * Return: the last mark at or before @index, or @base if there is none.
 */
struct raft_disk_point raft_wal_mark_before(struct raft_wal *wal,
					    const struct raft_disk_point *base,
					    u64 index)
{
	struct raft_wal_marks *m = &wal->marks;
	u32 n = marks_up_to(m, index, U64_MAX);

	if (!n || mark_at(m, n - 1)->index < base->index)
		return *base;
	return *mark_at(m, n - 1);
}

/* Get the first mark after entry @index.  Returns false if there is none.  Under wal->lock. */
bool raft_wal_mark_after(struct raft_wal *wal, u64 index, struct raft_disk_point *mark)
{
	struct raft_wal_marks *m = &wal->marks;
	u32 n = marks_up_to(m, index, U64_MAX);

	if (n == m->n)
		return false;
	*mark = *mark_at(m, n);
	return true;
}

/**
 * raft_wal_epoch_end() - find the last index that a walk may read
 * @wal: log, whose lock is held
 * @epoch: epoch at the start of the walk
 *
 * Context: Any, under wal->lock.
 * Return: the index after which a later epoch begins; U64_MAX if none does.
 */
u64 raft_wal_epoch_end(struct raft_wal *wal, u64 epoch)
{
	struct raft_wal_marks *m = &wal->marks;
	u32 n = marks_up_to(m, U64_MAX, epoch);

	return n < m->n ? mark_at(m, n)->index : U64_MAX;
}

/**
 * raft_wal_before() - find the last entry to drop in order to keep @bytes of the log
 * @wal: log
 * @last: entries after this index do not count
 * @bytes: bytes of the log file to keep
 *
 * This uses only the marks and does no I/O, so it may keep somewhat more than @bytes.
 *
 * Context: Any.
 * Return: the index of a durable entry, or 0 if the log is too short.
 */
u64 raft_wal_before(struct raft_wal *wal, u64 last, u64 bytes)
{
	struct raft_wal_marks *m = &wal->marks;
	u64 index = 0;
	u32 i, n;

	spin_lock(&wal->lock);
	n = marks_up_to(m, last, U64_MAX);
	for (i = n; i-- > 0 && !index;)
		if (apart(m, mark_at(m, i), mark_at(m, n - 1)) >= bytes)
			index = mark_at(m, i)->index;
	spin_unlock(&wal->lock);
	return index;
}

/* --- walk --------------------------------------------------------------- */

/* The usual raft_disk_scan.read of a struct raft_wal_walk.  May sleep for the disk. */
int raft_wal_walk_read(void *walk, u64 pos, void *buf, u32 len)
{
	struct raft_wal_walk *w = walk;

	if (raft_wal_fault_unread(w->wal))
		return -EIO;
	/* @buf is somewhere in the area, not always at its start. */
	return w->wal->backend->fetch(w->wal, pos, w->area,
				      (u32)((u8 *)buf - w->area->buf), len);
}

/**
 * raft_wal_walk_init() - prepare a walk through the records on disk
 * @w: walk
 * @wal: log
 * @area: read buffer of at least RAFT_DISK_BUF bytes
 *
 * Context: Any.
 */
void raft_wal_walk_init(struct raft_wal_walk *w, struct raft_wal *wal,
			struct raft_wal_area *area)
{
	memset(w, 0, sizeof(*w));
	w->wal = wal;
	w->area = area;
	w->scan.read = raft_wal_walk_read;
	w->scan.ctx = w;
	w->scan.buf = area->buf;
}

/**
 * raft_wal_walk_to() - walk forward to the end of a record
 * @w: a walk set up by raft_disk_walk(); w->scan.tail receives the record's end
 * @index: index of the record
 *
 * Context: May sleep for the disk.
 * Return: 0, -EILSEQ (w->scan.bad describes the damage), or an I/O error.
 */
int raft_wal_walk_to(struct raft_wal_walk *w, u64 index)
{
	struct raft_disk_record rec;
	const u8 *data;
	int err;

	while (w->scan.tail.index < index) {
		err = raft_disk_next(&w->scan, &rec, &data);
		if (err)
			return err == -ENOENT ? -EILSEQ : err;
	}
	return 0;
}

/**
 * raft_wal_seek() - find the position at which a record ends
 * @wal: log
 * @index: index of a durable record, or of the base
 * @at: receives the position, or after an error the end of the last good record
 *
 * Context: Worker, while nothing is in flight and the buffer is empty.
 * Return: 0, -EILSEQ, or an I/O error.
 */
int raft_wal_seek(struct raft_wal *wal, u64 index, struct raft_disk_point *at)
{
	struct raft_wal_walk *w = &wal->walk;
	struct raft_disk_point from;
	int tries = 0;
	int err;

	if (index == wal->tail.index) {
		*at = wal->tail;
		return 0;
	}
	raft_wal_enlarge(wal);
	spin_lock(&wal->lock);
	from = raft_wal_mark_before(wal, &wal->state.base, index);
	spin_unlock(&wal->lock);
	do {
		raft_wal_walk_init(w, wal, wal->area);
		raft_disk_walk(&w->scan, &wal->super, &wal->state, &from);
		err = raft_wal_walk_to(w, index);
	} while (raft_wal_again(err, &tries));
	if (err == -EILSEQ) {
		pr_err("%s: node %u: the log is damaged at entry %llu, byte %llu: %s\n",
		       wal->name, wal->super.node_id,
		       w->scan.bad.index, w->scan.bad.pos,
		       raft_disk_reason_name(w->scan.bad.reason));
		raft_wal_suspect(wal, &w->scan);
	}
	*at = w->scan.tail;
	return err;
}

/**
 * raft_wal_seek_past_damage() - continue a failed raft_wal_seek() with the entries in memory
 * @wal: log
 * @index: as for raft_wal_seek()
 * @at: receives the position
 *
 * Memory offers only applied entries, so later entries are read from the disk.  If one of those is
 * damaged too, wait a while, because the new leader usually commits it at once.
 *
 * Context: Worker, right after raft_wal_seek().
 * Return: 0, -EILSEQ, or an I/O error.
 */
int raft_wal_seek_past_damage(struct raft_wal *wal, u64 index, struct raft_disk_point *at)
{
	struct raft_wal_walk *w = &wal->walk;
	int err, lacks, tries = 0;

	for (;;) {
		lacks = raft_wal_recall_to(wal, &w->scan.tail, index);
		err = raft_wal_walk_to(w, index);
		if (!err || lacks != -EAGAIN || ++tries == APPLY_TRIES)
			break;
		msleep(APPLY_DELAY_MS);
	}
	*at = w->scan.tail;
	return err;
}
