// SPDX-License-Identifier: GPL-2.0
/*
 * open.c - the life of a group's snapshots: open, give to a new core, close.
 *
 * Owns the files from raft_snapshots_open() to raft_snapshots_close().  At the start of a
 * group the heads and the image of the current snapshot are checked.  All its bytes are
 * checked later, for that may take long (verify.c).
 *
 * Context: the process that starts or stops the group.  Never the owner thread.
 */
#include <linux/delay.h>
#include <linux/fs.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "internal.h"
#include "trace.h"
#include "wal/raft_wal.h"

/* A slot of another group, node or log is an error.  A damaged one is as good as empty. */
static int slot_check(struct raft_snapshots *s, struct raft_slot_file *slot,
		      int err)
{
	const struct raft_snapshot_head *head = &slot->head, *id = &s->identity;
	u64 len = min_t(u64, head->of.total, RAFT_SNAPSHOT_META);

	if (!err && head->state == RAFT_SLOT_EMPTY)
		return 0;
	if (err == -EPROTO)
		pr_err("%s: node %u: snapshot file %zd has another format version: use the module that wrote it\n",
		       s->name, id->node_id, slot - s->slot);
	if (err == -EMEDIUMTYPE)
		pr_err("%s: node %u: snapshot file %zd has something else in it: move it away, or name another one\n",
		       s->name, id->node_id, slot - s->slot);
	if (!err && (head->group_id != id->group_id ||
		     head->node_id != id->node_id ||
		     head->log_id != id->log_id)) {
		pr_err("%s: node %u: snapshot file %zd belongs to another log, of node %u in group 0x%016llx: name the files that belong to this log\n",
		       s->name, id->node_id, slot - s->slot, head->node_id,
		       head->group_id);
		return -ESTALE;
	}
	if (!err && head->state == RAFT_SLOT_COMPLETE) {
		err = raft_slot_file_read(slot, 0, s->meta, len);
		if (!err && raft_snapshot_check(s->meta, len, &head->of))
			err = -EILSEQ;
	}
	if (err == -EILSEQ) {
		pr_warn("%s: node %u: snapshot file %zd is damaged in its %s and is not used\n",
			s->name, id->node_id, slot - s->slot,
			head->of.index ? "image" : "head");
		memset(&slot->head, 0, sizeof(slot->head));
		err = 0;
	}
	return err;
}

/*
 * The disk may be away for a moment, as with the log.  A slot that cannot be read after
 * that is as good as empty: nothing is written there before another snapshot comes.
 */
static int slot_look(struct raft_snapshots *s, struct raft_slot_file *slot)
{
	int tries = 0;
	int err;

	for (;;) {
		err = slot_check(s, slot, raft_slot_file_load(slot, s->head_buf));
		if (err != -EIO)
			return err;
		if (tries++ == RAFT_SNAPSHOT_TRIES)
			break;
		if (msleep_interruptible(RAFT_SNAPSHOT_DELAY_MS))
			return -EINTR;
	}
	pr_err("%s: node %u: snapshot file %zd cannot be read, and is not used until another snapshot is written there\n",
	       s->name, s->identity.node_id, slot - s->slot);
	memset(&slot->head, 0, sizeof(slot->head));
	return 0;
}

static int slot_take(struct raft_snapshots *s, struct raft_slot_file *slot,
		     struct file *file)
{
	int err;

	if (raft_slot_file_unfit(file))
		return -EINVAL;
	err = raft_slot_file_open(slot, file);
	return err ?: slot_look(s, slot);
}

static struct raft_snapshots *snapshots_alloc(void)
{
	struct raft_snapshots *s = kzalloc(sizeof(*s), GFP_KERNEL_ACCOUNT);

	if (!s)
		return NULL;
	mutex_init(&s->fill);
	init_rwsem(&s->sem);
	spin_lock_init(&s->lock);
	INIT_LIST_HEAD(&s->chunks);
	INIT_LIST_HEAD(&s->sends);
	INIT_LIST_HEAD(&s->ready);
	INIT_WORK(&s->work, raft_snapshot_worker);
	INIT_WORK(&s->verify, raft_snapshot_verify_work);
	s->meta = kvmalloc(RAFT_SNAPSHOT_META, GFP_KERNEL_ACCOUNT);
	s->head_buf = kmalloc(RAFT_SNAPSHOT_HEAD_BYTES, GFP_KERNEL_ACCOUNT);
	s->wq = alloc_workqueue("raft_snap", WQ_UNBOUND | WQ_FREEZABLE, 3);
	return s;
}

/**
 * raft_snapshots_open - open the two slots, and check what is in them
 * @sp: set: the snapshots, also after most errors; NULL without memory
 * @params: group, node and log that they must belong to
 * @file: RAFT_SLOTS of them; references are taken
 *
 * On error call raft_snapshots_close() and raft_snapshots_free().
 *
 * Context: process, may sleep.
 * Return: 0; -ENOMEM; -EBUSY: a file is in use; -EMEDIUMTYPE, -EPROTO, -ESTALE;
 * errors of the file system.
 */
int raft_snapshots_open(struct raft_snapshots **sp,
			const struct raft_snapshot_params *params,
			struct file *const file[])
{
	struct raft_snapshots *s = snapshots_alloc();
	int i, err = 0;

	*sp = s;
	if (!s || !s->meta || !s->head_buf || !s->wq)
		return -ENOMEM;
	s->name = params->name;
	s->wakeup = params->wakeup;
	s->floor = params->floor;
	s->stateful = params->stateful;
	s->identity.group_id = params->group_id;
	s->identity.node_id = params->node_id;
	s->identity.log_id = params->log_id;
	for (i = 0; i < RAFT_SLOTS && !err; i++)
		err = slot_take(s, &s->slot[i], file[i]);
	return err;
}

/*
 * The log begins after entry @base, and no snapshot reaches there.  A leader has to send
 * one.  An older one is of no use, so its slot is free.
 */
static void slots_lost(struct raft_snapshots *s, u64 base)
{
	int i;

	for (i = 0; i < RAFT_SLOTS; i++)
		if (s->slot[i].head.state == RAFT_SLOT_COMPLETE)
			s->slot[i].head.state = RAFT_SLOT_EMPTY;
	s->damaged = true;
	pr_err("%s: node %u: the log begins after entry %llu, and no snapshot reaches that far. The node waits for one from the leader\n",
	       s->name, s->identity.node_id, base);
}

/**
 * raft_snapshots_load - load a core from the current snapshot
 * @s: the snapshots, or NULL
 * @core: after raft_init()
 * @base: the log begins after this index
 *
 * Context: process, may sleep; the owner thread does not know the group yet.
 * Return: 0; -EINVAL: the core does not take it; errors of the file system.
 */
int raft_snapshots_load(struct raft_snapshots *s, struct raft *core, u64 base)
{
	struct raft_slot_file *slot;
	u64 len;
	int err;

	if (!s)
		return 0;
	slot = raft_snapshots_slot(s);
	if (base && (!slot || slot->head.of.index < base)) {
		slots_lost(s, base);
		slot = NULL;
	}
	raft_snapshots_note(s);
	if (slot) {
		len = min_t(u64, slot->head.of.total, RAFT_SNAPSHOT_META);
		err = raft_slot_file_read(slot, 0, s->meta, len);
		if (!err)
			err = raft_snapshot_load(core, &slot->head.of, s->meta,
						 len);
		if (err)
			return err;
		queue_work(s->wq, &s->verify);
	}
	kvfree(s->meta);
	s->meta = NULL;
	slot = raft_snapshots_other(s);
	if (slot->head.state != RAFT_SLOT_PARTIAL)
		return 0;
	/* Bytes after those that are known to be stored come again from the leader. */
	err = raft_slot_file_cut(slot, slot->head.stored);
	if (err)
		return err;
	s->headed = slot->head.stored;
	s->incoming = slot->head.of;
	raft_snapshot_trace(s, RAFT_SNAP_RESUME, &slot->head.of, 0,
			    slot->head.stored, 0);
	raft_snapshot_resume(core, &slot->head.of, slot->head.stored);
	return 0;
}

/**
 * raft_snapshots_close - stop reading and writing, and give the files back
 * @s: the snapshots of a group that its owner does not know any more, or NULL
 *
 * Waits for the chunk that is being copied.
 *
 * Context: process, may sleep.
 */
void raft_snapshots_close(struct raft_snapshots *s)
{
	int i;

	if (!s)
		return;
	down_write(&s->sem);
	WRITE_ONCE(s->closed, true);
	up_write(&s->sem);
	cancel_work_sync(&s->work);
	cancel_work_sync(&s->verify);
	/* A process that takes a snapshot asks whether the group stops each time it gets fill. */
	mutex_lock(&s->fill);
	raft_snapshot_drop(s);
	for (i = 0; i < RAFT_SLOTS; i++)
		raft_slot_file_close(&s->slot[i]);
	mutex_unlock(&s->fill);
}

/**
 * raft_snapshots_free - give the memory back
 * @s: closed, and of no use to anybody any more; or NULL
 *
 * Context: process, may sleep.
 */
void raft_snapshots_free(struct raft_snapshots *s)
{
	if (!s)
		return;
	if (s->wq)
		destroy_workqueue(s->wq);
	kvfree(s->meta);
	kfree(s->head_buf);
	kvfree(s->done.meta);
	kfree(s);
}
