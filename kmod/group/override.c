// SPDX-License-Identifier: GPL-2.0
/*
 * override.c - the leader appends new addresses to the log once net/override.c has verified them.
 *
 * Context: the owner thread.
 */
#include <linux/string.h>

#include "owner.h"

static bool is_verified(const struct raft_group_priv *p, const struct raft_override *o)
{
	u32 i;

	if (o->id == id_of(p))
		return o->answers || raft_votes_alone(p->g, raft_membership(p->core));
	/* A node with another history also answers probes, but is never active. */
	for (i = 0; i < p->st.n_peers; i++)
		if (p->st.peers[i].id == o->id)
			return o->answers && p->st.peers[i].active;
	return false;
}

/*
 * If a verified address is pending, fill in @ev with its membership change and return true.  Called
 * after each round of probes.  If the core refuses the change, the next round retries.
 */
bool raft_override_next(struct raft_group_priv *p, struct raft_event *ev)
{
	struct raft_overrides *all = &p->link.overrides;
	struct raft_change *c = &p->owner->change;
	struct raft_override *o;

	raft_status(p->core, &p->st);
	if (p->st.role != RAFT_LEADER)
		return false;
	for (o = all->table.slot; o < all->table.slot + RAFT_MAX_NODES; o++) {
		if (!o->id || !is_verified(p, o))
			continue;
		*c = (struct raft_change) { .force = true, .verified = true, .n = 1 };
		c->item[0].op = RAFT_OP_ADDRESS;
		c->item[0].m.id = o->id;
		memcpy(c->item[0].m.addr, o->to, RAFT_ADDR_BYTES);
		*ev = (struct raft_event) { .type = RAFT_EV_CHANGE, .change = c };
		return true;
	}
	return false;
}

/* Part of each publication, so the caller holds pub_lock. */
void raft_override_publish(struct raft_group_priv *p)
{
	struct raft_overrides *all = &p->link.overrides;

	if (!all->changed)
		return;
	p->g->pub.overrides = all->table;
	/* A disk that hangs must not occupy one of the module's few workers. */
	if (all->unsaved)
		queue_work(system_freezable_wq, &p->g->override_file.save);
	all->changed = false;
	all->unsaved = false;
}
