// SPDX-License-Identifier: GPL-2.0
/*
 * live_quorum.c - refusing a membership change that would cost the group its quorum.
 *
 * A configuration takes effect as soon as it is appended. If its quorum depends on a dead node, the
 * leader steps down, and no leader remains that could abort the change. One mistyped id is enough:
 * removing the live node 2 instead of the dead node 3. So the leader first counts the voters of the
 * new configuration that respond to it. A leader that gives up its vote also needs a successor,
 * which a firewall between the followers can rule out.
 *
 * A reply does not show that a voter can acknowledge entries. A voter is stalled, and counts as
 * silent, if its log is full, or if it lacks entries and has stored nothing for a while.
 *
 * An idle voter with a bad disk will probably fail when it writes the change, so a change must not
 * make the quorum depend on that voter. If the quorum already does, a refusal would protect
 * nothing, and would keep the operator from adding a replacement.
 *
 * Raft's safety does not depend on this rule, and raft_change.force overrides it.
 */
#include "raft_env.h"
#include "internal.h"

/* A peer is stalled after this many samples without progress, one per election timeout. */
#define STALL_SAMPLES	4

/* Installing a complete snapshot may take long. Storing the same bytes again is no progress. */
static bool has_advanced(const struct raft_peer *p)
{
	return p->match != p->stall.match ||
	       (p->state == RAFT_SNAPSHOT &&
		(p->snap.acked > p->stall.snapshot_bytes || p->snap.acked == p->snap.of.total));
}

/* A leader calls this once per election timeout. A peer that was away gets the full time again. */
void raft_live_quorum_sample(struct raft *r)
{
	struct raft_peer *p;

	raft_for_each_peer(r, p) {
		bool is_due = raft_peer_is_replicated_to(r, p) && raft_peer_responds(r, p) &&
			      p->match < r->log.last;

		if (!is_due || has_advanced(p)) {
			p->stall.match = p->match;
			p->stall.snapshot_bytes = p->snap.acked;
			p->stall.samples = 0;
		} else if (p->stall.samples < STALL_SAMPLES) {
			p->stall.samples++;
		}
	}
}

bool raft_live_quorum_is_stalled(const struct raft_peer *p)
{
	return p->probe.no_room == RAFT_NO_ROOM ||
	       (p->stall.samples == STALL_SAMPLES && !has_advanced(p));
}

static bool can_acknowledge(const struct raft *r, const struct raft_peer *p)
{
	return p && raft_peer_responds(r, p) && !raft_live_quorum_is_stalled(p);
}

static bool has_bad_disk(struct raft *r, u32 id)
{
	const struct raft_peer *p = raft_peer_find(r, id);

	return p && p->space & RAFT_SPACE_BAD_DISK;
}

/* A new address may be wrong. That is harmless only for a sole voter, which needs no network. */
static bool counts_as_silent(struct raft *r, const struct raft_member *m, u32 voters)
{
	const struct raft_member *old = raft_member_of(&r->members.conf, m->id);
	const struct raft_peer *p = raft_peer_find(r, m->id);

	if (old && memcmp(old->addr, m->addr, RAFT_ADDR_BYTES) && voters > 1)
		return true;
	return !can_acknowledge(r, p);
}

static bool votes_in_half(const struct raft_member *m, bool old)
{
	if (old)
		return m->flags & RAFT_MEMBER_OLD;
	return !(m->flags & (RAFT_MEMBER_LEARNER | RAFT_MEMBER_GONE));
}

static bool half_is_live(struct raft *r, const struct raft_membership *c, bool old,
			 bool skip_bad_disks)
{
	const struct raft_member *m;
	u32 voters = 0, live = 0;

	for (m = c->m; m < c->m + c->n; m++)
		voters += votes_in_half(m, old);
	for (m = c->m; m < c->m + c->n; m++)
		live += votes_in_half(m, old) && !counts_as_silent(r, m, voters) &&
			!(skip_bad_disks && has_bad_disk(r, m->id));
	return !voters || 2 * live > voters;
}

static bool is_live(struct raft *r, const struct raft_membership *c, bool skip_bad_disks)
{
	return half_is_live(r, c, false, skip_bad_disks) &&
	       half_is_live(r, c, true, skip_bad_disks);
}

/* Record the missing paths that @p reports in the heartbeat reply @m. */
void raft_live_quorum_note_reply(struct raft_peer *p, const struct raft_msg *m)
{
	if (m->flags & RAFT_MSG_WANTS)
		return;
	p->no_path_from = (u16)(m->fitness >> RAFT_PATHS_MISSING_SHIFT);
	p->paths_config = (u16)(m->fitness >> RAFT_PATHS_CONFIG_SHIFT);
}

/* A path counts as open unless its receiver is silent, or has reported the path as missing. */
static bool path_is_open(struct raft *r, u32 from, u32 to)
{
	const struct raft_membership *c = &r->members.conf;
	const struct raft_member *sender = raft_member_of(c, from);
	const struct raft_peer *p = raft_peer_find(r, to);

	if (!can_acknowledge(r, p))
		return false;
	return !sender || p->paths_config != (u16)c->index ||
	       !(p->no_path_from & 1U << (sender - c->m));
}

static bool reaches_quorum(struct raft *r, const struct raft_membership *c, u32 id)
{
	const struct raft_member *m;
	u32 voters = 0, reached = 0;

	for (m = c->m; m < c->m + c->n; m++) {
		if (!votes_in_half(m, false))
			continue;
		voters++;
		reached += path_is_open(r, id, m->id) && path_is_open(r, m->id, id);
	}
	return 2 * reached > voters;
}

/* Does this leader remain a voter of @c, or could another voter win an election? */
static bool keeps_a_leader(struct raft *r, const struct raft_membership *c)
{
	const struct raft_member *m;

	for (m = c->m; m < c->m + c->n; m++)
		if (votes_in_half(m, false) && !(m->flags & RAFT_MEMBER_WITNESS) &&
		    (m->id == r->cfg.id || reaches_quorum(r, c, m->id)))
			return true;
	return false;
}

/* Return 0 if the leader may append the change @w, or -EHOSTDOWN. */
int raft_live_quorum_check(struct raft *r, const struct raft_pending_voters *w)
{
	bool skip_bad_disks = is_live(r, &r->members.conf, true);

	if (w->force)
		return 0;
	if (!keeps_a_leader(r, &w->conf))
		return -EHOSTDOWN;
	return is_live(r, &w->conf, skip_bad_disks) ? 0 : -EHOSTDOWN;
}

/* Return the members that are silent, stalled or have a bad disk: bit i for member i, by id. */
u32 raft_live_quorum_silent(struct raft *r)
{
	const struct raft_membership *c = &r->members.conf;
	u32 i, silent = 0;

	for (i = 0; i < c->n; i++)
		if (!can_acknowledge(r, raft_peer_find(r, c->m[i].id)) ||
		    has_bad_disk(r, c->m[i].id))
			silent |= 1U << i;
	return silent;
}
