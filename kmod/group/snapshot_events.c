// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_events.c - between the core and the files of snapshots.
 *
 * Hands to the worker (snapshot/queue.c) what an update of the core asks for, and has events
 * for the core of the worker's news.
 *
 * Context: the owner thread.  Nothing here waits.
 */
#include <linux/mm.h>
#include <linux/string.h>

#include "net/raft_net.h"
#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"

/* The snapshot of the leader replaces all that was applied here. */
static void take_replaced(struct raft_group_priv *p, const struct raft_update *up)
{
	raft_printk(&p->printk, LOGLEVEL_INFO,
		    "%s: node %u got a snapshot up to entry %llu from its leader\n",
		    p->g->params.ioc.name, p->g->params.ioc.node_id,
		    up->snapshot.index);
	raft_propose_installed(&p->requests);
	p->changed = true;
}

/**
 * raft_snapshot_update() - do what an update asks for
 * @p: the group
 * @up: the update, with RAFT_UP_SNAPSHOT, RAFT_UP_CHUNK or RAFT_UP_INSTALL
 */
void raft_snapshot_update(struct raft_group_priv *p,
			  const struct raft_update *up)
{
	struct raft_snapshots *s = p->g->snapshots;

	if (up->flags & RAFT_UP_SNAPSHOT)
		take_replaced(p, up);
	if (up->flags & RAFT_UP_CHUNK)
		raft_snapshot_store(s, &up->snapshot, up->chunk.offset,
				    p->owner->msg->entries[0].payload);
	if (up->flags & RAFT_UP_INSTALL)
		raft_snapshot_install(s, &up->snapshot);
}

/**
 * raft_snapshot_send_chunk() - send a chunk that the worker has read
 * @p: the group
 *
 * One chunk in a pass: messages that come, and deadlines, must not wait for more than its
 * datagrams (pitfall 52).
 */
void raft_snapshot_send_chunk(struct raft_group_priv *p)
{
	struct raft_snapshot_chunk *chunk;
	bool more;

	chunk = raft_snapshot_ready(p->g->snapshots, &more);
	if (!chunk)
		return;
	raft_net_send_chunk(&p->link, &chunk->m, chunk->payload);
	raft_snapshot_chunk_free(chunk);
	if (more)
		raft_wakeup_resched(&p->wakeup);
}

/**
 * raft_snapshot_next() - the next event that the worker has for the core
 * @p: the group
 * @ev: filled in
 *
 * Return: false if there is none.
 */
bool raft_snapshot_next(struct raft_group_priv *p, struct raft_event *ev)
{
	struct raft_snapshot_done done;
	struct raft_snapshot bad;

	if (!raft_snapshot_news(p->g->snapshots, &done, &bad))
		return false;
	memset(ev, 0, sizeof(*ev));
	if (bad.index) {
		ev->type = RAFT_EV_SNAPSHOT_DAMAGED;
		ev->snapshot = bad;
	} else if (done.stored) {
		ev->type = RAFT_EV_STORED;
		ev->stored.of = done.of;
		ev->stored.bytes = done.bytes;
	} else {
		ev->type = RAFT_EV_INSTALLED;
		ev->installed.of = done.of;
		ev->installed.meta = done.meta;
		ev->installed.len = done.len;
	}
	return true;
}

/**
 * raft_snapshot_stepped() - the core was stepped with an event of raft_snapshot_next()
 * @p: the group
 * @ev: the event
 */
void raft_snapshot_stepped(struct raft_group_priv *p, const struct raft_event *ev)
{
	if (ev->type != RAFT_EV_INSTALLED)
		return;
	kvfree(ev->installed.meta);
	raft_snapshot_policy_retry(p);
}
