// SPDX-License-Identifier: GPL-2.0
/*
 * fuzz_restores.c - mode "restores": any number of VMs go back in time, and get new generation ids.
 *
 * Some ids also change without a restore. All invariants must hold, unless the operator vouches for
 * a node that went back. If none did, vouching must end every wait.
 */
#include "fuzz.h"

struct restores {
	struct fuzz *f;
	struct sim *s;
	bool harmless;		/* The ids change, but no VM goes back. */
	u32 share;		/* The percentage of the other VMs that go back along with one. */
	u64 went_back;		/* Bit i: node i was restored, and may not have caught up. */
};

static void stop(struct sim *s, struct sim_node *n, bool stores_commit)
{
	if (!n->running)
		return;
	sim_trace(s, "node %u crashes", n->id);
	if (stores_commit)
		sim_slip_store_commit(n);
	sim_crash(s, n);
	s->count->crashes++;
}

static void start(struct sim *s, struct sim_node *n)
{
	if (!n->running)
		sim_boot(s, n, true);
}

/* The simulator can resume only from a moment before the first proposal of an incarnation. */
static bool has_proposed(const struct sim_node *n)
{
	for (u32 i = 0; i < n->disk.n; i++)
		if (n->disk.e[i].origin == n->id && n->disk.e[i].incarnation == n->disk.incarnation)
			return true;
	return false;
}

/* The VM of @n gets a new id, and mostly goes back to its copy, with or without its memory. */
static void restore(struct restores *x, struct sim_node *n)
{
	if (!sim_has_old_vm_id(n))
		x->went_back &= ~(1ULL << n->id);
	sim_slip_new_vm_id(x->s, n);
	if (!sim_slip_copy_has_id(n) || x->harmless || fuzz_percent(x->f, 20))
		return;
	x->went_back |= 1ULL << n->id;
	x->s->count->restores++;
	stop(x->s, n, false);
	sim_slip_restore(x->s, n);
	n->rolled_back = !has_proposed(n) && fuzz_percent(x->f, 50);
	if (fuzz_percent(x->f, 70))
		start(x->s, n);
}

static void copy_or_restore(struct restores *x, const struct sim_node *chosen)
{
	bool copies = fuzz_percent(x->f, 50);

	for (u32 i = 0; i < x->s->n_nodes; i++) {
		struct sim_node *n = x->s->nodes[i];

		/* A log that has not seen a leader yet is the subject of mode "slips". */
		if (!n->disk.hs.history ||
		    (n != chosen && !fuzz_percent(x->f, copies ? 70 : x->share)))
			continue;
		if (copies)
			sim_slip_copy(x->s, n);
		else
			restore(x, n);
	}
}

static bool lost_something(const struct restores *x, const struct sim_node *n)
{
	return n->st.restored && x->went_back >> n->id & 1;
}

/* The operator runs --lost-nothing if @n is in doubt. Unless @lies, only if that is the truth. */
static void vouch(struct restores *x, struct sim_node *n, bool lies)
{
	if (!n->running || !n->st.restored || (lost_something(x, n) && !lies))
		return;
	x->s->slipped |= lost_something(x, n);
	x->s->count->vouched++;
	sim_slip_vouch(x->s, n);
}

static void act(struct restores *x)
{
	struct fuzz *f = x->f;
	struct sim *s = x->s;
	struct sim_node *n = s->nodes[fuzz_random(f, s->n_nodes)];
	u32 dice = (u32)fuzz_random(f, 100);

	if (dice < 30) {
		sim_propose(s, n, NULL, "p", 0, (u32)fuzz_between(f, 1, 4));
	} else if (dice < 42) {
		stop(s, n, fuzz_percent(f, 50));
	} else if (dice < 68) {
		start(s, n);
	} else if (dice < 76) {
		sim_trace(s, "isolate %u", n->id);
		sim_isolate(s, n->id);
		s->count->partitions++;
	} else if (dice < 86) {
		sim_trace(s, "heal");
		sim_heal(s);
	} else if (dice < 89) {
		vouch(x, n, false);
	} else {
		copy_or_restore(x, n);
	}
	sim_run(s, s->now + fuzz_random(f, s->cfg.election_timeout << 2 * fuzz_percent(f, 40)));
}

/* Does a command commit? Without CheckQuorum, a leader alone proves nothing. */
static bool works(struct sim *s)
{
	struct sim_node *n;
	u64 last;

	sim_run(s, s->now + 60 * s->cfg.election_timeout);
	n = fuzz_leader(s);
	if (!n)
		return false;
	last = n->st.last;
	sim_propose(s, n, NULL, "last", 0, 1);
	sim_run(s, s->now + 20 * s->cfg.election_timeout);
	return n->st.commit > last;
}

static void vouch_for_all(struct restores *x, bool lies)
{
	for (u32 i = 0; i < x->s->n_nodes; i++)
		vouch(x, x->s->nodes[i], lies);
}

/* Only a node that really went back may keep the group waiting. Then the operator lies. */
static void end_the_wait(struct restores *x)
{
	struct sim *s = x->s;
	bool explained = false;

	/* An idle witness sees its new id only with a message, so it may need another turn. */
	for (u32 turn = 0; turn < 3; turn++) {
		if (works(s))
			return;
		vouch_for_all(x, false);
	}
	for (u32 i = 0; i < s->n_nodes; i++)
		explained |= lost_something(x, s->nodes[i]);
	if (!explained)
		sim_fail(s, "liveness: --lost-nothing does not bring the group back");
	vouch_for_all(x, true);
	works(s);
}

/* Run at most @max actions. This mode has its own final check instead of fuzz_liveness(). */
void fuzz_restores(struct fuzz *f, u32 max)
{
	struct restores x = { .f = f, .s = f->s };
	struct sim *s = f->s;
	u32 i;

	s->has_vm_ids = true;
	fuzz_setup_plain(f);
	x.harmless = fuzz_percent(f, 30);
	x.share = fuzz_percent(f, 60) ? 0 : 60;
	for (i = min_t(u32, fuzz_between(f, 30, 120), max); i && !s->failed[0]; i--)
		act(&x);
	fuzz_end_faults(f);
	for (i = 0; i < s->n_nodes; i++)
		start(s, s->nodes[i]);
	end_the_wait(&x);
	for (i = 0; i < s->n_nodes; i++)
		if (s->nodes[i]->st.alarm.kind || s->nodes[i]->failed)
			sim_fail(s, "node %u has an alarm, or has failed", s->nodes[i]->id);
}
