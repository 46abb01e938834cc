// SPDX-License-Identifier: GPL-2.0
/*
 * space.c - handles a lack of log space by waiting, compacting the log, or refusing the entry.
 *
 * The core rounds each queued entry up to whole blocks, because an entry that does not fit would
 * block the log's writer.  This estimate can only delay a command.  Refusal and compaction depend
 * on the bytes actually written.
 *
 * Context: the owner thread.
 */
#include <linux/jiffies.h>

#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"
#include "space.h"
#include "wal/raft_wal.h"

/* Time allowed for a state machine to prepare its snapshot, which the kernel cannot observe. */
#define SAVE_TIME	(30 * HZ)
/* Time allowed for the kernel's own compaction to free some space that entries are waiting for. */
#define CUT_SECONDS	30

/* Would the kernel drop all entries for this command, and still have no room for it? */
static bool cuts_in_vain(struct raft_group_priv *p, u32 len, u64 need)
{
	if (!raft_snapshot_policy_cuts(p) || need <= raft_wal_room_if_cut(p->g->wal))
		return false;
	raft_printk_ratelimited(&p->printk, LOGLEVEL_WARNING,
				"%s: a command of %u bytes is too large for the log of node %u: enlarge it with raftctl resize\n",
				name_of(p), len, id_of(p));
	return true;
}

static int cut_or_refuse(struct raft_group_priv *p, const struct raft_wal_stat *wal, u64 need)
{
	if (raft_snapshot_makes_room(p, need))
		return -EAGAIN;
	p->full.applied = p->st.applied;
	raft_full_refused(&p->full, wal->command_room);
	return -ENOSPC;
}

/**
 * raft_space_refusal - decide how to handle an entry that did not fit into the log
 * @p: the group
 * @len: length of the entry's command
 * @reserve: bytes that the entry must leave free
 *
 * The entry may be a local proposal or, on a follower, come from the leader.
 *
 * Return: -EAGAIN if the entry may fit once the queued entries are written, or if the kernel will
 *	compact the log soon; -EFBIG if that compaction would not help; otherwise -ENOSPC.
 */
int raft_space_refusal(struct raft_group_priv *p, u32 len, u32 reserve)
{
	u64 need = raft_wal_cost(p->g->wal, len) + reserve;
	struct raft_wal_stat wal;

	raft_wal_stat(p->g->wal, &wal);
	if (need <= wal.room)
		return -EAGAIN;
	if (cuts_in_vain(p, len, need))
		return -EFBIG;
	p->dirty = true;
	return cut_or_refuse(p, &wal, need);
}

static void tell_full(struct raft_group_priv *p)
{
	if (p->full.told)
		raft_printk_ratelimited(&p->printk, LOGLEVEL_WARNING,
					"%s: the log of node %u is full: proposals are refused until %s\n",
					name_of(p), id_of(p), READ_ONCE(p->g->machine.known) ?
					"the state machine takes a snapshot" :
					"it has room: see raftctl status");
	else
		raft_printk_ratelimited(&p->printk, LOGLEVEL_INFO,
					"%s: the log of node %u has room again\n",
					name_of(p), id_of(p));
}

static bool snapshot_is_under_way(const struct raft_group_priv *p)
{
	struct raft_snapshots *s = p->g->snapshots;

	if (!s || raft_snapshots_no_space(s) || p->policy.stuck)
		return false;
	return READ_ONCE(s->taking) || (s->wanted && !hlist_empty(&p->g->machine.replicas) &&
					time_before64(get_jiffies_64(), p->full.since + SAVE_TIME));
}

/* Do entries depend on the kernel's own compaction?  It can drop only applied entries. */
static bool awaits_cut(const struct raft_group_priv *p)
{
	if (p->policy.need && raft_snapshot_policy_can_cut(p))
		return p->st.first <= p->st.applied;
	return p->full.told && READ_ONCE(p->policy.service.requested);
}

/* The snapshot files can be on another disk than the log, which may hang alone. */
static void watch_cut(struct raft_group_priv *p)
{
	struct raft_snapshot_policy *policy = &p->policy;
	u64 first = awaits_cut(p) ? p->st.first : 0;

	if (first != policy->awaited_first) {
		policy->awaited_first = first;
		policy->awaited_since = get_jiffies_64();
		policy->stuck = false;
	}
	if (!first || policy->stuck ||
	    time_before64(get_jiffies_64(), policy->awaited_since + CUT_SECONDS * HZ))
		return;
	policy->stuck = true;
	raft_printk_ratelimited(&p->printk, LOGLEVEL_WARNING,
				"%s: the compaction on node %u has freed nothing for %d s, so the node gives way as leader: check the disk of its snapshot files\n",
				name_of(p), id_of(p), CUT_SECONDS);
}

static u8 space_flags(const struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	if (p->policy.stuck && !p->full.told)
		return RAFT_SPACE_SHORT | RAFT_SPACE_STUCK;
	if (wal->command_room >= min_t(u64, wal->size / 8, 2 * RAFT_COMMAND_MAX))
		return RAFT_SPACE_AMPLE;
	if (!p->full.refused)
		return raft_snapshot_policy_can_cut(p) ? RAFT_SPACE_AMPLE : 0;
	return RAFT_SPACE_SHORT | (wal->command_room ? 0 : RAFT_SPACE_FULL) |
	       (p->full.told && !snapshot_is_under_way(p) ? RAFT_SPACE_STUCK : 0);
}

/* Before a publication, find out whether the log is full, for the operator and for the core. */
void raft_space_pass(struct raft_group_priv *p, const struct raft_wal_stat *wal)
{
	/* A log can also fill up without a refusal: on a follower, or with leaders' no-ops. */
	if (!wal->command_room && !wal->error)
		cut_or_refuse(p, wal, p->log_reserve + 1);
	if (p->full.refused && raft_full_turned(&p->full, wal->command_room, p->st.last)) {
		p->full.since = get_jiffies_64();
		tell_full(p);
	}
	watch_cut(p);
	p->space = space_flags(p, wal);
	if (!READ_ONCE(p->g->machine.known) && !raft_snapshot_policy_cuts(p))
		p->space |= RAFT_SPACE_PLAIN;
	/* Wake the pollers that this node has refused because of other nodes' logs. */
	if (p->g->pub.st.quorum_full && !p->st.quorum_full)
		raft_propose_room(&p->requests);
	/* The kernel could not compact at the time of the refusal, but perhaps it can now. */
	if (p->space & RAFT_SPACE_SHORT)
		raft_snapshot_makes_room(p, p->log_reserve + wal->command_room + 1);
}
