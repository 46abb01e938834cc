/* SPDX-License-Identifier: GPL-2.0 */
/*
 * blank.pml - a node that comes with an empty disk and knows no configuration
 * (kmod/core/data_loss.c).
 *
 * Any node may be emptied at any time, whether it votes, was removed, or is to be added
 * again, and others may still count on it.  It votes for nobody and takes nothing until
 * a leader readmits it, which has committed an entry for that, without it.  From then on
 * the node counts as having the log up to that entry: its reach.  Claim: no term has two
 * leaders, and what is committed stays committed, also while configurations change.
 *
 * Left out, beside what raft.inc says: a store of a new group, which votes before it is
 * readmitted (lost.pml); that a joint configuration waits until those that it adds are
 * readmitted, for that is a matter of progress.
 *
 * holds: -DT=2 -DL=4
 * long: -DT=2 -DL=5 -DEMPTIED=2
 * long: -DT=3 -DL=4
 * long: -DT=2 -DL=4 -DJOINT
 * fails: -DT=2 -DL=4 -DTRUSTED	an empty store votes and acknowledges
 * fails: -DT=2 -DL=5 -DNOENTRY	the commit index readmits it, without an entry
 * fails: -DT=2 -DL=5 -DNOREACH	who was readmitted counts as having what it has
 */
#define N 4
#ifndef EMPTIED
#define EMPTIED 1	/* disks */
#endif
#ifndef CHANGES
#define CHANGES 2
#endif
#define FIRST 7		/* configuration of the first three nodes */

#ifdef TRUSTED
#define LOST 0
#else
#define LOST 1
#endif
#define INITIAL(x) (d[x].blank -> 0 : FIRST)
#ifdef NOREACH
#define REACHES(x, term, index) true
#else
#define REACHES(x, term, index) GE(term, index, d[x].reach_term, d[x].reach)
#endif
#define MAYVOTE(j) (!d[j].lost && REACHES(j, LAST(i), n[i].ln))
#define MAYLEAD (!d[i].lost && REACHES(i, LAST(i), n[i].ln))
#define MAYTAKE(t) (!d[i].lost)
#define PAST(t) w = 0; do :: w < N -> g[t].proof[w] = 0; w++ :: else -> break od
#include "raft.inc"
#include "letin.inc"

byte emptied = EMPTIED, changes = CHANGES;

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
	:: d_step { emptied && n[i].ln ->
		printf("%d comes with an empty disk\n", i);
		emptied--;
		wipe(i); d[i].lost = LOST; TIDY }
	od
}

init {
	d_step {
		do
		:: k < N ->
			d[k].blank = !(FIRST & BIT(k)); d[k].lost = d[k].blank && LOST; k++
		:: else -> break
		od;
		begin(FIRST)
	}
	atomic { run node(0); run node(1); run node(2); run node(3) }
}
