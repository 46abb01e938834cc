// SPDX-License-Identifier: GPL-2.0
/*
 * repair.c - rewrites damaged blocks of a running log from memory.
 *
 * A repair covers a span, which is the records between two marks.  It takes each record from the
 * disk if it is intact there, and otherwise from memory (recall.c).  The first pass only proves the
 * records: each command must match its checksum, and the chain of header checksums must end in that
 * of the second mark.  The second pass writes the blocks that differ from those records.  So the
 * file only gets back what it held, and an intact block is never written.
 *
 * The scrub does the reading.  It hands each write to the worker, which alone knows that the space
 * has not been reused.  The worker first checks that the file is still this node's (verify.c).
 *
 * Neither the core nor another node takes part, and a failed repair does not fail the log.
 */
#include <linux/fs.h>
#include <linux/highmem.h>
#include <linux/ktime.h>
#include <linux/slab.h>

#include "lib/payload.h"
#include "internal.h"

/* A suspend freezes the worker, and then waits 20 seconds for the scrub. */
#define WORKER_WAIT_MS	10000

/**
 * struct raft_wal_repair - a request from the scrub to the worker
 * @bvec: the blocks to write
 * @pos: their position in the file
 * @len: their length, or 0 to repair only the head
 * @after: the span begins after this index
 * @epoch: the log's epoch when the span was read
 * @result: 0 or a negative errno
 * @done: the worker has set @result, and does not touch the request again
 */
struct raft_wal_repair {
	struct bio_vec *bvec;
	u64 pos;
	u32 len;
	u64 after;
	u64 epoch;
	int result;
	bool done;
};

/* --- the worker's part -------------------------------------------------- */

static int extend_file(struct raft_wal *wal)
{
	return vfs_fallocate(wal->file, 0, 0, wal->super.data_end) ?: vfs_fsync(wal->file, 0);
}

/* Write only the lost slots, because the other slot has the last readable hard state. */
static int write_slots(struct raft_wal *wal, u32 slots)
{
	int err = 0;

	for (u32 slot = 0; slot < 2 && !err; slot++) {
		if (!(slots & BIT(slot)))
			continue;
		if ((wal->state.generation & 1) == slot)
			wal->state.generation++;
		err = raft_wal_write_state(wal);
	}
	return err;
}

static int write_head(struct raft_wal *wal, const struct raft_wal_head *head)
{
	int err = head->is_short ? extend_file(wal) : 0;

	if (!err && head->lost_slots)
		err = write_slots(wal, head->lost_slots);
	else if (!err && head->generation < wal->durable.generation)
		err = raft_wal_write_state(wal);
	if (!err && head->blank) {
		raft_disk_super_encode(&wal->super, page_address(wal->page));
		err = raft_wal_write(wal, 0, &wal->page_bvec, RAFT_DISK_SLOT);
	}
	return err;
}

static int repair_head(struct raft_wal *wal)
{
	struct raft_wal_scrub *sc = &wal->scrub;
	struct raft_wal_head head;
	int err;

	raft_wal_enlarge(wal);
	err = raft_wal_verify_head(wal, &wal->walk, wal->area, &head);
	raft_wal_shrink(wal);
	if (err && err != -EILSEQ)
		return err == -EIO ? -ENXIO : err;
	/* Remember a newer hard state, because this node's ordinary writes will overwrite it. */
	sc->has_twin |= head.generation > wal->state.generation;
	if (sc->has_twin || !head.is_ours)
		return -ESTALE;
	if (!err)
		return 0;
	err = write_head(wal, &head);
	sc->rewrote |= !err;
	sc->suspect_all |= !err && head.bad.reason != RAFT_DISK_UNREAD &&
			   head.bad.reason != RAFT_DISK_STATE;
	return err;
}

static int serve_request(struct raft_wal *wal, const struct raft_wal_repair *req)
{
	u64 writes = wal->writes;
	int err = READ_ONCE(wal->error) ? -EAGAIN : repair_head(wal);

	/* After a compaction or a truncation, the blocks may belong to other records. */
	if (!err && req->len && (wal->state.base.index > req->after ||
				 wal->state.epoch != req->epoch))
		return -EAGAIN;
	if (!err && req->len) {
		err = raft_wal_write(wal, req->pos, req->bvec, req->len);
		wal->scrub.rewrote |= !err;
	}
	if (wal->writes == writes)
		return err;
	/* The page cache must not pass a failed write off as the content of the disk. */
	if (err)
		raft_file_settle(wal->file);
	else
		wal->scrub.error = 0;
	return err;
}

/* Serve the scrub's request, unless it was withdrawn.  Context: the worker, between write sets. */
void raft_wal_repair_work(struct raft_wal *wal)
{
	struct raft_wal_repair *req = xchg(&wal->repair, NULL);

	if (!req)
		return;
	/* Whatever hangs here holds up the log's writes, so it counts as a write in progress. */
	WRITE_ONCE(wal->repair_began, ktime_get_ns());
	req->result = serve_request(wal, req);
	WRITE_ONCE(wal->repair_began, 0);
	/* Pairs with the acquire in is_done(). */
	smp_store_release(&req->done, true);
	wake_up(&wal->idle);
}

/* --- the scrub's part --------------------------------------------------- */

static bool is_done(const struct raft_wal_repair *req)
{
	/* Pairs with the release in raft_wal_repair_work(). */
	return smp_load_acquire(&req->done);
}

static int ask_worker(struct raft_wal *wal, struct raft_wal_repair *req)
{
	req->done = false;
	/* Pairs with xchg() in raft_wal_repair_work(). */
	smp_store_release(&wal->repair, req);
	raft_wal_kick(wal);
	if (!wait_event_idle_timeout(wal->idle, is_done(req), msecs_to_jiffies(WORKER_WAIT_MS)) &&
	    xchg(&wal->repair, NULL))
		return -EAGAIN;
	wait_event_idle(wal->idle, is_done(req));
	return req->result;
}

/**
 * struct span - the repair of the records between two marks
 * @wal: log
 * @scan: reads the records on the disk
 * @state: the durable hard state when the repair began
 * @from: the first mark
 * @end: the second mark, of which only the index and the checksum are valid
 * @req: the request for the next write
 * @area: holds the correct content of the file from @pos on
 * @pos: position of @area in the file, a multiple of the block size
 * @fill: bytes in @area
 * @differs: for each block of @area, whether the disk has other bytes or cannot read them
 */
struct span {
	struct raft_wal *wal;
	struct raft_disk_scan *scan;
	struct raft_disk_state state;
	struct raft_disk_point from;
	struct raft_disk_point end;
	struct raft_wal_repair req;
	struct raft_wal_area area;
	u64 pos;
	u32 fill;
	bool differs[RAFT_WAL_BUF / RAFT_DISK_BLOCK_MIN];
};

/* Write those of the first @n blocks that differ.  This destroys all @n blocks in the area. */
static int span_write(struct span *sp, u32 n)
{
	u32 block = sp->wal->super.block, i, run;
	int err = 0;

	for (i = 0; i < n && !err; i += run + 1) {
		for (run = 0; i + run < n && sp->differs[i + run];)
			run++;
		if (!run)
			continue;
		sp->req.pos = sp->pos + i * block;
		sp->req.len = run * block;
		memmove(sp->area.buf, sp->area.buf + i * block, sp->req.len);
		flush_kernel_vmap_range(sp->area.buf, sp->req.len);
		err = ask_worker(sp->wal, &sp->req);
	}
	return err;
}

/* Empty the area, and move it to the block of @next.  Keep a last block that goes on at @next. */
static int span_flush(struct span *sp, u64 next)
{
	u32 block = sp->wal->super.block;
	u32 kept = next == sp->pos + sp->fill ? sp->fill % block : 0;
	u32 n = DIV_ROUND_UP(sp->fill - kept, block);
	bool differs = kept && sp->differs[n];
	int err;

	memset(sp->area.buf + sp->fill, 0, raft_disk_round_up(sp->fill, block) - sp->fill);
	err = span_write(sp, n);
	memmove(sp->area.buf, sp->area.buf + n * block, kept);
	memset(sp->differs, 0, sizeof(sp->differs));
	sp->differs[0] = differs;
	sp->pos = next & ~((u64)block - 1);
	sp->fill = kept;
	return err;
}

/* Find the blocks in which the disk lacks the @len bytes at @pos. */
static int span_compare(struct span *sp, u64 pos, u32 len)
{
	u32 block = sp->wal->super.block, at = pos - sp->pos, done, n;
	const u8 *disk;
	int err;

	err = raft_disk_window(sp->scan, pos, len, &disk);
	for (done = 0; done < len && !err; done += n, at += n) {
		n = min(len - done, block - at % block);
		sp->differs[at / block] |= raft_disk_window_unread(sp->scan, pos + done, n) ||
					   memcmp(disk + done, sp->area.buf + at, n);
	}
	return err;
}

static int span_add(struct span *sp, const struct raft_disk_record *rec, const u8 *data)
{
	u32 bytes = raft_disk_record_bytes(rec->len), at;
	int err;

	if (rec->pos < sp->pos || rec->pos + bytes > sp->pos + RAFT_WAL_BUF || !sp->fill) {
		err = span_flush(sp, rec->pos);
		if (err)
			return err;
	}
	at = rec->pos - sp->pos;
	memset(sp->area.buf + sp->fill, 0, at - sp->fill);
	raft_disk_record_encode(&sp->wal->super, rec, data, sp->area.buf + at);
	sp->fill = at + bytes;
	return 0;
}

/* The disk lacks the next record.  @rec is the previous record. */
static int span_recall(struct span *sp, struct raft_disk_record *rec, bool write)
{
	struct raft_payload *payload;
	const u8 *data;
	int err;

	err = raft_wal_recall(sp->wal, &sp->scan->tail, rec, &payload);
	if (err)
		return err;
	data = payload ? payload->data : NULL;
	/* The chain covers only the stored checksum of the command. */
	if (data && raft_command_crc(data, rec->len) != rec->data_crc)
		err = -EBADMSG;
	else if (write)
		err = span_add(sp, rec, data) ?:
		      span_compare(sp, rec->pos, raft_disk_record_bytes(rec->len));
	raft_payload_put(payload);
	sp->scan->tail = raft_disk_point(rec);
	return err;
}

static int span_pass(struct span *sp, bool write)
{
	struct raft_disk_record rec = {}, found;
	struct raft_disk_scan *s = sp->scan;
	const u8 *data;
	int err = 0;

	raft_disk_walk(s, &sp->wal->super, &sp->state, &sp->from);
	while (!err && s->tail.index < sp->end.index) {
		err = raft_disk_next(s, &found, &data);
		if (err == -ENOENT && s->bad.reason == RAFT_DISK_STATE_LOST &&
		    !raft_wal_has_moved(sp->wal, &sp->state))
			sp->wal->scrub.has_twin = true;
		if (err == -ENOENT) {
			err = span_recall(sp, &rec, write);
		} else if (!err) {
			rec = found;
			err = write ? span_add(sp, &rec, data) : 0;
		}
	}
	if (!err && s->tail.crc != sp->end.crc)
		err = -EBADMSG;
	return err ?: span_flush(sp, 0);
}

static int span_repair(struct span *sp, u64 index)
{
	struct raft_wal *wal = sp->wal;
	int err;

	spin_lock(&wal->lock);
	sp->state = wal->durable;
	sp->from = raft_wal_mark_before(wal, &sp->state.base, index - 1);
	sp->end.index = sp->state.durable;
	sp->end.crc = sp->state.durable_crc;
	raft_wal_mark_after(wal, index - 1, &sp->end);
	spin_unlock(&wal->lock);
	if (index <= sp->state.base.index || index > sp->state.durable)
		return 0;
	sp->req.bvec = sp->area.bvec;
	sp->req.after = sp->from.index;
	sp->req.epoch = sp->state.epoch;
	err = span_pass(sp, false) ?: span_pass(sp, true);
	spin_lock(&wal->lock);
	if (err && (wal->durable.base.index > sp->from.index ||
		    wal->durable.epoch != sp->state.epoch))
		err = -EAGAIN;
	spin_unlock(&wal->lock);
	return err;
}

/**
 * raft_wal_repair_head() - rewrite the superblock and the hard state, if they are damaged
 * @wal: log
 *
 * Context: the scrub.  May block on the disk indefinitely.
 * Return: 0; -ESTALE if the file may be somebody else's; -ENXIO if the disk is away; -EAGAIN or
 *	-ENOMEM if a later attempt may succeed; or the error of a write.
 */
int raft_wal_repair_head(struct raft_wal *wal)
{
	struct raft_wal_repair req = {};

	return ask_worker(wal, &req);
}

/**
 * raft_wal_repair_entry() - rewrite the damaged blocks in the span of an entry
 * @wal: log
 * @scan: a scan that reads with raft_wal_verify_read(), and that this call leaves invalid
 * @index: the entry
 *
 * Context: the scrub.  May block on the disk indefinitely.
 * Return: as raft_wal_repair_head(); -ENOENT if memory lacks a damaged entry; -EBADMSG if the
 *	entries in memory fail the proof.
 */
int raft_wal_repair_entry(struct raft_wal *wal, struct raft_disk_scan *scan, u64 index)
{
	struct span *sp = kzalloc(sizeof(*sp), GFP_KERNEL_ACCOUNT);
	int err;

	if (!sp)
		return -ENOMEM;
	sp->wal = wal;
	sp->scan = scan;
	err = raft_wal_area_init(&sp->area, RAFT_WAL_BUF, GFP_KERNEL_ACCOUNT) ?:
	      span_repair(sp, index);
	raft_wal_area_free(&sp->area);
	kfree(sp);
	return err;
}
