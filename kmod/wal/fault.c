// SPDX-License-Identifier: GPL-2.0
/*
 * fault.c - fault injection for the write-ahead log (RAFT_FAULTS only).
 *
 * Implements the scenario language's disk faults and crashes.  This file must never be part of a
 * normal build.
 */
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "internal.h"

/* Flips the byte at @pos, through the page cache. */
static int fault_flip(struct raft_wal *wal, u64 pos)
{
	struct bio_vec bvec = { .bv_len = 1 };
	u8 *buf = kzalloc(RAFT_DISK_BLOCK_MIN, GFP_KERNEL);
	int err;

	if (!buf)
		return -ENOMEM;
	err = wal->backend->read(wal, pos, buf, 1);
	buf[0] ^= 0xff;
	bvec.bv_page = virt_to_page(buf);
	bvec.bv_offset = offset_in_page(buf);
	if (!err)
		err = raft_wal_buffered.write(wal, pos, &bvec, 1);
	kfree(buf);
	return err;
}

static int fault_found(void *ctx, u64 index, const struct raft_entry *e,
		       const u8 *data)
{
	*(u32 *)ctx = e->len;
	return 0;
}

/* Flips the last byte of the command in record @index, or of the header if it has no command. */
static int fault_corrupt(struct raft_wal *wal, u64 index)
{
	struct raft_wal_reader *rd = raft_wal_reader_new();
	u64 end;
	u32 len;
	int ret;

	if (!rd)
		return -ENOMEM;
	ret = raft_wal_read(wal, rd, index, 1, 0, fault_found, &len);
	if (ret == 1) {
		end = rd->at.pos;
		end += sizeof(struct raft_disk_record_le) + len;
		ret = fault_flip(wal, end - raft_disk_record_bytes(len) - 1);
	} else if (!ret || ret == -ENODATA) {
		ret = -ENOENT;
	}
	raft_wal_reader_free(rd);
	return ret;
}

/* Flips a byte in both copies of the newest hard state on the disk. */
static int fault_forget(struct raft_wal *wal)
{
	u64 pos = raft_disk_state_pos(READ_ONCE(wal->durable.generation)) + 24;
	int err = fault_flip(wal, pos);

	return err ?: fault_flip(wal, pos + RAFT_DISK_COPY);
}

/**
 * raft_wal_fault() - inject a fault, or clear all faults
 * @wal: log
 * @what: name of the fault
 * @arg: argument for "stall" and "corrupt"
 *
 * "stall"          no write completes for @arg ns, or until "ok" if @arg is 0
 * "error", "full"  the next write fails
 * "sync"           the next write reaches the disk, but its flush fails
 * "unread"         reading entries back fails
 * "corrupt"        damage the record at index @arg, or the current hard state if @arg is 0
 * "nosync"         direct writes are not made durable
 * "unordered"      records are written before the truncation that precedes them
 * "ok"             clear all faults
 *
 * Context: Process context; "corrupt" waits for the disk.
 * Return: 0, -EINVAL (unknown fault), -ENOENT (no such record), -ENOMEM, or an I/O error.
 */
int raft_wal_fault(struct raft_wal *wal, const char *what, u64 arg)
{
	if (!strcmp(what, "stall")) {
		WRITE_ONCE(wal->stall_until,
			   arg ? ktime_get_ns() + arg : U64_MAX);
		return 0;
	}
	if (!strcmp(what, "error") || !strcmp(what, "full")) {
		WRITE_ONCE(wal->fault_error,
			   *what == 'e' ? -EIO : -ENOSPC);
		return 0;
	}
	if (!strcmp(what, "sync")) {
		WRITE_ONCE(wal->fault_sync, true);
		return 0;
	}
	if (!strcmp(what, "unread")) {
		WRITE_ONCE(wal->unread, true);
		return 0;
	}
	if (!strcmp(what, "nosync") || !strcmp(what, "unordered")) {
		if (*what == 'n')
			WRITE_ONCE(wal->nosync, true);
		else
			WRITE_ONCE(wal->unordered, true);
		return 0;
	}
	if (!strcmp(what, "corrupt"))
		return arg ? fault_corrupt(wal, arg) : fault_forget(wal);
	if (strcmp(what, "ok"))
		return -EINVAL;
	WRITE_ONCE(wal->stall_until, 0);
	WRITE_ONCE(wal->fault_error, 0);
	WRITE_ONCE(wal->fault_sync, false);
	WRITE_ONCE(wal->unread, false);
	WRITE_ONCE(wal->nosync, false);
	WRITE_ONCE(wal->unordered, false);
	kthread_mod_delayed_work(wal->worker, &wal->work, 0);
	return 0;
}

/* Simulate a torn write: write the next write set, but only half of its last write. */
static void write_half(struct raft_wal *wal)
{
	struct raft_wal_write_set *ws = &wal->wset;
	int err = 0;
	u32 len;

	if (!raft_wal_gather(wal))
		return;
	if (ws->state) {
		len = ws->fill ? RAFT_DISK_SLOT : RAFT_DISK_COPY;
		wal->state.generation++;
		raft_disk_state_encode(&wal->state, wal->super.log_id,
				       page_address(wal->page));
		err = raft_wal_buffered.write(wal, raft_disk_state_pos(wal->state.generation),
					      &wal->page_bvec, len);
	}
	if (!err && ws->fill) {
		len = (u32)raft_disk_round_up(ws->fill / 2, RAFT_DISK_BLOCK_MIN);
		err = raft_wal_buffered.write(wal, ws->at.pos, wal->area->bvec, len);
	}
	if (err)
		pr_warn("%s: node %u: half of a write could not be written (error %d)\n",
			wal->name, wal->super.node_id, err);
}

/**
 * raft_wal_crash() - close a log as if the machine had crashed
 * @wal: the log, which must get no more batches and is freed
 * @torn: write the first half of the next write
 *
 * The write in flight completes.  Later ones are lost, and nothing is reported.
 *
 * Context: Process context; waits for the write in flight and for readers.
 */
void raft_wal_crash(struct raft_wal *wal, bool torn)
{
	/* The worker completes its current write, but starts no new write set. */
	WRITE_ONCE(wal->crashed, true);
	/* The scrub is a reader, and may still wake the worker. */
	raft_wal_wait_readers(wal);
	kthread_cancel_delayed_work_sync(&wal->work);
	kthread_cancel_delayed_work_sync(&wal->refresh);
	kthread_destroy_worker(wal->worker);
	if (torn && !wal->error)
		write_half(wal);
	raft_wal_free(wal);
}

/* The error with which the next write fails, or 0. */
int raft_wal_fault_error(const struct raft_wal *wal)
{
	return READ_ONCE(wal->fault_error);
}

/* The error with which the flush after a successful write fails, or 0. */
int raft_wal_fault_sync(const struct raft_wal *wal)
{
	return READ_ONCE(wal->fault_sync) ? -EIO : 0;
}

/* Are direct writes reported as durable without being so? */
bool raft_wal_fault_nosync(const struct raft_wal *wal)
{
	return READ_ONCE(wal->nosync);
}

/* May records overtake the truncation before them? */
bool raft_wal_fault_unordered(const struct raft_wal *wal)
{
	return READ_ONCE(wal->unordered);
}

/* Does reading entries back fail? */
bool raft_wal_fault_unread(const struct raft_wal *wal)
{
	return READ_ONCE(wal->unread);
}

/* After a simulated crash, no completion is reported. */
bool raft_wal_fault_crashed(const struct raft_wal *wal)
{
	return READ_ONCE(wal->crashed);
}

/* Nothing is written while the disk hangs, or after a crash. */
bool raft_wal_fault_halted(struct raft_wal *wal)
{
	u64 until = READ_ONCE(wal->stall_until);
	u64 now = ktime_get_ns();

	if (READ_ONCE(wal->crashed))
		return true;
	if (until == U64_MAX)
		return true;
	if (until <= now)
		return false;
	kthread_queue_delayed_work(wal->worker, &wal->work,
				   nsecs_to_jiffies(until - now) + 1);
	return true;
}
