// SPDX-License-Identifier: GPL-2.0
/*
 * link.c - a group, as far as the network has to do with it.
 *
 * Owns the life of a struct raft_link, and what is kept ready for times in which the owner
 * thread gets no memory or no socket.  That thread never waits for either: work of the group
 * fetches them, and calls raft_link_refill().
 */
#include <linux/ktime.h>
#include <linux/limits.h>
#include <linux/minmax.h>
#include <linux/printk.h>

#include "lib/payload.h"
#include "internal.h"

#define SOCKETS_NS	(5 * NSEC_PER_SEC)	/* until one is tried again */

/**
 * raft_link_init - make a link ready
 * @link: zeroed, but for what its group fills in
 * @ep: the endpoint; it lives until the group is detached and its work has ended
 *
 * Context: may sleep.
 * Return: 0 or -ENOMEM.
 */
int raft_link_init(struct raft_link *link, struct raft_endpoint *ep)
{
	link->ep = ep;
	link->peers.self = link->node_id;
	link->peers.pool = &ep->frag_pool;
	link->peers.frag_size = raft_keys_frag_size(link);
	link->notify_due = U64_MAX;
	link->long_due = U64_MAX;
	link->overrides.due = U64_MAX;
	raft_keys_installed(link);
	return raft_fault_init(link);
}

/**
 * raft_link_free - free what a link holds
 * @link: nobody uses it any more; its endpoint may be gone
 *
 * Context: may sleep.
 */
void raft_link_free(struct raft_link *link)
{
	raft_fault_free(link);
	raft_net_peer_free(&link->peers);
	raft_keys_free(link->keys);
	raft_gcm_free(link->gcm);
	raft_payload_put(link->spare);
	raft_payload_put(link->spare_long);
}

/**
 * raft_link_open - open the sockets that members need
 * @link: the group
 *
 * A family that is not here makes its members unreachable, no more.  The owner has it tried
 * again, for ever: so only a change is told.
 *
 * Context: may sleep; not twice at once for a group.
 */
void raft_link_open(struct raft_link *link)
{
	u32 families = READ_ONCE(link->peers.families);
	int err;

	if (raft_endpoint_has(link->ep, families) && !link->sockets_err)
		return;
	err = raft_endpoint_open(link->ep, families);
	if (err && err != link->sockets_err)
		pr_warn("%s: some members cannot be reached: no socket for their kind of address (error %d)\n",
			link->name, err);
	else if (!err && link->sockets_err)
		pr_info("%s: there is a socket for the addresses of all members again\n",
			link->name);
	link->sockets_err = err;
}

/**
 * raft_link_refill - fetch what the owner had no memory or no socket for
 * @link: the group
 *
 * Context: work of the group, may sleep.
 */
void raft_link_refill(struct raft_link *link)
{
	/* The owner only takes, and this work does not run twice at once. */
	if (!READ_ONCE(link->spare))
		xchg(&link->spare, raft_payload_alloc(RAFT_MSG_SHORT, GFP_NOIO));
	if (READ_ONCE(link->long_needed) && !READ_ONCE(link->spare_long))
		xchg(&link->spare_long,
		     raft_payload_alloc(READ_ONCE(link->long_needed), GFP_NOIO));
	raft_link_open(link);
}

/**
 * raft_link_attach - begin to take messages for a group
 * @link: the group
 */
void raft_link_attach(struct raft_link *link)
{
	hlist_add_head(&link->node,
		       &link->ep->links->head[link->wakeup->bucket]);
}

/**
 * raft_link_detach - take no more messages for a group, and send what waits
 * @link: the group; may have been detached before, or never attached
 */
void raft_link_detach(struct raft_link *link)
{
	hlist_del_init(&link->node);
	raft_shared_leave(link);
	/* No later message of the group would take the notices along. */
	raft_commit_notify_flush(link);
	raft_net_flush(link->ep);
}

/* What kept a socket from being opened may be over: memory is short, the port is taken. */
static void look_for_sockets(struct raft_link *link, u64 now)
{
	if (now < link->sockets_at ||
	    raft_endpoint_has(link->ep, link->peers.families))
		return;
	link->sockets_at = now + SOCKETS_NS;
	raft_queue_work(link->refill);
}

/**
 * raft_link_configure - another configuration is in force
 * @link: the group
 * @c: the nodes that it may speak to
 */
void raft_link_configure(struct raft_link *link, const struct raft_membership *c)
{
	const struct raft_net_peer *peer;
	u32 i;

	for (i = 0; i < c->n; i++) {
		peer = raft_net_peer_find(&link->peers, c->m[i].id);
		if (peer && !peer->member)
			raft_keys_forget(link, peer);
	}
	raft_net_peer_configure(&link->peers, c);
	raft_override_route(link);
	link->sockets_at = 0;
	look_for_sockets(link, ktime_get_ns());
}

/**
 * raft_link_rekey - other keys are in force
 * @link: the group
 * @keys: the keys, NULL: none; set to those that were in force, for raft_keys_free()
 *
 * What is known of copies stays.  A message of several fragments that is on its way is lost if
 * fragments have another size now.
 */
void raft_link_rekey(struct raft_link *link, struct raft_keys **keys)
{
	u32 frag_size = raft_keys_frag_size(link);
	struct raft_keys *old = link->keys;

	raft_commit_notify_flush(link);
	raft_net_flush(link->ep);
	link->keys = *keys;
	*keys = old;
	raft_keys_installed(link);
	if (old && old->windows && link->keys)
		swap(old->windows, link->keys->windows);
	link->peers.frag_size = raft_keys_frag_size(link);
	if (frag_size != link->peers.frag_size)
		raft_net_peer_recut(&link->peers);
	link->dirty = true;
}

/**
 * raft_link_pass - do what is due
 * @link: the group
 * @now: ktime ns
 *
 * Sends the notifications and bursts that are due, gives memory back, has missing sockets opened.
 */
void raft_link_pass(struct raft_link *link, u64 now)
{
	raft_commit_notify_pass(link, now);
	raft_send_long_pass(link, now);
	raft_net_peer_rest(&link->peers, now);
	raft_shared_pass(link, now);
	if (link->overrides.due != U64_MAX)
		raft_override_pass(link, now);
	look_for_sockets(link, now);
}

/**
 * raft_link_bad - datagrams that were refused
 * @link: the group
 *
 * Return: those of the group, and those at its port that belong to no group.
 */
u64 raft_link_bad(const struct raft_link *link)
{
	return link->msgs_bad + link->ep->bad;
}
