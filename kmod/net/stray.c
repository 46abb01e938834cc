// SPDX-License-Identifier: GPL-2.0
/*
 * stray.c - noticing a group that keeps sending to this port, but does not run on it.
 *
 * That group counts this machine as a member.  Either its node here is stopped, or the machine was
 * reinstalled and now runs a second group in its place.  An endpoint tracks one such group at a
 * time.  The datagrams cannot be authenticated, so the result is only shown to the operator.
 *
 * Context: the owner thread.
 */
#include <linux/ktime.h>

#include "internal.h"
#include "lib/address.h"

/* A restart of a node, or the start of several groups at boot, takes less than this. */
#define STRAY_AFTER_NS		(10 * NSEC_PER_SEC)
/* Longer than the pause between two campaigns of a group without a leader. */
#define STRAY_EXPIRY_NS		(5 * NSEC_PER_SEC)
/* Each refresh wakes all groups of the endpoint. */
#define STRAY_REFRESH_NS	NSEC_PER_SEC

static void stray_publish(struct raft_endpoint *ep)
{
	struct raft_link *link;
	u32 b;

	for (b = 0; b < RAFT_THREAD_BUCKETS; b++) {
		hlist_for_each_entry(link, &ep->links->head[b], node) {
			link->stray = &ep->stray;
			link->dirty = true;
			raft_wakeup_resched(link->wakeup);
		}
	}
}

/* The datagram in @ep->rx is addressed to a node of a group that does not run here. */
void raft_stray_received(struct raft_endpoint *ep)
{
	const struct raft_frag *f = &ep->rx.frag;
	struct raft_stray *s = &ep->stray;
	u64 now = ktime_get_ns();

	if (now >= s->until)
		*s = (struct raft_stray) { .group = f->group, .since = now };
	if (s->group != f->group || now + STRAY_EXPIRY_NS - s->until < STRAY_REFRESH_NS)
		return;
	s->until = now + STRAY_EXPIRY_NS;
	if (now - s->since < STRAY_AFTER_NS)
		return;
	if (!s->sender.family)
		raft_printk_ratelimited(&ep->printk, LOGLEVEL_WARNING,
					"node %u at %pISpc counts this machine as node %u of group 0x%016llx, which does not run here\n",
					f->from, &ep->rx.from, f->to, f->group);
	s->sender = raft_address_from_sockaddr(&ep->rx.from);
	s->sender.id = f->from;
	stray_publish(ep);
}
