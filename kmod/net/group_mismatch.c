// SPDX-License-Identifier: GPL-2.0
/*
 * group_mismatch.c - detecting a member that uses a different group id.
 *
 * If the configuration files of two nodes disagree on the group id, each node drops the other's
 * datagrams, and the group may never reach a quorum.  So warn about a member that keeps sending an
 * unknown group id and is otherwise silent.  This is only a hint, because the member's machine may
 * really run a second group.
 *
 * Runs in the owner thread.  The check walks all groups of the endpoint, so it is rate-limited.
 */
#include <linux/ktime.h>
#include <linux/string.h>

#include "internal.h"

#define LOOK_NS		(50 * NSEC_PER_MSEC)	/* minimum time between two checks */
#define TIMEOUTS	3	/* election timeouts that a mismatch must last */

/* Does this node expect messages from all members?  A follower hears only from its leader. */
static bool hears_all(const struct raft_link *link)
{
	return !link->st->leader || link->st->role == RAFT_LEADER;
}

static bool is_missed(const struct raft_link *link,
		      const struct raft_net_peer *peer, u64 now, u64 patience)
{
	return hears_all(link) &&
	       (!peer->heard || now - peer->heard > patience);
}

static void note_group(struct raft_link *link, u32 from, u64 group, u64 now)
{
	u64 patience = TIMEOUTS * raft_link_timeout(link);
	struct raft_net_peer *peer = raft_net_peer_find(&link->peers, from);
	const struct raft_net_rx *rx = &link->ep->rx;

	if (!peer || !peer->member || peer->other_group ||
	    peer->addr_len != rx->from_len ||
	    memcmp(&peer->addr, &rx->from, rx->from_len) ||
	    !is_missed(link, peer, now, patience))
		return;
	if (!peer->other_since)
		peer->other_since = now;
	if (now - peer->other_since < patience)
		return;
	peer->other_group = group;
	link->dirty = true;
	raft_wakeup_resched(link->wakeup);
	raft_printk_ratelimited(link->printk, LOGLEVEL_WARNING,
				"%s: node %u at %pISpc has the Id %llu (%#llx), ours is %llu (%#llx): use the same Id in both files\n",
				link->name, from, &rx->from, group, group, link->group_id,
				link->group_id);
}

/* Handle the datagram in @ep->rx, which node @from has sent to the unknown group @group. */
void raft_group_mismatch_came(struct raft_endpoint *ep, u32 from, u64 group)
{
	struct raft_link *link;
	u64 now = ktime_get_ns();
	u32 b;

	if (now < ep->mismatch_at)
		return;
	ep->mismatch_at = now + LOOK_NS;
	raft_stray_received(ep);
	for (b = 0; b < RAFT_THREAD_BUCKETS; b++)
		hlist_for_each_entry(link, &ep->links->head[b], node)
			note_group(link, from, group, now);
}

/* Forget any group id mismatch recorded for @peer. */
void raft_group_mismatch_over(struct raft_net_peer *peer)
{
	peer->other_group = 0;
	peer->other_since = 0;
}

/**
 * raft_group_mismatch_id - get the group id that a member uses instead of ours
 * @link: the group; @link->st is its status
 * @peer: the member
 *
 * Return: the member's group id, or 0 if there is no mismatch.
 */
u64 raft_group_mismatch_id(const struct raft_link *link, struct raft_net_peer *peer)
{
	/* A follower would never notice that the mismatch has ended. */
	if (!hears_all(link))
		raft_group_mismatch_over(peer);
	return peer->other_group;
}
