// SPDX-License-Identifier: GPL-2.0
/*
 * moved.c - handling a member that sends from an address other than its configured one.
 *
 * Messages always go to the configured address, so a forged datagram cannot divert them.  But the
 * local configuration may be outdated, and the leader may have moved since.  Without replies, that
 * leader would never send the entry with its new address.  So while this node lacks entries that
 * such a member has, each reply is also copied to the member's source address.
 *
 * If a leader moves without a configuration change, up-to-date nodes send it no copies.  It
 * therefore loses its quorum, as it must, because forwarded proposals would not reach it.
 *
 * This file maintains raft_net_peer.moved, and sends nothing itself.  Runs in the owner thread.
 */
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/minmax.h>
#include <linux/string.h>

#include "internal.h"

/* Replies wait for the disk, so many messages may arrive before the first reply is sent. */
#define OWED_MAX	256

bool raft_same_host(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
	const struct sockaddr_in6 *a6 = (const void *)a, *b6 = (const void *)b;
	const struct sockaddr_in *a4 = (const void *)a, *b4 = (const void *)b;

	if (a->ss_family != b->ss_family)
		return false;
	if (a->ss_family == AF_INET)
		return a4->sin_addr.s_addr == b4->sin_addr.s_addr;
	return !memcmp(&a6->sin6_addr, &b6->sin6_addr, sizeof(a6->sin6_addr));
}

bool raft_same_place(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
	const struct sockaddr_in *a4 = (const void *)a, *b4 = (const void *)b;

	static_assert(offsetof(struct sockaddr_in, sin_port) ==
		      offsetof(struct sockaddr_in6, sin6_port));
	return raft_same_host(a, b) && a4->sin_port == b4->sin_port;
}

/* Does the datagram of @rx come from the address of @peer, or from where it was last heard? */
bool raft_moved_is_known(const struct raft_net_peer *peer, const struct raft_net_rx *rx)
{
	return raft_same_place(&rx->from, &peer->addr) ||
	       raft_same_place(&rx->from, &peer->moved.addr);
}

/* Log the source of the datagram of @rx, if it is an unexpected host. */
void raft_moved_tell(struct raft_link *link, const struct raft_net_peer *peer,
		     const struct raft_net_rx *rx)
{
	/* Ignore a different port, which NAT may have chosen. */
	if (peer->addr_len && !raft_same_host(&rx->from, &peer->addr) &&
	    !raft_same_host(&rx->from, &peer->moved.addr))
		raft_printk_ratelimited(link->printk, LOGLEVEL_NOTICE,
					"%s: node %u sends from %pISc, but is configured as %pISpc. If it has moved, see 'raftctl renumber'\n",
					link->name, peer->id, &rx->from, &peer->addr);
}

/*
 * Track the source of the message in @rx.  Non-members are tracked too, because the sender may be a
 * member by the time of the reply.
 */
void raft_moved_heard(struct raft_link *link, struct raft_net_peer *peer,
		      const struct raft_net_rx *rx)
{
	struct raft_moved *v = &peer->moved;
	const struct raft_msg *m = &rx->msg;

	/* Entries of an earlier term may have been overwritten. */
	if (m->term > v->term) {
		v->term = m->term;
		v->ahead = 0;
	}
	/* Use the commit index, not the last index: under load, entries are always in flight. */
	if (m->type == RAFT_MSG_APPEND || m->type == RAFT_MSG_SNAPSHOT)
		v->ahead = max(v->ahead, m->commit);
	if (raft_same_place(&rx->from, &peer->addr)) {
		v->owed = 0;
		return;
	}
	raft_moved_tell(link, peer, rx);
	/* Allow one copy per message received, so that a forged source cannot cause a flood. */
	v->owed = raft_same_place(&rx->from, &v->addr) ? min_t(u32, v->owed + 1, OWED_MAX) : 1;
	v->addr = rx->from;
	v->addr_len = rx->from_len;
	if (m->type == RAFT_MSG_PREVOTE || m->type == RAFT_MSG_VOTE)
		v->has_more = raft_term_at(link->core, m->last_index) != m->last_term;
}

/* Does @m answer a node that has, or may have, entries that this one lacks? */
static bool is_from_laggard(const struct raft_moved *v, const struct raft_msg *m)
{
	switch (m->type) {
	case RAFT_MSG_APPEND_RESP:
	case RAFT_MSG_HEARTBEAT_RESP:
		return m->flags & RAFT_MSG_REJECT || !m->index || m->index < v->ahead;
	case RAFT_MSG_PREVOTE_RESP:
	case RAFT_MSG_VOTE_RESP:
		/* Copy rejections too, because they may carry a higher term. */
		return v->has_more;
	default:
		return m->type == RAFT_MSG_SNAPSHOT_RESP;
	}
}

/* Should the outgoing message @m be copied to @v->addr?  If so, deduct the copy from @v->owed. */
bool raft_moved_take_copy(struct raft_moved *v, const struct raft_msg *m)
{
	if (!v->owed || !is_from_laggard(v, m))
		return false;
	v->owed--;
	if (m->type == RAFT_MSG_APPEND_RESP && m->flags & RAFT_MSG_REJECT)
		v->ahead = max(v->ahead, m->reject_index);
	return true;
}

/*
 * Should a retransmission request of @len bytes be copied to the source of the datagram in @rx?
 * The peer's core does not count it as a sign of life, so the only concern is traffic
 * amplification.
 */
bool raft_moved_asks_there(const struct raft_net_peer *peer, const struct raft_net_rx *rx,
			   u32 len)
{
	return !raft_same_place(&rx->from, &peer->addr) && len <= rx->frag.size;
}
