// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_take.c - beginning a local snapshot.
 *
 * This file checks whether a snapshot may be taken at an index, and encodes the image: the core's
 * own metadata, with which every snapshot starts (image.c). The core's caller writes the image,
 * followed by the state machine's data. snapshot.c takes over once the snapshot is durable.
 */
#include "raft_env.h"
#include "internal.h"

/*
 * May a snapshot be made durable now? Any change of r->reach must be durable first. That field says
 * whether this node may have lost its log, or which index the log must regain after a loss
 * (data_loss.c). Otherwise a crash could leave a node that has a snapshot but is still marked as
 * having lost its log.
 */
bool raft_snapshot_allowed(const struct raft *r)
{
	return r->reach == r->disk.hs.reach && r->disk.persisted_seq >= r->disk.reach_seq;
}

/*
 * Is a snapshot being installed, or is the current leader sending one beyond the applied index? A
 * snapshot from an earlier leader does not count, because the rest of it may never arrive. The new
 * leader may send entries instead, and a full log then needs a local snapshot to make room.
 */
static bool is_coming(const struct raft *r)
{
	const struct raft_incoming_snapshot *in = &r->snap.incoming;

	return in->installing ||
	       (in->of.index > r->applied && in->from_term == r->term);
}

/*
 * Is this node a witness, a voter that stores no commands? Ignore the witness flag while this node
 * is recovering its log. The flag may come from an old configuration, in which a different node had
 * this id.
 */
static bool is_witness(const struct raft *r)
{
	return r->self->member && r->self->flags & RAFT_MEMBER_WITNESS &&
	       !raft_data_loss_recovering(r);
}

/* Return 0 if a snapshot may be taken at @index, or an error as for raft_snapshot_encode(). */
static int may_begin(const struct raft *r, u64 index)
{
	if (index <= r->snap.latest.index)
		return -EEXIST;
	if (index > r->applied)
		return -EINVAL;
	return is_coming(r) || raft_snapshot_lost(r) ||
	       !raft_snapshot_allowed(r) ? -EBUSY : 0;
}

static void note_begun(struct raft *r, u64 index, u64 term, u32 image)
{
	/* The new snapshot overwrites the one before the current one. */
	r->snap.oldest_stored = r->snap.latest.index;
	r->snap.begun.index = index;
	r->snap.begun.term = term;
	r->snap.begun.image_bytes = image;
}

/* Advance the image to @index and encode it. See raft_snapshot_encode(). */
static int encode_image(struct raft *r, u64 index, u8 *buf, u32 *len, u64 *term)
{
	int err = may_begin(r, index);

	if (err)
		return err;
	/*
	 * The image is already past @index, so the core's caller must replay the log from disk.
	 * That has to wait until @index is durable, or the replay could read stale entries.
	 */
	if (index < r->snap.image.index)
		return index > r->durable ? -EBUSY : -ESTALE;
	raft_image_advance(r, min(index, r->snap.image.index + RAFT_STEP_APPLY));
	if (r->snap.image.index < index)
		return -EAGAIN;
	if (!r->snap.image.conf.n)
		return -ENODATA;
	*len = raft_image_encode(&r->snap.image, buf);
	*term = r->snap.image.term;
	note_begun(r, index, *term, *len);
	return 0;
}

/**
 * raft_snapshot_encode() - begin a snapshot by encoding its image
 * @r: the core
 * @index: the last index to include
 * @buf: a buffer of RAFT_SNAPSHOT_META bytes that receives the image
 * @len: receives the length of the image
 * @term: receives the term of entry @index
 *
 * The caller delivers RAFT_EV_SNAPSHOT when the snapshot is durable. It may also abandon the
 * snapshot. The core's image only moves forward, so a later snapshot below @index, or below an
 * entry that was evicted from memory, needs a replay (replay.c).
 *
 * Context: between steps.
 * Return: 0 on success, or
 * * -EAGAIN if only part of the work was done; call again after other pending work
 * * -EEXIST if the current snapshot already covers @index
 * * -EINVAL if @index is not applied
 * * -ESTALE if the image is past @index; replay it and call raft_snapshot_replayed()
 * * -EBUSY if a snapshot from the leader is arriving or required, or if a change of r->reach or the
 *   entries to replay are not durable yet
 * * -ENODATA if no configuration is known at @index
 * * -EOPNOTSUPP if this node is a witness or has entries without their commands, and so has no
 *   state machine
 */
int raft_snapshot_encode(struct raft *r, u64 index, u8 *buf, u32 *len,
			 u64 *term)
{
	if (r->first_bare || is_witness(r))
		return -EOPNOTSUPP;
	return encode_image(r, index, buf, len, term);
}

/*
 * Begin a snapshot at @index whose image the caller has rebuilt by replay. @term and @len come from
 * raft_replay_end(). Call this between steps.
 *
 * Returns -ESTALE if @term does not match the log. The other results are as for
 * raft_snapshot_encode(), except that -EAGAIN does not occur.
 */
int raft_snapshot_replayed(struct raft *r, u64 index, u64 term, u32 len)
{
	int err;

	if (r->first_bare || is_witness(r))
		return -EOPNOTSUPP;
	err = may_begin(r, index);
	if (err)
		return err;
	if (raft_log_term(&r->log, index) != term)
		return -ESTALE;
	note_begun(r, index, term, len);
	return 0;
}

/**
 * raft_snapshot_encode_bare() - begin a witness's snapshot, at the applied index
 * @r: the core
 * @buf: a buffer of RAFT_SNAPSHOT_META bytes that receives the whole snapshot
 * @s: receives the snapshot's index, term, id and length
 *
 * A witness has no state machine to request snapshots, so the core's caller must call this
 * unprompted when the log grows long. It then continues as after raft_snapshot_encode().
 *
 * Context: between steps.
 * Return: -EOPNOTSUPP if the applied state does not show this node to be a witness; otherwise as
 * for raft_snapshot_encode().
 */
int raft_snapshot_encode_bare(struct raft *r, u8 *buf, struct raft_snapshot *s)
{
	const struct raft_member *m = raft_member_of(&r->members.applied, r->cfg.id);
	u32 len = 0;
	int err;

	/*
	 * A witness's snapshot has only the image. It discards commands, so the applied
	 * configuration must list this node as a witness. Configurations before index r->reach do
	 * not count, as they may refer to an earlier node with this id. A node that has applied
	 * entries without their commands is exempt: it already lacks commands, and may need space
	 * for the entry that makes it a witness.
	 */
	if ((!m || !(m->flags & RAFT_MEMBER_WITNESS) || r->applied < r->reach) &&
	    (!r->first_bare || r->first_bare > r->applied))
		return -EOPNOTSUPP;
	s->index = r->applied;
	s->id = 0;
	err = encode_image(r, s->index, buf, &len, &s->term);
	s->total = len;
	return err;
}
