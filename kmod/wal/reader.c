// SPDX-License-Identifier: GPL-2.0
/*
 * reader.c - reads durable entries back from the disk.
 *
 * A reader has its own buffer and remembers its position.  The worker may compact, truncate and
 * overwrite records during a read, so each record must pass the same checks as in recovery.  A
 * failed check means damage only if the log was not compacted or truncated in the meantime.
 *
 * Context: a process or a worker, never the owner thread.  May block on the disk indefinitely.
 */
#include <linux/slab.h>

#include "internal.h"

/**
 * raft_wal_reader_new() - allocate a reader and its buffer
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

/* Free a reader.  @rd may be NULL.  Process context. */
void raft_wal_reader_free(struct raft_wal_reader *rd)
{
	if (!rd)
		return;
	raft_wal_area_free(&rd->area);
	kfree(rd);
}

/**
 * raft_wal_hold() - keep a log open for a call of raft_wal_read()
 * @wal: the log; the caller's locking must ensure that it is not being closed
 *
 * Context: Any.
 */
void raft_wal_hold(struct raft_wal *wal)
{
	atomic_inc(&wal->readers);
}

/**
 * raft_wal_release() - undo raft_wal_hold()
 * @wal: the log, which may be freed as soon as this returns
 *
 * Context: Any.
 */
void raft_wal_release(struct raft_wal *wal)
{
	/* The lock keeps the log from being freed between the decrement and the wakeup. */
	spin_lock(&wal->lock);
	if (atomic_dec_and_test(&wal->readers))
		wake_up(&wal->idle);
	spin_unlock(&wal->lock);
}

/**
 * raft_wal_wait_readers() - wait until all readers have released the log
 * @wal: the log, on which no new raft_wal_hold() may be possible
 *
 * Context: Process context; waits for the disk.
 */
void raft_wal_wait_readers(struct raft_wal *wal)
{
	wait_event(wal->idle, !atomic_read(&wal->readers));
	/* Wait for the last reader to drop the lock in raft_wal_release(). */
	spin_lock(&wal->lock);
	spin_unlock(&wal->lock);
}

/* Get the hard state and the last mark up to @index.  Returns the last index that may be read. */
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

/* Was the log compacted or truncated since @st was read? */
bool raft_wal_has_moved(struct raft_wal *wal, const struct raft_disk_state *st)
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

/* Seek to the end of record @index.  Returns -EAGAIN after a racing compaction or truncation. */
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
	/* If the last call ended at a mark, the checksums must agree: see reader_next(). */
	if (near && rd->at.index == from.index) {
		if (rd->at.crc != from.crc)
			return reader_astray(rd);
		near = false;
	}
	rd->epoch = st->epoch;
	reader_begin(rd, wal, st, near ? &rd->at : &from, index);
	err = raft_wal_walk_to(&rd->walk, index);
	if (err == -EILSEQ && raft_wal_has_moved(wal, st))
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
 * Read the next record.  A block that was unreadable during recovery may be readable now, and lead
 * the walk to stale records.  The checksum of the last durable record exposes this.
 */
static int reader_next(struct raft_disk_scan *s, struct raft_disk_record *rec, const u8 **data)
{
	int err = raft_disk_next(s, rec, data);

	if (err || rec->index != s->state.durable || rec->crc == s->state.durable_crc)
		return err;
	s->bad.reason = RAFT_DISK_CHAIN;
	return -ENOENT;
}

/*
 * Returns the same as raft_wal_read(), or -EAGAIN if a compaction or truncation interfered before
 * the first entry was read.
 */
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
			err = raft_wal_has_moved(wal, st) ? -EAGAIN : -EILSEQ;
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

/* Like raft_wal_read(), but does not report damage. */
int raft_wal_read_quietly(struct raft_wal *wal, struct raft_wal_reader *rd, u64 first,
			  u32 n, u32 max_bytes, raft_wal_read_fn fn, void *ctx)
{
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
	return ret == -ENOENT ? 0 : ret;
}

/**
 * raft_wal_read() - read durable entries back from the disk
 * @wal: the log, held with raft_wal_hold()
 * @rd: reader; one call at a time
 * @first: index of the first entry
 * @n: maximum number of entries; fewer may be read
 * @max_bytes: limit on the total raft_entry_disk_bytes(); the first entry may exceed it
 * @fn: called for each entry in index order, until it returns nonzero.  The entry has no payload:
 *	the command is in @data, which is valid only during the callback
 * @ctx: first argument of @fn
 *
 * Each entry was in the log when the call began.  A concurrent truncation can make it stale, which
 * the caller can detect by its term.  Sequential reads need no seek.  Any other read first scans up
 * to 1/4096 of the file.
 *
 * Context: May sleep for the disk; not the owner thread.  Allocates in the caller's reclaim scope,
 *	so that a process at its cgroup's limit can swap.
 * Return: the number of entries passed to @fn; 0 if @first is not durable yet; -ENODATA if @first
 *	was compacted; -EILSEQ if the log is damaged; an I/O error; or a nonzero result of @fn.
 */
int raft_wal_read(struct raft_wal *wal, struct raft_wal_reader *rd, u64 first,
		  u32 n, u32 max_bytes, raft_wal_read_fn fn, void *ctx)
{
	int ret = raft_wal_read_quietly(wal, rd, first, n, max_bytes, fn, ctx);

	if (ret != -EILSEQ)
		return ret;
	pr_err_ratelimited("%s: node %u: entry %llu cannot be read: the log is damaged at entry %llu, byte %llu: %s\n",
			   wal->name, wal->super.node_id, first, rd->walk.scan.bad.index,
			   rd->walk.scan.bad.pos, raft_disk_reason_name(rd->walk.scan.bad.reason));
	raft_wal_suspect(wal, &rd->walk.scan);
	return ret;
}
