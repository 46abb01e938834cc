/* SPDX-License-Identifier: GPL-2.0 */
/*
 * lost.pml - a new group, or a log that was lost or damaged (kmod/core/data_loss.c).
 *
 * A member with a new log cannot know whether the group is new, too.  So it votes for a
 * candidate whose log is empty, and for no other.  If its vote made a leader whose log
 * begins in that term the group is as new as the log, and the node takes what that leader
 * sends.  Else a leader readmits it by an entry (letin.inc).
 *
 * A damaged entry is cut with all after it, and the node counts as having them.  A node that
 * cannot read its term and vote is lost, but for its log.
 *
 * Claim: no term has two leaders, and what is committed stays committed.  A log is only lost
 * while the other two have all that is committed; damage comes at any time.
 *
 * holds: -DT=3 -DL=4
 * long: -DT=3 -DL=4 -DLOSSES=2
 * long: -DT=3 -DL=5
 * fails: -DT=3 -DL=4 -DANYLEADER	a new log takes what any first leader sends
 * fails: -DT=3 -DL=4 -DLATE	a request of before the loss gets a vote
 * fails: -DT=3 -DL=4 -DNOREACH	a damaged log counts as what is left of it
 * fails: -DT=3 -DL=4 -DFORGETFUL	who cannot read its vote votes again
 */
#define N 4
#ifndef LOSSES
#define LOSSES 1	/* damage included */
#endif
#define FIRST 7		/* configuration; node 3 is nobody */

#define INITIAL(x) FIRST
#ifdef NOREACH
#define REACHES(x, term, index) true
#else
#define REACHES(x, term, index) GE(term, index, d[x].reach_term, d[x].reach)
#endif
/* A new log that has entries was readmitted. */
#define UNPROVEN(x) (d[x].lost && !(d[x].blank && n[x].ln))
#define MAYVOTE(j) (UNPROVEN(j) -> d[j].blank && n[i].ln == 0 : REACHES(j, LAST(i), n[i].ln))
#define MAYLEAD (UNPROVEN(i) -> d[i].blank : REACHES(i, LAST(i), n[i].ln))
#define VOTE (i + 1)
#ifdef ANYLEADER
#define FOUNDED(t) (TERM(l[t].e[0]) == t)
#else
#define FOUNDED(t) (TERM(l[t].e[0]) == t && n[i].term == t && n[i].vote == l[t].id)
#endif
#define MAYTAKE(t) (!UNPROVEN(i) || (d[i].blank && FOUNDED(t)))
#define PAST(t) w = 0; do :: w < N -> g[t].proof[w] = 0; w++ :: else -> break od
#include "raft.inc"
#include "letin.inc"

byte losses = LOSSES;
/* Has x all that is committed, and knows it? */
#define HAS_ALL(x) (!UNPROVEN(x) && REACHES(x, LAST(x), n[x].ln) && n[x].ln >= clen && \
	(clen == 0 || n[x].e[clen - 1] == clog[clen - 1]))

/* i has the first k entries, and the next one is damaged. */
#define DAMAGE(k) \
	:: d_step { losses && !UNPROVEN(i) && n[i].ln > k -> \
		printf("%d: entry %d of %d is damaged\n", i, k + 1, n[i].ln); \
		losses--; boot(i); \
		if \
		:: REACHES(i, LAST(i), n[i].ln) -> d[i].reach_term = LAST(i); d[i].reach = n[i].ln \
		:: else \
		fi; \
		w = k; \
		do :: w < n[i].ln -> n[i].e[w] = 0; w++ :: else -> break od; \
		n[i].ln = k; d[i].blank = 0; d[i].lost = 0; TIDY }
#ifdef LATE
/* A request of before the loss comes to the new log. */
#define LATE_VOTE(t) \
	:: d_step { UNPROVEN(i) && n[i].term <= t && !n[i].vote && l[t].ln && TERM(l[t].e[0]) == t -> \
		printf("%d votes for the leader of term %d, late\n", i, t); raise(i, t); n[i].vote = l[t].id; TIDY }
#else
#define LATE_VOTE(t)
#endif

proctype node(byte i) {
end:	do
	ELECTIONS
	FOR_TERMS(RECEIVE)
	COMMIT
	FOR_NODES(HEAR)
	FOR_TERMS(LET_IN)
	:: d_step { losses && !UNPROVEN(i) && HAS_ALL((i + 1) % 3) && HAS_ALL((i + 2) % 3) ->
		printf("%d loses its log\n", i);
		losses--; wipe(i); d[i].lost = 1; TIDY }
	DAMAGE(0) DAMAGE(1) DAMAGE(2)
	:: d_step { losses && !UNPROVEN(i) && n[i].ln ->
		printf("%d forgets term and vote\n", i);
		losses--; boot(i);
		n[i].term = LAST(i); n[i].vote = 0; d[i].blank = 0;
#ifndef FORGETFUL
		d[i].lost = 1;
#endif
		TIDY }
	FOR_TERMS(LATE_VOTE)
	od
}

init {
	d_step {
		do :: k < 3 -> d[k].blank = 1; d[k].lost = 1; n[k].conf = FIRST; k++ :: else -> break od;
		n[3].term = T; k = 0
	}
	atomic { run node(0); run node(1); run node(2) }
}
