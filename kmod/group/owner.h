/* SPDX-License-Identifier: GPL-2.0 */
/*
 * owner.h - the thread that owns the cores of an endpoint's groups.
 *
 * One real-time kthread for each endpoint (net/raft_net.h).  It alone calls raft_step(), so
 * the core needs no lock.  It never waits for a disk or for memory.  What others
 * want of it they post (request/raft_request.h) or have it call (raft_thread_call()).
 *
 * How it is woken, and learns which groups have something to do: lib/thread.h.
 */
#ifndef _RAFT_GROUP_OWNER_H
#define _RAFT_GROUP_OWNER_H

#include <linux/bitops.h>
#include <linux/list.h>
#include <linux/sched/signal.h>
#include <linux/socket.h>
#include <linux/types.h>
#include <linux/workqueue.h>

#include "core/raft_core.h"
#include "evict.h"
#include "full.h"
#include "fetch.h"
#include "raft_group.h"
#include "reports.h"
#include "request/raft_request.h"
#include "net/raft_net.h"
#include "lib/printk.h"
#include "lib/thread.h"
#include "snapshot.h"
#include "timer.h"

#define RAFT_OWNER_EXTENTS	64	/* more that are not in use are given back */

/**
 * struct raft_group_priv - the owner's side of a group
 * @g: the group
 * @core: the protocol; only the owner steps it
 * @table: memory of @core for its extents of log
 * @owners: where @owner is counted
 * @owner: its thread, referenced until the group is stopped
 * @wakeup: how the owner is woken for it
 * @link: its side of the network; @link.now: this pass of the owner looks at the group
 * @next_ready: see raft_owner.ready; valid only within a pass
 * @requests: what it is asked for, and who waits
 * @reports: what the write-ahead log said
 * @timer: the deadline of @core
 * @deadline: what @core asked for last, absolute ns
 * @again: @core asked for a step at once
 * @postponed: a pass has looked at it, but not at its deadlines
 * @dirty: something is to be published
 * @changed: role, term, leader or members changed since the last publication
 * @attached: the owner serves this group
 * @room_told: @requests.room when waiters were last woken for it
 * @log_reserve: raft_disk_reserve() of the log
 * @space: RAFT_SPACE_* as of the last publication
 * @full: is the log full?
 * @flows_at: jiffies when the statistics of the transfers were last published
 * @seeded_at: jiffies when @core last got random bits
 * @slow_told_at: ktime ns when the operator was last told of a slow disk, 0: never
 * @lapses_told: the lapses of the gate that the operator has been told of
 * @lapse_quiet_until: ktime ns before which no further lapse is logged
 * @spare: an extent of log for times without memory, or NULL; xchg() only
 * @spare_config: the same for a configuration: RAFT_CONFIG_BYTES
 * @refill: gets new spares, for @link, too
 * @policy: snapshots that the kernel takes by itself
 * @evict: what left the memory
 * @fetch: what the core wants to have back
 * @wal_last: counters of the log when it was closed; [g->pub_lock]
 * @st: what the core said of itself when it was published last
 * @printk: what the operator is to know
 *
 * Constant after creation or the owner thread's alone, but for what is said
 * otherwise.
 */
struct raft_group_priv {
	struct raft_group *g;
	struct raft *core;
	struct raft_extent **table;
	struct raft_owners *owners;
	struct raft_owner *owner;
	struct raft_wakeup wakeup;
	struct raft_link link;
	struct raft_group_priv *next_ready;
	struct raft_requests requests;
	struct raft_reports reports;
	struct raft_timer timer;
	u64 deadline;
	bool again;
	bool postponed;
	bool dirty;
	bool changed;
	bool attached;
	u64 room_told;
	u32 log_reserve;
	u8 space;
	struct raft_full full;
	u64 flows_at;
	u64 seeded_at;
	u64 slow_told_at;
	u64 lapses_told;
	u64 lapse_quiet_until;
	struct raft_extent *spare;
	struct raft_payload *spare_config;
	struct work_struct refill;
	struct raft_snapshot_policy policy;
	struct raft_evict evict;
	struct raft_fetch fetch;
	struct raft_wal_stat wal_last;
	struct raft_status st;
	struct raft_printk printk;
};

/**
 * struct raft_owner - the thread of an endpoint and what only it touches
 * @node: [raft_owners.lock] in the list of its namespace
 * @refs: [raft_owners.lock] groups that use it
 * @port: of the endpoint, in host byte order
 * @thread: how it is woken
 * @ep: the endpoint
 * @links: the groups that it serves, and those that this pass looks at
 * @ready: the groups that this pass looks at, linked by their @next_ready
 * @postponed: buckets of @links with a group that is postponed
 * @extents: memory that no core has in use
 * @reserve: the same for what is handed to logs
 * @taken: bytes of a socket's buffer since they were last found empty, of that with most
 * @late_ms: fault hook: this pass stands still for so long
 * @late_applied_ms: the same after the next step that applies something
 * @began: ktime ns before this pass read the sockets
 * @up: what the last step asked for
 * @msg: the message that is being handled
 * @change: an address that is being logged
 * @entries: proposals that are being handed over
 */
struct raft_owner {
	struct list_head node;
	u32 refs;
	u16 port;
	struct raft_thread thread;
	struct raft_endpoint *ep;
	struct raft_links links;
	struct raft_group_priv *ready;
	DECLARE_BITMAP(postponed, RAFT_THREAD_BUCKETS);
	struct raft_extent_pool extents;
	struct raft_wal_reserve reserve;
	u32 taken;
	u32 late_ms;
	u32 late_applied_ms;
	u64 began;
	struct raft_update up;
	const struct raft_msg *msg;
	struct raft_change change;
	struct raft_entry entries[RAFT_PROPOSE_BATCH];
};

static inline const char *name_of(const struct raft_group_priv *p)
{
	return p->g->params.ioc.name;
}

static inline u32 id_of(const struct raft_group_priv *p)
{
	return p->g->params.ioc.node_id;
}

/* For long work in a caller's context: 0, or the reason to give it up. */
static inline int must_stop(const struct raft_group *g)
{
	if (READ_ONCE(g->stopping))
		return -ECANCELED;
	return fatal_signal_pending(current) ? -EINTR : 0;
}

struct raft_owner *raft_owner_get(struct net *net, struct list_head *owners,
				  u16 port, u32 families);
void raft_owner_put(struct raft_owner *o);
int raft_owner_attach(void *priv);
int raft_owner_elect(struct raft_group_priv *p);
int raft_owner_detach(void *priv);

/* fault.c */
#ifdef RAFT_FAULTS
void raft_fault_late(struct raft_owner *o);
void raft_fault_late_applied(struct raft_owner *o, const struct raft_update *up);
bool raft_fault_paused(const struct raft_owner *o);
void raft_fault_check_core(struct raft_group_priv *p, const struct raft_event *ev);
#else
static inline void raft_fault_late(struct raft_owner *o) { }
static inline void raft_fault_late_applied(struct raft_owner *o, const struct raft_update *up) { }
static inline bool raft_fault_paused(const struct raft_owner *o) { return false; }
static inline void raft_fault_check_core(struct raft_group_priv *p, const struct raft_event *ev) { }
#endif

#endif /* _RAFT_GROUP_OWNER_H */
