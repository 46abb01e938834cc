/* SPDX-License-Identifier: GPL-2.0 */
/*
 * restored.pml - VMs that go back in time, and get new generation ids (kmod/core/restored.c).
 *
 * A restored node has a prefix of its log, an earlier term, and no vote.  What it acknowledged
 * before still counts.  It is in doubt until a leader readmits it by an entry (letin.inc).  Entries
 * that were overwritten do not come back here; the simulator's mode "restores" has those.
 *
 * Claim: no term has two leaders, and what is committed stays committed, whichever nodes go back.
 *
 * holds: -DT=3 -DL=4 -DRESTORES=1
 * holds: -DT=2 -DL=4 -DRESTORES=3
 * long: -DT=3 -DL=4 -DRESTORES=2
 * fails: -DT=3 -DL=4 -DRESTORES=1 -DVOTES	a node in doubt votes
 * fails: -DT=3 -DL=4 -DRESTORES=1 -DLEADS_ANYWAY	it campaigns
 * fails: -DT=3 -DL=4 -DRESTORES=1 -DCOUNTS_ANYWAY	it acknowledges entries
 * fails: -DT=3 -DL=4 -DRESTORES=1 -DNOENTRY	a leader readmits it without a new entry
 */
#define N 4
#define INITIAL(x) 7	/* node 3 is nobody */
#define REACHES(x, term, index) GE(term, index, d[x].reach_term, d[x].reach)
#ifdef VOTES
#define MAYVOTE(j) REACHES(j, LAST(i), n[i].ln)
#else
#define MAYVOTE(j) (!d[j].lost && REACHES(j, LAST(i), n[i].ln))
#endif
#ifdef LEADS_ANYWAY
#define MAYLEAD REACHES(i, LAST(i), n[i].ln)
#else
#define MAYLEAD (!d[i].lost && REACHES(i, LAST(i), n[i].ln))
#endif
#ifdef COUNTS_ANYWAY
#define MAYTAKE(t) true
#else
#define MAYTAKE(t) (!d[i].lost)
#endif
#define PAST(t) w = 0; do :: w < N -> g[t].proof[w] = 0; w++ :: else -> break od
#include "raft.inc"
#include "letin.inc"

byte restores = RESTORES;

/* i goes back to when it had k entries. */
#define RESTORE(k) \
	:: d_step { restores && n[i].ln >= k -> \
		printf("%d goes back to %d entries\n", i, k); \
		restores--; boot(i); w = k; \
		do :: w < L -> n[i].e[w] = 0; w++ :: else -> break od; \
		n[i].ln = k; n[i].term = LAST(i); n[i].vote = 0; \
		d[i].lost = 1; d[i].reach = 0; d[i].reach_term = 0; TIDY }

proctype node(byte i) {
end:	do
	ELECTIONS
	FOR_TERMS(RECEIVE)
	COMMIT
	FOR_NODES(HEAR)
	FOR_TERMS(LET_IN)
	:: d_step { LEADS(i) && n[i].ln == 1 -> add(i, 0); TIDY }
	RESTORE(1) RESTORE(2) RESTORE(3)
	od
}

init {
	d_step { begin(7); n[3].term = T }
	atomic { run node(0); run node(1); run node(2) }
}
