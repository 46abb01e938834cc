/* SPDX-License-Identifier: GPL-2.0 */
/*
 * lost.pml - a new group, or a log that was lost or damaged (kmod/core/data_loss.c).
 *
 * A member with a new log cannot know whether the group is new, too (kmod/core/bootstrap.c).  It
 * polls the others, and once a majority was empty, it may vote for an empty log.  That vote makes
 * it a normal node.  Otherwise a leader readmits it by an entry (letin.inc).  The veto of a node
 * with entries is left out, because that node may be unreachable.
 *
 * A damaged entry is cut with all after it, and the node counts as having them.  A node that
 * cannot read its term and vote is lost, but for its log.
 *
 * Claim: no term has two leaders, and what is committed stays committed.  A log is only lost
 * while the other two have all that is committed; damage comes at any time.  With ALL the poll
 * must find all logs empty, and then one node that keeps the committed entries is enough (ONE).
 *
 * holds: -DT=3 -DL=4
 * long: -DT=3 -DL=4 -DLOSSES=2
 * long: -DT=3 -DL=5
 * holds: -DT=3 -DL=2 -DLOSSES=2 -DONE -DALL
 * fails: -DT=3 -DL=2 -DLOSSES=2 -DONE	a majority of new logs begins a second history
 * fails: -DT=3 -DL=2 -DLOSSES=2 -DONE -DALL -DOLDPOLL	replies from before the loss count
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
#ifdef ALL
#define IS_NEW(x) (d[x].blank && (polled[x] | BIT(x)) == FIRST)
#else
#define IS_NEW(x) (d[x].blank && polled[x])
#endif
#define MAYVOTE(j) (d[j].lost -> IS_NEW(j) && n[i].ln == 0 : REACHES(j, LAST(i), n[i].ln))
#define MAYLEAD (d[i].lost -> IS_NEW(i) : REACHES(i, LAST(i), n[i].ln))
/* An empty log campaigns with the date, which is above all terms so far. */
#define MAYPICK(t) (n[i].ln || t > date)
#define VOTED(x) d[x].lost = 0; date = (n[x].term > date -> n[x].term : date)
#define MAYTAKE(t) (!d[i].lost)
#define PAST(t) w = 0; do :: w < N -> g[t].proof[w] = 0; w++ :: else -> break od
#include "raft.inc"
#include "letin.inc"

byte losses = LOSSES, date;
byte polled[N];		/* the nodes that a new log has found empty */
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
#ifdef ONE
#define MAYLOSE(a, b) (clen && (HAS_ALL(a) || HAS_ALL(b)))
#else
#define MAYLOSE(a, b) (HAS_ALL(a) && HAS_ALL(b) && n[a].ln && n[b].ln)
#endif
#define POLL(j) \
	:: d_step { d[i].lost && d[i].blank && !IS_NEW(i) && n[j].ln == 0 && \
		(d[j].lost -> d[j].blank : !d[j].reach) -> polled[i] = polled[i] | BIT(j) }

proctype node(byte i) {
end:	do
	ELECTIONS
	FOR_TERMS(RECEIVE)
	COMMIT
	FOR_NODES(HEAR)
	FOR_TERMS(LET_IN)
	:: d_step { losses && !UNPROVEN(i) && MAYLOSE((i + 1) % 3, (i + 2) % 3) ->
		printf("%d loses its log\n", i);
#ifndef OLDPOLL
		polled[i] = 0;
#endif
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
	POLL((i + 1) % 3) POLL((i + 2) % 3)
	od
}

init {
	d_step {
		do :: k < 3 -> d[k].blank = 1; d[k].lost = 1; n[k].conf = FIRST; k++ :: else -> break od;
		n[3].term = T; k = 0
	}
	atomic { run node(0); run node(1); run node(2) }
}
