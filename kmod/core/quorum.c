// SPDX-License-Identifier: GPL-2.0
/*
 * quorum.c - majority calculations for commits, votes, reads and leases.
 *
 * These functions read the peer table and change nothing. Learners and removed nodes never count. A
 * joint configuration needs a majority in both of its halves, C_old and C_new (Raft 6, pitfall 19).
 */
#include "raft_env.h"
#include "internal.h"

/* The halves of a joint configuration. An ordinary configuration has only HALF_NEW. */
enum half {
	HALF_NEW,
	HALF_OLD,
};

static bool votes_in(const struct raft_peer *p, enum half which)
{
	/* Non-members never count, not even a leader removing itself (thesis 4.2.2, pitfall 23). */
	if (!p->member)
		return false;
	if (which == HALF_OLD)
		return p->flags & RAFT_MEMBER_OLD;
	return !(p->flags & (RAFT_MEMBER_LEARNER | RAFT_MEMBER_GONE));
}

/* Return the size of a majority. With no voters this is 1, which can never be reached. */
static inline u32 majority_of(const struct raft *r, enum half which)
{
	const struct raft_peer *p;
	u32 n = 0;

	raft_for_each_peer(r, p)
		n += votes_in(p, which);
	return n / 2 + 1;
}

static bool half_counts(const struct raft *r, enum half which)
{
	if (which == HALF_NEW)
		return true;
	return raft_is_joint(&r->members.conf);
}

/* Return the highest value of @number() that a majority of one half has reached. */
static inline u64 half_reached(const struct raft *r, enum half which,
			       u64 (*number)(const struct raft *r, const struct raft_peer *p))
{
	u64 sorted[RAFT_MAX_NODES], x;
	const struct raft_peer *p;
	u32 n = 0, i;

	raft_for_each_peer(r, p) {
		if (!votes_in(p, which))
			continue;
		x = number(r, p);
		for (i = n++; i && sorted[i - 1] < x; i--)
			sorted[i] = sorted[i - 1];
		sorted[i] = x;
	}
	return n ? sorted[majority_of(r, which) - 1] : 0;
}

/*
 * Return the highest value x such that @number() is at least x for a majority of the voters.
 * Returns 0 if there are no voters.
 */
u64 raft_quorum_reached(const struct raft *r,
			u64 (*number)(const struct raft *r, const struct raft_peer *p))
{
	u64 best = half_reached(r, HALF_NEW, number);

	if (half_counts(r, HALF_OLD))
		best = min(best, half_reached(r, HALF_OLD, number));
	return best;
}

static u64 match_of(const struct raft *r, const struct raft_peer *p)
{
	(void)r;
	return p->match;
}

/* Return the highest index that is durable on a majority. */
u64 raft_quorum_match(const struct raft *r)
{
	return raft_quorum_reached(r, match_of);
}

static u64 round_of(const struct raft *r, const struct raft_peer *p)
{
	return p == r->self ? r->lead.round : p->heartbeat.acked_round;
}

/*
 * Return the last heartbeat round that a majority has answered, or 0. A leader that is a voter
 * counts as having answered every round.
 */
u64 raft_quorum_round(const struct raft *r)
{
	return raft_quorum_reached(r, round_of);
}

static bool half_with(const struct raft *r, enum half which, const struct raft_peer *p)
{
	return (u32)votes_in(r->self, which) + votes_in(p, which) >= majority_of(r, which);
}

/* Are this node and @p, which is another node, a quorum by themselves? */
bool raft_quorum_with(const struct raft *r, const struct raft_peer *p)
{
	return half_with(r, HALF_NEW, p) &&
	       (!half_counts(r, HALF_OLD) || half_with(r, HALF_OLD, p));
}

static u64 lease_of(const struct raft *r, const struct raft_peer *p)
{
	return p == r->self ? r->boot_now + r->cfg.election_timeout :
			      p->heartbeat.lease_until;
}

/*
 * Return the time until which a majority refuses to vote for another node, or 0. The time is on the
 * clock of raft.boot_now. A leader that is a voter counts towards that majority.
 */
u64 raft_quorum_lease(const struct raft *r)
{
	return raft_quorum_reached(r, lease_of);
}

/* Tally the votes of one half: 1 if won, -1 if lost, 0 if undecided. */
static int half_vote(const struct raft *r, enum half which)
{
	u32 yes = 0, no = 0, n = 0, need = majority_of(r, which);
	const struct raft_peer *p;

	raft_for_each_peer(r, p) {
		if (!votes_in(p, which))
			continue;
		n++;
		yes += p->vote > 0;
		no += p->vote < 0;
	}
	if (yes >= need)
		return 1;
	return n - no < need ? -1 : 0;
}

/*
 * Tally an election or pre-vote: 1 if won, -1 if lost, 0 if undecided. Each voter counts once, even
 * if its reply is duplicated (pitfall 7).
 */
int raft_quorum_vote(const struct raft *r)
{
	int result = half_vote(r, HALF_NEW);

	if (half_counts(r, HALF_OLD))
		result = min(result, half_vote(r, HALF_OLD));
	return result;
}

static u64 active_of(const struct raft *r, const struct raft_peer *p)
{
	return p == r->self || p->active;
}

/* CheckQuorum: has a majority replied since the last check? A voting leader counts itself. */
bool raft_quorum_active(const struct raft *r)
{
	return raft_quorum_reached(r, active_of);
}
