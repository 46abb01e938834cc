// SPDX-License-Identifier: GPL-2.0
/*
 * source.c - choosing the source address of the datagrams to each member.
 *
 * A node sends from its own address, which firewalls and routing rules expect.  But a member on
 * another network may drop that source, as a strict reverse path filter and WireGuard do.  So if
 * the route to a member prefers another source, the node probes the member in rounds.  It uses the
 * route's source only while that is answered and its own address is not.
 *
 * Routes are looked up once in a round, and never for a message.  If each route prefers the node's
 * own address, as on most machines, there are no probes and no timer.
 *
 * Context: the owner thread.
 */
#include <linux/string.h>
#include <net/addrconf.h>
#include <net/ipv6.h>
#include <net/route.h>

#include "lib/address.h"
#include "internal.h"

/* In a probe's sequence number, whose lowest bit says that the route has chosen the source. */
#define SOURCE_PROBE	(RAFT_PROBE_MARK | RAFT_PROBE_SOURCE)

/* raft.ko must load without ipv6.ko, so it asks about IPv6 only if that is built in. */
static bool is_local_address(struct net *net, const struct raft_ioc_member *m)
{
	struct in6_addr in6;

	memcpy(&in6, m->addr, sizeof(in6));
	if (m->family == AF_INET)
		return inet_addr_type(net, in6.s6_addr32[0]) == RTN_LOCAL;
	return IS_BUILTIN(CONFIG_IPV6) && ipv6_chk_addr(net, &in6, NULL, 0);
}

/*
 * The other members know this node by its address in the log, which a membership change can alter.
 * Use that address, unless this machine lacks it, as behind NAT, or the node is moving away.
 */
static void choose_own_address(struct raft_link *link)
{
	const struct raft_member *self = raft_member_of(raft_membership(link->core), link->node_id);
	struct raft_sources *s = &link->sources;

	s->own = link->listen;
	s->logged.id = link->node_id;
	if (!self || raft_override_find(&link->overrides.table, link->node_id) ||
	    raft_address_decode(&s->logged, self->addr))
		return;
	if (memcmp(s->logged.addr, link->listen->addr, sizeof(s->logged.addr)) &&
	    is_local_address(link->ep->net, &s->logged))
		s->own = &s->logged;
}

static bool route4_prefers(struct net *net, const struct sockaddr_in *to, const u8 *own)
{
	struct flowi4 flow = { .daddr = to->sin_addr.s_addr, .flowi4_proto = IPPROTO_UDP };
	struct rtable *route = ip_route_output_key(net, &flow);

	if (IS_ERR(route))
		return true;
	ip_rt_put(route);
	return !memcmp(&flow.saddr, own, sizeof(flow.saddr));
}

static bool route6_prefers(struct net *net, const struct sock *sk, const struct sockaddr_in6 *to,
			   const u8 *own)
{
	struct flowi6 flow = {
		.daddr = to->sin6_addr,
		.flowi6_oif = to->sin6_scope_id,
		.flowi6_proto = IPPROTO_UDP,
	};
	struct dst_entry *route;

	if (!IS_BUILTIN(CONFIG_IPV6))
		return false;
	route = ip6_dst_lookup_flow(net, sk, &flow, NULL);
	if (IS_ERR(route))
		return true;
	dst_release(route);
	return !memcmp(&flow.saddr, own, sizeof(flow.saddr));
}

/* Would routing send to @to from another address than the node's own? */
bool raft_source_has_choice(struct raft_link *link, const struct sockaddr_storage *to)
{
	const struct raft_ioc_member *own = link->sources.own;
	struct socket *sock = raft_endpoint_sock(link->ep, raft_family(to->ss_family));

	if (!sock || own->family != to->ss_family)
		return false;
	if (own->family == AF_INET)
		return !route4_prefers(link->ep->net, (const void *)to, own->addr);
	return !route6_prefers(link->ep->net, sock->sk, (const void *)to, own->addr);
}

/*
 * Judge the answers of the @last round.  If the node's own address has worked since the addresses
 * changed, its probe was probably just lost, so the route's source must win several rounds.
 */
static struct raft_peer_source next_source(struct raft_peer_source last)
{
	struct raft_peer_source next = { .is_probed = true };

	if (last.own_answered)
		next.patience = RAFT_PROBE_ROUNDS;
	else if (last.patience)
		next.patience = last.patience - last.route_answered;
	else
		next.by_route = last.by_route || last.route_answered;
	return next;
}

/* Probe @peer again.  Returns true if it has answered the source that is now in use. */
static bool probe_sources(struct raft_link *link, struct raft_net_peer *peer)
{
	struct raft_ioc_member to = raft_address_from_sockaddr(&peer->addr);
	struct raft_peer_source last = peer->source;
	u8 addr[RAFT_ADDR_BYTES];

	peer->source = next_source(last);
	if (peer->source.by_route && !last.by_route)
		raft_printk_ratelimited(link->printk, LOGLEVEL_INFO,
					"%s: node %u does not answer this node's address, so the route chooses the source\n",
					link->name, peer->id);
	raft_address_encode(addr, &to);
	if (last.is_probed && !last.own_answered)
		raft_probe_send(link, addr, SOURCE_PROBE | 1, true);
	raft_probe_send(link, addr, SOURCE_PROBE, false);
	return peer->source.by_route ? last.route_answered : last.own_answered;
}

/* Run a round, which is due.  The next one comes sooner while a probed member is silent. */
void raft_source_round(struct raft_link *link, u64 now)
{
	struct raft_sources *s = &link->sources;
	bool has_probed = false, is_settled = true;

	choose_own_address(link);
	for (u32 i = 0; i < RAFT_MAX_PEERS; i++) {
		struct raft_net_peer *peer = &link->peers.slot[i];

		if (!peer->member)
			continue;
		/* A route that is missing for a moment must not undo the choice of its source. */
		if (peer->addr_len &&
		    (peer->source.by_route || raft_source_has_choice(link, &peer->addr))) {
			is_settled &= probe_sources(link, peer);
			has_probed = true;
		} else {
			peer->source = (struct raft_peer_source) { };
		}
	}
	s->due = now + raft_link_timeout(link) / (is_settled ? 1 : RAFT_PROBE_ROUNDS);
	s->wake_at = has_probed ? s->due : U64_MAX;
}

/* The addresses may have changed, so discard the answers, and begin a round at once. */
void raft_source_reset(struct raft_link *link)
{
	for (u32 i = 0; i < RAFT_MAX_PEERS; i++) {
		struct raft_peer_source *source = &link->peers.slot[i].source;

		*source = (struct raft_peer_source) { .by_route = source->by_route };
	}
	link->sources.due = 0;
	link->sources.wake_at = 0;
}

/* Node @id has answered the probe @seq. */
void raft_source_take_answer(struct raft_link *link, u32 id, u64 seq)
{
	struct raft_net_peer *peer = raft_net_peer_find(&link->peers, id);

	if (peer && seq == SOURCE_PROBE)
		peer->source.own_answered = true;
	else if (peer && seq == (SOURCE_PROBE | 1))
		peer->source.route_answered = true;
}
