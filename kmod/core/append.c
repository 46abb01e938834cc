// SPDX-License-Identifier: GPL-2.0
/*
 * append.c - appending to the local log and advancing the commit index.
 *
 * Both leaders and followers use these functions. They check only for free space; the caller is
 * responsible for Raft's rules on which entries may be appended or committed.
 */
#include "raft_env.h"
#include "internal.h"

/* Return the log space that an entry of @len bytes takes if it is written alone. */
u32 raft_append_cost(const struct raft *r, u32 len)
{
	return ((raft_entry_disk_bytes(len) - 1) | ((r->step.log_block ?: 1) - 1)) + 1;
}

/*
 * Append @e to the local log. Returns false if the disk is full or memory is short, or if the log
 * has reached RAFT_MAX_INDEX. The caller keeps its payload reference. After appending a
 * configuration, the caller must activate it with raft_membership_use().
 */
bool raft_append_local(struct raft *r, const struct raft_entry *e)
{
	u32 bytes = raft_append_cost(r, e->len);

	/* No-ops use reserved disk space, so that a leader with a full log can start its term. */
	r->disk.was_full = e->type != RAFT_ENTRY_NOOP && bytes > r->step.log_room;
	if (r->disk.was_full) {
		raft_space_lacks(r, e->len, 0);
		return false;
	}
	if (r->log.last >= RAFT_MAX_INDEX || !raft_log_append(&r->log, e))
		return false;
	r->step.log_room -= min_t(u64, bytes, r->step.log_room);
	if (r->log.last == 1)
		raft_identity_logged(r, e);
	if (!r->step.append_first)
		r->step.append_first = r->log.last;
	if (!r->first_bare && raft_entry_is_bare(e))
		r->first_bare = r->log.last;
	if (e->type != RAFT_ENTRY_CONFIG && e->origin == r->cfg.id &&
	    e->incarnation == r->cfg.incarnation &&
	    e->serial < r->proposals.first + r->proposals.count)
		r->proposals.last_logged = max(r->proposals.last_logged, e->serial);
	return true;
}

/* On a leader, the entries up to @commit no longer count towards max_uncommitted. */
static void release_uncommitted(struct raft *r, u64 commit)
{
	const struct raft_entry *e;
	struct raft_peer *p;
	u64 i;

	for (i = r->commit + 1; i <= commit; i++) {
		e = raft_log_entry(&r->log, i);
		r->lead.uncommitted_bytes -= min_t(u64, r->lead.uncommitted_bytes, e->len);
		p = e->origin == r->cfg.id ? r->self : raft_peer_find(r, e->origin);
		if (p)
			p->appended.uncommitted_bytes -=
				min_t(u64, p->appended.uncommitted_bytes, e->len);
	}
}

/* Raise the commit index to @commit, which must not be past the end of the log. */
void raft_commit_to(struct raft *r, u64 commit)
{
	if (commit <= r->commit)
		return;
	if (r->role == RAFT_LEADER)
		release_uncommitted(r, commit);
	else
		memset(&r->election.stall, 0, sizeof(r->election.stall));
	r->commit = commit;
	r->identity.conflict = 0;
	r->up->flags |= RAFT_UP_COMMIT;
}

/*
 * Return RAFT_MSG_BARE if any entry up to @index is stored without its command, because this node
 * is or was a witness (a voter that gets no commands). Otherwise return 0.
 */
u8 raft_bare_up_to(const struct raft *r, u64 index)
{
	return r->first_bare && r->first_bare <= index ? RAFT_MSG_BARE : 0;
}

/*
 * Has this leader committed an entry of its own term? Until it has, its commit index may be out of
 * date (Raft 8).
 */
bool raft_leader_confirmed(const struct raft *r)
{
	return raft_log_term(&r->log, r->commit) == r->term;
}
