// SPDX-License-Identifier: GPL-2.0
/*
 * verify.c - detecting corrupt snapshots.
 *
 * A disk may corrupt data silently.  open.c checks the headers and the image (Raft's own part of a
 * snapshot) at startup, and worker.c checks a received snapshot in full.  This file verifies the
 * whole current snapshot in the background, after startup and after a read error.  Sequential reads
 * for a process or a peer are verified too: the last read of a damaged snapshot fails.
 *
 * A damaged snapshot can no longer be sent or opened.  A replacement is requested from the state
 * machine, as if the log were full.  The leader is also asked, because the state machine may not
 * have loaded its state yet (core/snapshot_lost.c).  The node keeps running, because the image is
 * in memory and the log after the snapshot is intact.
 *
 * Context: a worker, unless noted otherwise.  May block on disk I/O indefinitely.
 */
#include <linux/delay.h>
#include <linux/mm.h>
#include <linux/sched.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/alloc.h"
#include "lib/payload.h"
#include "lib/thread.h"
#include "trace.h"

/**
 * raft_snapshots_damaged() - mark a snapshot as damaged, and report it
 * @s: the snapshots
 * @slot: the slot that holds the snapshot
 * @content: @slot->content at the time of the read; if the slot was reused since, nothing happens
 *
 * Context: process or worker; not with @s->sem held.
 */
void raft_snapshots_damaged(struct raft_snapshots *s,
			    struct raft_slot_file *slot, u64 content)
{
	struct raft_snapshot of;
	bool found;

	down_write(&s->sem);
	of = slot->head.of;
	found = slot->content == content && !slot->damaged;
	if (found)
		slot->damaged = true;
	if (found && slot == raft_snapshots_slot(s)) {
		WRITE_ONCE(s->damaged, true);
		spin_lock(&s->lock);
		s->bad = of;
		spin_unlock(&s->lock);
		raft_wakeup_signal(s->wakeup);
	}
	up_write(&s->sem);
	if (!found)
		return;
	raft_snapshot_trace(s, RAFT_SNAP_DAMAGED, &of, 0, 0, -EILSEQ);
	pr_err("%s: node %u: the snapshot up to entry %llu, file %zd, is damaged and not used any more. Another one is requested: check the disk\n",
	       s->name, s->identity.node_id, of.index, slot - s->slot);
}

/* Find or create the checksum record for @peer.  If the table is full, reuse its first record. */
static struct raft_snapshot_sent *sent_of(struct raft_snapshots *s, u32 peer)
{
	struct raft_snapshot_sent *sent = &s->sent[0];
	int i;

	for (i = 0; i < RAFT_MAX_NODES; i++) {
		if (s->sent[i].peer == peer)
			return &s->sent[i];
		if (!s->sent[i].peer)
			sent = &s->sent[i];
	}
	memset(sent, 0, sizeof(*sent));
	sent->peer = peer;
	return sent;
}

/**
 * raft_snapshot_check_sent() - add an outgoing chunk to the running checksum of its transfer
 * @s: the snapshots
 * @chunk: the chunk, with its payload
 * @slot: the slot that the chunk was read from
 *
 * A transfer that another leader began cannot be checked here, but the peer verifies it in full.
 *
 * Context: the worker; holds @s->sem.
 * Return: false if this is the last chunk, and the snapshot is damaged.
 */
bool raft_snapshot_check_sent(struct raft_snapshots *s,
			      const struct raft_snapshot_chunk *chunk,
			      const struct raft_slot_file *slot)
{
	struct raft_snapshot_sent *sent = sent_of(s, chunk->m.to);
	u64 id = slot->head.of.id;

	if (!chunk->offset) {
		sent->of = chunk->of;
		sent->slot = slot;
		sent->content = slot->content;
		sent->sum = (struct raft_snapshot_sum) {};
	}
	if (!raft_snapshots_same(&sent->of, &chunk->of) || sent->slot != slot ||
	    sent->content != slot->content)
		return true;
	if (!raft_snapshot_sum_add(&sent->sum, &chunk->of, chunk->offset,
				   chunk->payload->data, chunk->payload->len))
		return false;
	/* A witness gets only the image, whose checksum is the upper half of the snapshot id. */
	return !raft_snapshot_is_bare(&chunk->of) || !id || sent->sum.at != chunk->of.total ||
	       sent->sum.crc == id >> 32;
}

/**
 * raft_snapshots_read() - read bytes of a complete snapshot, for a process or a peer
 * @s: the snapshots, not closed
 * @slot: the slot that holds the snapshot
 * @offset: offset in the snapshot
 * @buf: output buffer
 * @len: number of bytes to read
 *
 * A read error may be transient.  A worker retries in the background, so the caller need not wait.
 *
 * Context: the caller holds @s->sem.
 * Return: 0; -EILSEQ: the snapshot is damaged; or an error of the file system.
 */
int raft_snapshots_read(struct raft_snapshots *s, struct raft_slot_file *slot, u64 offset,
			void *buf, size_t len)
{
	int err = slot->damaged ? -EILSEQ : raft_slot_file_read(slot, offset, buf, len);

	if (err == -EIO)
		queue_work(s->wq, &s->verify);
	return err;
}

/*
 * Verify the next piece of the snapshot.  The first call sets @of and @content.  Later calls return
 * -ESTALE if the slot has been reused.
 */
static int verify_chunk(struct raft_snapshots *s, struct raft_slot_file *slot,
			struct raft_snapshot *of, u64 *content,
			struct raft_snapshot_sum *sum, u8 *buf)
{
	int err = -ESTALE;
	u64 n;

	down_read(&s->sem);
	if (!sum->at) {
		*of = slot->head.of;
		*content = slot->content;
	}
	n = min_t(u64, of->total - sum->at, RAFT_SNAPSHOT_BUF);
	if (!s->closed && slot->content == *content && !slot->damaged &&
	    slot->head.state == RAFT_SLOT_COMPLETE)
		err = raft_slot_file_read(slot, sum->at, buf, n);
	up_read(&s->sem);
	if (!err && !raft_snapshot_sum_add(sum, of, sum->at, buf, n))
		err = -EILSEQ;
	return err;
}

/**
 * raft_snapshot_verify_work() - verify the checksum of the whole current snapshot
 * @work: raft_snapshots.verify
 */
void raft_snapshot_verify_work(struct work_struct *work)
{
	struct raft_snapshots *s = container_of(work, struct raft_snapshots,
						verify);
	u8 *buf = raft_kvmalloc(RAFT_SNAPSHOT_BUF, GFP_KERNEL);
	struct raft_snapshot_sum sum = {};
	struct raft_snapshot of = {};
	struct raft_slot_file *slot;
	u64 content = 0;
	int err = buf ? 0 : -ENOMEM;
	int tries = 0;

	down_read(&s->sem);
	slot = raft_snapshots_slot(s);
	up_read(&s->sem);
	if (!slot)
		err = -ESTALE;
	do {
		if (!err)
			err = verify_chunk(s, slot, &of, &content, &sum, buf);
		cond_resched();
		/* The I/O error may be transient, so retry, as the WAL does. */
		if (err == -EIO && tries++ < RAFT_SNAPSHOT_TRIES) {
			msleep(RAFT_SNAPSHOT_DELAY_MS);
			err = 0;
		}
	} while (!err && sum.at < of.total);
	kvfree(buf);
	if (err == -EILSEQ || err == -EIO)
		raft_snapshots_damaged(s, slot, content);
	else if (err && err != -ESTALE)
		pr_warn("%s: node %u: the snapshot could not be checked (error %d)\n",
			s->name, s->identity.node_id, err);
}
