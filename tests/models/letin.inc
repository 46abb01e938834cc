/* SPDX-License-Identifier: GPL-2.0 */
/*
 * letin.inc - a leader readmits a node without a log (kmod/core/data_loss.c); after raft.inc.
 *
 * Such a node is lost: it votes for nobody and takes nothing until the leader has committed
 * an entry for it, without it.  From then on it counts as having the log up to that entry:
 * its reach.
 */
#define UNPROVEN(x) d[x].lost
typedef Disk { bit blank; bit lost; byte reach; byte reach_term };
typedef Host { byte proof[N] };		/* of a leader: the entries that let nodes in */
Disk d[N];
Host g[T + 1];
#define MINE g[n[i].term]

/* The leader i hears that j is not readmitted. */
#ifdef NOENTRY
#define PROOF(j) MINE.proof[j] = ME.commit
#else
#define PROOF(j) \
	if :: n[i].ln < L -> printf("%d appends an entry for %d\n", i, j); add(i, 0); MINE.proof[j] = n[i].ln :: else fi
#endif
#define HEAR(j) \
	:: d_step { LEADS(i) && j != i && UNPROVEN(j) && n[j].term <= n[i].term && !MINE.proof[j] -> \
		ME.match[j] = 0; PROOF(j); TIDY }
#define LET_IN(t) \
	:: d_step { UNPROVEN(i) && n[i].term <= t && g[t].proof[i] && l[t].commit >= g[t].proof[i] -> \
		raise(i, t); \
		d[i].lost = 0; d[i].reach = g[t].proof[i]; d[i].reach_term = TERM(l[t].e[g[t].proof[i] - 1]); \
		printf("%d is readmitted by the leader of term %d, reach %d\n", i, t, d[i].reach); TIDY }

/* x leads no more, and what leaders did for it was for a boot before this one. */
inline boot(x) {
	n[x].got = 0; v = 1;
	do
	:: v <= T ->
		if :: l[v].id == x + 1 -> l[v].dead = 1 :: else fi;
		g[v].proof[x] = 0;
		v++
	:: else -> break
	od
}
inline wipe(x) {
	boot(x); w = 0;
	do :: w < L -> n[x].e[w] = 0; w++ :: else -> break od;
	n[x].term = 0; n[x].vote = 0; n[x].ln = 0;
	d[x].blank = 1; d[x].reach = 0; d[x].reach_term = 0;
	n[x].conf = INITIAL(x); n[x].ci = 0
}
