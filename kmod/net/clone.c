// SPDX-License-Identifier: GPL-2.0
/*
 * clone.c - ignoring a copy of a member that was started at another address.
 *
 * Nodes listen only to a member's latest incarnation, so a single datagram from a copy would shut
 * the original out.  But messages go to the configured address, and a copy never receives any.  A
 * new incarnation at an unexpected address must therefore show that it has heard from this node.
 *
 * That rule is suspended while this node hears neither a leader nor the original.  The sender may
 * then be a member behind NAT, or one that has moved (moved.c), and be needed for an election.
 *
 * Runs in the owner thread, before the datagram affects the replay window or the reassembly.
 */
#include <linux/ktime.h>
#include <linux/string.h>

#include "internal.h"

/* Only a node that receives messages knows our incarnation, or was asked to take over as leader. */
static bool has_heard_the_group(const struct raft_link *link, const struct raft_frag *f)
{
	struct raft_wire_header h;

	if (f->ask || f->offset || f->len < sizeof(h))
		return false;
	memcpy(&h, f->data, sizeof(h));
	return le64_to_cpu(h.to_inc) == link->incarnation ||
	       (h.type == RAFT_MSG_VOTE && h.flags & RAFT_MSG_TRANSFER) ||
	       (h.type == RAFT_MSG_PREVOTE && h.serial);
}

static bool heard_within(const struct raft_net_peer *peer, u64 now, u64 ns)
{
	return peer && peer->heard && now - peer->heard < ns;
}

static bool may_be_needed(struct raft_link *link, const struct raft_net_peer *peer, u64 now)
{
	const struct raft_net_peer *leader = raft_net_peer_find(&link->peers, link->st->leader);
	u64 timeout = raft_link_timeout(link);

	/* Without a leader, a voter campaigns at least once in two election timeouts. */
	return link->st->role != RAFT_LEADER && !heard_within(leader, now, timeout) &&
	       !heard_within(peer, now, 2 * timeout);
}

/*
 * Raise an alarm if the original keeps sending too.  A member that has merely moved falls silent at
 * its old address.
 */
static void note_sender(struct raft_link *link, struct raft_net_peer *peer,
			const struct raft_net_rx *rx, u64 now)
{
	u64 timeout = raft_link_timeout(link);
	struct raft_clone *c = &peer->clone;

	if (c->incarnation != rx->frag.from_inc) {
		*c = (struct raft_clone) { .incarnation = rx->frag.from_inc, .since = now };
		raft_moved_tell(link, peer, rx);
	}
	if (peer->heard < c->since + timeout / 4 || !heard_within(peer, now, 2 * timeout))
		return;
	if (!raft_clone_runs(peer))
		raft_printk_ratelimited(link->printk, LOGLEVEL_ERR,
					"%s: ALARM: a copy of node %u runs at %pISpc. Stop it\n",
					link->name, peer->id, &rx->from);
	c->alarm_until = now + RAFT_ALARM_TIMEOUTS * timeout;
}

/* The datagram in @rx has a later incarnation than @peer.  Return true if it must be dropped. */
bool raft_clone_suspected(struct raft_link *link, struct raft_net_peer *peer,
			  const struct raft_net_rx *rx)
{
	u64 now = ktime_get_ns();

	if (raft_moved_is_known(peer, rx) || has_heard_the_group(link, &rx->frag) ||
	    may_be_needed(link, peer, now))
		return false;
	note_sender(link, peer, rx, now);
	if (!heard_within(peer, now, raft_link_timeout(link) / 2))
		raft_diagnosis_unreached(link, peer);
	return true;
}

/* Was a copy of @peer recently heard at the same time as the original? */
bool raft_clone_runs(const struct raft_net_peer *peer)
{
	return peer->clone.alarm_until && ktime_get_ns() < peer->clone.alarm_until;
}
