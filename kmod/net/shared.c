// SPDX-License-Identifier: GPL-2.0
/*
 * shared.c - the limits that all groups with the same peer host share.
 *
 * A group keeps the queueing delay on a path well below its own election timeout.  But the
 * heartbeats of other groups wait in the same queue, so the shortest of their timeouts must apply.
 * The groups also split one initial congestion window, because they may all start to send at once.
 *
 * Groups on different ports have different owner threads, so the table has a lock.  Each group
 * visits it a few times a second, and copies the limits into its congestion windows.
 */
#include <linux/hashtable.h>
#include <linux/slab.h>
#include <linux/spinlock.h>
#include <net/ipv6.h>

#include "internal.h"

#define PATH_VISIT_NS	(250 * NSEC_PER_MSEC)

/**
 * struct raft_shared - the path from a network namespace to a host; protected by paths_lock
 * @node: entry in the hash table
 * @net: the namespace; not referenced
 * @host: the host's address; the port is ignored
 * @users: number of peers at @host, summed over all groups
 * @timeout: the shortest election timeout of these groups, in ns
 * @expires: ktime ns at which @timeout expires, unless a group with that timeout renews it
 */
struct raft_shared {
	struct hlist_node node;
	const struct net *net;
	struct sockaddr_storage host;
	u32 users;
	u64 timeout;
	u64 expires;
};

static DEFINE_HASHTABLE(paths, 8);
static DEFINE_SPINLOCK(paths_lock);

static u32 path_hash(const struct sockaddr_storage *host)
{
	if (host->ss_family == AF_INET)
		return ntohl(((const struct sockaddr_in *)host)->sin_addr.s_addr);
	return ipv6_addr_hash(&((const struct sockaddr_in6 *)host)->sin6_addr);
}

/* Find or create the path to @host.  Returns NULL if out of memory; the next visit retries. */
static struct raft_shared *join_path(const struct net *net, const struct sockaddr_storage *host)
{
	struct raft_shared *path;

	hash_for_each_possible(paths, path, node, path_hash(host)) {
		if (path->net == net && raft_same_host(&path->host, host)) {
			path->users++;
			return path;
		}
	}
	path = kmalloc(sizeof(*path), GFP_NOWAIT | __GFP_NOWARN);
	if (path) {
		*path = (struct raft_shared) { .net = net, .host = *host, .users = 1 };
		hash_add(paths, &path->node, path_hash(host));
	}
	return path;
}

static void leave_path(struct raft_shared **path)
{
	if (*path && !--(*path)->users) {
		hash_del(&(*path)->node);
		kfree(*path);
	}
	*path = NULL;
}

static void share_limits(struct raft_link *link, u32 id, struct raft_shared *path, u64 now)
{
	struct raft_window *w = raft_window_to(link->core, id);
	u64 timeout = raft_link_timeout(link);

	if (timeout <= path->timeout || now >= path->expires) {
		path->timeout = timeout;
		/* Even a group without a leader has a pass within two election timeouts. */
		path->expires = now + 4 * (PATH_VISIT_NS + timeout);
	}
	if (!w)
		return;
	w->shared_timeout = path->users > 1 ? path->timeout : 0;
	w->other_groups = path->users - 1;
}

/* Periodically update the shared limits, because members, addresses and other groups change. */
void raft_shared_pass(struct raft_link *link, u64 now)
{
	u32 i;

	if (now < link->shared_at)
		return;
	link->shared_at = now + PATH_VISIT_NS;
	spin_lock(&paths_lock);
	for (i = 0; i < RAFT_MAX_PEERS; i++) {
		const struct raft_net_peer *peer = &link->peers.slot[i];
		bool used = peer->member && peer->addr_len;
		struct raft_shared **path = &link->shared[i];

		if (*path && (!used || !raft_same_host(&(*path)->host, &peer->addr)))
			leave_path(path);
		if (used && !*path)
			*path = join_path(link->ep->net, &peer->addr);
		if (*path)
			share_limits(link, peer->id, *path, now);
	}
	spin_unlock(&paths_lock);
}

void raft_shared_leave(struct raft_link *link)
{
	u32 i;

	spin_lock(&paths_lock);
	for (i = 0; i < RAFT_MAX_PEERS; i++)
		leave_path(&link->shared[i]);
	spin_unlock(&paths_lock);
}
