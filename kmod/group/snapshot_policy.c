// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_policy.c - asks the state machine for a snapshot, or takes one without it.
 *
 * The state machine is asked for a snapshot when
 *
 *   - the log's usage reaches the percentage in "snapshot_at"
 *   - an entry finds no room before that, unless "snapshot_at" is 100
 *   - the last snapshot is damaged, here or at a member that needs it
 *   - the log has damage that cannot be repaired from memory
 *   - the log of a new member is full, and that member can take no snapshot yet
 *
 * A witness has no state machine, and with "retain_entries" or "retain_bytes" the state machine is
 * not asked.  In these cases the kernel takes the snapshot itself, bare or with an empty state
 * (retention.c). state_machine.c disables retention if a state machine depends on the log.  The log
 * of "raftctl lead" needs no such setting: see service_log.c.
 *
 * Context: the owner thread, unless said otherwise.
 */
#include <linux/jiffies.h>
#include <linux/math64.h>

#include "lib/settings.h"
#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"
#include "space.h"
#include "wal/raft_wal.h"

#define RETRY		(10 * HZ)	/* delay after a failed snapshot */
#define BUSY_RETRY	(HZ / 50)	/* delay if the snapshot files were busy */

/* Is the log so full that "snapshot_at" asks for a snapshot? */
static bool is_filled(const struct raft_ioc_start *now, const struct raft_wal_stat *wal)
{
	u64 headroom = div_u64(wal->size, 100) * (101 - now->snapshot_at);

	/* A high threshold lies in or near the reserve, but commands must still fit meanwhile. */
	return now->snapshot_at < 100 &&
	       (wal->room < headroom || wal->command_room < min(headroom, wal->size / 8));
}

/* Would a new snapshot advance by more than a quarter of the log's applied entries? */
static bool is_worth(const struct raft_status *st)
{
	return st->applied - st->snapshot > (st->applied - st->first) / 4;
}

/*
 * An entry was refused while the applied index was @applied.  Could asking the state machine for a
 * snapshot free space?  It can even if that snapshot exists, because the log is still uncompacted
 * if the node crashed first or received the snapshot from a leader.
 */
static bool would_make_room(const struct raft_snapshots *s, const struct raft_status *st,
			    u64 applied)
{
	if (st->snapshot != applied)
		return st->snapshot < applied;
	return st->first <= applied && READ_ONCE(s->cut_at) != applied;
}

/* Has this node lost its snapshot?  It must then receive one before it can take its own. */
static bool is_lost(const struct raft_status *st)
{
	return st->wants > st->snapshot;
}

/*
 * A node that has applied entries without their commands counts as a witness, even before its
 * configuration says so.  While a node is refilling lost entries (@st->reach), its role is ignored,
 * because the role may belong to an earlier node with the same id.
 */
static bool counts_as_witness(const struct raft_status *st)
{
	u64 bare = READ_ONCE(st->bare);

	return (READ_ONCE(st->flags) & RAFT_MEMBER_WITNESS && READ_ONCE(st->member) &&
		!READ_ONCE(st->reach)) ||
	       (bare && bare <= READ_ONCE(st->applied));
}

/*
 * Return the lowest index that a compaction must reach.  After a restart, entries before the
 * snapshot are readable only if the log was never compacted (boot.c).  The first compaction must
 * therefore reach @snapshot.
 */
static u64 least_cut(const struct raft_group *g, u64 snapshot)
{
	return READ_ONCE(g->floor) == 1 ? snapshot : 0;
}

/* Compaction frees space if applied entries remain and the previous compaction is durable. */
static bool cut_helps(const struct raft_status *st, const struct raft_wal_stat *wal)
{
	return st->first <= st->applied && wal->base + 1 >= st->first;
}

/* Choose how far retention compacts the log.  Returns true if the worker should run. */
static bool plan_retention(struct raft_group_priv *p, const struct raft_wal_stat *wal, bool wanted,
			   bool pinned)
{
	bool forced = (p->policy.need || raft_retention_is_crowded(p, wal)) &&
		      cut_helps(&p->st, wal);
	u64 cut = 0;

	if (forced)
		cut = raft_retention_space_cut(p, wal, p->policy.need);
	else if (wanted || (!pinned && raft_retention_is_due(p, wal)))
		cut = raft_retention_limit_cut(p, wal);
	if (cut < p->st.first || (!forced && cut < least_cut(p->g, p->st.snapshot)))
		cut = 0;
	WRITE_ONCE(p->policy.forced, forced);
	WRITE_ONCE(p->policy.cut, cut);
	return wanted || cut;
}

/* Does a log without retention need a snapshot to free space? */
static bool needs_space(const struct raft_group_priv *p, const struct raft_wal_stat *wal,
			bool pinned)
{
	const struct raft_ioc_start *now = &p->g->settings;

	if (!pinned && is_filled(now, wal) && is_worth(&p->st))
		return true;
	/* A large command can be refused below "snapshot_at", which the log then never reaches. */
	return now->snapshot_at < 100 && p->full.refused &&
	       would_make_room(p->g->snapshots, &p->st, p->full.applied);
}

/* The log has damage that only a compaction ends, so ask for a snapshot of the present state. */
void raft_snapshot_policy_damaged(struct raft_group_priv *p)
{
	if (!p->g->snapshots)
		return;
	p->policy.damaged_at = p->st.applied;
	/* If that snapshot exists, ask again, because its compaction has kept the damaged entry. */
	WRITE_ONCE(p->g->snapshots->cut_at, 0);
}

/* A log without a state machine keeps its entries, because they are all that the group has. */
static bool damage_needs_snapshot(struct raft_group_priv *p)
{
	if (!raft_wal_is_damaged(p->g->wal) ||
	    !would_make_room(p->g->snapshots, &p->st, p->policy.damaged_at))
		p->policy.damaged_at = 0;
	return p->policy.damaged_at &&
	       (READ_ONCE(p->g->machine.known) || counts_as_witness(&p->st));
}

/* Does the kernel compact this log without a state machine, for a witness or for retention? */
bool raft_snapshot_policy_cuts(const struct raft_group_priv *p)
{
	return counts_as_witness(&p->st) || raft_settings_retain(&p->g->settings);
}

/**
 * raft_snapshot_policy_pass() - request or schedule a snapshot if one is due
 * @p: the group; @p->st is its status
 * @wal: the state of its log
 *
 * Call this before publishing, because the publication announces the request to user space.
 */
void raft_snapshot_policy_pass(struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	const struct raft_ioc_start *now = &p->g->settings;
	struct raft_snapshots *s = p->g->snapshots;
	const struct raft_status *st = &p->st;
	bool wanted, here = false, pinned, retains;

	if (st->failed)
		return;
	raft_space_pass(p, wal);
	if (!s)
		return;
	raft_state_machine_pass(p);
	pinned = raft_snapshot_pin_pass(p, wal);
	retains = raft_settings_retain(now) && !counts_as_witness(st);
	wanted = !retains && needs_space(p, wal, pinned);
	if (READ_ONCE(s->damaged) || st->asked > st->snapshot)
		wanted = st->applied > st->snapshot;
	if (p->policy.damaged_at && !READ_ONCE(s->damaged))
		wanted |= damage_needs_snapshot(p);
	if (is_lost(st))
		return;
	/* Stop making room if the waiting entry fits now, or if no compaction can make it fit. */
	if (p->policy.need &&
	    (p->policy.need <= wal->room || p->policy.need > raft_wal_room_if_cut(p->g->wal)))
		p->policy.need = 0;
	if (retains)
		here = plan_retention(p, wal, wanted, pinned);
	else if (counts_as_witness(st))
		here = wanted || (p->policy.need && cut_helps(st, wal));
	else if (wanted)
		here = raft_service_log_request(p);
	if (here && time_after_eq64(get_jiffies_64(), READ_ONCE(p->policy.at)))
		queue_delayed_work(s->wq, &p->policy.work, 0);
	wanted &= !raft_snapshot_policy_cuts(p);
	if (wanted == s->wanted)
		return;
	WRITE_ONCE(s->wanted, wanted);
	p->changed = true;
}

/* Like raft_snapshot_policy_cuts(), but false while compaction is impossible or backing off. */
bool raft_snapshot_policy_can_cut(const struct raft_group_priv *p)
{
	return p->g->snapshots && !is_lost(&p->st) && raft_snapshot_policy_cuts(p) &&
	       time_after_eq64(get_jiffies_64(), READ_ONCE(p->policy.at));
}

/**
 * raft_snapshot_makes_room() - ask the kernel to compact a full log
 * @p: the group; a publication must follow
 * @need: the bytes of raft_wal_stat.room that an entry needs
 *
 * Return: true if the kernel will compact the log soon, regardless of the usual thresholds.
 */
bool raft_snapshot_makes_room(struct raft_group_priv *p, u64 need)
{
	if (!raft_snapshot_policy_can_cut(p))
		return false;
	p->policy.need = max(p->policy.need, need);
	return true;
}

/* Return the lowest index for a snapshot that is to replace a damaged or outdated snapshot. */
static u64 useful_from(struct raft_group *g)
{
	u64 last = READ_ONCE(g->pub.st.snapshot);

	return max(READ_ONCE(g->pub.st.asked),
		   READ_ONCE(g->snapshots->damaged) ? last + 1 : 0);
}

/*
 * Take a snapshot at @index and compact up to @stay.  Unless the log is @full, skip a compaction
 * that would fall short of least_cut().
 */
static int take_at(struct raft_group *g, u64 index, u64 stay, bool full)
{
	u64 snapshot = max(index, READ_ONCE(g->pub.st.snapshot)), bytes;

	if (!full && stay < least_cut(g, snapshot))
		stay = 0;
	return raft_snapshot_take(g, NULL, false, index, index - stay, &bytes);
}

/*
 * Take an empty snapshot that ends just before the retained entries.  After a restart, only entries
 * after the snapshot are readable, because the duplicates among earlier entries are unknown.  A
 * snapshot at the applied index would therefore hide the retained entries.
 *
 * Fall back to the applied index if the earlier image cannot be built, because the previous
 * snapshot or the log is damaged, or the membership at that index is unknown.
 */
static int take_empty(struct raft_group *g, u64 cut, bool full)
{
	u64 applied = raft_group_applied(g), stay = min(cut, applied);
	u64 index = min(applied, max(stay, useful_from(g)));
	int err;

	if (!index)
		return 0;
	err = take_at(g, index, stay, full);
	if (index < applied &&
	    (err == -EINVAL || err == -EIO || err == -ENODATA || err == -EILSEQ))
		err = take_at(g, applied, stay, full);
	return err;
}

/* Drop the older half of a service's log.  The latest claim record is in the newer half. */
static int cut_service_log(struct raft_group *g, struct raft_service_log *log)
{
	u64 applied = raft_group_applied(g);
	int ret = raft_service_log_scan(g, applied);

	if (ret > 0)
		ret = take_empty(g, (READ_ONCE(g->pub.st.first) + applied) / 2, true);
	if (!ret || ret == -EEXIST)
		WRITE_ONCE(log->done, applied);
	WRITE_ONCE(log->requested, false);
	return ret;
}

/* Context: a worker, may sleep. */
static void policy_work(struct work_struct *work)
{
	struct raft_snapshot_policy *policy = container_of(work, struct raft_snapshot_policy,
							   work.work);
	struct raft_group *g = container_of(policy, struct raft_group_priv, policy)->g;
	struct raft_ioc_start now;
	u64 bytes;
	int err = 0;

	/* After a failure, wake the owner, which may be idle, to decide whether to retry. */
	if (policy->failed) {
		/*
		 * Wait for a snapshot installation to release the mutex, or the retry would fail.
		 */
		mutex_lock(&g->snapshots->fill);
		mutex_unlock(&g->snapshots->fill);
		policy->failed = false;
		raft_snapshot_recheck(g);
		return;
	}
	if (raft_snapshot_compact_postponed(g))
		return;
	raft_group_settings(g, &now);
	if (counts_as_witness(&g->pub.st))
		err = raft_snapshot_take(g, NULL, false, 0, 0, &bytes);
	else if (raft_settings_retain(&now))
		err = take_empty(g, READ_ONCE(policy->cut), READ_ONCE(policy->forced));
	else if (READ_ONCE(policy->service.requested))
		err = cut_service_log(g, &policy->service);
	/* -EEXIST counts as success, unless the existing snapshot is damaged. */
	if (!err || err == -ECANCELED ||
	    (err == -EEXIST && !READ_ONCE(g->snapshots->damaged)))
		return;
	policy->failed = true;
	if (err == -EBUSY) {
		mod_delayed_work(g->snapshots->wq, &policy->work, BUSY_RETRY);
		return;
	}
	WRITE_ONCE(policy->at, get_jiffies_64() + RETRY);
	mod_delayed_work(g->snapshots->wq, &policy->work, RETRY);
	pr_warn_ratelimited("%s: node %u: no snapshot could be taken (error %d)%s: trying again in 10 seconds\n",
			    g->params.ioc.name, g->params.ioc.node_id, err,
			    err == -ENOSPC ? ", no space left on device" : "");
}

/* Initialize a zeroed @policy.  Any context. */
void raft_snapshot_policy_init(struct raft_snapshot_policy *policy)
{
	INIT_DELAYED_WORK(&policy->work, policy_work);
}

/*
 * End the retry delay, because a snapshot from the leader has been installed.  A new node cannot
 * compact its log before that, and the leader might give up on the node during the delay.
 */
void raft_snapshot_policy_retry(struct raft_group_priv *p)
{
	if (time_after_eq64(get_jiffies_64(), READ_ONCE(p->policy.at)))
		return;
	WRITE_ONCE(p->policy.at, get_jiffies_64());
	mod_delayed_work(p->g->snapshots->wq, &p->policy.work, 0);
}

/* Is the worker running?  If so, it may be waiting for the owner thread. */
bool raft_snapshot_policy_is_busy(struct raft_snapshot_policy *policy)
{
	return work_busy(&policy->work.work) & WORK_BUSY_RUNNING;
}

/* Cancel the snapshot work of a detached group.  Waits for a write in progress. */
void raft_snapshot_policy_stop(struct raft_snapshot_policy *policy)
{
	cancel_delayed_work_sync(&policy->work);
}
