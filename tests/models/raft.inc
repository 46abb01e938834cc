/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft.inc - Raft with configurations that change, for models of what is added to it.
 *
 * An entry is its term and its configuration.  Messages are not modelled: what the leader
 * of a term ever sent is its log, l[t], and may come as late as it likes.  An
 * acknowledgment counts from when it is given; that it comes late is a commit that comes
 * late.  A node that only learns of a term can do less than before, so that is left out,
 * and a candidate may choose its term.  So are leaders that step down, pre-votes and
 * timers: they keep nodes from what they may do here.
 *
 * Who includes it defines N nodes (at most 4), T terms, L entries of a log, and
 *
 *	INITIAL(x)	the configuration of x while its log has none
 *	MAYVOTE(j)	may j vote for i, if the log of i is as good as its own?
 *	MAYLEAD		may i campaign?
 *	MAYTAKE(t)	may i take and acknowledge entries of the leader of term t?
 *
 *	PAST(t)		forgets what else belongs to term t
 *
 * and if need be
 *
 *	FITS(c)		may the voters c be a configuration?
 *	SENDS(t)	did the leader of term t send i the entry after k?
 *	COUNTS(t)	does it count what i acknowledges?
 *	MAYPICK(t)	may i campaign in term t?
 *	VOTED(x)	what else happens when x grants a vote, or wins
 *
 * Each step is one d_step of a process for the node i.
 */
#ifndef FITS
#define FITS(c) true
#endif
#ifndef SENDS
#define SENDS(t) true
#define COUNTS(t) true
#endif
#ifndef VOTED
#define VOTED(x) skip
#define MAYPICK(t) true
#endif
#define BIT(x) (1 << (x))
#define CNT(m) (((m) & 1) + (((m) >> 1) & 1) + (((m) >> 2) & 1) + (((m) >> 3) & 1))
/* A configuration: the voters, and those of the old half if it is joint. */
#define NEW(c) ((c) & 15)
#define OLD(c) (((c) >> 4) & 15)
#define VOTERS(c) (NEW(c) | OLD(c))
#define HALF(m, c) (2 * CNT((m) & (c)) > CNT(c))
#define QUORUM(m, c) (HALF(m, NEW(c)) && (OLD(c) == 0 || HALF(m, OLD(c))))
/* An entry: its term and its configuration, 0 if it is another one. */
#define TERM(e) ((e) >> 8)
#define CONF(e) ((e) & 255)
#define GE(at, ai, bt, bi) ((at) > (bt) || ((at) == (bt) && (ai) >= (bi)))

typedef Node {
	byte term; byte vote; byte ln; short e[L];
	byte conf; byte ci;	/* in force, and its index */
	byte got		/* a candidate's votes */
};
typedef Lead {
	byte id; bit dead; byte ln; short e[L]; byte match[N]; byte commit
};
Node n[N];
Lead l[T + 1];
byte clen; short clog[L]; byte cterm[L];	/* committed, and in which term */
byte k, w, v, cc; bit ok;			/* scratch, 0 between steps */

#define LAST(x) ((n[x].ln == 0) -> 0 : TERM(n[x].e[n[x].ln - 1]))
#define LEADS(x) (n[x].term > 0 && l[n[x].term].id == x + 1 && !l[n[x].term].dead)
#define ME l[n[i].term]
#define CONFIRMED (ME.commit > 0 && TERM(ME.e[ME.commit - 1]) == n[i].term)
#define TIDY k = 0; w = 0; v = 0; cc = 0; ok = 0

/* x learns of a term.  Nobody can be sent any more what belongs to a term below all. */
inline raise(x, to) {
	n[x].got = 0;
	if
	:: n[x].term < to ->
		if
		:: LEADS(x) ->
			v = 0;
			do :: v < N -> l[n[x].term].match[v] = 0; v++ :: else -> break od
		:: else
		fi;
		n[x].term = to; n[x].vote = 0;
		cc = to; v = 0;
		do :: v < N -> if :: n[v].term < cc -> cc = n[v].term :: else fi; v++ :: else -> break od;
		v = 1;
		do
		:: v < cc ->
			if
			:: l[v].ln ->
				w = 0;
				do :: w < L -> l[v].e[w] = 0; w++ :: else -> break od;
				w = 0;
				do :: w < N -> l[v].match[w] = 0; w++ :: else -> break od;
				l[v].ln = 0; l[v].commit = 0; l[v].id = 1; l[v].dead = 1;
				PAST(v)
			:: else
			fi;
			v++
		:: else -> break
		od;
		cc = 0
	:: else
	fi
}
inline config(x) {
	n[x].conf = INITIAL(x); n[x].ci = 0; w = 0;
	do
	:: w < n[x].ln -> if :: CONF(n[x].e[w]) -> n[x].conf = CONF(n[x].e[w]); n[x].ci = w + 1 :: else fi; w++
	:: else -> break
	od
}
inline add(x, what) {	/* the leader x appends */
	l[n[x].term].e[n[x].ln] = (n[x].term << 8) + what; n[x].e[n[x].ln] = (n[x].term << 8) + what;
	n[x].ln++; l[n[x].term].ln = n[x].ln; l[n[x].term].match[x] = n[x].ln;
	if :: what -> n[x].conf = what; n[x].ci = n[x].ln :: else fi
}
inline lead(x) {
	printf("%d leads term %d\n", x, n[x].term);
	assert(l[n[x].term].id == 0);		/* election safety */
	w = 0;
	do :: w < clen ->			/* leader completeness */
		assert(cterm[w] > n[x].term || (w < n[x].ln && n[x].e[w] == clog[w])); w++
	:: else -> break od;
	l[n[x].term].id = x + 1;
	w = 0;
	do :: w < n[x].ln -> l[n[x].term].e[w] = n[x].e[w]; w++ :: else -> break od;
	n[x].got = 0;
	add(x, 0)
}
inline settle(x, upto) {	/* the leader x commits */
	printf("%d commits %d.%d\n", x, upto, n[x].term);
	l[n[x].term].commit = upto; w = 0;
	do
	:: w < upto ->
		if
		:: w < clen -> assert(clog[w] == n[x].e[w])	/* state machine safety */
		:: else -> clog[w] = n[x].e[w]; cterm[w] = n[x].term; clen = w + 1
		fi;
		v = n[x].term + 1;
		do :: v <= T -> assert(l[v].ln == 0 || (w < l[v].ln && l[v].e[w] == clog[w])); v++ :: else -> break od;
		w++
	:: else -> break
	od
}

/* Node 0 leads term 1, and its first entry is at all of these. */
inline begin(these) {
	k = 0;
	do
	:: k < N ->
		n[k].conf = INITIAL(k);
		if
		:: (these) & BIT(k) ->
			n[k].term = 1; n[k].vote = 1; n[k].ln = 1; n[k].e[0] = 1 << 8; l[1].match[k] = 1
		:: else
		fi;
		k++
	:: else -> break
	od;
	l[1].id = 1; l[1].ln = 1; l[1].e[0] = 1 << 8;
	settle(0, 1); TIDY
}

/* j votes for i in term t, as the first one, or as one more. */
#define GRANTS(j, t) \
	(n[j].term < t || (n[j].term == t && !n[j].vote)) && \
	GE(LAST(i), n[i].ln, LAST(j), n[j].ln) && MAYVOTE(j)
#define ELECT(j, t) \
	:: d_step { n[i].term < t && n[i].ln < L && j != i && (VOTERS(n[i].conf) & BIT(j)) && MAYLEAD && MAYPICK(t) && GRANTS(j, t) -> \
		printf("%d votes for %d in term %d\n", j, i, t); \
		raise(i, t); raise(j, t); n[i].vote = 1; n[j].vote = 1; VOTED(j); n[i].got = BIT(i) | BIT(j); \
		if :: QUORUM(n[i].got, n[i].conf) -> VOTED(i); lead(i) :: else fi; TIDY }
#define ELECTED(j) \
	:: d_step { n[i].got && !(n[i].got & BIT(j)) && (VOTERS(n[i].conf) & BIT(j)) && GRANTS(j, n[i].term) -> \
		printf("%d votes for %d in term %d, too\n", j, i, n[i].term); \
		raise(j, n[i].term); n[j].vote = 1; VOTED(j); n[i].got = n[i].got | BIT(j); \
		if :: QUORUM(n[i].got, n[i].conf) -> VOTED(i); lead(i) :: else fi; TIDY }
/* i gets the next entry that the leader of term t had, and acknowledges it if that lives. */
#define RECEIVE(t) \
	:: d_step { l[t].ln && l[t].id != i + 1 && n[i].term <= t && MAYTAKE(t) -> \
		raise(i, t); k = 0; \
		do :: k < l[t].ln && k < n[i].ln && n[i].e[k] == l[t].e[k] -> k++ :: else -> break od; \
		if \
		:: k < l[t].ln && SENDS(t) -> \
			w = k + 1; \
			do :: w < n[i].ln -> n[i].e[w] = 0; w++ :: else -> break od; \
			n[i].e[k] = l[t].e[k]; n[i].ln = k + 1; config(i); k++; \
			printf("%d has %d.%d of the leader of term %d\n", i, k, TERM(l[t].e[k - 1]), t) \
		:: else \
		fi; \
		if \
		:: l[t].match[i] < k && !l[t].dead && n[l[t].id - 1].term == t && COUNTS(t) -> l[t].match[i] = k \
		:: else \
		fi; TIDY }
#define COMMIT \
	:: d_step { LEADS(i) && ME.commit < n[i].ln -> \
		k = ME.commit + 1; \
		do :: TERM(n[i].e[k - 1]) < n[i].term -> k++ :: else -> break od; \
		w = 0; \
		do :: w < N -> if :: ME.match[w] >= k -> cc = cc | BIT(w) :: else fi; w++ :: else -> break od; \
		if :: QUORUM(cc, n[i].conf) -> settle(i, k) :: else fi; TIDY }
#define MAYCHANGE (LEADS(i) && n[i].ln < L && changes && CONFIRMED && n[i].ci <= ME.commit && OLD(n[i].conf) == 0)
#define CHANGE(j) \
	:: d_step { MAYCHANGE && (n[i].conf ^ BIT(j)) && FITS(n[i].conf ^ BIT(j)) && ((n[i].conf & BIT(j)) || ME.match[j] >= ME.commit) -> \
		changes--; printf("%d: configuration %d in term %d at %d\n", i, n[i].conf ^ BIT(j), n[i].term, n[i].ln + 1); \
		add(i, n[i].conf ^ BIT(j)); TIDY }
#define SWITCH(m) \
	:: d_step { MAYCHANGE && n[i].conf != m && FITS(m) -> \
		changes--; printf("%d: from %d to %d in term %d at %d\n", i, n[i].conf, m, n[i].term, n[i].ln + 1); \
		add(i, (n[i].conf << 4) + m); TIDY }
#define JOINTLY SWITCH(1) SWITCH(2) SWITCH(3) SWITCH(4) SWITCH(5) SWITCH(6) SWITCH(7) SWITCH(8) \
	SWITCH(9) SWITCH(10) SWITCH(11) SWITCH(12) SWITCH(13) SWITCH(14) SWITCH(15) LEAVE
#define LEAVE \
	:: d_step { LEADS(i) && OLD(n[i].conf) && n[i].ci <= ME.commit && CONFIRMED && n[i].ln < L -> \
		printf("%d leaves the joint configuration\n", i); add(i, NEW(n[i].conf)); TIDY }
/* For each term and node; T is 2 or 3. */
#define ELECT_IN(t) ELECT(0, t) ELECT(1, t) ELECT(2, t) ELECT(3, t)
#if T > 2
#define FOR_TERMS(STEP) STEP(1) STEP(2) STEP(3)
#define ELECTIONS ELECT_IN(2) ELECT_IN(3) FOR_NODES(ELECTED)
#else
#define FOR_TERMS(STEP) STEP(1) STEP(2)
#define ELECTIONS ELECT_IN(2) FOR_NODES(ELECTED)
#endif
#define FOR_NODES(STEP) STEP(0) STEP(1) STEP(2) STEP(3)
