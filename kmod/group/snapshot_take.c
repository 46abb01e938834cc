// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_take.c - takes a snapshot at this node, and compacts the log.
 *
 * The calling thread copies the state machine's file into the inactive slot in bounded chunks,
 * syncs it, and makes the snapshot current.  The owner thread must never wait for a disk, so it
 * only builds the image at the start and is notified at the end.
 *
 * Context: the process that asked (dev/ioctl_snapshot.c), or a worker
 * (snapshot_policy.c).  Everything may sleep.
 */
#include <linux/delay.h>
#include <linux/fs.h>
#include <linux/mm.h>
#include <linux/mutex.h>
#include <linux/sched/signal.h>
#include <linux/slab.h>

#include "lib/alloc.h"
#include "raft_group.h"
#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"
#include "trace.h"
#include "wal/raft_wal.h"

#define COMPACT_STEP		16384	/* entries that the owner drops in a step */

/**
 * struct taking - a snapshot that is being taken
 * @g: the group
 * @s: the group's snapshots; the caller holds @s->fill
 * @slot: the slot being written
 * @from: file with the state machine's data, or NULL
 * @of: the snapshot's description, filled in as the work proceeds
 * @image: length of the image
 * @image_crc: raft_snapshot_crc() of the image
 * @crc: checksum of all bytes written so far
 * @synced: bytes that are durable
 * @stateless: see raft_snapshot_take()
 * @bare: this is a witness's snapshot, which consists only of the image
 */
struct taking {
	struct raft_group *g;
	struct raft_snapshots *s;
	struct raft_slot_file *slot;
	struct file *from;
	struct raft_snapshot of;
	u32 image;
	u32 image_crc;
	u32 crc;
	u64 synced;
	bool stateless;
	bool bare;
};

/* Is this an empty snapshot, taken by the kernel only to drop commands? */
static bool is_retention(const struct taking *t)
{
	return !t->from && !t->bare;
}

/* Submit @req and wait for its result.  Retry while the owner's inbox is full. */
static int submit_request(struct raft_group *g, struct raft_admin *req)
{
	u32 outcome;
	int err;

	while ((err = raft_admin_wait(g->requests, req, U32_MAX, &outcome)) == -EAGAIN &&
	       outcome == RAFT_OUTCOME_NONE)
		msleep(20);
	return err;
}

/*
 * Ask the owner to compact up to @index.  Wait for memory if necessary: the snapshot is already
 * current, and -ENOMEM would suggest that it had failed.
 */
static int request_compact(struct raft_group *g, u64 index)
{
	struct raft_admin *req;
	int err;

	while (!(req = raft_admin_new(RAFT_ADMIN_COMPACT))) {
		err = must_stop(g);
		if (err)
			return err;
		msleep(20);
	}
	req->snapshot.index = index;
	err = submit_request(g, req);
	raft_waiter_put(&req->w);
	return err;
}

/* Append @len bytes to the snapshot. */
static int take_bytes(struct taking *t, const void *buf, size_t len)
{
	int err;

	if (len > RAFT_SNAPSHOT_TOTAL_MAX - t->of.total)
		return -EFBIG;
	err = raft_slot_file_write(t->slot, t->of.total, buf, len);
	if (err)
		return err;
	t->crc = raft_snapshot_crc(t->crc, buf, len);
	t->of.total += len;
	raft_snapshots_progress(t->s, &t->of, t->of.total, true);
	/* Sync periodically.  One large sync at the end would stall a log on the same disk. */
	if (t->of.total - t->synced < RAFT_SNAPSHOT_SYNC)
		return 0;
	err = raft_slot_file_sync(t->slot, t->of.total);
	t->synced = t->of.total;
	return err;
}

/*
 * Ask the core for the image at @index.  On success, *@reqp holds the image and the caller must put
 * it.  With @replay, the image is built here and the core only checks it.
 */
static int encode_once(struct raft_group *g, u64 index, bool replay,
		       struct raft_admin **reqp)
{
	struct raft_admin *req = raft_admin_new(RAFT_ADMIN_ENCODE);
	int err = 0;

	if (!req)
		return -ENOMEM;
	req->snapshot.index = index;
	req->meta = raft_kvmalloc(RAFT_SNAPSHOT_META, GFP_KERNEL_ACCOUNT);
	if (!req->meta)
		err = -ENOMEM;
	if (!err && replay)
		err = raft_snapshot_replay(g, index, req->meta, &req->meta_len,
					   &req->snapshot.term);
	if (!err)
		err = submit_request(g, req);
	if (err)
		raft_waiter_put(&req->w);
	*reqp = req;
	return err;
}

/* The core scans part of its log per request, and returns -EAGAIN until it reaches @index. */
static int encode_image(struct raft_group *g, u64 index, struct raft_admin **reqp)
{
	int err;

	do
		err = encode_once(g, index, false, reqp);
	while (err == -EAGAIN);
	if (err == -ESTALE)
		err = encode_once(g, index, true, reqp);
	return err;
}

/*
 * Write the image to the slot, but only after the core has accepted the request.  Otherwise a
 * refused call would destroy a snapshot partly received from the leader.
 */
static int take_image(struct taking *t)
{
	struct raft_admin *req;
	int err;

	err = encode_image(t->g, t->of.index, &req);
	if (err)
		return err;
	t->of.index = req->snapshot.index;
	t->of.term = req->snapshot.term;
	t->image = req->meta_len;
	if (is_retention(t) || t->stateless)
		raft_image_mark_dropped(req->meta);
	t->image_crc = raft_snapshot_crc(0, req->meta, req->meta_len);
	raft_snapshots_progress(t->s, &t->of, 0, true);
	if (t->slot->head.state == RAFT_SLOT_PARTIAL)
		raft_snapshot_refuse(t->s, -EBUSY);
	err = raft_snapshots_begin(t->s, t->slot);
	if (!err)
		err = take_bytes(t, req->meta, req->meta_len);
	raft_waiter_put(&req->w);
	return err;
}

/*
 * Reading the caller's file may block indefinitely, and stopping the group needs the fill mutex, so
 * drop the mutex during the read.  @t->s->taking keeps the slot reserved.
 */
static ssize_t read_from(struct taking *t, void *buf, loff_t *pos)
{
	ssize_t n;

	mutex_unlock(&t->s->fill);
	n = kernel_read(t->from, buf, RAFT_SNAPSHOT_BUF, pos);
	mutex_lock(&t->s->fill);
	return n;
}

static int take_file(struct taking *t)
{
	u8 *buf = raft_kvmalloc(RAFT_SNAPSHOT_BUF, GFP_KERNEL_ACCOUNT);
	loff_t pos = 0;
	ssize_t n = 1;
	int err = buf ? 0 : -ENOMEM;

	while (!err && n) {
		n = read_from(t, buf, &pos);
		/* The slots of a stopped group are closed. */
		err = must_stop(t->g);
		if (err)
			break;
		if (n == -ERESTARTSYS)
			err = -EINTR;
		else if (n)
			err = n < 0 ? n : take_bytes(t, buf, n);
		cond_resched();
	}
	kvfree(buf);
	return err;
}

/*
 * The core must learn of every snapshot that becomes current on disk.  So allocate the request
 * first: an OOM-killed process could not allocate it after the switch.
 */
static int make_current(struct taking *t)
{
	struct raft_admin *req = raft_admin_new(RAFT_ADMIN_TAKEN);
	int err;

	if (!req)
		return -ENOMEM;
	req->snapshot = t->of;
	err = raft_snapshots_switch(t->s, t->slot, &t->of, t->image);
	if (!err) {
		t->s->taken++;
		/* A killed process stops waiting, but the request still reaches the core. */
		err = submit_request(t->g, req);
	}
	raft_waiter_put(&req->w);
	return err;
}

static int take_all(struct taking *t)
{
	int err;

	err = take_image(t);
	if (!err && t->from)
		err = take_file(t);
	if (err)
		return err;
	/* A state machine may have appeared since the worker was queued. */
	if (is_retention(t) && READ_ONCE(t->g->machine.known))
		return -ECANCELED;
	t->of.id = t->bare ? 0 : raft_snapshot_id(t->image_crc, t->crc);
	return make_current(t);
}

/*
 * May the new snapshot wait for a process that is reading the old snapshot?  Not if the log is
 * nearly full and would soon refuse commands, nor if the current snapshot is damaged.
 */
static bool may_wait(const struct taking *t)
{
	struct raft_wal_stat wal;

	raft_group_wal_stat(t->g, &wal);
	return !READ_ONCE(t->s->damaged) && raft_snapshot_can_wait(&wal, is_retention(t));
}

/* Choose the slot.  Returns -EBUSY if a process or a follower is still reading it. */
static int claim_slot(struct taking *t)
{
	struct raft_snapshots *s = t->s;
	int err = 0;

	if (t->from && (raft_file_host(t->from) == s->slot[0].host ||
			raft_file_host(t->from) == s->slot[1].host))
		return -EINVAL;
	down_read(&s->sem);
	t->slot = raft_snapshots_other(s);
	if (s->closed)
		err = -ECANCELED;
	else if ((t->slot->opens && may_wait(t)) || raft_snapshot_previous_pinned(t->g))
		err = -EBUSY;
	up_read(&s->sem);
	return err;
}

static void trace_take(const struct taking *t, enum raft_snapshot_act act, int error)
{
	const struct raft_ioc_start *ioc = &t->g->params.ioc;

	trace_raft_snapshot(ioc->name, ioc->node_id, act, &t->of, 0,
			    t->of.total, error);
}

static int take_locked(struct taking *t)
{
	int err;

	trace_take(t, RAFT_SNAP_TAKE, 0);
	err = claim_slot(t);
	if (!err)
		err = take_all(t);
	trace_take(t, RAFT_SNAP_TAKEN, err);
	if (!t->s->taking)
		return err;
	/* Free the disk space of a failed snapshot.  The current snapshot is untouched. */
	if (err && t->slot->file && t->slot->head.state == RAFT_SLOT_EMPTY &&
	    !raft_snapshot_crash(t->s, 0))
		raft_slot_file_cut(t->slot, 0);
	raft_snapshots_progress(t->s, NULL, 0, true);
	return err;
}

/* Before entries leave the memory, let the log note where @to ends, in case it is damaged. */
static void prepare_base(struct raft_group *g, u64 to)
{
	struct raft_wal *wal = raft_group_hold_wal(g);

	if (!wal)
		return;
	if (to <= READ_ONCE(g->pub.st.durable))
		raft_wal_prepare_base(wal, to);
	raft_wal_release(wal);
}

/**
 * raft_snapshot_compact - drop entries that the current snapshot covers
 * @g: the group
 * @to: last index to drop; it may have been dropped already
 *
 * The owner thread drops the entries in batches, because it has other groups to serve.
 *
 * Return: 0; -EINVAL if the snapshot does not reach @to or is damaged; -EINTR; -ECANCELED if the
 *	group has stopped; -EIO if it has failed.
 */
int raft_snapshot_compact(struct raft_group *g, u64 to)
{
	u64 at = READ_ONCE(g->pub.st.first) - 1;
	struct raft_snapshot last;
	int err = 0;

	if (to <= at)
		return 0;
	if (!raft_snapshots_current(g->snapshots, &last) || to > last.index ||
	    READ_ONCE(g->snapshots->damaged))
		return -EINVAL;
	prepare_base(g, to);
	/* Writers can use up the headroom of a crowded log within a normal grace period. */
	raft_snapshots_floor(g->snapshots, to + 1, READ_ONCE(g->priv->policy.forced));
	while (!err && at < to) {
		at = min(at + COMPACT_STEP, to);
		err = request_compact(g, at);
	}
	return err;
}

/* Make the owner reevaluate the snapshot policy, by sending it an empty compaction request. */
int raft_snapshot_recheck(struct raft_group *g)
{
	return request_compact(g, 0);
}

/*
 * The caller has compacted as far as it wants to.  Do not ask it for a snapshot at @index again,
 * even if the log is still full.
 */
static void note_cut(struct raft_group *g, u64 index)
{
	WRITE_ONCE(g->snapshots->cut_at, index);
	if (READ_ONCE(g->snapshots->wanted))
		raft_snapshot_recheck(g);
}

/**
 * raft_snapshot_take - take a snapshot and compact the log
 * @g: the group
 * @from: file whose entire content is the state machine's data, or NULL
 * @stateless: @from is empty, and the caller is not a state machine
 * @index: last index in the snapshot, or 0 for a witness's snapshot at the applied index
 * @keep: number of entries up to @index to keep in the log; U64_MAX keeps all
 * @bytes: receives the number of bytes read from @from
 *
 * A killed process returns early.
 *
 * Return: 0; -EEXIST if a snapshot already covers @index, in which case the log is still compacted;
 *	or another error of RAFT_IOC_SNAPSHOT in uapi/linux/raft.h.
 */
int raft_snapshot_take(struct raft_group *g, struct file *from, bool stateless, u64 index,
		       u64 keep, u64 *bytes)
{
	struct taking t = {
		.g = g,
		.s = g->snapshots,
		.from = from,
		.stateless = stateless,
		.of = { .index = index },
		.bare = !index,
	};
	int err, cut = 0;

	if (!t.s)
		return -EOPNOTSUPP;
	if (!mutex_trylock(&t.s->fill))
		return -EBUSY;
	err = t.s->taking ? -EBUSY : take_locked(&t);
	mutex_unlock(&t.s->fill);
	if (!err)
		*bytes = t.of.total - t.image;
	else if (err != -EEXIST)
		return err;
	else if (t.bare)
		t.of.index = READ_ONCE(g->pub.st.snapshot);
	if (!err && raft_snapshot_crash(t.s, 5))
		return -EIO;
	/*
	 * Compact even after -EEXIST.  A crash or an earlier caller may have left the log
	 * uncompacted, and a full log cannot advance to a newer snapshot.
	 */
	if (keep < t.of.index)
		cut = raft_snapshot_compact_unpinned(g, t.of.index - keep);
	if (!cut)
		note_cut(g, t.of.index);
	return err ?: cut;
}
