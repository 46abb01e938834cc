// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_take.c - takes a snapshot at this node, and compacts the log.
 *
 * Owns the way of a snapshot from a file of the state machine to the slot that is not
 * current.  The caller does the work: it copies in bounded chunks, syncs, and makes the
 * snapshot current.  The owner thread makes the image at the start and is told at the
 * end.  It must never wait for a disk, so nothing here runs in it.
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

#include "raft_group.h"
#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"
#include "trace.h"

#define COMPACT_STEP		16384	/* entries that the owner drops in a step */

/**
 * struct taking - a snapshot that is being taken
 * @g: the group
 * @s: its snapshots; the caller holds fill
 * @slot: where it goes
 * @from: file with the bytes of the state machine, NULL: there are none
 * @of: what is known of the snapshot so far
 * @image: bytes of its image
 * @image_crc: raft_snapshot_crc() of the image
 * @crc: of all bytes so far
 * @synced: bytes that are durable
 * @stateless: see raft_snapshot_take()
 * @bare: the snapshot of a witness: the image is all of it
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

/* Does the snapshot drop commands without a state that has them? */
static bool is_retention(const struct taking *t)
{
	return !t->from && !t->bare;
}

/* The inbox of the owner may be full for a moment. */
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
 * A snapshot is current already, and -ENOMEM would deny that.  So wait until there is
 * memory.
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

/* Append the next bytes. */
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
	/* One sync at the end would make the log on the same disk wait. */
	if (t->of.total - t->synced < RAFT_SNAPSHOT_SYNC)
		return 0;
	err = raft_slot_file_sync(t->slot, t->of.total);
	t->synced = t->of.total;
	return err;
}

/*
 * Ask the core for the image of @index; put the request in *@reqp afterwards.  With @replay
 * the image is made here, and the core only checks it.
 */
static int encode_once(struct raft_group *g, u64 index, bool replay,
		       struct raft_admin **reqp)
{
	struct raft_admin *req = raft_admin_new(RAFT_ADMIN_ENCODE);
	int err = 0;

	if (!req)
		return -ENOMEM;
	req->snapshot.index = index;
	req->meta = kvmalloc(RAFT_SNAPSHOT_META, GFP_KERNEL_ACCOUNT);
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

/* The core goes through a part of its log each time, and says -EAGAIN until it is there. */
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
 * The slot is touched only after the core has agreed.  Else a refused call would destroy
 * what a leader has sent so far.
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
 * The caller's file may take as long as it likes, and a stop of the group waits for fill.
 * So fill is released here; "taking" keeps the slot for this process.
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
	u8 *buf = kvmalloc(RAFT_SNAPSHOT_BUF, GFP_KERNEL_ACCOUNT);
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
 * The core must learn of each snapshot that is current on the disk.  So the request is made first:
 * a process that is killed for lack of memory could not make it afterwards.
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
		/* Only a killed process does not wait for the core, which is told all the same. */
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
 * A process that has the old snapshot open may read on while the log has room.  But a full log
 * takes no commands, and a damaged snapshot cannot be read anyway.  Then do not wait for the
 * process.
 */
static bool may_wait(const struct taking *t)
{
	struct raft_wal_stat wal;

	raft_group_wal_stat(t->g, &wal);
	return !READ_ONCE(t->s->damaged) && raft_snapshot_can_wait(&wal, is_retention(t));
}

/* Choose the slot; -EBUSY: a process or a follower is still reading it. */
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
	/* A failed copy gives its room on the disk back; the current snapshot is untouched. */
	if (err && t->slot->file && t->slot->head.state == RAFT_SLOT_EMPTY &&
	    !raft_snapshot_crash(t->s, 0))
		raft_slot_file_cut(t->slot, 0);
	raft_snapshots_progress(t->s, NULL, 0, true);
	return err;
}

/**
 * raft_snapshot_compact - drop entries that a snapshot has
 * @g: the group
 * @to: last index to drop; entries that are gone already do not count
 *
 * The owner thread drops them in steps, for it has other groups to serve.
 *
 * Return: 0; -EINVAL: the snapshot does not reach so far, or is damaged; -EINTR;
 *	-ECANCELED, -EIO: the group stopped, or failed.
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
	raft_snapshots_floor(g->snapshots, to + 1);
	while (!err && at < to) {
		at = min(at + COMPACT_STEP, to);
		err = request_compact(g, at);
	}
	return err;
}

/* Have the owner look again whether a snapshot is wanted, by an admin request that cuts nothing. */
int raft_snapshot_recheck(struct raft_group *g)
{
	return request_compact(g, 0);
}

/* The log is as short as the caller wants it.  So it is not asked again, even if that is full. */
static void note_cut(struct raft_group *g, u64 index)
{
	WRITE_ONCE(g->snapshots->cut_at, index);
	if (READ_ONCE(g->snapshots->wanted))
		raft_snapshot_recheck(g);
}

/**
 * raft_snapshot_take - take a snapshot and cut the log
 * @g: the group
 * @from: the bytes of the state machine, from the start of the file to its end; NULL:
 *	none
 * @stateless: @from is empty, and no state machine has said that its state is
 * @index: last index in the snapshot; 0: that of a witness, of all that is applied
 * @keep: entries up to @index that stay in the log; U64_MAX: all
 * @bytes: set: how many came from @from
 *
 * A killed process returns early.
 *
 * Return: 0; -EEXIST: there is one that reaches as far, and the log was cut; see
 *	RAFT_IOC_SNAPSHOT in uapi/linux/raft.h.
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
	 * With -EEXIST the log may be uncut, after a crash or on request.  Cut it here: once
	 * it is full, no other snapshot can follow.
	 */
	if (keep < t.of.index)
		cut = raft_snapshot_compact_unpinned(g, t.of.index - keep);
	if (!cut)
		note_cut(g, t.of.index);
	return err ?: cut;
}
