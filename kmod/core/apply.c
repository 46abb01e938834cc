// SPDX-License-Identifier: GPL-2.0
/*
 * apply.c - applying committed entries in log order.
 *
 * Each command is either applied or dropped as a duplicate (dedup.c, client_session.c), and all
 * nodes make the same decision. An applied configuration becomes the configuration recorded in
 * later snapshots. Applying an entry also completes the local proposal or membership request that
 * was waiting for it.
 */
#include "raft_env.h"
#include "internal.h"

static void apply_proposal(struct raft *r, struct raft_entry *e, u64 index)
{
	e->flags = RAFT_ENTRY_DROPPED;
	/* An entry that names no proposing node cannot be a duplicate. */
	if (e->origin && !raft_dedup_apply(&r->tables, &r->members.applied, e, index))
		return;
	raft_proposal_applied(r, e);
	if (e->origin == r->cfg.id && e->incarnation > r->cfg.incarnation)
		raft_incarnation_check(r);
	if (e->client &&
	    !raft_client_session_apply(&r->tables, e, index, &r->up->repeated[r->up->n_repeated])) {
		r->up->n_repeated++;
		return;
	}
	if (e->type == RAFT_ENTRY_OPEN)
		raft_client_session_open(&r->tables, index);
	e->flags = RAFT_ENTRY_APPLIED;
}

static void apply_one(struct raft *r, struct raft_entry *e, u64 index)
{
	if (raft_entry_is_proposal(e))
		apply_proposal(r, e, index);
	else if (e->type == RAFT_ENTRY_CONFIG)
		raft_membership_applied(r, e, index);
	raft_admin_request_applied(r, e);
}

/* At the end of a step, apply up to RAFT_STEP_APPLY committed entries. */
void raft_apply(struct raft *r)
{
	u64 last = min(r->commit, r->applied + RAFT_STEP_APPLY);
	u64 i;

	if (last == r->applied || raft_snapshot_lost(r) || r->step.rolled_back)
		return;
	/*
	 * This step installed a snapshot, and the core's caller will call raft_applied_serial() to
	 * learn which proposals the snapshot contains. Leave later entries for the next step.
	 */
	if (r->up->flags & RAFT_UP_SNAPSHOT) {
		r->up->flags |= RAFT_UP_AGAIN;
		return;
	}
	if (r->applied < r->log.evicted) {
		if (!r->lead.fetch.to_apply) {
			raft_entry_cache_fetch_unapplied(r);
			return;
		}
		last = r->applied + r->lead.fetch.n;
	}
	for (i = r->applied + 1; i <= last; i++) {
		struct raft_entry *e = raft_log_entry(&r->log, i) ?: raft_entry_cache_get(r, i);

		if (r->up->n_repeated == RAFT_STEP_REPEATED)
			break;
		apply_one(r, e, i);
		/* The image has not passed an entry that was evicted unapplied. */
		if (i <= r->log.evicted && i > r->snap.image.index)
			raft_image_apply(&r->snap.image, e);
	}
	r->up->flags |= RAFT_UP_APPLIED;
	r->up->applied_first = r->applied + 1;
	r->up->applied_last = i - 1;
	r->applied = i - 1;
	if (r->applied < r->commit)
		r->up->flags |= RAFT_UP_AGAIN;
}
