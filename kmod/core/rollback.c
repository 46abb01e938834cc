// SPDX-License-Identifier: GPL-2.0
/*
 * rollback.c - detecting that this node was rolled back or cloned, together with its memory.
 *
 * A node that resumes from a VM snapshot keeps its incarnation, and issues the same proposal
 * serials again. It would then take a forgotten proposal in the log for a new one, and acknowledge
 * a command that is in no log. A proposal of this incarnation that this node has not made is proof
 * of that, so the node stops before it applies the proposal.
 *
 * A new incarnation would let the node go on, but it has also forgotten votes and entries, and its
 * log may be wrong. A node that has made no proposal since the snapshot never gets this proof.
 *
 * A restart erases the proof, so the shell marks the log. A node that starts from a marked log
 * fails in its first step.
 */
#include "raft_env.h"
#include "internal.h"

/* A witness gets its own proposal back without the command, so it cannot compare the bytes. */
static bool may_be_copy(const struct raft_entry *own, const struct raft_entry *e)
{
	if (e->type != own->type || e->client != own->client ||
	    e->client_serial != own->client_serial)
		return false;
	if (!e->len || !e->payload)
		return true;
	return e->len == own->len && raft_payload_equal(e->payload, own->payload, e->len);
}

/* @e names this node and its incarnation. Is it a proposal that this node has not made? */
bool raft_rollback_in_entry(const struct raft *r, const struct raft_entry *e)
{
	if (!raft_entry_is_proposal(e) || e->serial < r->proposals.first)
		return false;
	return e->serial >= raft_proposal_end(r) ||
	       !may_be_copy(raft_proposal_entry(r, e->serial), e);
}

/* Does the image of a received snapshot have a serial that this node has not issued? */
bool raft_rollback_in_image(struct raft *r)
{
	const struct raft_dedup_record *s = raft_dedup_find(&r->snap.image.tables, r->cfg.id);

	return s && s->incarnation == r->cfg.incarnation && s->serial >= raft_proposal_end(r);
}
