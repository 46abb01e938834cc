// SPDX-License-Identifier: GPL-2.0
/*
 * fuzz_long.c - mode "long": one cluster goes through many cycles of faults and recovery.
 *
 * Each cycle runs random actions, ends all faults, requires the group to work, and replaces one
 * node. As a result, more nodes propose than the core has dedup records for. Logs and their extent
 * tables wrap around many times, and former members return with very stale state.
 */
#include "fuzz.h"

#define EXTENTS	4U		/* size of the extent table; a log needs at most two */

static u32 voters(const struct sim *s)
{
	u32 i, n = 0;

	for (i = 0; i < s->seen->conf.n; i++)
		n += check_votes(&s->seen->conf.m[i]);
	return n;
}

/* Remove a voter, and keep it crashed or suspended until it is brought back. */
static void leave(struct fuzz *f)
{
	struct sim *s = f->s;
	struct sim_node *n = NULL;

	if (voters(s) > 1)
		n = fuzz_must_remove(f, (u32)fuzz_random(f, s->n_nodes));
	if (!n || s->failed[0])
		return;
	sim_trace(s, "node %u leaves", n->id);
	if (fuzz_percent(f, 50))
		sim_crash(s, n);
	else if (sim_alive(n))
		sim_suspend(s, n);
	sim_put_away(s, n);
}

static bool is_away(const struct sim *s, const struct sim_node *n)
{
	u32 i;

	for (i = 0; i < s->n_nodes; i++)
		if (s->nodes[i] == n)
			return false;
	return true;
}

/* Pick a replacement node: usually a new one while unused ids remain, else a former member. */
static struct sim_node *newcomer(struct fuzz *f)
{
	struct sim *s = f->s;
	u32 i, k = (u32)fuzz_random(f, SIM_MAX_ID), id;
	u64 room = s->nodes[0]->disk.room;
	bool new = fuzz_percent(f, 80);
	struct sim_node *n, *away = NULL;

	for (i = 0; i < SIM_MAX_ID; i++) {
		id = 1 + (i + k) % SIM_MAX_ID;
		n = s->by_id[id];
		if (!n && new) {
			n = sim_node(s, id);
			n->disk.room = room;
			return n;
		}
		if (n && is_away(s, n))
			away = n;
	}
	if (!away)
		return NULL;
	s->count->returns++;
	sim_bring_back(s, away);
	return away;
}

static void come(struct fuzz *f)
{
	struct sim *s = f->s;
	/* The liveness phase makes every node a member, so stay within RAFT_MAX_NODES. */
	struct sim_node *n = s->n_nodes < RAFT_MAX_NODES ? newcomer(f) : NULL;

	if (!n)
		return;
	sim_trace(s, "node %u comes", n->id);
	if (!n->running && n->disk.n && fuzz_percent(f, 30))
		fuzz_replace(f, n);
	s->count->newcomers++;
	if (n->paused)
		sim_resume(s, n);
	else if (!n->running)
		sim_boot(s, n, true);
	if (!s->failed[0] && fuzz_percent(f, 80))
		fuzz_must_add(f, n);
}

/* Write many commands while there are no faults, so that the logs wrap around. */
static void work(struct fuzz *f)
{
	struct sim *s = f->s;
	u32 left = (u32)fuzz_random(f, 20);

	while (left-- && !s->failed[0]) {
		sim_propose(s, s->nodes[fuzz_random(f, s->n_nodes)], NULL, "w", 0,
			    (u32)fuzz_between(f, 1, 30));
		sim_run(s, s->now + fuzz_random(f, s->cfg.heartbeat));
	}
}

/**
 * fuzz_long() - run one cluster through many cycles of faults and recovery
 * @f: fuzzer
 * @max: number of actions, at most
 */
void fuzz_long(struct fuzz *f, u32 max)
{
	struct sim *s = f->s;
	u32 ages, left, nr = 0;

	f->lasts = true;
	f->full = true;
	s->table = EXTENTS;
	fuzz_setup(f);
	ages = (u32)fuzz_between(f, 40, 80);
	while (ages-- && !s->failed[0]) {
		left = (u32)fuzz_between(f, 10, 200);
		while (left-- && nr < max && !s->failed[0])
			fuzz_act(f, ++nr);
		if (nr == max || s->failed[0])
			break;
		fuzz_recover(f);
		if (s->failed[0] || f->stuck)
			break;
		work(f);
		if (!s->failed[0])
			leave(f);
		if (!s->failed[0])
			come(f);
	}
}
