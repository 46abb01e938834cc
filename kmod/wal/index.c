// SPDX-License-Identifier: GPL-2.0
/*
 * index.c - where records end: marks, and the walk from one to a record.
 *
 * Owns the marks: places of the log that are kept in memory, at least @every bytes apart.  So
 * the size of the file limits their number.  The end of any other record is found on the
 * disk, by a walk from the last mark before it.  Only durable records have marks.
 *
 * There is also a mark wherever a later epoch begins, and it has that epoch.  Records that were
 * overruled may still lie there, whole and chained.  A walk from an earlier place would take
 * them if it cannot read their successors.  So no walk passes such a mark.
 */
#include <linux/math64.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "internal.h"

#define MARKS_MAX	4096			/* places */
#define MARK_BYTES	(128 * 1024)		/* between two, at least */

/* --- marks -------------------------------------------------------------- */

/**
 * raft_wal_marks_init() - get memory for the marks of a log
 * @m: marks, zeroed
 * @size: bytes of the file
 *
 * Context: May sleep.
 * Return: 0, or -ENOMEM; raft_wal_marks_free() cleans up after both.
 */
int raft_wal_marks_init(struct raft_wal_marks *m, u64 size)
{
	m->ring = size;
	m->every = max_t(u64, MARK_BYTES, div_u64(size, MARKS_MAX) + 1);
	m->size = (u32)div64_u64(size, m->every) + 2;
	m->at = kvcalloc(m->size, sizeof(*m->at), GFP_KERNEL);
	return m->at ? 0 : -ENOMEM;
}

/**
 * raft_wal_marks_free() - give memory back
 * @m: marks
 *
 * Context: Process context.
 */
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

/* Bytes of the log from one place to a later one. */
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

/* It replaces the last one if that is at the same record. */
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
 * raft_wal_mark() - remember where a record ends, unless a mark is near
 * @wal: log
 * @at: where; the record is durable and the last one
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
 * raft_wal_mark_epoch() - remember where a later epoch begins, if one does
 * @wal: log
 * @before: where the last record ends
 * @epoch: of the next record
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

/* A mark at the base says more than the base if a later epoch begins there. */
static bool is_dropped(const struct raft_disk_point *mark, const struct raft_disk_point *base)
{
	return mark->index < base->index ||
	       (mark->index == base->index && mark->epoch <= base->epoch);
}

/**
 * raft_wal_marks_trim() - forget marks and gaps outside the log
 * @wal: log
 *
 * Readers walk from the durable base, so they need its marks until the next base is written.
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

/* How many marks are neither after @index nor of a later epoch?  Both only grow along the log. */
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
 * raft_wal_mark_before() - the last place that is known before a record's end
 * @wal: log, whose lock is held
 * @base: where the log begins
 * @index: of the record, not below that of @base
 *
 * Context: Any, under wal->lock.
 * Return: the place.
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

/**
 * raft_wal_epoch_end() - how far may a walk go?
 * @wal: log, whose lock is held
 * @epoch: of the place where the walk begins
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
 * raft_wal_before() - the last entry that may be dropped if so many bytes are to stay
 * @wal: log
 * @last: entries after this index do not count
 * @bytes: of the file, that are to stay after it
 *
 * Looks at the marks only, not at the disk, so somewhat more than @bytes may stay.
 *
 * Context: Any.
 * Return: the index of a durable entry; 0: nothing is so far back.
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

static int walk_read(void *ctx, u64 pos, void *buf, u32 len)
{
	struct raft_wal_walk *w = ctx;

	if (raft_wal_fault_unread(w->wal))
		return -EIO;
	/* @buf is somewhere in the area, not always at its start. */
	return w->wal->backend->fetch(w->wal, pos, w->area,
				      (u32)((u8 *)buf - w->area->buf), len);
}

/**
 * raft_wal_walk_init() - prepare to go from record to record
 * @w: walk
 * @wal: log
 * @area: of at least RAFT_DISK_BUF bytes
 *
 * Context: Any.
 */
void raft_wal_walk_init(struct raft_wal_walk *w, struct raft_wal *wal,
			struct raft_wal_area *area)
{
	memset(w, 0, sizeof(*w));
	w->wal = wal;
	w->area = area;
	w->scan.read = walk_read;
	w->scan.ctx = w;
	w->scan.buf = area->buf;
}

/**
 * raft_wal_walk_to() - walk forward to the end of a record
 * @w: a walk set up by raft_disk_walk(); w->scan.tail is that end afterwards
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
 * raft_wal_seek() - where does a record end?
 * @wal: log
 * @index: of a durable record, or of the base
 * @at: out: the place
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
	if (err == -EILSEQ)
		pr_err("%s: node %u: the log is damaged at entry %llu, byte %llu: %s\n",
		       wal->name, wal->super.node_id,
		       w->scan.bad.index, w->scan.bad.pos,
		       raft_disk_reason_name(w->scan.bad.reason));
	*at = w->scan.tail;
	return err;
}
