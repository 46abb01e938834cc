// SPDX-License-Identifier: GPL-2.0
/*
 * reader.c - entries that are durable, read back from the disk.
 *
 * Owns the memory of a reader, and where the reader was last.  The worker cuts, truncates and
 * writes over records while they are read here.  So each record must pass the checks of
 * recovery.  One that fails them is damage only if the log has not moved meanwhile.
 *
 * Context: a process or a worker; sleeps as long as the disk likes.  Never the owner thread.
 */
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "internal.h"

/**
 * raft_wal_reader_new() - get the memory that a reader needs
 *
 * Context: May sleep.
 * Return: a reader, to be freed with raft_wal_reader_free(), or NULL.
 */
struct raft_wal_reader *raft_wal_reader_new(void)
{
	struct raft_wal_reader *rd = kzalloc(sizeof(*rd), GFP_KERNEL_ACCOUNT);

	if (rd && raft_wal_area_init(&rd->area, RAFT_DISK_BUF,
				     GFP_KERNEL_ACCOUNT)) {
		raft_wal_reader_free(rd);
		return NULL;
	}
	return rd;
}

/**
 * raft_wal_reader_free() - give the memory back
 * @rd: reader, or NULL
 *
 * Context: Process context.
 */
void raft_wal_reader_free(struct raft_wal_reader *rd)
{
	if (!rd)
		return;
	raft_wal_area_free(&rd->area);
	kfree(rd);
}

/**
 * raft_wal_hold() - keep a log open for a call of raft_wal_read()
 * @wal: log that is not being closed; the caller's lock says so
 *
 * Context: Any.
 */
void raft_wal_hold(struct raft_wal *wal)
{
	atomic_inc(&wal->readers);
}

/**
 * raft_wal_release() - undo raft_wal_hold()
 * @wal: log; may be gone afterwards
 *
 * Context: Any.
 */
void raft_wal_release(struct raft_wal *wal)
{
	/* Under the lock, or the log might be freed between the two. */
	spin_lock(&wal->lock);
	if (atomic_dec_and_test(&wal->readers))
		wake_up(&wal->idle);
	spin_unlock(&wal->lock);
}

/**
 * raft_wal_wait_readers() - wait until nobody reads
 * @wal: log that nobody can raft_wal_hold() any more
 *
 * Context: Process context; waits for the disk.
 */
void raft_wal_wait_readers(struct raft_wal *wal)
{
	wait_event(wal->idle, !atomic_read(&wal->readers));
	/* The last one may still be about to unlock. */
	spin_lock(&wal->lock);
	spin_unlock(&wal->lock);
}

/* Get the hard state, and a place before the end of record @index.  Returns how far to go. */
static u64 reader_look(struct raft_wal *wal, struct raft_disk_state *st,
		       u64 index, struct raft_disk_point *from)
{
	u64 end;

	spin_lock(&wal->lock);
	*st = wal->durable;
	*from = raft_wal_mark_before(wal, &st->base, index);
	end = min(st->durable, raft_wal_epoch_end(wal, from->epoch));
	spin_unlock(&wal->lock);
	return end;
}

/* Were records dropped since @st was read? */
static bool has_moved(struct raft_wal *wal, const struct raft_disk_state *st)
{
	bool moved;

	spin_lock(&wal->lock);
	moved = wal->durable.base.index != st->base.index ||
		wal->durable.epoch != st->epoch;
	spin_unlock(&wal->lock);
	return moved;
}

static int reader_astray(struct raft_wal_reader *rd)
{
	rd->walk.scan.bad.reason = RAFT_DISK_CHAIN;
	rd->walk.scan.bad.index = rd->at.index;
	rd->walk.scan.bad.pos = rd->at.pos;
	return -EILSEQ;
}

/*
 * Begin a walk at @from, to read the record after @index.  The bytes that earlier calls have read
 * ahead stay valid for the records that were durable then, unless records were dropped since.
 */
static void reader_begin(struct raft_wal_reader *rd, struct raft_wal *wal,
			 const struct raft_disk_state *st, const struct raft_disk_point *from,
			 u64 index)
{
	struct raft_disk_scan *s = &rd->walk.scan;

	rd->resumed = rd->log_id == wal->super.log_id && index < s->state.durable &&
		      s->state.epoch == st->epoch && s->state.base.index == st->base.index;
	if (!rd->resumed) {
		raft_disk_walk(s, &wal->super, st, from);
		return;
	}
	s->tail = *from;
	rd->end = min(rd->end, s->state.durable);
}

/* The reader goes to the end of record @index; -EAGAIN: the log has moved. */
static int reader_seek(struct raft_wal_reader *rd, struct raft_wal *wal,
		       struct raft_disk_state *st, u64 index)
{
	struct raft_disk_point from;
	bool near;
	int err;

	rd->end = reader_look(wal, st, index, &from);
	if (index < st->base.index)
		return -ENODATA;
	if (index >= st->durable)
		return -ENOENT;
	near = rd->log_id == wal->super.log_id &&
	       rd->epoch == st->epoch &&
	       rd->at.index <= index && rd->at.index >= from.index;
	/* The last call ended at a mark, but in another record: see reader_next(). */
	if (near && rd->at.index == from.index) {
		if (rd->at.crc != from.crc)
			return reader_astray(rd);
		near = false;
	}
	rd->epoch = st->epoch;
	reader_begin(rd, wal, st, near ? &rd->at : &from, index);
	err = raft_wal_walk_to(&rd->walk, index);
	if (err == -EILSEQ && has_moved(wal, st))
		err = -EAGAIN;
	return err;
}

static int reader_give(const struct raft_disk_record *rec, const u8 *data,
		       raft_wal_read_fn fn, void *ctx)
{
	struct raft_entry e = raft_wal_entry(rec);

	return fn(ctx, rec->index, &e, data);
}

/*
 * The next record.  A block that recovery could not read may be readable now.  Then a walk finds
 * other records than those that the log goes on from, and the last one tells.
 */
static int reader_next(struct raft_disk_scan *s, struct raft_disk_record *rec, const u8 **data)
{
	int err = raft_disk_next(s, rec, data);

	if (err || rec->index != s->state.durable || rec->crc == s->state.durable_crc)
		return err;
	s->bad.reason = RAFT_DISK_CHAIN;
	return -ENOENT;
}

/* Returns as raft_wal_read(); -EAGAIN: nothing was read, and the log has moved. */
static int reader_read(struct raft_wal_reader *rd, struct raft_wal *wal,
		       struct raft_disk_state *st, u32 n, u32 max_bytes,
		       raft_wal_read_fn fn, void *ctx)
{
	struct raft_disk_scan *s = &rd->walk.scan;
	struct raft_disk_record rec;
	const u8 *data;
	u64 bytes = 0;
	u32 done = 0;
	int err;

	while (done < n && s->tail.index < rd->end) {
		rd->at = s->tail;
		err = reader_next(s, &rec, &data);
		if (err == -ENOENT)
			err = has_moved(wal, st) ? -EAGAIN : -EILSEQ;
		if (err)
			return done ? (int)done : err;
		bytes += raft_entry_disk_bytes(rec.len);
		if (done && bytes > max_bytes)
			break;
		err = reader_give(&rec, data, fn, ctx);
		if (err)
			return err;
		rd->at = s->tail;
		done++;
	}
	return (int)done;
}

/**
 * raft_wal_read() - read durable entries back from the disk
 * @wal: log, held: raft_wal_hold()
 * @rd: reader; one call at a time
 * @first: index of the first entry
 * @n: number of entries, at most; a call may end earlier
 * @max_bytes: their bytes, at most, as raft_entry_disk_bytes() counts them.  One entry is always
 *	read, however large
 * @fn: called for each entry in index order, until it does not return 0.  The entry has no payload:
 *	the command is @data, valid during the call
 * @ctx: its first argument
 *
 * Each entry was at its index when the call began.  If the log is truncated meanwhile, the entry
 * may be stale, and its term tells.  Reading in order finds the next entry at once.  Otherwise up
 * to a 4096th of the file is read first.
 *
 * Context: May sleep for the disk; not the owner thread.
 * Return: the number of entries given to @fn, 0 if @first is not durable yet; -ENODATA: the log
 * begins after @first; -EILSEQ: it is damaged there; an I/O error; or a negative value of @fn.
 */
int raft_wal_read(struct raft_wal *wal, struct raft_wal_reader *rd, u64 first,
		  u32 n, u32 max_bytes, raft_wal_read_fn fn, void *ctx)
{
	unsigned int noio = memalloc_noio_save();
	struct raft_disk_state st;
	int ret;

	if (rd->walk.wal != wal)
		raft_wal_walk_init(&rd->walk, wal, &rd->area);
	/* A block that was unreadable in an earlier call gets another try. */
	do {
		rd->resumed = false;
		ret = first ? reader_seek(rd, wal, &st, first - 1) : -ENODATA;
		if (!ret) {
			rd->log_id = wal->super.log_id;
			ret = reader_read(rd, wal, &st, n, max_bytes, fn, ctx);
		}
		if (ret < 0)
			rd->log_id = 0;
	} while (ret == -EAGAIN || (ret == -EILSEQ && rd->resumed));
	memalloc_noio_restore(noio);
	if (ret == -ENOENT)
		return 0;
	if (ret == -EILSEQ)
		pr_err_ratelimited("%s: node %u: entry %llu cannot be read: the log is damaged at entry %llu, byte %llu: %s\n",
				   wal->name, wal->super.node_id,
				   first, rd->walk.scan.bad.index,
				   rd->walk.scan.bad.pos,
				   raft_disk_reason_name(rd->walk.scan.bad.reason));
	return ret;
}
