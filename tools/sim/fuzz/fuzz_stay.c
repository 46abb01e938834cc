// SPDX-License-Identifier: GPL-2.0
/*
 * fuzz_stay.c - mode "stay": the group must serve clients despite permanent faults.
 *
 * Some nodes stay dead, hung or partly connected. A majority is healthy ("whole" in the code): its
 * nodes run, their disks work, and they are fully connected. So the group must have a stable
 * leader, and writes and reads must complete on nodes connected to that leader.
 *
 * The leader need not belong to the healthy majority, as long as it reaches enough other nodes.
 */
#include "fuzz.h"

#define MS		1000000ULL
#define FOR_EVER	(U64_MAX / 2)

/* Time limits, in election timeouts. */
#define FIRST		40	/* for the first request after a fault */
#define CALM		20	/* for the leadership to settle after that request */
#define NEXT		10	/* for each later request */

/* Faults of a node outside the healthy majority. */
enum trouble {
	NONE,			/* only its links may fail */
	DEAD,
	STOPPED,		/* its thread is paused, or its machine suspended */
	HANGING,		/* its disk is stalled */
	DEAF,
	MUTE,
	SEES_ONE,
	ROTTEN,			/* its snapshot cannot be sent */
	ILLEGIBLE,		/* an old entry cannot be read */
	TROUBLES
};

struct stay {
	struct fuzz *f;
	bool fitness;			/* nodes report their fitness */
	enum trouble has[SIM_MAX_ID + 1];
	bool whole[SIM_MAX_ID + 1];	/* belongs to the healthy majority */
	bool damaged[SIM_MAX_ID + 1];	/* the minority whose disks may get corrupted */
	struct sim_prop *write[SIM_MAX_ID + 1];
	struct sim_prop *read[SIM_MAX_ID + 1];
};

static u64 timeouts(const struct sim *s, u64 n)
{
	return n * s->cfg.election_timeout;
}

static void setup(struct stay *st)
{
	static const u8 sizes[] = { 3, 3, 4, 4, 5, 5, 5, 6, 7 };
	struct fuzz *f = st->f;
	struct sim *s = f->s;
	u32 i, voters = sizes[fuzz_random(f, ARRAY_SIZE(sizes))];
	u32 learners = fuzz_percent(f, 20);
	bool priorities = fuzz_percent(f, 60);

	f->reads = true;
	f->transfers = fuzz_percent(f, 30);
	f->snapshots = fuzz_percent(f, 50);
	s->cfg.election_timeout = fuzz_between(f, 20, 200) * MS;
	st->fitness = s->cfg.election_timeout / MS % 4 == 0;
	s->cfg.heartbeat = s->cfg.election_timeout / fuzz_between(f, 3, 6);
	if (f->snapshots && fuzz_percent(f, 50))
		s->window = fuzz_random(f, 10);
	for (i = 1; i <= voters + learners; i++) {
		sim_node(s, i)->member = true;
		sim_node(s, i)->learner = i > voters;
		if (priorities)
			sim_node(s, i)->priority = (u32)fuzz_random(f, 4);
	}
	for (i = 0; i < (voters - 1) / 2; i++)
		st->damaged[fuzz_between(f, 1, voters)] = true;
	for (i = 0; i < s->n_nodes; i++)
		sim_boot(s, s->nodes[i], false);
}

/* Choose the healthy majority, usually as small as possible. */
static void choose_whole(struct stay *st)
{
	struct fuzz *f = st->f;
	struct sim *s = f->s;
	u32 i, k, voters = 0, left;

	memset(st->whole, 0, sizeof(st->whole));
	for (i = 0; i < s->n_nodes; i++)
		voters += !s->nodes[i]->learner;
	left = voters / 2 + 1;
	if (fuzz_percent(f, 20))
		left = (u32)fuzz_between(f, left, voters);
	k = (u32)fuzz_random(f, voters);
	/* Nodes whose disks may be damaged are a minority, and never chosen. */
	for (i = 0; i < 2 * voters && left; i++) {
		struct sim_node *n = s->nodes[(i + k) % voters];

		if (st->whole[n->id] || st->damaged[n->id] ||
		    (i < voters && fuzz_percent(f, 50)))
			continue;
		st->whole[n->id] = true;
		left--;
	}
}

static void cut(struct sim *s, u32 from, u32 to)
{
	sim_trace(s, "link %u -> %u down", from, to);
	s->count->partitions++;
	sim_link(s, from, to, false);
}

/* Cut random links, some in one direction only, but never between two healthy nodes. */
static void break_links(struct stay *st)
{
	struct fuzz *f = st->f;
	struct sim *s = f->s;
	u32 chance = (u32)fuzz_random(f, 80), i, k;

	for (i = 0; i < s->n_nodes; i++) {
		for (k = 0; k < i; k++) {
			u32 a = s->nodes[i]->id, b = s->nodes[k]->id;

			if ((st->whole[a] && st->whole[b]) ||
			    !fuzz_percent(f, chance))
				continue;
			if (!fuzz_percent(f, 20))
				cut(s, a, b);
			if (!fuzz_percent(f, 20))
				cut(s, b, a);
		}
	}
}

static void cut_all(struct stay *st, u32 id, bool in, bool out, u32 but)
{
	struct sim *s = st->f->s;
	u32 i, other;

	for (i = 0; i < s->n_nodes; i++) {
		other = s->nodes[i]->id;
		sim_link(s, other, id, other == but || !in);
		sim_link(s, id, other, other == but || !out);
	}
}

static void trouble(struct stay *st, struct sim_node *n)
{
	static const char *const words[] = {
		"no trouble but its links", "dead", "stopped",
		"its disk hangs", "deaf", "mute", "sees one node only",
		"its snapshot is damaged", "an old entry is illegible",
	};
	struct fuzz *f = st->f;
	struct sim *s = f->s;
	struct sim_disk *d = &n->disk;
	enum trouble t = (enum trouble)fuzz_random(f, st->damaged[n->id] ?
						   TROUBLES : ROTTEN);

	st->has[n->id] = t;
	sim_trace(s, "node %u: %s", n->id, words[t]);
	switch (t) {
	case DEAD:
		s->count->crashes++;
		sim_crash(s, n);
		break;
	case STOPPED:
		if (fuzz_percent(f, 30))
			sim_suspend(s, n);
		else
			sim_pause(s, n);
		break;
	case HANGING:
		sim_disk_stall(s, n, FOR_EVER);
		break;
	case DEAF:
		cut_all(st, n->id, true, false, 0);
		break;
	case MUTE:
		cut_all(st, n->id, false, true, 0);
		break;
	case SEES_ONE:
		cut_all(st, n->id, true, true,
			s->nodes[fuzz_random(f, s->n_nodes)]->id);
		break;
	case ROTTEN:
		if (d->snap.of.index)
			d->snap.rotten = true;
		break;
	case ILLEGIBLE:
		if (d->n > d->base)
			sim_disk_corrupt(n, fuzz_between(f, d->base + 1, d->n));
		break;
	default:
		break;
	}
}

/* End the current faults and inject new ones. */
static void another_trouble(struct stay *st)
{
	struct fuzz *f = st->f;
	struct sim *s = f->s;
	u32 i;

	fuzz_end_faults(f);
	for (i = 0; i < s->n_nodes && !s->failed[0]; i++)
		if (!s->nodes[i]->running)
			sim_boot(s, s->nodes[i], true);
	if (fuzz_percent(f, 50))
		sim_run(s, s->now + fuzz_random(f, timeouts(s, 10)));
	s->count->stays++;
	s->net.delay_max = fuzz_between(f, SIM_DELAY, s->cfg.heartbeat / 4);
	choose_whole(st);
	break_links(st);
	memset(st->has, 0, sizeof(st->has));
	for (i = 0; i < s->n_nodes && !s->failed[0]; i++)
		if (!st->whole[s->nodes[i]->id])
			trouble(st, s->nodes[i]);
}

static bool are_linked(const struct sim *s, u32 a, u32 b)
{
	return !s->net.cut[a][b] && !s->net.cut[b][a];
}

/* Could leader @l transfer leadership to a healthy node that can reach @n? */
static bool has_other_source(const struct stay *st, const struct sim_node *n,
			     const struct sim_node *l)
{
	const struct sim *s = st->f->s;
	u32 i, id;

	for (i = 0; i < s->n_nodes; i++) {
		id = s->nodes[i]->id;
		if (st->whole[id] && are_linked(s, id, l->id) &&
		    (id == n->id || are_linked(s, id, n->id)))
			return true;
	}
	return false;
}

/* Must leader @l serve clients on @n? Only if @n is connected to it and can be kept up to date. */
static bool is_served(const struct stay *st, const struct sim_node *n,
		      const struct sim_node *l)
{
	if (n == l)
		return true;
	if ((l->disk.corrupt || l->disk.snap.rotten) && !has_other_source(st, n, l))
		return false;
	return sim_alive(n) && st->has[n->id] == NONE && are_linked(st->f->s, n->id, l->id);
}

static bool is_answered(const struct sim_prop *p)
{
	return p->outcome == SCN_COMMITTED;
}

/* Is there a leader, and has every node that it must serve completed its read and write? */
static bool all_served(const struct stay *st)
{
	const struct sim *s = st->f->s;
	const struct sim_node *l = fuzz_leader(s), *n;
	u32 i;

	if (!l || !sim_alive(l))
		return false;
	for (i = 0; i < s->n_nodes; i++) {
		n = s->nodes[i];
		if (is_served(st, n, l) && (!is_answered(st->write[n->id]) ||
					    !is_answered(st->read[n->id])))
			return false;
	}
	return true;
}

/* Write and read on every node, and require answers within @patience election timeouts. */
static void must_serve(struct stay *st, u64 patience)
{
	struct sim *s = st->f->s;
	u64 until = s->now + timeouts(s, patience);
	const struct sim_node *l;
	struct sim_node *n;
	u32 i;

	for (i = 0; i < s->n_nodes && !s->failed[0]; i++) {
		n = s->nodes[i];
		st->write[n->id] = sim_propose(s, n, NULL, "stay", 0, 0);
		if (!s->failed[0])
			st->read[n->id] = sim_read(s, n, NULL, false);
	}
	while (!s->failed[0] && !all_served(st)) {
		if (sim_next(s, until) || s->failed[0])
			continue;
		l = fuzz_leader(s);
		sim_fail(s, "liveness: no answer in %llu timeouts, a majority is whole, %u leads",
			 (unsigned long long)patience, l ? l->id : 0);
	}
}

static u64 highest_term(const struct stay *st)
{
	const struct sim *s = st->f->s;
	u64 term = 0;
	u32 i;

	for (i = 0; i < s->n_nodes; i++)
		if (st->whole[s->nodes[i]->id])
			term = max(term, s->nodes[i]->st.term);
	return term;
}

/* Allow two elections per node: each may lead once, and then hand over to a preferred node. */
static void must_be_calm(struct stay *st, u64 term)
{
	struct sim *s = st->f->s;
	u64 now = highest_term(st);

	if (!s->failed[0] && now > term + 2 * s->n_nodes)
		sim_fail(s, "liveness: from term %llu to %llu, though nothing changes",
			 (unsigned long long)term, (unsigned long long)now);
}

/* In some runs, each fault comes with a new choice of fit nodes. */
static void choose_fit(struct stay *st)
{
	struct sim *s = st->f->s;
	u32 i;

	for (i = 0; st->fitness && i < s->n_nodes && !s->failed[0]; i++)
		if (!s->nodes[i]->paused)
			sim_set(s, s->nodes[i], SCN_OPT_FIT,
				fuzz_percent(st->f, 40) ? RAFT_FIT : RAFT_UNFIT);
}

static void snapshots(struct stay *st)
{
	struct fuzz *f = st->f;
	struct sim *s = f->s;
	struct sim_node *n;
	u32 i;

	for (i = 0; f->snapshots && i < s->n_nodes && !s->failed[0]; i++) {
		n = s->nodes[i];
		if (!sim_alive(n) || !fuzz_percent(f, 40))
			continue;
		sim_snapshot(s, n, 0);
		if (!s->failed[0] && sim_alive(n))
			sim_compact(s, n, n->st.snapshot);
	}
}

/**
 * fuzz_stay() - run several rounds of permanent faults
 * @f: fuzzer
 * @max: maximum number of rounds
 */
void fuzz_stay(struct fuzz *f, u32 max)
{
	struct stay st = { .f = f };
	struct sim *s = f->s;
	u32 i, k, n;
	u64 term;

	setup(&st);
	n = (u32)fuzz_between(f, 1, 4);
	for (i = 0; i < min(n, max) && !s->failed[0]; i++) {
		sim_trace(s, "--- action %u", i + 1);
		another_trouble(&st);
		choose_fit(&st);
		if (!s->failed[0])
			must_serve(&st, FIRST);
		sim_run(s, s->now + timeouts(s, CALM));
		term = highest_term(&st);
		for (k = 0; k < 5 && !s->failed[0]; k++) {
			must_serve(&st, NEXT);
			snapshots(&st);
			sim_run(s, s->now + fuzz_random(f, timeouts(s, 20)));
		}
		must_be_calm(&st, term);
	}
}
