// SPDX-License-Identifier: GPL-2.0
/*
 * coalesce.c - datagrams of many groups to one node leave in one UDP packet.
 *
 * Owns a packet for each of a few addresses.  The owner thread fills them while it goes from
 * group to group.  It sends them at the end of each phase of its pass, before anything large
 * leaves, and before a step hands something to the log.  So no datagram waits for more than the
 * steps of the same phase.  Never allocates or waits.
 *
 * A packet has no datagram of a group that is not served any more: raft_link_detach() sends
 * first.
 */
#include <linux/errno.h>
#include <linux/string.h>
#include <linux/uio.h>

#include "internal.h"

static int send_bytes(struct raft_endpoint *ep, struct raft_pack *pack, u8 *at,
		      u32 len)
{
	struct kvec vec = { .iov_base = at, .iov_len = len };

	return raft_endpoint_send(ep, &pack->to, pack->to_len, &vec, 1, len,
				  true);
}

/*
 * Over a path that carries less than it must they go one by one, so that groups keep
 * their leaders there.
 */
static void send_singly(struct raft_endpoint *ep, struct raft_pack *pack)
{
	struct raft_frag_packet *packet = &pack->packet;
	struct raft_frag f;
	u32 i, at = 0;
	int err;

	raft_send_warn_path(pack->of[0].link, pack->of[0].remote);
	for (i = 0; i < packet->n; i++) {
		raft_frag_parse(packet->buf + at, packet->len - at, &f);
		err = send_bytes(ep, pack, packet->buf + at, f.size);
		if (err)
			raft_send_refused(pack->of[i].link, pack->of[i].remote, err);
		at += f.size;
	}
}

static void send_pack(struct raft_endpoint *ep, struct raft_pack *pack)
{
	struct raft_frag_packet *packet = &pack->packet;
	u32 i;
	int err;

	if (!packet->n)
		return;
	err = send_bytes(ep, pack, packet->buf, packet->len);
	if (err == -EMSGSIZE && packet->n > 1)
		send_singly(ep, pack);
	else if (err)
		for (i = 0; i < packet->n; i++)
			raft_send_refused(pack->of[i].link, pack->of[i].remote, err);
	packet->n = 0;
	packet->len = 0;
}

/**
 * raft_net_flush - send the datagrams that wait for others
 * @ep: the endpoint
 */
void raft_net_flush(struct raft_endpoint *ep)
{
	struct raft_packs *packs = &ep->packs;
	u32 i;

	for (i = 0; i < packs->n; i++)
		send_pack(ep, &packs->open[i]);
	packs->n = 0;
}

/* The packet to an address; with too many of them, all leave. */
static struct raft_pack *pack_for(struct raft_endpoint *ep,
				  const struct raft_remote *remote, bool sealed)
{
	struct raft_packs *packs = &ep->packs;
	struct raft_pack *pack;
	u32 i;

	for (i = 0; i < packs->n; i++) {
		pack = &packs->open[i];
		if (pack->sealed == sealed && pack->to_len == remote->addr_len &&
		    !memcmp(&pack->to, &remote->addr, pack->to_len))
			return pack;
	}
	if (packs->n == RAFT_PACKS)
		raft_net_flush(ep);
	pack = &packs->open[packs->n++];
	memcpy(&pack->to, &remote->addr, sizeof(pack->to));
	pack->to_len = remote->addr_len;
	pack->sealed = sealed;
	return pack;
}

/* Lays a datagram into a packet; false if that has no room. */
static bool pack_part(struct raft_link *link, struct raft_pack *pack,
		      const struct raft_frag_part *part)
{
	u32 len = sizeof(part->h) + RAFT_SEAL_BYTES + part->len[0] + part->len[1];
	struct raft_frag_packet *packet = &pack->packet;

	if (!pack->sealed)
		return raft_frag_pack(packet, part);
	if (len > sizeof(packet->buf) - packet->len)
		return false;
	packet->len += raft_keys_seal(link, packet->buf + packet->len, part, false);
	packet->n++;
	return true;
}

/* Copies a small datagram, to be sent at the end of this phase; @remote has an address. */
void raft_pack_add(struct raft_link *link, struct raft_remote *remote,
		   const struct raft_frag_part *part)
{
	bool sealed = link->remotes.part == RAFT_FRAG_SEALED;
	struct raft_pack *pack = pack_for(link->ep, remote, sealed);
	struct raft_pack_of *of;

	if (!pack_part(link, pack, part)) {
		send_pack(link->ep, pack);
		pack_part(link, pack, part);
	}
	of = &pack->of[pack->packet.n - 1];
	of->link = link;
	of->remote = remote;
}
