// SPDX-License-Identifier: GPL-2.0
/*
 * recall.c - derives a record from its entry in memory, without reading the disk.
 *
 * A record follows from its entry, the end of its predecessor, and the first index of its write.
 * The owner has the entries, so the log keeps only one bit for each entry, which says whether that
 * entry began a write.  repair.c needs the records themselves.  A truncation or a compaction of a
 * damaged log needs only their positions.
 *
 * Context: the worker, or a process that holds the log.
 */
#include <linux/bitmap.h>
#include <linux/log2.h>
#include <linux/math64.h>
#include <linux/slab.h>

#include "lib/payload.h"
#include "internal.h"

#define STARTS_MAX	4194304	/* bits; older entries cannot be recalled */

/* Allocate the bits for a log file of @bytes.  Returns 0 or -ENOMEM.  May sleep. */
int raft_wal_starts_init(struct raft_wal_starts *s, u64 bytes)
{
	s->size = roundup_pow_of_two(min_t(u64, div_u64(bytes, raft_disk_record_bytes(0)),
					   STARTS_MAX));
	s->bits = kvcalloc(BITS_TO_LONGS(s->size), sizeof(*s->bits), GFP_KERNEL_ACCOUNT);
	return s->bits ? 0 : -ENOMEM;
}

/*
 * Record that the entries from @from to @last are in the write that begins with entry @first.  The
 * caller holds the log's lock, or is recovering the log.
 */
void raft_wal_starts_note(struct raft_wal_starts *s, u64 first, u64 from, u64 last)
{
	u32 bit = from & (s->size - 1), n = last + 1 - from;
	u32 before_end = min(n, s->size - bit);

	bitmap_clear(s->bits, bit, before_end);
	if (n > before_end)
		bitmap_clear(s->bits, 0, n - before_end);
	s->highest = max(s->highest, last);
	if (s->highest - first < s->size)
		__set_bit(first & (s->size - 1), s->bits);
}

/*
 * Return the first index of the write that contains entry @index, or 0 if the bits have been
 * reused.  @previous is the result for the entry before, or 0.
 */
static u64 first_of_write(struct raft_wal *wal, u64 index, u64 previous)
{
	const struct raft_wal_starts *s = &wal->starts;
	u64 at, first = 0;

	spin_lock(&wal->lock);
	for (at = index; !first && at && s->highest - at < s->size; at--)
		first = test_bit(at & (s->size - 1), s->bits) ? at : previous;
	spin_unlock(&wal->lock);
	return first;
}

/**
 * raft_wal_recall() - derive the record that follows a position
 * @wal: log
 * @after: end of the previous record, with the epoch of the wanted record
 * @rec: in: the previous record, or zeros; out: the wanted record, which must be durable
 * @payload: receives a reference to the command, or NULL if the entry has none
 *
 * Return: 0; -EAGAIN if the entry is not applied yet; -ENOENT if memory does not have it.
 */
int raft_wal_recall(struct raft_wal *wal, const struct raft_disk_point *after,
		    struct raft_disk_record *rec, struct raft_payload **payload)
{
	u64 index = after->index + 1, first = first_of_write(wal, index, rec->durable_before);
	struct raft_disk_point at = *after;
	struct raft_entry e;
	int err;

	err = first && wal->ops->entry ? wal->ops->entry(wal->ctx, index, &e) : -ENOENT;
	if (err)
		return err;
	/* The write has found room before, so its place does not depend on the base. */
	if (first == index)
		raft_disk_place(&wal->super, after, &at, raft_disk_record_bytes(e.len));
	raft_wal_record(rec, &e);
	rec->index = index;
	rec->lap = at.lap;
	rec->pos = at.pos;
	rec->epoch = at.epoch;
	rec->durable_before = first;
	rec->chain = at.crc;
	rec->crc = raft_disk_record_crc(&wal->super, rec);
	*payload = e.payload;
	return 0;
}

/* Advance @at to the end of record @index, or as far as possible.  Returns as raft_wal_recall(). */
int raft_wal_recall_to(struct raft_wal *wal, struct raft_disk_point *at, u64 index)
{
	struct raft_disk_record rec = {};
	struct raft_payload *payload;
	int err;

	while (at->index < index) {
		err = raft_wal_recall(wal, at, &rec, &payload);
		if (err)
			return err;
		raft_payload_put(payload);
		*at = raft_disk_point(&rec);
	}
	return 0;
}

/**
 * raft_wal_prepare_base() - note where an entry ends, before a compaction drops it from memory
 * @wal: a log that the caller holds
 * @index: an applied entry, which the log has reported as durable
 *
 * The worker finds a new base by reading the log.  If that fails, it uses this position.
 */
void raft_wal_prepare_base(struct raft_wal *wal, u64 index)
{
	struct raft_disk_point at;

	spin_lock(&wal->lock);
	at = raft_wal_mark_before(wal, &wal->durable.base, index);
	spin_unlock(&wal->lock);
	if (raft_wal_recall_to(wal, &at, index))
		return;
	spin_lock(&wal->lock);
	wal->base_prepared = at;
	spin_unlock(&wal->lock);
}
