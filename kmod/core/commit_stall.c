// SPDX-License-Identifier: GPL-2.0
/*
 * commit_stall.c - deposing a leader that cannot commit.
 *
 * A leader can pass CheckQuorum and still be unable to commit, while its heartbeats prevent the
 * election of a better leader. This file decides when such a leader steps down, and how long it
 * then backs off from elections.
 */
#include "raft_env.h"
#include "internal.h"

/* Commits count as stalled after this many election timeouts without progress. */
#define STALL_TIMEOUTS	8
/* The initial and maximum election backoff, in election timeouts. */
#define BACKOFF_MIN	4
#define BACKOFF_MAX	4096
#define BACKOFF_KEPT	16	/* the first 1/16 of a backoff cannot be waived */

/* Restart stall detection when this node becomes leader. */
void raft_commit_stall_reset(struct raft *r)
{
	r->election.stall.checks = 0;
	r->election.stall.commit = r->commit;
	r->election.stall.last = r->log.last;
}

/*
 * A voter is stuck if it needs a snapshot and replies, but has stored no chunk of the snapshot for
 * STALL_TIMEOUTS election timeouts. Its disk may be hanging.
 */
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
 * Is a voter stuck, and could another leader form a majority without the stuck voters? This node
 * counts towards that majority only if it is in contact with another healthy voter.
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

/*
 * Measure replication progress. The sum grows while any voter is catching up on the entries that
 * the log held at the last commit.
 */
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
 * Update the progress counters. Return true if commits have stalled and this leader may be unable
 * to bring a member up to date: its snapshot is damaged, it cannot read entries from disk, or a
 * voter is stuck. Presumably the majority depends on that member. A leadership transfer cannot
 * always resolve this, because the leader may not hear the nodes that could take over.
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

/*
 * Called on a leader once per election timeout. Returns true if the leader must step down, and
 * starts a backoff so that other nodes campaign first.
 *
 * If no other node can win, this node is elected again and stalls again. Each election uses log
 * space for a no-op, so the backoff doubles every time.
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

/*
 * This node has rejected a candidate whose log, ending at @last, is out of date. The group may
 * therefore need this node as leader, so end the backoff early, unless the candidate would need
 * this node's damaged snapshot. Leading again may not help either, so this node always waits for
 * the first 1/BACKOFF_KEPT of the backoff.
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
