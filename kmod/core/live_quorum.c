// SPDX-License-Identifier: GPL-2.0
/*
 * live_quorum.c - refusing a membership change that would cost the group its quorum.
 *
 * A configuration takes effect as soon as it is appended. If its quorum depends on a dead node, the
 * leader steps down, and no leader remains that could abort the change. One mistyped id is enough:
 * removing the live node 2 instead of the dead node 3. So the leader first counts the voters of the
 * new configuration that respond to it.
 *
 * Raft's safety does not depend on this rule, and raft_change.force overrides it.
 */
#include "raft_env.h"
#include "internal.h"

/* A new address may be wrong. That is harmless only for a sole voter, which needs no network. */
static bool counts_as_silent(struct raft *r, const struct raft_member *m, u32 voters)
{
	const struct raft_member *old = raft_member_of(&r->members.conf, m->id);
	const struct raft_peer *p = raft_peer_find(r, m->id);

	if (old && memcmp(old->addr, m->addr, RAFT_ADDR_BYTES) && voters > 1)
		return true;
	return !p || !raft_peer_responds(r, p);
}

static bool votes_in_half(const struct raft_member *m, bool old)
{
	if (old)
		return m->flags & RAFT_MEMBER_OLD;
	return !(m->flags & (RAFT_MEMBER_LEARNER | RAFT_MEMBER_GONE));
}

static bool half_is_live(struct raft *r, const struct raft_membership *c, bool old)
{
	const struct raft_member *m;
	u32 voters = 0, live = 0;

	for (m = c->m; m < c->m + c->n; m++)
		voters += votes_in_half(m, old);
	for (m = c->m; m < c->m + c->n; m++)
		live += votes_in_half(m, old) && !counts_as_silent(r, m, voters);
	return !voters || 2 * live > voters;
}

/* Return 0 if the leader may append the change @w, or -EHOSTDOWN. */
int raft_live_quorum_check(struct raft *r, const struct raft_pending_voters *w)
{
	if (w->force)
		return 0;
	return half_is_live(r, &w->conf, false) && half_is_live(r, &w->conf, true) ? 0 : -EHOSTDOWN;
}

/* Return the members that do not respond to this leader: bit i for member i, in order of id. */
u32 raft_live_quorum_silent(struct raft *r)
{
	const struct raft_membership *c = &r->members.conf;
	u32 i, silent = 0;

	for (i = 0; i < c->n; i++)
		if (!raft_peer_responds(r, raft_peer_find(r, c->m[i].id)))
			silent |= 1U << i;
	return silent;
}
