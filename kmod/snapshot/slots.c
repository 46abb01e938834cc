// SPDX-License-Identifier: GPL-2.0
/*
 * slots.c - which slot has which snapshot.
 *
 * Owns the heads in memory.  The current snapshot is never touched: a new one goes to the
 * other slot, is synced, and becomes current by the write of that slot's head.  A crash in
 * between leaves a slot that is not complete, or not newer.
 *
 * Context: processes and workers; everything may sleep unless said otherwise.  Never the
 * owner thread.
 */
#include <linux/fs.h>
#include <linux/rcupdate.h>
#include <linux/string.h>

#include "internal.h"

/**
 * raft_snapshots_same - do two names mean the same snapshot?
 * @a: one
 * @b: the other
 *
 * Context: any.
 * Return: true if so.
 */
bool raft_snapshots_same(const struct raft_snapshot *a,
			 const struct raft_snapshot *b)
{
	return a->index == b->index && a->term == b->term && a->id == b->id &&
	       a->total == b->total;
}

/* Of two complete slots, is @a current?  With one index the later repairs the earlier. */
static bool is_later(const struct raft_snapshot_head *a, const struct raft_snapshot_head *b)
{
	return a->of.index != b->of.index ? a->of.index > b->of.index :
					    a->generation > b->generation;
}

/**
 * raft_snapshots_slot - the slot of the current snapshot
 * @s: the snapshots
 *
 * Context: holds fill, or sem.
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
 * raft_snapshots_other - the slot that may be filled
 * @s: the snapshots
 *
 * Context: holds fill, or sem.
 * Return: the slot; one that has chunks of a snapshot, if there is.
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
 * raft_snapshots_find - the slot with a snapshot that is complete
 * @s: the snapshots
 * @of: which; a bare one may be the start of another
 *
 * Context: holds fill, or sem.
 * Return: the slot, NULL if it is not there any more.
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

/**
 * raft_snapshots_generation - that of the next head
 * @s: the snapshots
 *
 * Context: holds fill.
 * Return: more than any head here has.
 */
u64 raft_snapshots_generation(const struct raft_snapshots *s)
{
	return max(s->slot[0].head.generation, s->slot[1].head.generation) + 1;
}

/**
 * raft_snapshots_current - which snapshot is current?
 * @s: the snapshots, or NULL; the group may have stopped
 * @of: set if there is one
 *
 * Takes no sem, for that may wait for a disk that hangs, and then an operator asks for the
 * status.
 *
 * Context: process; does not wait.
 * Return: false if there is none.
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
 * raft_snapshots_note - tell the status which snapshot is current
 * @s: the snapshots, whose heads have changed
 *
 * Context: holds sem, or has the only reference to @s.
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
 * @floor: the first index that may be read from now on, unless that is higher already
 *
 * When this returns, entries below may be dropped from the log.  So it waits even if the floor is
 * high enough: the thread that raised it may still wait for a reader.
 *
 * Context: process or worker, sleeps for a grace period.
 */
void raft_snapshots_floor(struct raft_snapshots *s, u64 floor)
{
	spin_lock(&s->lock);
	/* Pairs with READ_ONCE() in raft_group_entry(). */
	if (floor > *s->floor)
		WRITE_ONCE(*s->floor, floor);
	spin_unlock(&s->lock);
	synchronize_rcu();
}

/**
 * raft_snapshots_progress - tell the status how far a snapshot is
 * @s: the snapshots
 * @of: which, NULL: none is under way
 * @bytes: of it that are here
 * @taking: a process takes it here, or ends that; until then chunks from a leader do not
 *	count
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
 * raft_snapshots_begin - begin to fill a slot, whose old content is lost
 * @s: the snapshots
 * @slot: not the current one
 *
 * Context: holds fill; may sleep.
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
 * @slot: the slot, with all of @of
 * @of: the snapshot
 * @image: bytes of its image
 *
 * Context: holds fill; may sleep.
 * Return: 0 or an error of the file system: then the old one is still current.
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
	/* All but the head is durable before the head is written. */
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
