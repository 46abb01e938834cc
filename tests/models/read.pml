/* SPDX-License-Identifier: GPL-2.0 */
/*
 * read.pml - the leader answers a follower's read without a round of heartbeats
 * (kmod/core/read_index.c).
 *
 * The request carries the follower's term, and may arrive at any later time. The leader of that
 * term answers with its commit index if it has committed in its term, if the two nodes are a
 * quorum, and if the follower's present incarnation has acknowledged entries in the term. Claim:
 * the answer covers all entries that were committed when the request was sent, although disks are
 * wiped and configurations change.
 *
 * Left out, beside what raft.inc says: commits by the acknowledgment of a node that has been wiped
 * since (blank.pml), and restarts with an intact disk, which only reset the match index.
 *
 * holds: -DT=2 -DL=4 -DCHANGES=0
 * holds: -DT=2 -DL=3
 * long: -DT=2 -DL=4 -DCHANGES=2
 * long: -DT=3 -DL=4 -DCHANGES=0
 * long: -DT=2 -DL=4 -DJOINT -DWIPES=0
 * fails: -DT=2 -DL=3 -DCHANGES=0 -DNOACK	a wiped node confirms a deposed leader
 * fails: -DT=2 -DL=3 -DCHANGES=0 -DOLDACK	an earlier incarnation's acknowledgment counts
 * fails: -DT=2 -DL=3 -DCHANGES=0 -DNOCOMMIT	the leader has not committed in its term
 * fails: -DT=2 -DL=3 -DWIPES=0 -DNOQUORUM	any two nodes are enough
 * fails: -DT=2 -DL=3 -DWIPES=0 -DJOINT -DONEHALF	a quorum of C_new is enough
 * fails: -DT=2 -DL=3 -DCHANGES=0 -DLATER	the request also confirms reads that began later
 */
#define N 4
#ifndef WIPES
#define WIPES 1
#endif
#ifndef CHANGES
#define CHANGES 1
#endif
#define FIRST 7		/* configuration of the first three nodes */

#define INITIAL(x) (d[x].blank -> 0 : FIRST)
#define REACHES(x, term, index) GE(term, index, d[x].reach_term, d[x].reach)
#define MAYVOTE(j) (!d[j].lost && REACHES(j, LAST(i), n[i].ln))
#define MAYLEAD MAYVOTE(i)
#define MAYTAKE(t) (!d[i].lost)
#define PAST(t) w = 0; do :: w < N -> g[t].proof[w] = 0; w++ :: else -> break od
#include "raft.inc"
#include "letin.inc"

byte wipes = WIPES, changes = CHANGES;
/* The request: its sender, its term (0 if there is none), and the entries committed before it. */
byte asker, asked_term, needed;

#define PAIR (BIT(i) | BIT(asker))
#if defined(NOQUORUM)
#define ENOUGH true
#elif defined(ONEHALF)
#define ENOUGH HALF(PAIR, NEW(n[i].conf))
#else
#define ENOUGH QUORUM(PAIR, n[i].conf)
#endif
#ifdef NOACK
#define ACKED true
#else
#define ACKED (ME.match[asker] > 0)
#endif
#ifdef NOCOMMIT
#define CURRENT true
#else
#define CURRENT CONFIRMED
#endif
#ifdef LATER
#define NEEDED clen
#else
#define NEEDED needed
#endif

/* i hears the leader of term t, as even a wiped node does, and asks for a read index. */
#define ASK(t) \
	:: d_step { !asked_term && l[t].ln && l[t].id != i + 1 && n[i].term <= t -> \
		printf("%d asks in term %d, %d entries are committed\n", i, t, clen); \
		raise(i, t); asker = i; asked_term = t; needed = clen; TIDY }

proctype node(byte i) {
end:	do
	ELECTIONS
	FOR_TERMS(RECEIVE)
	COMMIT
	FOR_NODES(CHANGE)
#ifdef JOINT
	JOINTLY
#endif
	FOR_NODES(HEAR)
	FOR_TERMS(LET_IN)
	FOR_TERMS(ASK)
	:: d_step { LEADS(i) && n[i].term == asked_term && CURRENT && ENOUGH && ACKED ->
		printf("%d answers %d\n", i, ME.commit);
		assert(ME.commit >= NEEDED) }
	:: d_step { wipes && n[i].ln ->
		printf("%d is wiped\n", i);
		wipes--; wipe(i); d[i].lost = 1;
		/* A reply to the earlier incarnation would be dropped. */
		if :: asker == i -> asker = 0; asked_term = 0; needed = 0 :: else fi;
#ifndef OLDACK
		v = 1;
		do :: v <= T -> l[v].match[i] = 0; v++ :: else -> break od;
#endif
		TIDY }
	od
}

init {
	d_step {
		d[3].blank = 1;
		begin(FIRST)
	}
	atomic { run node(0); run node(1); run node(2); run node(3) }
}
