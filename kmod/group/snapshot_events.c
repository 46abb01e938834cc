// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_events.c - connects the core to the snapshot files.
 *
 * Passes the core's snapshot requests to the worker (snapshot/queue.c), and turns the worker's
 * results into events for the core.
 *
 * Context: the owner thread.  Nothing here waits.
 */
#include <linux/mm.h>
#include <linux/string.h>

#include "net/raft_net.h"
#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"

/* The leader's snapshot has replaced this node's applied state. */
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
 * raft_snapshot_update() - execute the snapshot actions of an update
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
 * Only one chunk is sent per pass, to bound the delay for incoming messages and deadlines (pitfall
 * 52).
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

/* If the snapshot worker has a result for the core, fill in @ev and return true. */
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

/* Clean up after the core has processed an event from raft_snapshot_next(). */
void raft_snapshot_stepped(struct raft_group_priv *p, const struct raft_event *ev)
{
	if (ev->type != RAFT_EV_INSTALLED)
		return;
	kvfree(ev->installed.meta);
	raft_snapshot_policy_retry(p);
}
