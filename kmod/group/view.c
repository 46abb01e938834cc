// SPDX-License-Identifier: GPL-2.0
/*
 * view.c - reads the entries and the published state of a group, in any thread.
 *
 * Any thread with a reference on the group calls these, at any time in the group's life.
 * None waits for the owner thread.
 */
#include <linux/rcupdate.h>
#include <linux/spinlock.h>

#include "lib/payload.h"
#include "owner.h"
#include "raft_group.h"
#include "snapshot/raft_snapshot.h"
#include "wal/raft_wal.h"

/**
 * raft_group_ended - check whether a group has stopped or failed
 * @g: the group
 *
 * Needs no lock, because all of @g->watchers are woken after a change.
 *
 * Context: any.
 * Return: 0, -ECANCELED if it was stopped, -EIO if it failed.
 */
int raft_group_ended(const struct raft_group *g)
{
	/* Pairs with raft_owner_detach(), so that the caller sees all applied entries. */
	if (smp_load_acquire(&g->stopping))
		return -ECANCELED;
	/* Pairs with smp_wmb() in raft_publish_now(), also to see all applied entries. */
	if (smp_load_acquire(&g->pub.st.failed))
		return -EIO;
	return 0;
}

/*
 * Return the applied entry at @index, or NULL if it was evicted or compacted.  The entry and its
 * payload are valid until rcu_read_unlock().
 */
const struct raft_entry *raft_group_entry_rcu(struct raft_group *g, u64 index)
{
	/*
	 * raft_snapshots_floor() and evict.c raise these a grace period before entries are freed.
	 */
	if (index < READ_ONCE(g->floor) || index < READ_ONCE(g->window))
		return NULL;
	return raft_entry_at(g->priv->core, index);
}

/**
 * raft_group_entry - read an applied entry from memory
 * @g: the group
 * @index: index of the entry
 * @e: receives the entry, with a payload reference that the caller must put
 *
 * No lock is needed, because applied entries never change.  Compaction, snapshot installation and
 * eviction first raise @g->floor or @g->window, and free the entries after an RCU grace period.
 *
 * Context: any; the caller holds a reference on @g.
 * Return: 0; -ENOENT if @index is not applied or not in the log; -ENODATA if the entry was evicted,
 *	in which case raft_lookup() can read it.
 */
int raft_group_entry(struct raft_group *g, u64 index, struct raft_entry *e)
{
	const struct raft_entry *found;
	int err = -ENOENT;

	/* The acquire in raft_group_applied() pairs with the release in publish.c. */
	if (!index || index > raft_group_applied(g))
		return -ENOENT;
	rcu_read_lock();
	found = raft_group_entry_rcu(g, index);
	if (found) {
		*e = *found;
		raft_payload_get(e->payload);
		err = 0;
	} else if (index >= READ_ONCE(g->floor)) {
		err = -ENODATA;
	}
	rcu_read_unlock();
	return err;
}

/**
 * raft_group_stored_entry - read an applied entry from memory, for a repair of the log
 * @g: the group
 * @index: index of the entry
 * @e: receives the entry, with a payload reference that the caller must put
 *
 * Unlike raft_group_entry(), this also finds the entries that a start has loaded below @g->floor.
 *
 * Context: any; the log of @g is open.
 * Return: 0; -EAGAIN if @index is not applied; -ENOENT if the entry was evicted or compacted.
 */
int raft_group_stored_entry(struct raft_group *g, u64 index, struct raft_entry *e)
{
	const struct raft_entry *found = NULL;

	if (index > raft_group_applied(g))
		return -EAGAIN;
	rcu_read_lock();
	if (index >= READ_ONCE(g->window) &&
	    (!g->snapshots || index >= READ_ONCE(g->snapshots->kept_from)))
		found = raft_entry_at(g->priv->core, index);
	if (found) {
		*e = *found;
		raft_payload_get(e->payload);
	}
	rcu_read_unlock();
	return found ? 0 : -ENOENT;
}

/**
 * raft_group_can_propose - check whether a proposal would be accepted now
 * @g: the group
 * @ticket: as for raft_ticket_poll()
 *
 * Return: true if it would.  This is only a hint, because the owner is not consulted.
 */
bool raft_group_can_propose(const struct raft_group *g, struct raft_ticket *ticket)
{
	return !READ_ONCE(g->stopping) && !READ_ONCE(g->pub.st.failed) &&
	       READ_ONCE(g->pub.st.member) && raft_ticket_poll(g->requests, ticket) &&
	       !raft_quota_is_full(&g->requests->quota);
}

/**
 * raft_group_published - copy the last published state
 * @g: the group
 * @pub: receives the state
 *
 * Context: any but interrupts.
 */
void raft_group_published(struct raft_group *g, struct raft_published *pub)
{
	spin_lock(&g->pub_lock);
	*pub = g->pub;
	spin_unlock(&g->pub_lock);
}

/**
 * raft_group_settings - copy the settings in force
 * @g: the group
 * @now: receives the settings in the format of RAFT_IOC_START, with all defaults filled in
 *
 * Context: any but interrupts.
 */
void raft_group_settings(struct raft_group *g, struct raft_ioc_start *now)
{
	spin_lock(&g->pub_lock);
	*now = g->settings;
	spin_unlock(&g->pub_lock);
	now->heartbeat_ms = raft_settings_heartbeat(now);
}

/**
 * raft_group_hold_wal - keep the log open for a read
 * @g: the group
 *
 * Context: any but interrupts.
 * Return: the log, to be released with raft_wal_release(), or NULL if the group has stopped.
 */
struct raft_wal *raft_group_hold_wal(struct raft_group *g)
{
	struct raft_wal *wal;

	spin_lock(&g->pub_lock);
	wal = g->wal;
	if (wal)
		raft_wal_hold(wal);
	spin_unlock(&g->pub_lock);
	return wal;
}

/**
 * raft_group_wal_stat - get the log's counters, even after the group has stopped
 * @g: the group
 * @st: receives the counters
 *
 * Context: any but interrupts.
 */
void raft_group_wal_stat(struct raft_group *g, struct raft_wal_stat *st)
{
	spin_lock(&g->pub_lock);
	if (g->wal)
		raft_wal_stat(g->wal, st);
	else
		*st = g->priv->wal_last;
	spin_unlock(&g->pub_lock);
}

/* Return RAFT_STATUS_LOG_DELETED, _DAMAGED and _REPAIRED, as they apply to the log's file. */
u32 raft_group_log_state(struct raft_group *g)
{
	struct raft_wal_damage found = {};
	u32 state = 0;

	spin_lock(&g->pub_lock);
	if (g->wal && raft_wal_is_deleted(g->wal))
		state = RAFT_STATUS_LOG_DELETED;
	if (g->wal)
		raft_wal_damage(g->wal, &found);
	spin_unlock(&g->pub_lock);
	/* Released programs know only the first flag, whose remedy is also a backup. */
	if (found.damaged)
		state = RAFT_STATUS_LOG_DELETED | RAFT_STATUS_LOG_DAMAGED;
	return found.repaired ? state | RAFT_STATUS_LOG_REPAIRED : state;
}

/* Return this node's current address. */
struct raft_ioc_member raft_group_listen(struct raft_group *g)
{
	struct raft_ioc_member listen;

	spin_lock(&g->pub_lock);
	listen = g->listen;
	spin_unlock(&g->pub_lock);
	return listen;
}
