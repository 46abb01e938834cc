/* SPDX-License-Identifier: GPL-2.0 */
/*
 * peer_commit.pml - disks that go back unnoticed, beside an intact node (kmod/core/peer_commit.c).
 *
 * Node 0 leads term 1, and is never restored.  The others go back to a prefix of their logs, any
 * number of times, but only before the next election: the rule does not cover forgotten votes.
 * After its start, a node polls node 0, and then neither votes for nor leads with a log that is
 * shorter than the commit index in the answer.
 *
 * Claim: no term has two leaders, and what is committed stays committed, if the answer comes before
 * the node takes part in an election.
 *
 * holds: -DT=3 -DL=4
 * long: -DT=3 -DL=5
 * fails: -DT=2 -DL=4 -DUNREACHABLE	an election comes before the answer
 * fails: -DT=2 -DL=4 -DVOTES	a node votes for a shorter log
 * fails: -DT=2 -DL=4 -DLEADS_ANYWAY	a node leads with a shorter log
 */
#define N 4
#define INITIAL(x) 7	/* node 3 is nobody */
#ifdef UNREACHABLE
#define COVERS(x) (n[i].ln >= shown[x])
#else
#define COVERS(x) (!polls[x] && n[i].ln >= shown[x])
#endif
#ifdef VOTES
#define MAYVOTE(j) !polls[j]
#else
#define MAYVOTE(j) COVERS(j)
#endif
#ifdef LEADS_ANYWAY
#define MAYLEAD !polls[i]
#else
#define MAYLEAD COVERS(i)
#endif
#define MAYTAKE(t) true
#define PAST(t) skip
#include "raft.inc"

bit polls[N];		/* the node has started, and has no answer yet */
byte shown[N];

#define RESTORE(k) \
	:: d_step { i != 0 && n[i].ln > k && n[0].term == 1 && n[1].term == 1 && n[2].term == 1 -> \
		printf("%d goes back to %d entries\n", i, k); \
		w = k; \
		do :: w < L -> n[i].e[w] = 0; w++ :: else -> break od; \
		n[i].ln = k; polls[i] = 1; shown[i] = 0; TIDY }

proctype node(byte i) {
end:	do
	ELECTIONS
	FOR_TERMS(RECEIVE)
	COMMIT
	:: d_step { LEADS(i) && n[i].term == 1 && n[i].ln < L - 1 -> add(i, 0); TIDY }
	RESTORE(1) RESTORE(2)
	/* The poll tells node 0 of the restart, so that old acknowledgments count no more. */
	:: d_step { polls[i] && n[0].term == 1 ->
		printf("%d hears of the commit index %d\n", i, l[1].commit);
		polls[i] = 0; shown[i] = l[1].commit; l[1].match[i] = 0 }
	od
}

init {
	d_step { begin(7); n[3].term = T }
	atomic { run node(0); run node(1); run node(2) }
}
