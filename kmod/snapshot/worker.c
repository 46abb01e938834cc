// SPDX-License-Identifier: GPL-2.0
/*
 * worker.c - storing snapshot chunks from the leader, and reading chunks for other nodes.
 *
 * Chunks arrive in order, one snapshot at a time.  Once complete, the snapshot becomes current.  If
 * a chunk is out of sequence or cannot be stored, the worker reports 0 stored bytes, and the leader
 * starts over.  The header on disk records a lower bound on the stored bytes, from which the
 * transfer resumes after a restart.
 *
 * Context: the worker, unless noted otherwise.  May block on disk I/O indefinitely.
 */
#include <linux/delay.h>
#include <linux/jiffies.h>
#include <linux/mm.h>
#include <linux/sched.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/alloc.h"
#include "lib/payload.h"
#include "lib/thread.h"
#include "trace.h"

#define HEAD_EVERY	(1024 * 1024)	/* bytes stored between header updates */
#define STORE_PAUSE	HZ		/* pause after failing to store a chunk */

/**
 * raft_snapshot_trace() - emit the trace event for a snapshot
 * @s: the snapshots
 * @act: the kind of event
 * @of: the snapshot
 * @peer: id of the node that the snapshot is sent to, or 0
 * @bytes: progress in bytes
 * @error: negative errno, or 0
 *
 * Context: process or worker.
 */
void raft_snapshot_trace(const struct raft_snapshots *s, enum raft_snapshot_act act,
			 const struct raft_snapshot *of, u32 peer, u64 bytes,
			 int error)
{
	trace_raft_snapshot(s->name, s->identity.node_id, act, of, peer, bytes, error);
}

/**
 * raft_snapshot_drop() - free all queued chunks
 * @s: the snapshots, closed; the worker has ended
 *
 * Context: process, holds @s->fill.
 */
void raft_snapshot_drop(struct raft_snapshots *s)
{
	raft_snapshot_chunks_free(&s->chunks);
	raft_snapshot_chunks_free(&s->sends);
	raft_snapshot_chunks_free(&s->ready);
}

static void note_stored(struct raft_snapshots *s, const struct raft_snapshot *of, u64 bytes)
{
	lockdep_assert_held(&s->lock);
	s->done.stored = true;
	s->done.of = *of;
	s->done.bytes = bytes;
}

static void tell_stored(struct raft_snapshots *s, const struct raft_snapshot *of,
			u64 bytes)
{
	spin_lock(&s->lock);
	note_stored(s, of, bytes);
	spin_unlock(&s->lock);
	raft_snapshots_progress(s, bytes ? of : NULL, bytes, false);
	raft_wakeup_signal(s->wakeup);
}

/**
 * raft_snapshot_refuse() - refuse the incoming snapshot, and drop its queued chunks
 * @s: the snapshots
 * @error: the reason, as a negative errno
 *
 * Any queued chunks of a newer snapshot are dropped too.  The refusal then names the newer
 * snapshot, because the core has already forgotten the older one.
 *
 * Context: process or worker; holds @s->fill, unless another thread is taking a snapshot.
 */
void raft_snapshot_refuse(struct raft_snapshots *s, int error)
{
	struct raft_snapshot of;
	LIST_HEAD(drop);

	spin_lock(&s->lock);
	of = s->incoming;
	list_splice_init(&s->chunks, &drop);
	s->n_chunks = 0;
	s->lost = false;
	s->install = false;
	/* Post the refusal before unlocking, so that note_incoming() rejects further chunks. */
	note_stored(s, &of, 0);
	spin_unlock(&s->lock);
	raft_snapshot_chunks_free(&drop);
	raft_snapshot_trace(s, RAFT_SNAP_REFUSED, &of, 0, 0, error);
	raft_snapshots_progress(s, NULL, 0, false);
	raft_wakeup_signal(s->wakeup);
}

/* Move all queued incoming chunks to @chunks, in order.  Returns their number. */
static u32 take_chunks(struct raft_snapshots *s, struct list_head *chunks)
{
	u32 n;

	spin_lock(&s->lock);
	list_splice_tail_init(&s->chunks, chunks);
	n = s->n_chunks;
	s->n_chunks = 0;
	spin_unlock(&s->lock);
	return n;
}

/* Prepare @slot for the snapshot @of, whose first chunk has arrived. */
static int slot_begin(struct raft_snapshots *s, struct raft_slot_file *slot,
		      const struct raft_snapshot *of)
{
	const struct raft_slot_file *now = raft_snapshots_slot(s);
	struct raft_snapshot_head head = s->identity;
	int err;

	/* A newer local snapshot exists, so the log may already be compacted beyond @of. */
	if (now && !READ_ONCE(now->damaged) && now->head.of.index > of->index)
		return -ESTALE;
	/*
	 * Pause after a write error.  Each stored chunk resets the leader's backoff, so the leader
	 * would otherwise refill a full disk nonstop.
	 */
	if (time_before64(get_jiffies_64(), s->paused_until))
		return -ESTALE;
	err = raft_snapshots_begin(s, slot);
	if (err)
		return err;
	head.state = RAFT_SLOT_PARTIAL;
	head.generation = raft_snapshots_generation(s);
	head.of = *of;
	down_write(&s->sem);
	slot->head = head;
	up_write(&s->sem);
	raft_snapshot_trace(s, RAFT_SNAP_RECEIVE, of, 0, 0, 0);
	return 0;
}

/* Record the progress in the header now and then.  The next sync makes the header durable. */
static int put_head(struct raft_snapshots *s, struct raft_slot_file *slot)
{
	if (slot->head.stored < s->headed + HEAD_EVERY &&
	    slot->head.stored < slot->head.of.total)
		return 0;
	slot->head.generation = raft_snapshots_generation(s);
	s->headed = slot->head.stored;
	return raft_slot_file_put_head(slot, &slot->head, s->head_buf, false);
}

static int store_list(struct raft_snapshots *s, struct raft_slot_file *slot,
		      struct list_head *chunks)
{
	struct raft_snapshot_chunk *chunk;
	u64 from, to;
	int err = 0;

	chunk = list_first_entry(chunks, struct raft_snapshot_chunk, node);
	if (!chunk->offset)
		err = slot_begin(s, slot, &chunk->of);
	if (err)
		return err;
	from = chunk->offset;
	to = from;
	if (slot->head.state != RAFT_SLOT_PARTIAL || slot->head.stored != from)
		return -ESTALE;
	list_for_each_entry(chunk, chunks, node) {
		if (!raft_snapshots_same(&chunk->of, &slot->head.of) ||
		    chunk->offset != to)
			return -ESTALE;
		err = raft_slot_file_write(slot, to, chunk->payload->data,
					   chunk->payload->len);
		if (err)
			return err;
		to += chunk->payload->len;
	}
	err = raft_slot_file_sync(slot, to);
	if (err)
		return err;
	slot->head.stored = to;
	return put_head(s, slot);
}

/* If the leader has started a new transfer, drop the chunks queued before that start. */
static void keep_last(struct list_head *chunks)
{
	struct raft_snapshot_chunk *chunk, *next, *first = NULL;

	list_for_each_entry(chunk, chunks, node)
		if (!chunk->offset)
			first = chunk;
	if (!first)
		return;
	list_for_each_entry_safe(chunk, next, chunks, node) {
		if (chunk == first)
			break;
		list_del(&chunk->node);
		raft_snapshot_chunk_free(chunk);
	}
}

static void store_chunks(struct raft_snapshots *s)
{
	struct raft_slot_file *slot;
	struct raft_snapshot of;
	LIST_HEAD(chunks);
	int err;

	if (!take_chunks(s, &chunks))
		return;
	keep_last(&chunks);
	of = list_last_entry(&chunks, struct raft_snapshot_chunk, node)->of;
	slot = raft_snapshots_other(s);
	err = store_list(s, slot, &chunks);
	raft_snapshot_chunks_free(&chunks);
	if (err && err != -ESTALE) {
		s->paused_until = get_jiffies_64() + STORE_PAUSE;
		pr_warn_ratelimited("%s: node %u: a snapshot from the leader cannot be stored (error %d)%s\n",
				    s->name, s->identity.node_id, err,
				    err == -ENOSPC ? ": no space left on device" : "");
	}
	if (err)
		raft_snapshot_refuse(s, err);
	else
		tell_stored(s, &of, slot->head.stored);
}

/* Compute the checksum of the slot's whole content. */
static int slot_sum(struct raft_snapshots *s, struct raft_slot_file *slot,
		    u32 *crc)
{
	const struct raft_snapshot *of = &slot->head.of;
	u8 *buf = raft_kvmalloc(RAFT_SNAPSHOT_BUF, GFP_KERNEL);
	int err = buf ? 0 : -ENOMEM;
	u64 at, n;

	for (at = 0; at < of->total && !err; at += n) {
		n = min_t(u64, of->total - at, RAFT_SNAPSHOT_BUF);
		err = READ_ONCE(s->closed) ? -ECANCELED :
		      raft_slot_file_read(slot, at, buf, n);
		if (!err)
			*crc = raft_snapshot_crc(*crc, buf, n);
		cond_resched();
	}
	kvfree(buf);
	return err;
}

/* Verify a received snapshot against the checksums that make up its id. */
static int slot_verify(struct raft_snapshots *s, struct raft_slot_file *slot,
		       u8 *meta, u64 len, u32 *image)
{
	const struct raft_snapshot *of = &slot->head.of;
	u32 crc = 0;
	int err;

	err = raft_slot_file_read(slot, 0, meta, len);
	if (!err)
		err = raft_snapshot_check(meta, len, of);
	if (err)
		return err;
	*image = raft_image_length(meta);
	/* The image has a checksum of its own. */
	if (raft_snapshot_is_bare(of))
		return *image == of->total ? 0 : -EILSEQ;
	err = slot_sum(s, slot, &crc);
	if (err)
		return err;
	if (of->id != raft_snapshot_id(raft_snapshot_crc(0, meta, *image), crc))
		return -EILSEQ;
	return 0;
}

static void tell_installed(struct raft_snapshots *s,
			   const struct raft_snapshot *of, u8 *meta, u64 len)
{
	raft_snapshots_progress(s, NULL, 0, false);
	spin_lock(&s->lock);
	s->received++;
	s->done.stored = false;
	s->done.installed = true;
	s->done.of = *of;
	swap(s->done.meta, meta);
	s->done.len = len;
	spin_unlock(&s->lock);
	kvfree(meta);
	raft_wakeup_signal(s->wakeup);
}

/*
 * Refuse a snapshot that would erase the local state machine's data.  A leader without a state
 * machine creates such empty snapshots when a retention limit compacts its log.
 */
static int check_keeps_state(struct raft_snapshots *s, const struct raft_snapshot *of,
			     const u8 *meta)
{
	if (!READ_ONCE(*s->stateful) || raft_snapshot_is_bare(of) || !raft_image_dropped(meta))
		return 0;
	if (s->refused != of->index)
		pr_err_ratelimited("%s: node %u refuses the leader's empty snapshot, which would erase its state: transfer leadership to a node with a state machine, let it take a snapshot, and remove any RetainEntries and RetainBytes\n",
				   s->name, s->identity.node_id);
	WRITE_ONCE(s->refused, of->index);
	return -ENOTEMPTY;
}

static void install_snapshot(struct raft_snapshots *s, const struct raft_snapshot *of)
{
	struct raft_slot_file *slot = raft_snapshots_other(s);
	u64 len = min_t(u64, of->total, RAFT_SNAPSHOT_META);
	u8 *meta = raft_kvmalloc(len, GFP_KERNEL);
	u32 image = 0;
	int err = -ENOMEM;

	raft_snapshot_trace(s, RAFT_SNAP_INSTALL, of, 0, slot->head.stored, 0);
	if (meta)
		err = -ESTALE;
	if (meta && slot->head.state == RAFT_SLOT_PARTIAL &&
	    raft_snapshots_same(&slot->head.of, of) &&
	    slot->head.stored == of->total)
		err = slot_verify(s, slot, meta, len, &image);
	if (!err)
		err = check_keeps_state(s, of, meta);
	if (!err)
		err = raft_snapshots_switch(s, slot, of, image);
	if (err) {
		kvfree(meta);
		if (READ_ONCE(s->closed))
			return;
		if (err != -ENOTEMPTY)
			pr_warn_ratelimited("%s: node %u: the snapshot up to entry %llu from the leader cannot be used (error %d)\n",
					    s->name, s->identity.node_id, of->index, err);
		raft_snapshot_refuse(s, err);
		return;
	}
	raft_snapshot_trace(s, RAFT_SNAP_INSTALLED, of, 0, of->total, 0);
	/* Wait for log readers first, because the core drops its log on installation. */
	raft_snapshots_floor(s, of->index + 1, false);
	tell_installed(s, of, meta, len);
}

static void install_if_asked(struct raft_snapshots *s)
{
	struct raft_snapshot of;
	bool asked;

	spin_lock(&s->lock);
	/* Chunks that were queued since store_chunks() must be stored first. */
	asked = s->install && !s->lost && list_empty(&s->chunks);
	if (asked)
		s->install = false;
	of = s->incoming;
	spin_unlock(&s->lock);
	if (asked)
		install_snapshot(s, &of);
}

static bool something_came(struct raft_snapshots *s)
{
	bool came;

	spin_lock(&s->lock);
	came = s->lost || s->install || !list_empty(&s->chunks);
	spin_unlock(&s->lock);
	return came;
}

/*
 * Acquire @s->fill, unless a process is taking a local snapshot.  In that case, refuse the incoming
 * snapshot, which the leader must resend.  While a process holds the mutex but has not set
 * @s->taking, its request may still fail, so wait.
 */
static bool may_fill(struct raft_snapshots *s)
{
	while (!mutex_trylock(&s->fill)) {
		if (READ_ONCE(s->taking))
			goto refuse;
		usleep_range(1000, 2000);
	}
	if (!s->taking)
		return true;
	/* The process has dropped the mutex only to read its input file. */
	mutex_unlock(&s->fill);
refuse:
	raft_snapshot_refuse(s, -EBUSY);
	return false;
}

/* --- outgoing chunks -------------------------------------------------------- */

static struct raft_snapshot_chunk *next_send(struct raft_snapshots *s)
{
	struct raft_snapshot_chunk *chunk;

	spin_lock(&s->lock);
	chunk = list_first_entry_or_null(&s->sends, struct raft_snapshot_chunk,
					 node);
	if (chunk)
		list_del(&chunk->node);
	spin_unlock(&s->lock);
	return chunk;
}

/* Read an outgoing chunk.  Returns false on error, or if its snapshot is gone or damaged. */
static bool read_chunk(struct raft_snapshots *s, struct raft_snapshot_chunk *chunk)
{
	struct raft_slot_file *slot;
	bool rotten = false;
	u64 content = 0;
	int err = -ESTALE;

	chunk->payload = raft_payload_alloc(chunk->m.chunk.len, GFP_KERNEL);
	if (!chunk->payload)
		return false;
	down_read(&s->sem);
	slot = s->closed ? NULL : raft_snapshots_find(s, &chunk->of);
	if (slot) {
		err = raft_snapshots_read(s, slot, chunk->offset, chunk->payload->data,
					  chunk->m.chunk.len);
		content = slot->content;
		rotten = !err && !raft_snapshot_check_sent(s, chunk, slot);
	}
	up_read(&s->sem);
	if (rotten) {
		raft_snapshots_damaged(s, slot, content);
		err = -EILSEQ;
	}
	if (err)
		raft_snapshot_trace(s, RAFT_SNAP_UNREAD, &chunk->of, chunk->m.to,
				    chunk->offset, err);
	/* raft_snapshots_damaged() has logged -EILSEQ. */
	if (err && err != -ESTALE && err != -EILSEQ)
		pr_warn_ratelimited("%s: node %u: the snapshot up to entry %llu cannot be read for node %u (error %d)\n",
				    s->name, s->identity.node_id, chunk->of.index,
				    chunk->m.to, err);
	return !err;
}

static void read_sends(struct raft_snapshots *s)
{
	struct raft_snapshot_chunk *chunk;
	bool ok;

	while ((chunk = next_send(s))) {
		ok = !chunk->m.chunk.len || read_chunk(s, chunk);
		spin_lock(&s->lock);
		if (ok)
			list_add_tail(&chunk->node, &s->ready);
		else
			s->n_sends--;
		spin_unlock(&s->lock);
		if (ok)
			raft_wakeup_signal(s->wakeup);
		else
			raft_snapshot_chunk_free(chunk);
	}
}

/**
 * raft_snapshot_worker() - process the queued reads, writes and installation
 * @work: raft_snapshots.work
 */
void raft_snapshot_worker(struct work_struct *work)
{
	struct raft_snapshots *s = container_of(work, struct raft_snapshots,
						work);

	read_sends(s);
	if (READ_ONCE(s->closed) || !something_came(s) || !may_fill(s))
		return;
	while (raft_snapshot_stalled(s))
		msleep(20);
	if (READ_ONCE(s->lost))
		raft_snapshot_refuse(s, -ENOMEM);
	store_chunks(s);
	install_if_asked(s);
	mutex_unlock(&s->fill);
}
