// SPDX-License-Identifier: GPL-2.0
/*
 * follower.c - the receiving side of AppendEntries (Raft 5.3, figure 2).
 *
 * Messages are untrusted: an invalid message is ignored and never trips an assertion. The log is
 * truncated only at a real conflict, and never at or below the commit index (pitfalls 11, 12).
 * Numbered comments are the receiver's steps in figure 2.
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

	/* This cannot fail: entries_plausible() has already decoded the entry. */
	if (!raft_membership_read(&c, e, r->log.last))
		return;
	raft_membership_use(r, &c);
	raft_admin_request_logged(r, e);
}

static noinline bool config_is_valid(const struct raft_entry *e)
{
	struct raft_membership c;

	return raft_membership_read(&c, e, 0);
}

/*
 * Validate an APPEND. Entry terms must not decrease or exceed the sender's term, and configurations
 * must decode. Entries without their commands are meant for a witness, a voter that stores no
 * commands. Such entries must be addressed to this incarnation (the current run of this node),
 * because a former witness may have been wiped and added again as a full voter.
 */
static bool entries_plausible(const struct raft *r, const struct raft_msg *m)
{
	u64 term = m->prev_term;
	u32 i;

	if (m->prev_index > RAFT_MAX_INDEX - RAFT_MAX_BATCH || (!m->prev_index && m->prev_term) ||
	    m->commit_term > m->term)
		return false;
	for (i = 0; i < m->n_entries; i++) {
		if (m->entries[i].term < term || m->entries[i].term > m->term ||
		    !m->entries[i].term)
			return false;
		if (m->entries[i].type == RAFT_ENTRY_CONFIG && !config_is_valid(&m->entries[i]))
			return false;
		if (raft_entry_is_bare(&m->entries[i]) &&
		    m->to_inc != r->cfg.incarnation)
			return false;
		term = m->entries[i].term;
	}
	return true;
}

/*
 * Store the entries of @m, but never overwrite a committed entry (pitfall 12). Returns the last
 * index now known to match the leader's log.
 */
static u64 take_entries(struct raft *r, const struct raft_msg *m)
{
	u64 index = m->prev_index;
	u32 i;

	for (i = 0; i < m->n_entries; i++, index++) {
		const struct raft_entry *e = &m->entries[i];

		if (e->origin == r->cfg.id && e->incarnation == r->cfg.incarnation &&
		    raft_rollback_in_entry(r, e)) {
			r->step.rolled_back = true;
			break;
		}
		if (index + 1 <= r->log.last) {
			if (raft_log_term(&r->log, index + 1) == e->term)
				continue;
			if (index + 1 <= r->commit)
				break;
			truncate_from(r, index + 1);
		}
		if (!raft_append_local(r, e))
			break;
		if (e->type == RAFT_ENTRY_CONFIG)
			take_config(r, e);
	}
	return index;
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

/*
 * A node that may have lost its log rejects all replication until a leader has readmitted it
 * to the quorum (data_loss.c).
 */
static void refuse_append(struct raft *r, const struct raft_msg *m,
			  enum raft_msg_type type)
{
	struct raft_msg out = raft_reply(r, m, type);

	out.flags = RAFT_MSG_REJECT | RAFT_MSG_LOST;
	raft_outbox_send_after_persist(r, &out, 0);
}

/* Process an APPEND that has passed the prevLogIndex and prevLogTerm check. */
static void append_matching(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_APPEND_RESP);
	u64 verified;

	/* 3. and 4. Delete conflicting entries and append the new entries. */
	verified = take_entries(r, m);
	r->follower.verified = max(r->follower.verified, verified);
	/*
	 * The leader is sending entries again. Mark any partly received snapshot as abandoned, so
	 * that it does not block local snapshots.
	 */
	if (m->n_entries && !raft_snapshot_needed(r))
		r->snap.incoming.from_term = 0;
	/* 5. commitIndex = min(leaderCommit, index of last new entry) (pitfall 9). */
	raft_commit_to(r, min(m->commit, verified));
	/* If buffered entries follow, reply after appending them, to avoid a retransmission. */
	if (raft_reorder_has(r, verified + 1))
		return;
	out.match_index = verified;
	out.flags = raft_bare_up_to(r, out.match_index);
	raft_outbox_send_after_persist(r, &out, verified);
}

/*
 * Append the entries that arrived out of order (reorder.c), once the gap before them is filled.
 * This must run before the step collects its disk writes in make_batch().
 */
void raft_follower_advance(struct raft *r)
{
	struct raft_msg m;

	if (!raft_reorder_next(r, &m))
		return;
	append_matching(r, &m);
	/* Discard the buffer if the log had no room for the entries. */
	if (r->follower.verified < m.prev_index + m.n_entries)
		raft_reorder_drop(r);
}

/*
 * Acknowledge an APPEND that begins below the commit index (pitfall 13). Committed entries match
 * every leader's log unless the logs have diverged, and divergence.c has compared only the entries
 * in @m. So acknowledge no more than those, unless they are compacted here and could not be
 * compared.
 */
static void append_committed(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_APPEND_RESP);
	u64 compared = max(m->prev_index + m->n_entries, r->log.base);

	r->follower.verified = max(r->follower.verified, min(compared, r->commit));
	out.match_index = min(r->follower.verified, r->commit);
	out.flags = raft_bare_up_to(r, out.match_index);
	raft_outbox_send_after_persist(r, &out, out.match_index);
}

/* Handle AppendEntries from the current leader. The message may have no entries. */
void raft_handle_append(struct raft *r, const struct raft_msg *m)
{
	if (!entries_plausible(r, m))
		return;
	if (!raft_data_loss_accept(r, m)) {
		refuse_append(r, m, RAFT_MSG_APPEND_RESP);
		return;
	}
	if (m->prev_index < r->commit) {
		append_committed(r, m);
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

/*
 * Handle a HEARTBEAT from the current leader. @fresh means that the message is neither a duplicate
 * nor delayed, and has therefore renewed this node's vote lease: its promise not to vote until
 * one election timeout has passed.
 *
 * The reply does not wait for pending log writes. It reports the last index verified to match the
 * leader's log, so that the leader notices lost APPENDs (pitfalls 45, 46), and the durable index,
 * which makes up for lost acknowledgments. It also carries the round number and the vote lease, on
 * which reads rely (read_index.c). If the leader allows it, the follower skips a reply that would
 * repeat its previous reply (heartbeat.c).
 */
void raft_handle_heartbeat(struct raft *r, const struct raft_msg *m, bool fresh)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_HEARTBEAT_RESP);
	struct raft_peer *p = raft_peer_find(r, m->from);

	if (fresh) {
		raft_fitness_note_heartbeat(r, m);
		raft_space_note_heartbeat(r, m);
	}
	if (fresh && m->fitness_map & RAFT_MAP_HELD)
		raft_admin_request_prolong(r);
	if (p && fresh)
		p->election_timeout = m->timeout_ns;
	if (raft_data_loss_unproven(r)) {
		refuse_append(r, m, RAFT_MSG_HEARTBEAT_RESP);
		return;
	}
	/*
	 * Commit only entries known to match this leader's log. A wiped or restarted node has
	 * verified no entries yet (pitfall 10).
	 */
	raft_commit_to(r, min(m->commit, r->follower.verified));
	/*
	 * With a stalled disk, stay silent so as not to count for CheckQuorum. A leader that
	 * depends on this node cannot commit, and should make way for a leader that can.
	 */
	if (raft_disk_stalled(r))
		return;
	out.verified_index = r->follower.verified;
	out.durable_index = min(r->follower.verified, r->durable);
	/*
	 * Tell the leader if any entry is stored without its command, even beyond the verified
	 * index. A pending membership change may make this node a full voter.
	 */
	out.flags = raft_bare_up_to(r, r->log.last);
	out.wanted_index = raft_snapshot_needed(r);
	if (out.wanted_index)
		out.flags |= RAFT_MSG_WANTS;
	else
		out.fitness = raft_fitness_own(r);
	out.round = m->round;
	out.priority = raft_priority_reported(r);
	raft_space_fill_reply(r, &out);
	if (fresh && r->cfg.check_quorum)
		out.vote_lease_ns = r->cfg.election_timeout;
	if (!raft_heartbeat_skip_reply(r, m, &out, fresh))
		raft_outbox_send_after_persist(r, &out, 0);
}
