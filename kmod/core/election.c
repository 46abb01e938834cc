// SPDX-License-Identifier: GPL-2.0
/*
 * election.c - elections: when a node asks for votes, and to which node it gives its own.
 *
 * Raft 5.2 and 5.4.1, thesis 9.6 and 4.2.3.
 *
 * Durability of the vote is outbox.c's: what is sent here through raft_outbox_send_after_persist() leaves
 * when it is on disk, and a candidate's own vote is counted only then (trap 3).  Nobody
 * becomes leader here: raft_step() asks raft_election_won() when the event is handled.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

#define MILLION		1000000U

/*
 * A group begins with a term below the date in ms, see next_term(), and ms pass faster than
 * elections: without a forged or damaged message there is no term above TERM_DATES.
 */
#define TERM_DATES	0x80000000000ULL	/* the year 2248 */
#define TERM_MISSED	0x10000ULL	/* elections that a node may not have heard of */
#define TERM_JUMP	0x10000000000ULL
#define TERM_JUMP_NS	60000000000ULL	/* ns from one leap to the next */

/* Terms up to there are taken as they come. */
static u64 max_plausible_term(const struct raft *r)
{
	return max(r->term, TERM_DATES) + TERM_MISSED;
}

/**
 * raft_election_term_implausible() - is a newer term too far ahead to be taken as it is?
 * @r: the core
 * @term: the term of a message, above the own one
 *
 * Terms end at RAFT_MAX_TERM, and with them the group.  One message must not bring it there (trap
 * 56).  But if a group was once sent far ahead, it stays there, and a node that was away, or is
 * new, has to follow.  So a node approaches such a term in leaps, one a minute.  From TERM_DATES
 * to the end takes 45 days of them.
 *
 * Return: true if so: the message is to be ignored.
 */
bool raft_election_term_implausible(struct raft *r, u64 term)
{
	if (term <= max_plausible_term(r))
		return false;
	if (r->now < r->election.next_jump_at)
		return true;
	r->election.next_jump_at = r->now + TERM_JUMP_NS;
	raft_become_follower(r, min(term, max_plausible_term(r) + TERM_JUMP), 0);
	return term > max_plausible_term(r);
}

/**
 * raft_election_protects_leader() - must a candidate be refused, whatever its log has?
 * @r: the core
 * @m: its PREVOTE or VOTE
 *
 * Leader stickiness (thesis 4.2.3).  A node that hears a leader has promised not to help any other
 * node to replace it, perhaps before a crash (trap 40).  A leader refuses, too, until CheckQuorum
 * makes it step down (traps 34, 43).  Only a candidate that the leader itself wants is not refused
 * (trap 38).
 *
 * Return: true if so.
 */
bool raft_election_protects_leader(const struct raft *r, const struct raft_msg *m)
{
	if (m->flags & RAFT_MSG_TRANSFER)
		return false;
	return raft_vote_lease_active(r) ||
	       (r->role == RAFT_LEADER && r->cfg.check_quorum);
}

/**
 * raft_election_log_suffices() - may a node with this log lead, as far as this one knows?
 * @r: the core
 * @last: its last index
 * @last_term: its last term
 *
 * Raft 5.4.1, and trap 27: a node that may have lost what it once had counts as
 * having it (data_loss.c).
 *
 * Return: true if so.
 */
bool raft_election_log_suffices(const struct raft *r, u64 last, u64 last_term)
{
	return raft_data_loss_log_suffices(r, last, last_term) &&
	       raft_log_up_to_date(&r->log, last, last_term);
}

static void ask_for_votes(struct raft *r, enum raft_msg_type type, u64 term,
			  u8 flags)
{
	struct raft_msg m = {
		.type = type,
		.flags = flags,
		.term = term,
		.last_index = r->log.last,
		.last_term = raft_log_term(&r->log, r->log.last),
		.commit = r->commit,
		.trial_term = r->election.trial_term,
	};
	const struct raft_peer *p;

	raft_for_each_peer(r, p) {
		if (!raft_peer_votes(p) || p == r->self)
			continue;
		m.to = p->id;
		if (type == RAFT_MSG_PREVOTE)
			raft_outbox_send(r, &m);
		else
			raft_outbox_send_after_persist(r, &m, 0);
	}
}

/*
 * A new store knows no term, but the node may have lost a log with some.  If a new
 * history had the same terms, the logs of both would look the same.  So it begins with
 * the date in ms: terms pass more slowly.
 */
static u64 next_term(const struct raft *r)
{
	if (!raft_data_loss_unproven(r))
		return r->term + 1;
	return max(r->term + 1, r->election.date_ms);
}

/* Neither the date of the boot nor that of a pre-vote: others may have led those terms since. */
static void note_campaign_date(struct raft *r)
{
	r->election.date_ms = div_u64(r->cfg.incarnation + r->boot_now - r->election.first_step_at,
				      MILLION);
}

static void become_candidate(struct raft *r, u8 flags)
{
	note_campaign_date(r);
	r->role = RAFT_CANDIDATE;
	raft_clear_votes(r);
	raft_set_leader(r, 0);
	raft_set_term(r, next_term(r), r->cfg.id);
	raft_reset_election_timer(r);
	ask_for_votes(r, RAFT_MSG_VOTE, r->term, flags);
}

static void become_precandidate(struct raft *r)
{
	note_campaign_date(r);
	r->role = RAFT_PRECANDIDATE;
	r->step.state_changed = true;
	raft_clear_votes(r);
	/* Else it would keep refusing others (trap 32). */
	raft_set_leader(r, 0);
	raft_reset_election_timer(r);
	/* A pre-vote for itself promises nothing: it counts at once. */
	r->self->vote = 1;
	if (raft_quorum_vote(r) > 0)
		become_candidate(r, 0);
	else
		ask_for_votes(r, RAFT_MSG_PREVOTE, next_term(r), 0);
}

/**
 * raft_election_campaign() - stand for election (Raft 5.2)
 * @r: the core
 *
 * Nothing happens at a leader, or at a node that may not (traps 24, 25), nor
 * while the disk does not answer: such a leader could commit nothing.
 */
void raft_election_campaign(struct raft *r)
{
	if (r->role == RAFT_LEADER)
		return;
	if (!raft_may_campaign(r) || raft_disk_stalled(r) ||
	    r->term >= RAFT_MAX_TERM) {
		raft_reset_election_timer(r);
		return;
	}
	if (r->cfg.prevote)
		become_precandidate(r);
	else
		become_candidate(r, 0);
}

/**
 * raft_election_due() - no leader was heard for an election timeout
 * @r: the core
 *
 * It may have been promised more, with another time-out, or by a clock that was not
 * corrected meanwhile.
 */
void raft_election_due(struct raft *r)
{
	if (raft_vote_lease_active(r))
		raft_reset_election_timer(r);
	else
		raft_election_campaign(r);
}

/**
 * raft_handle_timeout_now() - TIMEOUT_NOW: the leader wants this node to lead
 * @r: the core, a follower of the sender
 *
 * No pre-vote, and voters need not be loyal to the leader: it asked for it
 * itself (thesis 3.10, trap 38).
 */
void raft_handle_timeout_now(struct raft *r)
{
	if (!raft_may_campaign(r) || raft_disk_stalled(r) ||
	    r->term >= RAFT_MAX_TERM)
		return;
	become_candidate(r, RAFT_MSG_TRANSFER);
}

/**
 * raft_election_trial_prevote() - the leader asks whether this node could lead
 * @r: the core, its follower
 *
 * It could if it reaches a majority both ways.  Any answer to a pre-vote tells that:
 * voters are loyal, and refuse.
 */
void raft_election_trial_prevote(struct raft *r)
{
	if (!raft_may_campaign(r) || raft_disk_stalled(r))
		return;
	raft_clear_votes(r);
	r->election.trial_term = r->term;
	r->self->vote = 1;
	ask_for_votes(r, RAFT_MSG_PREVOTE, r->term + 1, 0);
}

static void handle_trial_reply(struct raft *r, struct raft_peer *p)
{
	p->vote = 1;
	if (raft_quorum_vote(r) <= 0)
		return;
	r->election.trial_term = 0;
	raft_transfer_accept(r);
}

/**
 * raft_election_count_own_vote() - the candidate's vote for itself is on disk
 * @r: the core
 */
void raft_election_count_own_vote(struct raft *r)
{
	if (r->role != RAFT_CANDIDATE || r->vote != r->cfg.id ||
	    !raft_hard_state_durable(r))
		return;
	r->self->vote = 1;
}

/**
 * raft_election_won() - has a majority voted for this node?
 * @r: the core
 *
 * Return: true if so: it is to lead.
 */
bool raft_election_won(const struct raft *r)
{
	return r->role == RAFT_CANDIDATE && raft_quorum_vote(r) > 0;
}

static void refuse_candidate(struct raft *r, const struct raft_msg *m, struct raft_msg *out)
{
	out->flags = RAFT_MSG_REJECT;
	if (!raft_election_log_suffices(r, m->last_index, m->last_term))
		raft_commit_stall_end_backoff(r, m->last_index);
}

/**
 * raft_handle_prevote() - PREVOTE: would this node vote? (thesis 9.6)
 * @r: the core
 * @m: m->term is the term the sender would campaign in
 *
 * A yes promises nothing and changes nothing here.  It carries the term that was asked for.  A no
 * carries the own term, so that a sender with an older term catches up (trap 30).  Every node
 * answers, also a learner, which may be a voter already (trap 24).
 */
void raft_handle_prevote(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_PREVOTE_RESP);

	out.commit = r->commit;
	/* A disk that hangs lets no vote out, so the term would be raised in vain. */
	if (m->term > r->term && !raft_election_protects_leader(r, m) &&
	    raft_election_log_suffices(r, m->last_index, m->last_term) && !raft_disk_stalled(r)) {
		out.term = m->term;
		raft_outbox_send(r, &out);
		return;
	}
	refuse_candidate(r, m, &out);
	raft_outbox_send_after_persist(r, &out, 0);
}

/**
 * raft_handle_vote() - VOTE: RequestVote (Raft 5.2, 5.4.1)
 * @r: the core
 * @m: of the current term, or of an older one, which is told so
 */
void raft_handle_vote(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg out = raft_reply(r, m, RAFT_MSG_VOTE_RESP);

	/* 1. Reply false if term < currentTerm.
	 * 2. Grant if votedFor is null or the candidate (again: trap 7), and
	 *    the candidate's log is at least as up to date.  A term that has a
	 *    leader needs no other.
	 * A new log votes only for a candidate that asked this boot: founded_group() in
	 * data_loss.c.
	 */
	out.commit = r->commit;
	if (m->term == r->term &&
	    (!raft_data_loss_unproven(r) || m->to_inc == r->cfg.incarnation) &&
	    (r->vote == m->from ||
	     (!r->vote && !r->leader && !raft_election_protects_leader(r, m))) &&
	    raft_election_log_suffices(r, m->last_index, m->last_term)) {
		r->vote = m->from;
		raft_reset_election_timer(r);
	} else {
		refuse_candidate(r, m, &out);
	}
	raft_outbox_send_after_persist(r, &out, 0);
}

/**
 * raft_handle_vote_resp() - VOTE_RESP and PREVOTE_RESP
 * @r: the core
 * @p: the voter
 * @m: of the current term, or the grant of a pre-vote for the next one
 *
 * Each kind counts only in its own ballot (trap 8).
 */
void raft_handle_vote_resp(struct raft *r, struct raft_peer *p,
			   const struct raft_msg *m)
{
	bool pre = m->type == RAFT_MSG_PREVOTE_RESP;
	bool yes = !(m->flags & RAFT_MSG_REJECT);

	if (pre && r->election.trial_term && r->election.trial_term == r->term) {
		handle_trial_reply(r, p);
		return;
	}
	if (r->role != (pre ? RAFT_PRECANDIDATE : RAFT_CANDIDATE))
		return;
	if (yes && m->term != (pre ? next_term(r) : r->term))
		return;
	p->vote = yes ? 1 : -1;
	switch (raft_quorum_vote(r)) {
	case 1:
		if (pre)
			become_candidate(r, 0);
		break;
	case -1:
		raft_become_follower(r, r->term, 0);
		break;
	}
}
