// SPDX-License-Identifier: GPL-2.0
/*
 * peer.c - other nodes, as the network knows them: where they are, what came.
 *
 * Members of the configuration, and non-members: nodes that left and have to be told, and nodes
 * that speak of our group and are not in our configuration.  A blank node hears a leader that
 * it does not know; a member that was away hears one that came meanwhile.
 *
 * Owns a table of bounded size.  A datagram can push non-members out of it, never a member, and
 * makes this node spend memory for RAFT_NONMEMBERS at most.  Runs in the owner thread and
 * allocates nothing: memory for messages of several fragments comes from frag_pool.c, and goes back
 * when no such message was seen for a while.
 */
#include <linux/bitops.h>
#include <linux/ktime.h>
#include <linux/minmax.h>
#include <linux/string.h>

#include "../uapi/linux/raft.h"
#include "lib/address.h"
#include "lib/payload.h"
#include "internal.h"

/**
 * raft_net_peer_find - another node as the network knows it
 * @rs: the table
 * @id: node id
 *
 * Return: the node, NULL if it is not known.
 */
struct raft_net_peer *raft_net_peer_find(struct raft_net_peers *rs, u32 id)
{
	u32 i;

	for (i = 0; id && i < RAFT_MAX_PEERS; i++)
		if (rs->slot[i].id == id)
			return &rs->slot[i];
	return NULL;
}

/* The memory of a node, without the payloads of messages to it and from it. */
static struct raft_frag_buf *take_frags(struct raft_net_peer *peer)
{
	struct raft_frag_buf *frags = peer->frags;
	void *payload;

	if (!frags)
		return NULL;
	while ((payload = raft_frag_pop(&frags->state)))
		raft_payload_put(payload);
	while ((payload = raft_frag_unkeep(&frags->state)))
		raft_payload_put(payload);
	raft_payload_put(raft_frag_take(&frags->state));
	peer->frags = NULL;
	return frags;
}

/* A slot begins anew for another node; its memory stays. */
static void reset_slot(struct raft_net_peers *rs, struct raft_net_peer *peer, u32 id)
{
	struct raft_frag_buf *frags = take_frags(peer);

	memset(peer, 0, sizeof(*peer));
	peer->id = id;
	peer->frags = frags;
	if (frags)
		raft_frag_init(&frags->state, &frags->mem, rs->frag_size);
}

static struct raft_net_peer *free_slot(struct raft_net_peers *rs)
{
	u32 i;

	for (i = 0; i < RAFT_MAX_PEERS; i++)
		if (!rs->slot[i].id)
			return &rs->slot[i];
	return NULL;
}

/* The non-member that was heard least recently; how many there are. */
static struct raft_net_peer *oldest_nonmember(struct raft_net_peers *rs, u32 *n)
{
	struct raft_net_peer *oldest = NULL;
	u32 i;

	*n = 0;
	for (i = 0; i < RAFT_MAX_PEERS; i++) {
		struct raft_net_peer *peer = &rs->slot[i];

		if (!peer->id || peer->member)
			continue;
		++*n;
		if (!oldest || peer->last_seen < oldest->last_seen)
			oldest = peer;
	}
	return oldest;
}

/*
 * A place for a node that is not in the table, without an address.  Pushes out the non-member
 * that was heard least recently if there are RAFT_NONMEMBERS already.
 */
struct raft_net_peer *raft_net_peer_add_nonmember(struct raft_net_peers *rs, u32 id,
						  u64 now)
{
	struct raft_net_peer *peer, *oldest;
	u32 n;

	oldest = oldest_nonmember(rs, &n);
	peer = n < RAFT_NONMEMBERS ? free_slot(rs) : NULL;
	if (!peer)
		peer = oldest;
	reset_slot(rs, peer, id);
	peer->last_seen = now;
	return peer;
}

/* The bit of the family; none if it is nowhere, and what is sent there is lost. */
static u32 set_address(struct raft_net_peer *peer, const struct raft_member *m)
{
	struct raft_ioc_member where = { .id = m->id };

	peer->addr_len = 0;
	if (raft_address_decode(&where, m->addr))
		return 0;
	peer->addr_len = raft_address_sockaddr(&peer->addr, &where);
	return BIT(raft_family(where.family));
}

/**
 * raft_net_peer_configure - another configuration is in force
 * @rs: the table; @rs->self is set
 * @c: the configuration
 *
 * A node that is not in it any more becomes a non-member and keeps its address, for the core
 * still tells it that it was removed.
 *
 * Context: the owner thread, or before it knows the group.
 */
void raft_net_peer_configure(struct raft_net_peers *rs,
			     const struct raft_membership *c)
{
	struct raft_net_peer *peer;
	u32 i, n, families = 0;

	for (i = 0; i < RAFT_MAX_PEERS; i++)
		rs->slot[i].member = false;
	for (i = 0; i < c->n; i++) {
		peer = raft_net_peer_find(rs, c->m[i].id);
		if (peer)
			peer->member = true;
	}
	for (i = 0; i < c->n; i++) {
		if (c->m[i].id == rs->self)
			continue;
		peer = raft_net_peer_find(rs, c->m[i].id);
		if (!peer) {
			peer = free_slot(rs) ?: oldest_nonmember(rs, &n);
			reset_slot(rs, peer, c->m[i].id);
			peer->member = true;
		}
		families |= set_address(peer, &c->m[i]);
	}
	/* Pairs with READ_ONCE() in raft_link_open(). */
	WRITE_ONCE(rs->families, families);
}

/* Is there memory for messages of several fragments?  If not there may be some soon. */
bool raft_net_peer_get_frags(struct raft_net_peers *rs, struct raft_net_peer *peer)
{
	if (!peer->frags) {
		peer->frags = raft_frag_pool_get(rs->pool, rs->frag_size);
		rs->rest_at = min(rs->rest_at, ktime_get_ns() + RAFT_FRAG_LIFE);
	}
	return peer->frags;
}

/* Messages are cut to another size: those that are on their way are lost. */
void raft_net_peer_recut(struct raft_net_peers *rs)
{
	struct raft_frag_buf *frags;
	u32 i;

	for (i = 0; i < RAFT_MAX_PEERS; i++) {
		frags = take_frags(&rs->slot[i]);
		if (frags)
			raft_frag_pool_put(rs->pool, frags);
	}
}

/* Gives memory back that no message needs any more. */
void raft_net_peer_rest(struct raft_net_peers *rs, u64 now)
{
	struct raft_net_peer *peer;
	bool busy = false;
	u32 i;

	if (now < rs->rest_at)
		return;
	for (i = 0; i < RAFT_MAX_PEERS; i++) {
		peer = &rs->slot[i];
		if (!peer->frags)
			continue;
		if (raft_frag_rests(&peer->frags->state, now))
			raft_frag_pool_put(rs->pool, take_frags(peer));
		else
			busy = true;
	}
	rs->rest_at = busy ? now + RAFT_FRAG_LIFE : U64_MAX;
}

/* Frees what the table holds; nobody uses it any more.  May sleep. */
void raft_net_peer_free(struct raft_net_peers *rs)
{
	u32 i;

	for (i = 0; i < RAFT_MAX_PEERS; i++)
		raft_frag_pool_free(take_frags(&rs->slot[i]));
}
