// SPDX-License-Identifier: GPL-2.0
/*
 * strict.c - raft-sim run --strict: each fault of a scenario must change the run.
 *
 * A scenario asserts an outcome, which it may also reach because its fault never struck. So it is
 * repeated once for each fault, with that fault taken out.
 */
#include "run.h"

/* Snapshots count too, because a scenario takes them only to disturb replication. */
static bool is_fault(const struct scn_dir *d)
{
	switch (d->op) {
	case SCN_CRASH:
		return d->torn;
	case SCN_DISK:
		return d->disk != SCN_DISK_OK;
	case SCN_LINK:
		return !d->up;
	case SCN_NET:
		return d->net.loss || d->net.dup || d->net.reorder;
	case SCN_ISOLATE:
	case SCN_PARTITION:
	case SCN_DROP:
	case SCN_HOLD:
	case SCN_REPLAY:
	case SCN_SNAPSHOT:
	case SCN_COMPACT:
	case SCN_WIPE:
	case SCN_BEHIND:
	case SCN_YEAR:
	case SCN_LIST:
	case SCN_RESTORE:
	case SCN_ROLLBACK:
		return true;
	default:
		return false;
	}
}

static void take_out(struct scn_dir *d)
{
	if (d->op == SCN_CRASH)
		d->torn = false;
	else if (d->op == SCN_HOLD)
		/* "release" needs the rule, so make it match no sender. */
		d->id = SIM_MAX_ID + 1;
	else if (d->op == SCN_NET)
		d->net.set &= ~(SCN_NET_LOSS | SCN_NET_DUP | SCN_NET_REORDER);
	else
		/* "net" without parameters does nothing. */
		*d = (struct scn_dir) { .op = SCN_NET, .text = "" };
}

static bool changes_course(const struct scenario *scn, struct scn_dir *d, const struct sim_how *how,
			   struct sim_course with)
{
	const struct scn_dir fault = *d;
	struct sim_course without;

	take_out(d);
	without = sim_run_course(scn, how);
	*d = fault;
	return without.hash != with.hash;
}

static bool strikes(const struct scenario *scn, struct scn_dir *d, const struct sim_how *how,
		    struct sim_course with)
{
	const struct sim_how evicting = { .seed = how->seed, .window = 0 };

	if (changes_course(scn, d, how, with))
		return true;
	/* A running node meets a corrupt entry only if it reads the entry back from disk. */
	return d->op == SCN_DISK && d->disk == SCN_DISK_CORRUPT &&
	       changes_course(scn, d, &evicting, sim_run_course(scn, &evicting));
}

/**
 * sim_faults_strike() - check that each fault and joint change has an effect, unless it is marked
 * @scn: a scenario that passes
 * @how: how to run it
 *
 * Return: false if a line has no effect, or is wrongly marked. Each such line is printed.
 */
bool sim_faults_strike(const struct scenario *scn, const struct sim_how *how)
{
	const struct sim_course with = sim_run_course(scn, how);
	struct scn_dir *d;
	bool ok = true;

	for (d = scn->dir; d < scn->dir + scn->n; d++) {
		bool effect = !is_fault(d) || strikes(scn, d, how, with);

		if (d->op == SCN_MEMBER && d->change->joint)
			effect = with.joint;
		if (effect != d->no_effect)
			continue;
		printf("%s:%u: expected '%s' to have %s effect\n", scn->file, d->line, d->text,
		       effect ? "no" : "an");
		ok = false;
	}
	return ok;
}
