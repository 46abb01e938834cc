// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_take.c - a snapshot that is taken at this node begins: its image.
 *
 * Owns which index a snapshot may be taken of, and the image at its start.  The bytes
 * after that are the state machine's, and the shell writes them.  snapshot.c hears when
 * the snapshot is durable.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_snapshot_allowed() - may a snapshot become durable here?
 * @r: the core
 *
 * What this node counts as having (data_loss.c), or that it is let in, must be on disk
 * before a snapshot is: after a crash a log that begins there must not look like one
 * that is lost.
 *
 * Return: true if so.
 */
bool raft_snapshot_allowed(const struct raft *r)
{
	return r->reach == r->disk.hs.reach && r->disk.persisted_seq >= r->disk.reach_seq;
}

/*
 * Does the leader of this term send one that has more than is applied here?  That of
 * an earlier one may never go on: the next leader may send entries, for which a full
 * log needs a snapshot first.
 */
static bool is_coming(const struct raft *r)
{
	const struct raft_incoming_snapshot *in = &r->snap.incoming;

	return in->installing ||
	       (in->of.index > r->applied && in->from_term == r->term);
}

/* A new log meets old configurations on its way, in which an earlier node had this id. */
static bool is_witness(const struct raft *r)
{
	return r->self->member && r->self->flags & RAFT_MEMBER_WITNESS &&
	       !raft_data_loss_recovering(r);
}

/* May one be taken? */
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
	r->snap.begun.index = index;
	r->snap.begun.term = term;
	r->snap.begun.image_bytes = image;
}

/* The image as of an index; see raft_snapshot_encode(). */
static int encode_image(struct raft *r, u64 index, u8 *buf, u32 *len, u64 *term)
{
	int err = may_begin(r, index);

	if (err)
		return err;
	/* A replay reads the disk, which may have overruled entries after the durable ones. */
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
 * raft_snapshot_encode() - begin to take a snapshot
 * @r: the core
 * @index: last index in it, applied, above that of the last snapshot
 * @buf: RAFT_SNAPSHOT_META bytes, filled: the start of the snapshot
 * @len: bytes used of it, set
 * @term: term of @index, set
 *
 * RAFT_EV_SNAPSHOT tells that it is durable.  If that never comes nothing is
 * lost, but of one below @index, or what raft_evict() was asked for meanwhile, the
 * image must be replayed: replay.c.
 *
 * Context: between steps.
 * Return: 0; -EAGAIN: it is a long way from the last one, of which this call has
 * gone a part: ask again, after what else there is to do; -EEXIST: there is one
 * that reaches as far; -EINVAL: @index is not
 * applied; -ESTALE: the way from the last snapshot to @index is not in memory any
 * more: raft_snapshot_replayed(); -EBUSY: one comes from the leader, or is gone and
 * has to, or what a new store must know first is not durable yet, or what is to be replayed;
 * -ENODATA: no configuration is known at @index; -EOPNOTSUPP: a witness has no
 * commands, so there is no state machine.
 */
int raft_snapshot_encode(struct raft *r, u64 index, u8 *buf, u32 *len,
			 u64 *term)
{
	if (r->first_bare || is_witness(r))
		return -EOPNOTSUPP;
	return encode_image(r, index, buf, len, term);
}

/**
 * raft_snapshot_replayed() - begin to take a snapshot whose image was replayed
 * @r: the core
 * @index: last index in it, as for raft_snapshot_encode()
 * @term: of @index, as raft_replay_end() says
 * @len: bytes of the image
 *
 * Context: between steps.
 * Return: as raft_snapshot_encode(), but -EAGAIN and -ESTALE: @term is not that of
 * @index here.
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
 * raft_snapshot_encode_bare() - a witness begins to take a snapshot
 * @r: the core
 * @buf: RAFT_SNAPSHOT_META bytes, filled: the snapshot is the first @s->total
 *	of them, and nothing follows
 * @s: filled: of what is applied
 *
 * Nobody calls on the shell for it: there is no state machine.  So it is for the
 * shell to see that the log is long and to cut it.  The rest is as with
 * raft_snapshot_encode().
 *
 * Context: between steps.
 * Return: 0; -EOPNOTSUPP: this node is no witness, by what is applied here; else
 * as raft_snapshot_encode().
 */
int raft_snapshot_encode_bare(struct raft *r, u8 *buf, struct raft_snapshot *s)
{
	const struct raft_member *m = raft_member_of(&r->members.applied, r->cfg.id);
	u32 len = 0;
	int err;

	/*
	 * Not before it is committed: what has the commands shall keep them.  Who
	 * lacks some for good may: the entry that makes it a witness needs room.  What is
	 * before the reach may speak of an earlier node with this id.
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
