// SPDX-License-Identifier: GPL-2.0
/*
 * moved.c - a member that speaks from another address than the configuration names.
 *
 * Messages always go to the configured address, so a datagram cannot divert them.  But the
 * configuration of this node may be old, and the leader may have moved since.  Without answers
 * that leader would never send the entry with its new address.  So while this node lacks entries
 * of such a member, a copy of each answer also goes to where that member spoke from.
 *
 * A leader that has moved unknown to the group gets no copies from nodes that have its log.  So it
 * still loses its majority, as it must: proposals would not reach it.
 *
 * Owns raft_net_peer.moved, and sends nothing itself.  Runs in the owner thread.
 */
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/minmax.h>
#include <linux/string.h>

#include "internal.h"

/* Answers wait for the disk, so many messages may come before the first one leaves. */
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
	/* Another port is not worth a word: a translator may have chosen it. */
	if (peer->addr_len && !raft_same_host(&rx->from, &peer->addr) &&
	    !raft_same_host(&rx->from, &peer->moved.addr))
		raft_printk_ratelimited(link->printk, LOGLEVEL_NOTICE,
					"%s: node %u sends from %pISc, but is configured as %pISpc. If it has moved, see 'raftctl renumber'\n",
					link->name, peer->id, &rx->from, &peer->addr);
}

/* The message of @rx has come.  A non-member may be a member by the time it is answered. */
void raft_moved_heard(struct raft_link *link, struct raft_net_peer *peer,
		      const struct raft_net_rx *rx)
{
	struct raft_moved *v = &peer->moved;
	const struct raft_msg *m = &rx->msg;

	/* Entries of an earlier term may have been overruled. */
	if (m->term > v->term) {
		v->term = m->term;
		v->ahead = 0;
	}
	/* Not the entries themselves: under load more are always on their way. */
	if (m->type == RAFT_MSG_APPEND || m->type == RAFT_MSG_SNAPSHOT)
		v->ahead = max(v->ahead, m->commit);
	if (raft_same_place(&rx->from, &peer->addr)) {
		v->owed = 0;
		return;
	}
	raft_moved_tell(link, peer, rx);
	/* One copy for each message from there, or a forged one could flood somebody else. */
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
		/* A refusal, too: it may tell of a later term. */
		return v->has_more;
	default:
		return m->type == RAFT_MSG_SNAPSHOT_RESP;
	}
}

/* @m goes to a member.  True if a copy is to go to @v->addr; it is counted then. */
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
 * The datagram of @rx is answered by a request for fragments, of @len bytes.  True if a copy is to
 * go where that came from.  It is no sign of life to the core, so only its length matters.
 */
bool raft_moved_asks_there(const struct raft_net_peer *peer, const struct raft_net_rx *rx,
			   u32 len)
{
	return !raft_same_place(&rx->from, &peer->addr) && len <= rx->frag.size;
}
