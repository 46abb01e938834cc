// SPDX-License-Identifier: GPL-2.0
/*
 * commit_stall.c - a leader that commits nothing, and keeps others from doing better.
 *
 * Decides when such a leader steps down, and how long it stands back from elections.
 *
 * Owns raft.standstill.
 *
 * Runs in the thread that steps the core.
 */
#include "raft_env.h"
#include "internal.h"

/* Election timeouts in which nothing is committed, before a leader looks for the reason. */
#define STALL_TIMEOUTS	8
/* Election timeouts until it stands for election again: at first, and at most. */
#define BACKOFF_MIN	4
#define BACKOFF_MAX	4096
#define BACKOFF_KEPT	16	/* 1/16 of that pause stays, whatever candidates need */

/**
 * raft_commit_stall_reset() - this node begins to lead
 * @r: the core
 */
void raft_commit_stall_reset(struct raft *r)
{
	r->election.stall.checks = 0;
	r->election.stall.commit = r->commit;
	r->election.stall.last = r->log.last;
}

/* Does a voter answer, but store nothing of the snapshot that it needs?  Its disk may hang. */
static bool is_stuck(const struct raft *r, const struct raft_peer *p)
{
	return raft_peer_votes(p) && p->active && p->state == RAFT_SNAPSHOT &&
	       r->now - p->snap.progress_at >= STALL_TIMEOUTS * r->cfg.election_timeout;
}

static u64 is_healthy(const struct raft *r, const struct raft_peer *p)
{
	return !is_stuck(r, p);
}

static u64 is_other_healthy(const struct raft *r, const struct raft_peer *p)
{
	return p != r->self && !is_stuck(r, p);
}

/*
 * It counts only if another leader could do without such voters.  One that this node hears would
 * have this node, too, for its majority.
 */
static bool snapshot_is_stuck(const struct raft *r)
{
	bool stuck = false, heard = false;
	const struct raft_peer *p;

	raft_for_each_peer(r, p) {
		stuck |= is_stuck(r, p);
		heard |= raft_peer_votes(p) && p->active && is_other_healthy(r, p);
	}
	return stuck && raft_quorum_reached(r, heard ? is_healthy : is_other_healthy);
}

/* It grows while a voter catches up with what was there when this leader last committed. */
static u64 match_sum_of(const struct raft *r)
{
	const struct raft_peer *p;
	u64 sum = 0;

	raft_for_each_peer(r, p)
		if (raft_peer_votes(p))
			sum += min(p->match, r->election.stall.last);
	return sum;
}

/*
 * Nothing was committed for long, and this leader cannot bring a member up to date: so the
 * member is needed for a majority.  Other nodes could do better, but this leader may not hear
 * them.  Then it can hand over to nobody, and its heartbeats keep them from leading.
 */
static bool is_stalled(struct raft *r)
{
	struct raft_commit_stall *s = &r->election.stall;
	u64 match_sum = match_sum_of(r);

	if (r->commit != s->commit || r->commit == r->log.last)
		s->last = r->log.last;
	s->checks = r->commit == s->commit && r->commit < r->log.last && match_sum == s->match_sum ?
		   s->checks + 1 : 0;
	s->commit = r->commit;
	s->match_sum = match_sum;
	return s->checks >= STALL_TIMEOUTS &&
	       (raft_snapshot_unfit(r) || r->lead.fetch.failing_since || snapshot_is_stuck(r));
}

/**
 * raft_commit_stall_check() - must this leader step down?  Once an election timeout
 * @r: the core, a leader
 *
 * The others come first then.  If none of them can win, this one is elected again, and can do no
 * more than before.  Each time costs an entry, so the pause doubles until something has changed.
 *
 * Return: true if so; the pause has begun.
 */
bool raft_commit_stall_check(struct raft *r)
{
	struct raft_commit_stall *s = &r->election.stall;

	if (!is_stalled(r))
		return false;
	s->backoff = min_t(u64, max_t(u64, 2 * s->backoff, BACKOFF_MIN), BACKOFF_MAX);
	s->until = r->now + s->backoff * r->cfg.election_timeout;
	return true;
}

/**
 * raft_commit_stall_end_backoff() - a candidate has an older log, and cannot win with this node
 * @r: the core
 * @last: the last index of the candidate
 *
 * If the candidate lacks only what is whole here, this node is needed again.  That may be in
 * vain, too, so a part of the pause is kept.
 */
void raft_commit_stall_end_backoff(struct raft *r, u64 last)
{
	u64 waived = r->election.stall.backoff - r->election.stall.backoff / BACKOFF_KEPT;

	if (r->now >= r->election.stall.until || (last < r->log.base && raft_snapshot_unfit(r)))
		return;
	if (r->now + waived * r->cfg.election_timeout < r->election.stall.until)
		return;
	r->election.stall.until = 0;
	raft_reset_election_timer(r);
}
