// SPDX-License-Identifier: GPL-2.0
/*
 * lineage.c - tells raftctl restore that this machine has restored the same group already.
 *
 * The asker knows neither the id nor the key of that group, so the answer is not authenticated.  It
 * is only the group's id.  That is shorter than the query, and is no datagram of ours, so two nodes
 * can never keep answering each other.
 *
 * Context: the owner thread.  A query walks all groups of the endpoint, so it is rate-limited.
 */
#include <linux/ktime.h>
#include <linux/uio.h>

#include "internal.h"

#define LINEAGE_GAP_NS	(10 * NSEC_PER_MSEC)

/* Handle the datagram in @ep->rx, a Join for an unknown group.  Returns false if it is no query. */
bool raft_lineage_answer(struct raft_endpoint *ep)
{
	u64 lineage = ep->rx.frag.group, now = ktime_get_ns();
	struct raft_link *link;
	struct kvec vec;
	__le64 id;
	u32 b;

	if (!lineage || lineage & ~RAFT_LINEAGE_MASK)
		return false;
	if (now < ep->lineage_at)
		return true;
	ep->lineage_at = now + LINEAGE_GAP_NS;
	for (b = 0; b < RAFT_THREAD_BUCKETS; b++) {
		hlist_for_each_entry(link, &ep->links->head[b], node) {
			if ((link->group_id & RAFT_LINEAGE_MASK) != lineage)
				continue;
			id = cpu_to_le64(link->group_id);
			vec = (struct kvec) { &id, sizeof(id) };
			raft_endpoint_send(link, ep->rx.to, &ep->rx.from, ep->rx.from_len, &vec, 1,
					   sizeof(id), 0);
			return true;
		}
	}
	return true;
}
