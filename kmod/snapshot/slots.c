// SPDX-License-Identifier: GPL-2.0
/*
 * slots.c - tracking which slot holds which snapshot.
 *
 * This file manages the in-memory headers.  The current snapshot is never modified.  A new snapshot
 * is written to the other slot and synced, and becomes current when that slot's header is written.
 * After a crash before that point, the other slot is either incomplete or older.
 *
 * Context: processes and workers; everything may sleep unless said otherwise.  Never the
 * owner thread.
 */
#include <linux/fs.h>
#include <linux/rcupdate.h>
#include <linux/string.h>

#include "internal.h"

/* Do @a and @b identify the same snapshot?  Any context. */
bool raft_snapshots_same(const struct raft_snapshot *a,
			 const struct raft_snapshot *b)
{
	return a->index == b->index && a->term == b->term && a->id == b->id &&
	       a->total == b->total;
}

/* Is @a newer than @b?  At equal indexes the later generation wins, as it is a repair. */
static bool is_later(const struct raft_snapshot_head *a, const struct raft_snapshot_head *b)
{
	return a->of.index != b->of.index ? a->of.index > b->of.index :
					    a->generation > b->generation;
}

/**
 * raft_snapshots_slot - get the slot of the current snapshot
 * @s: the snapshots
 *
 * Context: the caller holds @s->fill or @s->sem.
 * Return: the slot, NULL if there is no snapshot.
 */
struct raft_slot_file *raft_snapshots_slot(struct raft_snapshots *s)
{
	struct raft_slot_file *found = NULL;
	int i;

	for (i = 0; i < RAFT_SLOTS; i++) {
		if (s->slot[i].head.state != RAFT_SLOT_COMPLETE)
			continue;
		if (!found || is_later(&s->slot[i].head, &found->head))
			found = &s->slot[i];
	}
	return found;
}

/**
 * raft_snapshots_other - get the non-current slot, which may be filled
 * @s: the snapshots
 *
 * Context: the caller holds @s->fill or @s->sem.
 * Return: the slot.  If neither slot is current, a partly received snapshot's slot is preferred.
 */
struct raft_slot_file *raft_snapshots_other(struct raft_snapshots *s)
{
	struct raft_slot_file *current_slot = raft_snapshots_slot(s);

	if (!current_slot)
		return s->slot[1].head.state == RAFT_SLOT_PARTIAL ?
			&s->slot[1] : &s->slot[0];
	return current_slot == &s->slot[0] ? &s->slot[1] : &s->slot[0];
}

/* A witness gets the image alone, which is the start of the snapshot. */
static bool slot_has(const struct raft_snapshot_head *head, const struct raft_snapshot *of)
{
	if (head->state != RAFT_SLOT_COMPLETE)
		return false;
	if (raft_snapshot_is_bare(of))
		return head->of.index == of->index &&
		       head->of.term == of->term && head->image == of->total;
	return raft_snapshots_same(&head->of, of);
}

/**
 * raft_snapshots_find - find the slot that holds a given complete snapshot
 * @s: the snapshots
 * @of: the snapshot; a bare snapshot (for a witness) also matches the image of a full one
 *
 * Context: the caller holds @s->fill or @s->sem.
 * Return: the slot, or NULL if the snapshot no longer exists.
 */
struct raft_slot_file *raft_snapshots_find(struct raft_snapshots *s,
					   const struct raft_snapshot *of)
{
	struct raft_slot_file *slot = raft_snapshots_slot(s);

	if (!slot || slot_has(&slot->head, of))
		return slot;
	slot = raft_snapshots_other(s);
	return slot_has(&slot->head, of) ? slot : NULL;
}

/* Return the generation for the next header to be written.  The caller holds @s->fill. */
u64 raft_snapshots_generation(const struct raft_snapshots *s)
{
	return max(s->slot[0].head.generation, s->slot[1].head.generation) + 1;
}

/**
 * raft_snapshots_current - get the identity of the current snapshot
 * @s: the snapshots, or NULL; the group may have stopped
 * @of: out: the current snapshot, if there is one
 *
 * Avoids @s->sem, which is held across I/O: the status must stay available while the disk hangs.
 *
 * Context: process; does not wait.
 * Return: false if there is no snapshot.
 */
bool raft_snapshots_current(struct raft_snapshots *s, struct raft_snapshot *of)
{
	bool found;

	if (!s)
		return false;
	spin_lock(&s->lock);
	found = s->current_of.index;
	if (found)
		*of = s->current_of;
	spin_unlock(&s->lock);
	return found;
}

/**
 * raft_snapshots_note - publish the current snapshot for status queries
 * @s: the snapshots, after a header has changed
 *
 * Context: the caller holds @s->sem, or has the only reference to @s.
 */
void raft_snapshots_note(struct raft_snapshots *s)
{
	struct raft_slot_file *slot = raft_snapshots_slot(s);

	spin_lock(&s->lock);
	WRITE_ONCE(s->has_content, slot && slot->head.of.total > slot->head.image);
	s->current_of = slot ? slot->head.of : (struct raft_snapshot) {};
	spin_unlock(&s->lock);
}

/**
 * raft_snapshots_floor - wait until no thread reads entries below an index
 * @s: the snapshots
 * @floor: the first index that may be read from now on; the floor is never lowered
 * @urgent: expedite the grace period, which interrupts the other CPUs
 *
 * On return, entries below @floor may be dropped from the log.  The wait is needed even if the
 * floor was already high enough, because the thread that raised it may still be waiting for a
 * reader.
 *
 * Context: process or worker, sleeps for a grace period.
 */
void raft_snapshots_floor(struct raft_snapshots *s, u64 floor, bool urgent)
{
	spin_lock(&s->lock);
	/* Pairs with READ_ONCE() in raft_group_entry(). */
	if (floor > *s->floor)
		WRITE_ONCE(*s->floor, floor);
	WRITE_ONCE(s->kept_from, max(s->kept_from, floor));
	spin_unlock(&s->lock);
	if (urgent)
		synchronize_rcu_expedited();
	else
		synchronize_rcu();
}

/**
 * raft_snapshots_progress - publish the progress of a snapshot for status queries
 * @s: the snapshots
 * @of: the snapshot being received or taken, or NULL when that has ended
 * @bytes: number of bytes stored so far
 * @taking: the call concerns a local snapshot.  While one is being taken, other calls are ignored
 *
 * Context: process or worker.
 */
void raft_snapshots_progress(struct raft_snapshots *s,
			     const struct raft_snapshot *of, u64 bytes,
			     bool taking)
{
	spin_lock(&s->lock);
	if (taking || !s->taking) {
		s->progress_of = of ? *of : (struct raft_snapshot) {};
		s->progress = bytes;
		WRITE_ONCE(s->taking, taking && of);
	}
	spin_unlock(&s->lock);
}

/**
 * raft_snapshots_begin - discard the content of a slot, to prepare it for a new snapshot
 * @s: the snapshots
 * @slot: the non-current slot
 *
 * Context: the caller holds @s->fill; may sleep.
 * Return: 0 or an error of the file system.
 */
int raft_snapshots_begin(struct raft_snapshots *s, struct raft_slot_file *slot)
{
	down_write(&s->sem);
	slot->head.state = RAFT_SLOT_EMPTY;
	memset(&slot->head.of, 0, sizeof(slot->head.of));
	slot->head.stored = 0;
	slot->content++;
	slot->opens = 0;
	slot->damaged = false;
	up_write(&s->sem);
	s->headed = 0;
	return raft_slot_file_cut(slot, 0);
}

/**
 * raft_snapshots_switch - make a filled slot the current one
 * @s: the snapshots
 * @slot: the slot, to which all of @of has been written
 * @of: the snapshot
 * @image: length of the snapshot's image
 *
 * Context: the caller holds @s->fill; may sleep.
 * Return: 0, or a file system error, in which case the old snapshot stays current.
 */
int raft_snapshots_switch(struct raft_snapshots *s, struct raft_slot_file *slot,
			  const struct raft_snapshot *of, u32 image)
{
	struct raft_snapshot_head head = s->identity;
	int err;

	head.state = RAFT_SLOT_COMPLETE;
	head.generation = raft_snapshots_generation(s);
	head.of = *of;
	head.stored = of->total;
	head.image = image;
	/* The content must be durable before the header is written. */
	err = raft_snapshot_crash(s, 1) ? -EIO :
	      raft_slot_file_sync(slot, of->total);
	if (!err)
		err = raft_snapshot_crash(s, 2) ? -EIO :
		      raft_slot_file_put_head(slot, &head, s->head_buf,
					      !raft_snapshot_crash(s, 3));
	if (!err && raft_snapshot_crash(s, 4))
		err = -EIO;
	if (err)
		return err;
	down_write(&s->sem);
	slot->head = head;
	raft_snapshots_note(s);
	WRITE_ONCE(s->damaged, false);
	up_write(&s->sem);
	return 0;
}
