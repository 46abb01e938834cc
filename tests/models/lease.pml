/* SPDX-License-Identifier: GPL-2.0 */
/*
 * lease.pml - a leader that may answer reads by itself (kmod/core/lease.c, vote_lease.c).
 *
 * A follower that hears a leader promises to help nobody else to lead for an election
 * et, its own one, and says so in its answer.  The leader counts that from when it
 * sent the heartbeat; it has a lease while a majority has promised, itself included.
 * Nodes get newer terms, other time-outs and new boots at any moment.  The hard state says
 * how long a vote lease can be, and a boot keeps one of that length.  Who tells a follower to
 * campaign has no lease any more in its term, for that campaign ends vote leases, however
 * late it comes.  That campaign is for the next term only: a later one could depose a leader that
 * knows nothing of it.  Claim: while a leader has a lease nobody else is elected.
 *
 * Left out: logs, changes of members; clocks that differ, of which a lease takes off a
 * part; heartbeats that need no answer.  Messages take no time but where a premise is left
 * out: one that does makes a lease shorter, and a vote lease end later.
 *
 * holds: -DT=2 -DD=2
 * holds: -DT=3 -DD=1
 * long: -DT=3 -DD=2
 * long: -DT=2 -DD=3	with three terms too, the states need more than 8 GB
 * fails: -DT=2 -DD=2 -DNOTERM	a newer term ends a vote lease
 * fails: -DT=2 -DD=2 -DNOSELF	a node promises nothing for itself
 * fails: -DT=2 -DD=2 -DNOSET	a shorter time-out ends a vote lease
 * fails: -DT=2 -DD=2 -DNODISK	a boot promises what its own time-out is
 * fails: -DT=2 -DD=2 -DNOSTART	a lease begins when the answer comes
 * fails: -DT=2 -DD=2 -DNOEND	who told a follower to campaign has a lease again
 * fails: -DT=3 -DD=1 -DNONEXT	a campaign that the leader wants skips a term
 */
#define N 3
#define BIT(x) (1 << (x))

/* Times are ticks that are left, at most D. */
typedef Node {
	byte term; bit vote; bit leads;
	bit asks; bit wanted;		/* a candidate; did the leader tell it to? */
	byte et; byte vlease; byte disk;	/* its time-out; a vote lease, and the longest on disk */
	/* A leader: */
	bit told;
	byte lease[N];
	byte said[N]			/* what an answer on its way promises */
};
Node n[N];
byte campaigns[T + 1];			/* told to, in that term */
byte k, w;

#define OTHER(i) ((i + 1) % N)
#define THIRD(i) ((i + 2) % N)
#define LEASED(x) (n[x].leads && !n[x].told && (n[x].lease[OTHER(x)] || n[x].lease[THIRD(x)]))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

inline step_down(x) {
	n[x].leads = 0; n[x].told = 0; n[x].asks = 0; n[x].wanted = 0;
	k = 0;
	do :: k < N -> n[x].lease[k] = 0; n[x].said[k] = 0; k++ :: else -> break od;
	k = 0
}
inline raise(x, to) {
	if
	:: n[x].term < to ->
		step_down(x); n[x].term = to; n[x].vote = 0;
#ifdef NOTERM
		n[x].vlease = 0
#endif
	:: else
	fi
}
inline check() {
	assert(!(LEASED(0) && ((n[1].leads && n[1].term > n[0].term) || (n[2].leads && n[2].term > n[0].term))));
	assert(!(LEASED(1) && ((n[0].leads && n[0].term > n[1].term) || (n[2].leads && n[2].term > n[1].term))));
	assert(!(LEASED(2) && ((n[0].leads && n[0].term > n[2].term) || (n[1].leads && n[1].term > n[2].term))))
}

#define CAMPAIGN(t) \
	:: d_step { n[i].term < t && !n[i].leads && MAY_VOTE(i) -> \
		printf("%d campaigns in term %d\n", i, t); \
		raise(i, t); n[i].vote = 1; n[i].asks = 1 } \
	:: d_step { FOLLOWS(t) && !n[i].leads && campaigns[n[i].term] & BIT(i) -> \
		printf("%d campaigns in term %d, as the leader wants\n", i, t); \
		raise(i, t); n[i].vote = 1; n[i].asks = 1; n[i].wanted = 1 }
#ifdef NONEXT
#define FOLLOWS(t) (n[i].term < t)
#else
#define FOLLOWS(t) (n[i].term + 1 == t)
#endif
#ifdef NOSELF
#define MAY_VOTE(i) true
#else
#define MAY_VOTE(i) (n[i].vlease == 0)
#endif
#define WITH(j) \
	/* j votes for i, which leads then */ \
	:: d_step { n[i].asks && (n[j].term < n[i].term || (n[j].term == n[i].term && !n[j].vote)) && \
	   (n[i].wanted || (n[j].vlease == 0 && !n[j].leads)) -> \
		printf("%d votes for %d in term %d\n", j, i, n[i].term); \
		raise(j, n[i].term); n[j].vote = 1; n[i].asks = 0; n[i].wanted = 0; n[i].leads = 1; check() } \
	/* a heartbeat to j, which promises, and its answer; nobody comes after term T */ \
	:: d_step { n[i].leads && n[i].term < T && j != i && n[j].term <= n[i].term -> \
		printf("%d promises %d to %d\n", j, n[j].et, i); \
		raise(j, n[i].term); n[j].asks = 0; n[j].wanted = 0; \
		n[j].disk = (n[j].vlease > n[j].et -> MAX(n[j].disk, n[j].et) : n[j].et); \
		n[j].vlease = MAX(n[j].vlease, n[j].et); ANSWER(j) = n[j].et; check() } \
	/* j hears of a newer term */ \
	:: d_step { n[j].term < n[i].term -> printf("%d hears of term %d\n", j, n[i].term); raise(j, n[i].term) } \
	:: d_step { n[i].leads && n[i].term < T && j != i && !(campaigns[n[i].term] & BIT(j)) -> \
		printf("%d tells %d to campaign\n", i, j); \
		campaigns[n[i].term] = campaigns[n[i].term] | BIT(j); n[i].told = TOLD }
#ifdef NOSTART
#define ANSWER(j) n[i].said[j]
#define ARRIVE(j) \
	:: d_step { n[i].said[j] -> printf("the answer of %d comes to %d\n", j, i); \
		n[i].lease[j] = n[i].said[j]; n[i].said[j] = 0; check() }
#else
#define ANSWER(j) n[i].lease[j]
#define ARRIVE(j)
#endif
#ifdef NOEND
#define TOLD 0
#else
#define TOLD 1
#endif
#define SET(ticks) \
	:: d_step { n[i].et != ticks -> \
		printf("%d has a time-out of %d\n", i, ticks); n[i].et = ticks; SHORTEN }
#ifdef NOSET
#define SHORTEN n[i].vlease = (n[i].vlease > n[i].et -> n[i].et : n[i].vlease)
#else
#define SHORTEN skip
#endif

proctype node(byte i) {
end:	do
	CAMPAIGN(2)
#if T > 2
	CAMPAIGN(3)
#endif
	WITH(0) WITH(1) WITH(2)
	ARRIVE(0) ARRIVE(1) ARRIVE(2)
	SET(1)
#if D > 1
	SET(2)
#endif
#if D > 2
	SET(3)
#endif
	:: d_step {
		true ->
		printf("%d boots\n", i);
		step_down(i);
#ifdef NODISK
		n[i].vlease = n[i].et
#else
		n[i].vlease = MAX(n[i].et, n[i].disk)
#endif
		}
	od
}

active proctype clock() {
	d_step {
		/* The leader of term 1. */
		do :: k < N -> n[k].et = D; n[k].term = 1; n[k].vote = 1; k++ :: else -> break od;
		k = 0; n[0].leads = 1
	}
	atomic { run node(0); run node(1); run node(2) }
end:	do
	:: d_step {
		true ->
		printf("tick\n");
		do
		:: k < N ->
			n[k].vlease = (n[k].vlease -> n[k].vlease - 1 : 0);
			w = 0;
			do
			:: w < N ->
				n[k].lease[w] = (n[k].lease[w] -> n[k].lease[w] - 1 : 0);
				w++
			:: else -> break
			od;
			k++
		:: else -> break
		od;
		k = 0; w = 0 }
	od
}
