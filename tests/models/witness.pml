/* SPDX-License-Identifier: GPL-2.0 */
/*
 * witness.pml - voters whose log has no commands (kmod/core/quorum.c, leader.c).
 *
 * At most half of the voters are witnesses, in each half of a joint configuration.  None of
 * them leads.  A witness gets an entry when the leader and another full voter have it,
 * or if there is no other.
 * Claim: whoever dies, one of the others has the commands of all that is committed, and can
 * lead (DISKS: only the first of the two).
 *
 * A former witness that kept its log and is a full voter (FORMER: node 3) lacks commands
 * for ever.  It does not lead, and what it acknowledges does not count.
 *
 * Only one node may die, so configurations have three voters at least.  An election during a
 * change means that somebody was cut off, so there is only one of the two, but for DISKS.
 *
 * Left out, beside what raft.inc says: full voters that are slow or cut off, for then a
 * witness gets what only the leader has.
 *
 * holds: -DT=3 -DL=4
 * holds: -DT=2 -DL=4 -DCHANGES=1
 * holds: -DT=2 -DL=4 -DCHANGES=1 -DDISKS
 * holds: -DT=2 -DL=4 -DFIRST=11 -DWITNESSES=0 -DFORMER -DDISKS
 * long: -DT=3 -DL=4 -DFIRST=15 -DWITNESSES=12
 * long: -DT=2 -DL=4 -DCHANGES=1 -DWITNESSES=12
 * long: -DT=2 -DL=5 -DCHANGES=2 -DDISKS
 * fails: -DT=2 -DL=4 -DFIRSTHAND	a witness gets what only the leader has
 * fails: -DT=2 -DL=4 -DCHANGES=1 -DWITNESSES=12 -DMANY	two of three voters are witnesses
 * fails: -DT=2 -DL=4 -DFIRST=11 -DWITNESSES=0 -DFORMER -DDISKS -DCOUNTED	a former witness counts
 */
#define N 4
#ifndef CHANGES
#define CHANGES 0
#endif
#ifndef FIRST
#define FIRST 7		/* configuration of the first three nodes */
#endif
#ifndef WITNESSES
#define WITNESSES 4	/* those who are witnesses, if they are members */
#endif
#define WITNESS(x) (WITNESSES & BIT(x))
#ifdef FORMER
#define BARE(x) (WITNESS(x) || x == 3)
#else
#define BARE(x) WITNESS(x)
#endif

#define INITIAL(x) FIRST
#define MAYVOTE(j) true
#if CHANGES && !defined(DISKS)
#define MAYLEAD false
#else
#define MAYLEAD (!BARE(i) && (VOTERS(n[i].conf) & BIT(i)))
#endif
#define MAYTAKE(t) true
#define PAST(t) shown[t] = 0
#ifdef MANY
#define FITS(c) (CNT(c) >= 3)
#else
#define FITS(c) (CNT(c) >= 3 && 2 * CNT(WITNESSES & (c)) <= CNT(c))
#endif
#ifdef FIRSTHAND
#define SENDS(t) true
#else
#define SENDS(t) (!WITNESS(i) || k < shown[t])
#endif
#ifdef COUNTED
#define COUNTS(t) true
#else
#define COUNTS(t) (WITNESS(i) || !BARE(i))
#endif
#include "raft.inc"

byte changes = CHANGES;
byte shown[T + 1];	/* so much the leader of that term lets witnesses have */
#define SHOWN shown[n[i].term]

/* Witnesses may have what j has. */
#define SHOW(j) \
	:: d_step { LEADS(i) && j != i && !WITNESS(j) && (VOTERS(n[i].conf) & BIT(j)) && SHOWN < ME.match[j] -> \
		SHOWN = ME.match[j] }

proctype node(byte i) {
end:	do
	ELECTIONS
	FOR_TERMS(RECEIVE)
	FOR_NODES(SHOW)
	:: d_step { LEADS(i) && (VOTERS(n[i].conf) & ~(WITNESSES | BIT(i))) == 0 && SHOWN < n[i].ln ->
		SHOWN = n[i].ln }
	COMMIT
#if CHANGES
	FOR_NODES(CHANGE)
	JOINTLY
#endif
	od
}

/* Has k all that is committed, and would a majority without v elect it? */
#define HAS_ALL (!BARE(k) && n[k].ln >= clen && n[k].e[clen - 1] == clog[clen - 1])
#ifdef DISKS
#define ELECTABLE true
#else
#define ELECTABLE (((FIRST | VOTERS(n[k].conf)) & BIT(k)) && QUORUM(cc, n[k].conf))
#endif
proctype watch() {
end:	do
	:: d_step {
		true ->
		do
		:: v < N ->
			ok = 0; k = 0;
			do
			:: k < N && !ok ->
				cc = 0; w = 0;
				do
				:: w < N -> cc = (w != v && GE(LAST(k), n[k].ln, LAST(w), n[w].ln) -> cc | BIT(w) : cc); w++
				:: else -> break
				od;
				ok = k != v && HAS_ALL && ELECTABLE;
				k++
			:: else -> break
			od;
			assert(ok);
			v++
		:: else -> break
		od;
		TIDY }
	od
}

init {
	d_step { begin(FIRST) }
	atomic { run node(0); run node(1); run node(2); run node(3); run watch() }
}
