// SPDX-License-Identifier: GPL-2.0
/*
 * append.c - the end of the log, and how far it is committed.
 *
 * A leader appends its own entries here, a follower those of its leader.  This file
 * checks room, and nothing else.  The caller knows what may be appended or committed, and
 * lets a configuration take effect (membership.c).
 *
 * Owns raft.was_full.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_append_local() - put an entry at the end of the own log
 * @r: the core
 * @e: the entry; its payload stays the caller's.  A configuration is in force from then
 *	on: the caller calls raft_membership_use()
 *
 * Return: false if the disk or the memory has no room.
 */
bool raft_append_local(struct raft *r, const struct raft_entry *e)
{
	u32 bytes = raft_entry_disk_bytes(e->len);

	/* A no-op has its own reserve on disk: a term must be able to start. */
	r->disk.was_full = e->type != RAFT_ENTRY_NOOP && bytes > r->step.log_room;
	if (r->disk.was_full) {
		if (!(r->up->flags & RAFT_UP_FULL) || e->len < r->up->full_len)
			r->up->full_len = e->len;
		r->up->flags |= RAFT_UP_FULL;
		return false;
	}
	if (r->log.last >= RAFT_MAX_INDEX || !raft_log_append(&r->log, e))
		return false;
	r->step.log_room -= min_t(u64, bytes, r->step.log_room);
	if (!r->step.append_first)
		r->step.append_first = r->log.last;
	if (!r->first_bare && raft_entry_is_bare(e))
		r->first_bare = r->log.last;
	if (e->type != RAFT_ENTRY_CONFIG && e->origin == r->cfg.id &&
	    e->incarnation == r->cfg.incarnation)
		r->proposals.last_logged = max(r->proposals.last_logged, e->serial);
	return true;
}

/**
 * raft_commit_to() - entries are known to be committed
 * @r: the core
 * @commit: the last one, in the log
 */
void raft_commit_to(struct raft *r, u64 commit)
{
	u64 i;

	if (commit <= r->commit)
		return;
	for (i = r->commit + 1; r->role == RAFT_LEADER && i <= commit; i++)
		r->lead.uncommitted_bytes -= min_t(u64, r->lead.uncommitted_bytes,
						   raft_log_entry(&r->log, i)->len);
	if (r->role != RAFT_LEADER)
		memset(&r->election.stall, 0, sizeof(r->election.stall));
	r->commit = commit;
	r->up->flags |= RAFT_UP_COMMIT;
}

/**
 * raft_bare_up_to() - what is acknowledged up to an index may lack commands
 * @r: the core
 * @index: the index
 *
 * Return: RAFT_MSG_BARE if an entry up to there has no command, else 0.
 */
u8 raft_bare_up_to(const struct raft *r, u64 index)
{
	return r->first_bare && r->first_bare <= index ? RAFT_MSG_BARE : 0;
}

/**
 * raft_leader_confirmed() - has this leader committed an entry of its own term?
 * @r: the core, a leader
 *
 * Before that it does not know what is committed (Raft 8).
 *
 * Return: true if so.
 */
bool raft_leader_confirmed(const struct raft *r)
{
	return raft_log_term(&r->log, r->commit) == r->term;
}
