// SPDX-License-Identifier: GPL-2.0
/*
 * membership.c - the configuration in force (Raft 6, thesis 4).
 *
 * A configuration takes effect when it is appended, not when it is applied, on each
 * node (thesis 4.1, trap 22).  So a leader can remove a dead node of two without a
 * majority of the old configuration (trap 28), and a node that starts knows who votes
 * without a commit index.
 *
 * When its entry is cut from the log, the configuration before is in force again.  That
 * one is above the applied index, where the log is searched, or it is the last applied
 * one, which is kept.
 *
 * Owns the slots of members.  format/members.c has the bytes, change.c what changes are
 * allowed, admin_request.c who asked for them.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/* A leader goes on telling a node for a while that it left. */
static void dismiss_member(struct raft *r, struct raft_peer *p)
{
	if (!p->member)
		return;
	p->member = false;
	/* As a witness it still gets no commands. */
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

/**
 * raft_membership_use() - a configuration takes effect
 * @r: the core
 * @c: the configuration, copied
 *
 * Context: in a step or before the first.
 */
void raft_membership_use(struct raft *r, const struct raft_membership *c)
{
	bool voted = raft_peer_votes(r->self);
	struct raft_peer *p;
	u32 i;

	r->members.conf = *c;
	r->members.promote = 0;
	raft_for_each_peer(r, p)
		if (!raft_member_of(c, p->id))
			dismiss_member(r, p);
	for (i = 0; i < c->n; i++)
		admit_member(r, &c->m[i]);
	if (r->self->member)
		r->members.was_member = true;
	/* Only voters have an election timer, and this node becomes one. */
	if (!voted && raft_peer_votes(r->self))
		raft_reset_election_timer(r);
	if (r->up)
		r->up->flags |= RAFT_UP_CONFIG;
	r->step.state_changed = true;
}

/**
 * raft_membership_read() - the configuration in an entry
 * @c: filled
 * @e: the entry
 * @index: its index
 *
 * Return: false if @e is not a legible RAFT_ENTRY_CONFIG.
 */
bool raft_membership_read(struct raft_membership *c,
			  const struct raft_entry *e, u64 index)
{
	if (e->type != RAFT_ENTRY_CONFIG || !e->payload ||
	    raft_membership_decode(c, raft_payload_bytes(e->payload), e->len))
		return false;
	c->index = index;
	return true;
}

/* The last configuration up to an index, which is not below the applied one. */
static void config_up_to(const struct raft *r, u64 index,
			 struct raft_membership *c)
{
	/* What is cut is not there any more. */
	for (index = min(index, r->log.last); index > r->applied; index--)
		if (raft_membership_read(c, raft_log_entry(&r->log, index),
					 index))
			return;
	*c = r->members.applied;
}

/**
 * raft_membership_rollback() - entries were cut: which configuration is left?
 * @r: the core
 */
void raft_membership_rollback(struct raft *r)
{
	struct raft_membership c;

	if (r->members.conf.index <= r->log.last)
		return;
	config_up_to(r, r->log.last, &c);
	raft_membership_use(r, &c);
}

/**
 * raft_may_campaign() - may this node become leader?
 * @r: the core
 *
 * A voter may, unless it lacks entries that it may have lost (trap 27).  So may a node that loses
 * its vote by a configuration that may not be committed yet, because the others may need it until
 * then (thesis 4.2.2).  It does not count itself.  A node that lacks commands may not, whatever
 * its configuration says, because it could not pass them on.
 *
 * Return: true if so.
 */
bool raft_may_campaign(const struct raft *r)
{
	const struct raft_member *m;
	struct raft_membership c;

	if (raft_data_loss_recovering(r))
		return false;
	/* It knows neither who is a member nor what is applied. */
	if (raft_snapshot_lost(r))
		return false;
	if (r->first_bare || r->self->flags & RAFT_MEMBER_WITNESS)
		return false;
	if (raft_peer_votes(r->self))
		return true;
	if (r->members.conf.index <= r->commit)
		return false;
	config_up_to(r, r->members.conf.index - 1, &c);
	m = raft_member_of(&c, r->cfg.id);
	return m && (m->flags & RAFT_MEMBER_OLD ||
		     !(m->flags & (RAFT_MEMBER_LEARNER | RAFT_MEMBER_GONE)));
}

/**
 * raft_given_up_note() - did one more configuration give a node up?
 * @g: the node that earlier ones gave up
 * @c: the next one that is applied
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

/**
 * raft_membership_applied() - a configuration is committed and applied
 * @r: the core
 * @e: its entry
 * @index: of the entry
 */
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

/**
 * raft_membership() - the configuration in force
 * @r: the core
 *
 * Return: the configuration, without members if this node has none.
 */
const struct raft_membership *raft_membership(const struct raft *r)
{
	return &r->members.conf;
}

/**
 * raft_config_payload_needed() - does the core need a payload for a configuration?
 * @r: the core
 *
 * Return: true if raft_config_payload_refill() should be called before the next step.
 */
bool raft_config_payload_needed(const struct raft *r)
{
	return !r->members.spare_payload;
}

/**
 * raft_config_payload_refill() - give a payload of RAFT_CONFIG_BYTES
 * @r: the core
 * @payload: the reference that the caller had is the core's now
 */
void raft_config_payload_refill(struct raft *r, void *payload)
{
	r->members.spare_payload = payload;
}
