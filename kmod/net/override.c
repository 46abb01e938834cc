// SPDX-License-Identifier: GPL-2.0
/*
 * override.c - reaching members at new addresses that are not in the log yet.
 *
 * An operator may mistype an address, or name a copy of a running member.  So this node probes the
 * old and the new address in rounds.  It switches only when the member answers at the new address,
 * and no other incarnation has answered at the old one for an election timeout.
 *
 * Context: the owner thread.  See also group/override.c and group/override_file.c.
 */
#include <linux/random.h>
#include <linux/string.h>

#include "lib/address.h"
#include "internal.h"

/* Return the override for node @id, or NULL.  An @id of 0 finds a free slot.  Any context. */
struct raft_override *raft_override_find(const struct raft_override_table *table, u32 id)
{
	const struct raft_override *o;

	for (o = table->slot; o < table->slot + RAFT_MAX_NODES; o++)
		if (o->id == id)
			return (struct raft_override *)o;
	return NULL;
}

static int unpack_sockaddr(struct sockaddr_storage *sa, u32 id, const u8 *addr)
{
	struct raft_ioc_member m = { .id = id };

	raft_address_decode(&m, addr);
	return raft_address_sockaddr(sa, &m);
}

/* The peers have just been given their configured addresses.  Apply the overrides to them. */
void raft_override_route(struct raft_link *link)
{
	struct raft_override *o, *slots = link->overrides.table.slot;
	u32 families = link->peers.families;
	struct sockaddr_storage sa;
	struct raft_net_peer *peer;
	int len;

	for (o = slots; o < slots + RAFT_MAX_NODES; o++) {
		if (!o->id)
			continue;
		len = unpack_sockaddr(&sa, o->id, o->to);
		families |= BIT(raft_family(sa.ss_family));
		peer = raft_net_peer_find(&link->peers, o->id);
		if (peer && o->in_use) {
			peer->addr = sa;
			peer->addr_len = len;
		}
	}
	/* Pairs with READ_ONCE() in raft_link_open(). */
	WRITE_ONCE(link->peers.families, families);
}

static void overrides_changed(struct raft_link *link)
{
	raft_link_configure(link, raft_contacts(link->core));
	link->overrides.changed = true;
	link->dirty = true;
}

/* Replace all overrides. */
void raft_override_install(struct raft_link *link, const struct raft_override_table *table)
{
	link->overrides.table = *table;
	link->overrides.nonce = RAFT_PROBE_MARK | get_random_u64() >> 4 << 1;
	link->overrides.since = raft_membership(link->core)->index;
	link->overrides.due = 0;
	overrides_changed(link);
}

static void end_override(struct raft_link *link, struct raft_override *o)
{
	memset(o, 0, sizeof(*o));
	link->overrides.unsaved = true;
	overrides_changed(link);
}

static u64 probe_seq(const struct raft_link *link, u32 id, bool at_new)
{
	return link->overrides.nonce + 2ULL * id + at_new;
}

/* If the last probe of @addr got no answer, try the other source address: see source.c. */
static void probe_address(struct raft_link *link, struct raft_override *o, const u8 *addr,
			  bool at_new, bool answered)
{
	bool *by_route = &o->by_route[at_new];
	struct sockaddr_storage sa;

	if (!answered)
		*by_route = !*by_route && unpack_sockaddr(&sa, o->id, addr) &&
			    raft_source_has_choice(link, &sa);
	raft_probe_send(link, addr, probe_seq(link, o->id, at_new), *by_route);
}

/* The JOIN in @rx has arrived.  It may be a probe of this node's own new address. */
void raft_override_probed(struct raft_link *link, const struct raft_net_rx *rx)
{
	struct raft_override *o = raft_override_find(&link->overrides.table, link->node_id);

	if (o && raft_address_equal(o->to, rx->change.item[0].m.addr))
		o->at_new = link->incarnation;
}

/* The datagram @f answers the probe @seq, possibly for an override that has ended. */
void raft_override_take_answer(struct raft_link *link, const struct raft_frag *f, u64 seq)
{
	struct raft_override *o = raft_override_find(&link->overrides.table, f->from);

	if (o && seq == probe_seq(link, o->id, true))
		o->at_new = f->from_inc;
	else if (o && seq == probe_seq(link, o->id, false))
		o->at_old = f->from_inc;
}

/* Judge the answers of the last round, and begin the next round. */
static void next_round(struct raft_link *link, struct raft_override *o, const u8 *old)
{
	bool contested = o->at_old && o->at_old != o->at_new;
	bool answered = o->answers, used = o->in_use;
	bool at_old = o->at_old, at_new = o->at_new;

	o->clear = contested ? 0 : min(o->clear + 1, RAFT_PROBE_ROUNDS + 1);
	o->contested = o->clear > RAFT_PROBE_ROUNDS ? 0 : o->contested + contested;
	o->answers = o->at_new && o->clear > RAFT_PROBE_ROUNDS;
	o->in_use = o->answers || (used && !contested);
	o->has_left = o->at_new && !o->at_old;
	o->at_old = 0;
	o->at_new = 0;
	if (o->contested > RAFT_PROBE_ROUNDS) {
		raft_printk(link->printk, LOGLEVEL_WARNING,
			    "%s: node %u answers at its old address, so its new address is discarded\n",
			    link->name, o->id);
		end_override(link, o);
		return;
	}
	if (o->answers != answered || o->in_use != used)
		overrides_changed(link);
	if (o->id == link->node_id)
		return;
	probe_address(link, o, old, false, at_old);
	probe_address(link, o, o->to, true, at_new);
}

/* End @o if the committed configuration supersedes it.  @m is the committed member, or NULL. */
static void follow_log(struct raft_link *link, struct raft_override *o, const struct raft_member *m)
{
	if (!m || raft_address_equal(m->addr, o->to)) {
		end_override(link, o);
	} else if (raft_address_equal(o->from, o->to)) {
		/* This node's initial members had the new address, but the leader's did not. */
		memcpy(o->from, m->addr, RAFT_ADDR_BYTES);
		link->overrides.unsaved = true;
		overrides_changed(link);
	} else if (!raft_address_equal(m->addr, o->from) && !o->has_left) {
		/* With @has_left, this node may only be catching up on an earlier change. */
		end_override(link, o);
	}
}

/* Called in each pass of the owner while there are overrides. */
void raft_override_pass(struct raft_link *link, u64 now)
{
	const struct raft_membership *applied = raft_applied_membership(link->core);
	const struct raft_membership *conf = raft_membership(link->core);
	struct raft_overrides *all = &link->overrides;
	const struct raft_member *m;
	struct raft_override *o;
	bool any = false;

	/* A log truncation may have removed the configuration at @all->since. */
	all->since = min(all->since, conf->index);
	for (o = all->table.slot; o < all->table.slot + RAFT_MAX_NODES; o++) {
		/* The initial addresses are local, and may differ from node to node. */
		if (o->id && applied->index && applied->index >= all->since)
			follow_log(link, o, raft_member_of(applied, o->id));
		m = raft_member_of(conf, o->id);
		if (m && now >= all->due)
			next_round(link, o, m->addr);
		any |= o->id;
	}
	if (!any) {
		all->due = U64_MAX;
	} else if (now >= all->due) {
		all->due = now + raft_link_timeout(link) / RAFT_PROBE_ROUNDS;
		all->judged = true;
	}
}
