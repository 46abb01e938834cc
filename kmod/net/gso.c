// SPDX-License-Identifier: GPL-2.0
/*
 * gso.c - sending the fragments of a message with UDP segmentation offload (GSO).
 *
 * A batch of fragments is passed to one sendmsg() call, and the network stack splits it as late as
 * possible (UDP_SEGMENT).  All fragments but the last must have the same size.  Where GSO fails (no
 * checksum offload, IPsec, a small path MTU), fragments are sent individually for a while.  If the
 * group has a key, the fragments are first sealed into a buffer.
 *
 * Runs in the owner thread, and never allocates or sleeps.
 */
#include <linux/errno.h>
#include <linux/ktime.h>
#include <linux/string.h>

#include "internal.h"

#define SINGLY_NS	(10 * NSEC_PER_SEC)	/* delay before GSO is tried again */
#define NARROW_NS	(600 * NSEC_PER_SEC)	/* between warnings about the path MTU */

/* Build fragment @i of the message in @b.  @poll asks the peer to report what it has received. */
void raft_gso_cut(struct raft_frag_out *frag, const struct raft_link *link,
		  const struct raft_net_peer *peer,
		  const struct raft_frag_burst *b, u32 i, bool poll)
{
	const struct raft_frag_msg m = {
		.group = link->group_id,
		.from = link->node_id,
		.to = peer->id,
		.from_inc = link->incarnation,
		.id = b->id,
		.frag_size = link->peers.frag_size,
		.total = b->total,
		.head_len = b->head_len,
		.head = b->head,
		.tail = b->tail,
	};

	raft_frag_cut(frag, &m, i, b->round, poll);
}

static u32 frag_len(const struct raft_frag_out *frag)
{
	return sizeof(frag->h) + frag->len[0] + frag->len[1];
}

static void fill_vec(struct kvec *vec, struct raft_frag_out *frag)
{
	vec[0].iov_base = &frag->h;
	vec[0].iov_len = sizeof(frag->h);
	vec[1].iov_base = (void *)frag->data[0];
	vec[1].iov_len = frag->len[0];
	vec[2].iov_base = (void *)frag->data[1];
	vec[2].iov_len = frag->len[1];
}

/* Set up the kvecs of fragment @i, sealing it if necessary.  Returns the datagram's length. */
static u32 fill_frag(struct raft_link *link, const struct raft_net_peer *peer, u32 i, bool bulk)
{
	struct raft_gso *gso = &link->ep->gso;
	struct kvec *vec = &gso->vec[i * RAFT_GSO_VECS];
	u32 len = raft_keys_seal(link, peer, &gso->sealed[i], &gso->frag[i], bulk);

	if (!len) {
		fill_vec(vec, &gso->frag[i]);
		return frag_len(&gso->frag[i]);
	}
	memset(vec, 0, RAFT_GSO_VECS * sizeof(*vec));
	vec[0].iov_base = gso->sealed[i].bytes;
	vec[0].iov_len = len;
	return len;
}

/* Send @n fragments, starting at @first, with one sendmsg() call. */
static int send_frags(struct raft_link *link, struct raft_net_peer *peer,
		      u32 first, u32 n, u32 flags)
{
	struct raft_gso *gso = &link->ep->gso;
	u32 i, len = 0;

	for (i = first; i < first + n; i++)
		len += fill_frag(link, peer, i, !(flags & RAFT_SEND_CONTROL));
	return raft_endpoint_send(link, raft_source(peer->source.by_route),
				  &peer->addr, peer->addr_len, &gso->vec[first * RAFT_GSO_VECS],
				  n * RAFT_GSO_VECS, len, flags);
}

/* Does @err mean that GSO is unavailable on this path? */
static bool is_refused(int err)
{
	return err == -EINVAL || err == -EIO || err == -EMSGSIZE;
}

static void warn_narrow(struct raft_link *link, struct raft_net_peer *peer)
{
	u64 now = ktime_get_ns();

	if (now < peer->narrow_until)
		return;
	peer->narrow_until = now + NARROW_NS;
	raft_printk(link->printk, LOGLEVEL_WARNING,
		    "%s: the path to node %u did not carry datagrams of %u bytes; they are sent all the same, in case it does again\n",
		    link->name, peer->id, RAFT_DATAGRAM_MAX);
}

/*
 * Send @n fragments without GSO.  The kernel caches a reduced IPv4 path MTU for ten minutes, even
 * if the path recovers sooner.  So after -EMSGSIZE, retry while ignoring the cached MTU.
 */
static int send_singly(struct raft_link *link, struct raft_net_peer *peer, u32 n,
		       u32 flags)
{
	bool narrow = false;
	int err = 0;
	u32 i;

	for (i = 0; i < n && !err; i++) {
		err = send_frags(link, peer, i, 1, flags);
		if (err != -EMSGSIZE || narrow)
			continue;
		narrow = true;
		raft_endpoint_forget_path(link->ep, true);
		err = send_frags(link, peer, i, 1, flags);
	}
	if (narrow)
		raft_endpoint_forget_path(link->ep, false);
	if (narrow && !err)
		warn_narrow(link, peer);
	return err;
}

static int send_all(struct raft_link *link, struct raft_net_peer *peer,
		    u32 flags)
{
	struct raft_gso *gso = &link->ep->gso;
	u32 n = gso->n;
	int err;

	gso->n = 0;
	/* The member's configured address is invalid. */
	if (!peer->addr_len)
		return -EDESTADDRREQ;
	if (n > 1 && !(flags & RAFT_SEND_UNMERGED) && ktime_get_ns() >= peer->singly_until) {
		err = send_frags(link, peer, 0, n, flags);
		if (!is_refused(err))
			return err;
		peer->singly_until = ktime_get_ns() + SINGLY_NS;
	}
	return send_singly(link, peer, n, flags);
}

/* Return the number of the last fragment in @b, which must not be empty. */
static u32 last_of(const struct raft_frag_burst *b, u32 frag_size)
{
	u32 word = raft_frag_words(b->total, frag_size) - 1;

	while (word && !b->want[word])
		word--;
	return word * 64 + fls64(b->want[word] | 1) - 1;
}

/*
 * Send the fragments selected by @b->want, after flushing the coalesced packets.  @b->polls is 0
 * for an unfragmented message.  @control gives a small message priority over bulk data.
 */
void raft_gso_send(struct raft_link *link, struct raft_net_peer *peer,
		   const struct raft_frag_burst *b, bool control)
{
	struct raft_gso *gso = &link->ep->gso;
	u32 i, n = 0, copies = b->polls, last = last_of(b, link->peers.frag_size);
	u32 flags = control ? RAFT_SEND_CONTROL : 0;
	int err = 0;

	if (peer->offload.paused_until && ktime_get_ns() < peer->offload.paused_until)
		flags |= RAFT_SEND_UNMERGED;
	raft_net_flush(link->ep);
	for (i = 0; i <= last && !err; i++) {
		if (!b->want[i / 64])
			i |= 63;
		if (!(b->want[i / 64] >> i % 64 & 1))
			continue;
		raft_gso_cut(&gso->frag[gso->n++], link, peer, b, i,
			     i == last && b->polls);
		n++;
		if (i == last || gso->n == RAFT_GSO_MAX)
			err = send_all(link, peer, flags);
	}
	/* A filter on this machine refuses a merged packet with -EPERM. */
	if (n > 1 && !(flags & RAFT_SEND_UNMERGED) && (!err || err == -EPERM) &&
	    raft_offload_wants_probe(link, peer, b, last)) {
		raft_gso_cut(&gso->frag[gso->n++], link, peer, b, last, true);
		send_all(link, peer, flags | RAFT_SEND_UNMERGED);
	}
	/* Repeat the last fragment, because it triggers the peer's report on the whole burst. */
	while (!err && copies > 1) {
		raft_gso_cut(&gso->frag[gso->n++], link, peer, b, last, true);
		err = send_all(link, peer, flags | RAFT_SEND_UNMERGED);
		copies--;
	}
	/* After an error, the remaining fragments are skipped.  The peer can request them. */
	if (err)
		raft_send_refused(link, peer, err);
}
