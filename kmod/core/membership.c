// SPDX-License-Identifier: GPL-2.0
/*
 * membership.c - tracking the current configuration (Raft 6, thesis 4).
 *
 * On every node, a configuration takes effect when it is appended, not when it is applied
 * (thesis 4.1, pitfall 22). The leader of a two-node group can therefore remove a dead
 * peer (pitfall 28), and a restarting node knows the voters without knowing the commit index.
 *
 * If a configuration entry is truncated, the previous configuration takes effect again. That is the
 * last configuration among the unapplied entries or, if they contain none, the saved copy of the
 * last applied configuration.
 *
 * See format/members.c for the encoding, change.c for the rules on changes, and admin_request.c for
 * how changes are requested.
 */
#include "raft_env.h"
#include "internal.h"

/*
 * Mark @p as removed. A leader keeps replicating to it for a while, so that @p learns of its
 * removal.
 */
static void dismiss_member(struct raft *r, struct raft_peer *p)
{
	if (!p->member)
		return;
	p->member = false;
	/* A witness is a voter that is sent no commands. Keep that true after its removal. */
	p->flags &= RAFT_MEMBER_WITNESS;
	p->leave.until = r->now + 10 * r->cfg.election_timeout;
	p->leave.index = r->members.conf.index;
}

static void admit_member(struct raft *r, const struct raft_member *m)
{
	struct raft_peer *p = raft_peer_get(r, m->id);
	const struct raft_entry *e;
	bool fresh = !p->member;
	u64 i;

	p->member = true;
	p->flags = m->flags;
	if (m->flags & RAFT_MEMBER_PROMOTE)
		r->members.promote = m->id;
	if (!fresh || r->role != RAFT_LEADER || p == r->self)
		return;
	raft_progress_reset(r, p, r->log.last + 1);
	raft_dedup_init_peer(r, p);
	for (i = r->applied + 1; i <= r->log.last; i++) {
		e = raft_log_entry(&r->log, i);
		if (e->origin == p->id)
			raft_dedup_logged(p, e);
	}
}

/* Account for @c in raft_highest_id(). Its subject may be an initial member that was removed. */
void raft_membership_note_ids(struct raft *r, const struct raft_membership *c)
{
	u32 i;

	r->members.highest_id = max(r->members.highest_id, c->subject);
	for (i = 0; i < c->n; i++)
		r->members.highest_id = max(r->members.highest_id, c->m[i].id);
}

/*
 * Return the highest id of a current or former member. A new node should get a higher one, because
 * a removed machine may return. A snapshot remembers only the last RAFT_MAX_NODES removals.
 */
u32 raft_highest_id(const struct raft *r)
{
	u32 i, id = r->members.highest_id;

	for (i = 0; i < RAFT_MAX_NODES; i++)
		id = max(id, r->snap.image.left[i]);
	return id;
}

/* Switch to configuration @c, which is copied. Called during a step or at startup. */
void raft_membership_use(struct raft *r, const struct raft_membership *c)
{
	bool voted = raft_peer_votes(r->self);
	struct raft_peer *p;
	u32 i;

	r->members.conf = *c;
	r->members.promote = 0;
	raft_membership_note_ids(r, c);
	raft_identity_configured(r);
	raft_for_each_peer(r, p)
		if (!raft_member_of(c, p->id))
			dismiss_member(r, p);
	for (i = 0; i < c->n; i++)
		admit_member(r, &c->m[i]);
	if (r->self->member)
		r->members.was_member = true;
	/* Start the election timer if this node has just become a voter. */
	if (!voted && raft_peer_votes(r->self))
		raft_reset_election_timer(r);
	if (r->up)
		r->up->flags |= RAFT_UP_CONFIG;
	r->step.state_changed = true;
}

/* Decode entry @e at @index into @c. Returns false unless @e is a valid RAFT_ENTRY_CONFIG. */
bool raft_membership_read(struct raft_membership *c,
			  const struct raft_entry *e, u64 index)
{
	if (e->type != RAFT_ENTRY_CONFIG || !e->payload ||
	    raft_membership_decode(c, raft_payload_bytes(e->payload), e->len))
		return false;
	c->index = index;
	return true;
}

/* Find the last configuration at or before @index, which must be at least the applied index. */
static void config_up_to(const struct raft *r, u64 index,
			 struct raft_membership *c)
{
	/* After a truncation, @index may be past the end of the log. */
	for (index = min(index, r->log.last); index > max(r->applied, r->log.evicted); index--)
		if (raft_membership_read(c, raft_log_entry(&r->log, index),
					 index))
			return;
	*c = r->members.evicted.index > r->applied ? r->members.evicted : r->members.applied;
}

/* If a truncation removed the current configuration, revert to the last one that remains. */
void raft_membership_rollback(struct raft *r)
{
	struct raft_membership c;

	if (r->members.conf.index <= r->log.last)
		return;
	config_up_to(r, r->log.last, &c);
	raft_membership_use(r, &c);
}

static noinline bool votes_in_previous_config(const struct raft *r)
{
	const struct raft_member *m;
	struct raft_membership c;

	config_up_to(r, r->members.conf.index - 1, &c);
	m = raft_member_of(&c, r->cfg.id);
	return m && (m->flags & RAFT_MEMBER_OLD ||
		     !(m->flags & (RAFT_MEMBER_LEARNER | RAFT_MEMBER_GONE)));
}

/*
 * May this node become leader?
 *
 * A voter may. So may a voter that was removed or demoted, until that change is committed, because
 * the group may still need it as leader (thesis 4.2.2); its own vote does not count.
 *
 * However, no node may lead while it is recovering from data loss (pitfall 27) or has lost its
 * snapshot. Nor may a witness, or a former witness that still has entries without their commands,
 * because it could not replicate those commands.
 */
bool raft_may_campaign(const struct raft *r)
{
	if (raft_data_loss_recovering(r))
		return false;
	/* A leader needs the applied state, and its unapplied entries in memory. */
	if (raft_evicts_unapplied(r))
		return false;
	if (r->first_bare || r->self->flags & RAFT_MEMBER_WITNESS)
		return false;
	if (raft_peer_votes(r->self))
		return true;
	if (r->members.conf.index <= r->commit)
		return false;
	return votes_in_previous_config(r);
}

/*
 * Update @g, the record of the last failed promotion, for the newly applied configuration @c. The
 * record is cleared when the node becomes a voter or its promotion is retried.
 */
void raft_given_up_note(struct raft_given_up *g, const struct raft_membership *c)
{
	const struct raft_member *m = raft_member_of(c, g->subject);

	if (c->result >= RAFT_CHANGE_GIVEN_UP && c->subject)
		*g = (struct raft_given_up) {
			.index = c->index,
			.subject = c->subject,
			.result = c->result,
		};
	else if (m && (!(m->flags & RAFT_MEMBER_LEARNER) ||
		       m->flags & RAFT_MEMBER_PROMOTE))
		memset(g, 0, sizeof(*g));
}

/* Apply the committed configuration entry @e. */
void raft_membership_applied(struct raft *r, const struct raft_entry *e,
			     u64 index)
{
	struct raft_membership c;

	if (!raft_membership_read(&c, e, index))
		return;
	r->members.applied = c;
	raft_given_up_note(&r->members.given_up, &c);
	raft_incarnation_check(r);
}

/* Return the current configuration. It is empty if this node does not know one yet. */
const struct raft_membership *raft_membership(const struct raft *r)
{
	return &r->members.conf;
}

/* Return the last applied configuration, which no truncation can undo. */
const struct raft_membership *raft_applied_membership(const struct raft *r)
{
	return &r->members.applied;
}

/* Return true if raft_config_payload_refill() should be called before the next step. */
bool raft_config_payload_needed(const struct raft *r)
{
	return !r->members.spare_payload;
}

/*
 * Give the core a buffer of RAFT_CONFIG_BYTES in which to encode its next configuration entry or
 * change request. The caller's reference to @payload passes to the core.
 */
void raft_config_payload_refill(struct raft *r, void *payload)
{
	r->members.spare_payload = payload;
}
