// SPDX-License-Identifier: GPL-2.0
/*
 * follower.c - the receiving side of AppendEntries (Raft 5.3, figure 2).
 *
 * Never trusts a message: it checks each claim, and asserts nothing.  Cuts the log only
 * at a real conflict, and never at or below the commit index (traps 11, 12).
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

static void truncate_from(struct raft *r, u64 from)
{
	raft_proposal_truncated(r, from);
	raft_log_truncate(&r->log, from);
	raft_membership_rollback(r);
	r->durable = min(r->durable, from - 1);
	r->follower.verified = min(r->follower.verified, from - 1);
	if (!r->step.truncate_from || from < r->step.truncate_from)
		r->step.truncate_from = from;
	if (r->step.append_first > from)
		r->step.append_first = from;
	if (r->first_bare >= from)
		r->first_bare = 0;
}

static void take_config(struct raft *r, const struct raft_entry *e)
{
	struct raft_membership c;

	/* It was legible when it came. */
	if (!raft_membership_read(&c, e, r->log.last))
		return;
	raft_membership_use(r, &c);
	raft_admin_request_logged(r, e);
}

/*
 * Terms do not fall along a log, no entry is newer than its sender, and a
 * configuration is legible.  Bare entries must be meant for this boot: a witness
 * may have been emptied since, to be a full voter.
 */
static bool entries_plausible(const struct raft *r, const struct raft_msg *m)
{
	struct raft_membership c;
	u64 term = m->prev_term;
	u32 i;

	if (m->prev_index > RAFT_MAX_INDEX - RAFT_MAX_BATCH || (!m->prev_index && m->prev_term) ||
	    m->commit_term > m->term)
		return false;
	for (i = 0; i < m->n_entries; i++) {
		if (m->entries[i].term < term || m->entries[i].term > m->term ||
		    !m->entries[i].term)
			return false;
		if (m->entries[i].type == RAFT_ENTRY_CONFIG &&
		    !raft_membership_read(&c, &m->entries[i], 0))
			return false;
		if (raft_entry_is_bare(&m->entries[i]) &&
		    m->to_inc != r->cfg.incarnation)
			return false;
		term = m->entries[i].term;
	}
	return true;
}

/*
 * Sets *verified to the last index that is now known to equal the leader's log.
 * Returns false if the leader contradicts a committed entry: that is refused,
 * and is an alarm (trap 12).
 */
static bool take_entries(struct raft *r, const struct raft_msg *m,
			 u64 *verified)
{
	u64 index = m->prev_index;
	u32 i;

	for (i = 0; i < m->n_entries; i++, index++) {
		const struct raft_entry *e = &m->entries[i];

		if (index + 1 <= r->log.last) {
			if (raft_log_term(&r->log, index + 1) == e->term)
				continue;
			if (index + 1 <= r->commit) {
				r->conflicts++;
				return false;
			}
			truncate_from(r, index + 1);
		}
		if (!raft_append_local(r, e))
			break;
		if (e->type == RAFT_ENTRY_CONFIG)
			take_config(r, e);
	}
	*verified = index;
	return true;
}

static void reject_append(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_APPEND_RESP);
	u64 hint = raft_log_find_by_term(&r->log, m->prev_index, m->prev_term);

	out.flags = RAFT_MSG_REJECT;
	out.reject_index = m->prev_index;
	out.hint_index = hint;
	out.hint_term = raft_log_term(&r->log, hint);
	raft_outbox_send_after_persist(r, &out, 0);
}

/* Before a leader has let this node in, it takes nothing and promises nothing. */
static void refuse_append(struct raft *r, const struct raft_msg *m,
			  enum raft_msg_type type)
{
	struct raft_msg out = raft_reply(r, m, type);

	out.flags = RAFT_MSG_REJECT | RAFT_MSG_LOST;
	raft_outbox_send_after_persist(r, &out, 0);
}

/* Take the entries of an APPEND; the entry before its first one is the leader's, too. */
static void append_matching(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_APPEND_RESP);
	u64 verified;

	/* 3. and 4. Delete what conflicts, append what is new. */
	if (!take_entries(r, m, &verified))
		return;
	r->follower.verified = max(r->follower.verified, verified);
	/* The leader has gone back to entries.  Its snapshot must not block one taken here. */
	if (m->n_entries && !raft_snapshot_needed(r))
		r->snap.incoming.from_term = 0;
	/* 5. commitIndex = min(leaderCommit, index of last new entry) (trap 9). */
	raft_commit_to(r, min(m->commit, verified));
	/* The next step tells of more, or the leader would send that again. */
	if (raft_reorder_has(r, verified + 1))
		return;
	out.match_index = verified;
	out.flags = raft_bare_up_to(r, out.match_index);
	raft_outbox_send_after_persist(r, &out, verified);
}

/**
 * raft_follower_advance() - take what came early and is not early any more
 * @r: the core, a follower
 *
 * Context: before its batch is made.
 */
void raft_follower_advance(struct raft *r)
{
	struct raft_msg m;

	if (!raft_reorder_next(r, &m))
		return;
	append_matching(r, &m);
	/* There is no room for them. */
	if (r->follower.verified < m.prev_index + m.n_entries)
		raft_reorder_drop(r);
}

/**
 * raft_handle_append() - APPEND: AppendEntries, with entries or without
 * @r: the core, a follower of m->from in m->term
 * @m: the message
 */
void raft_handle_append(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_APPEND_RESP);

	if (!entries_plausible(r, m))
		return;
	if (!raft_data_loss_accept(r, m)) {
		refuse_append(r, m, RAFT_MSG_APPEND_RESP);
		return;
	}
	/*
	 * What is committed here is the same at every leader: say so instead of
	 * comparing (trap 13).
	 */
	if (m->prev_index < r->commit) {
		r->follower.verified = max(r->follower.verified, r->commit);
		out.match_index = r->commit;
		out.flags = raft_bare_up_to(r, out.match_index);
		raft_outbox_send_after_persist(r, &out, out.match_index);
		return;
	}
	/* 2. Reply false if there is no entry at prevLogIndex with prevLogTerm. */
	if (m->prev_index > r->log.last || raft_log_term(&r->log, m->prev_index) != m->prev_term) {
		if (!raft_reorder_add(r, m))
			reject_append(r, m);
		return;
	}
	append_matching(r, m);
}

/**
 * raft_handle_heartbeat() - HEARTBEAT: the leader lives
 * @r: the core, a follower of m->from in m->term
 * @m: the message
 * @fresh: not a copy or a late one: this node refuses votes because of it
 *
 * The answer does not wait for entries on their way to the disk.  It tells what
 * is verified, so that the leader notices lost appends (traps 45, 46), and what
 * of that is durable, so that a lost acknowledgment does no harm.  The round and
 * the time for which this node is loyal are what reads rely on (read_index.c).  Who has
 * nothing new to say need not, if the leader says so (heartbeat.c).
 */
void raft_handle_heartbeat(struct raft *r, const struct raft_msg *m, bool fresh)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_HEARTBEAT_RESP);
	struct raft_peer *p = raft_peer_find(r, m->from);

	if (p && fresh)
		p->election_timeout = m->timeout_ns;
	if (raft_data_loss_unproven(r)) {
		refuse_append(r, m, RAFT_MSG_HEARTBEAT_RESP);
		return;
	}
	/*
	 * Only what this leader has verified can be committed by its word: a
	 * wiped or restarted node has not verified anything yet (trap 10).
	 */
	raft_commit_to(r, min(m->commit, r->follower.verified));
	/*
	 * Who can confirm no entry is no support: a leader that has no better one
	 * can commit nothing, and must not keep those from the lead who could.
	 */
	if (raft_disk_stalled(r))
		return;
	out.verified_index = r->follower.verified;
	out.durable_index = min(r->follower.verified, r->durable);
	/* Also of entries that are not verified: a change may be about to make this node vote. */
	out.flags = raft_bare_up_to(r, r->log.last);
	out.wanted_index = raft_snapshot_needed(r);
	if (out.wanted_index)
		out.flags |= RAFT_MSG_WANTS;
	out.round = m->round;
	out.priority = r->cfg.priority;
	if (fresh && r->cfg.check_quorum)
		out.vote_lease_ns = r->cfg.election_timeout;
	if (!raft_heartbeat_skip_reply(r, m, &out, fresh))
		raft_outbox_send_after_persist(r, &out, 0);
}
