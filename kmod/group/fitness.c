// SPDX-License-Identifier: GPL-2.0
/*
 * fitness.c - combines the fitness reports of open files into the fitness of the node.
 *
 * A report ends with its file, and may have an expiry time. A program that is killed or frozen
 * therefore cannot keep the leadership on its node.
 */
#include <linux/ktime.h>

#include "owner.h"

/* Record or replace a file's report. If @valid_ms is 0, it does not expire. */
void raft_fit_set(struct raft_group *g, struct raft_fit_report *report, u32 flags, u32 valid_ms,
		  bool of_replica)
{
	spin_lock(&g->pub_lock);
	if (hlist_unhashed(&report->node))
		hlist_add_head(&report->node, &g->fit.list);
	report->flags = flags;
	report->of_replica = of_replica;
	report->until = valid_ms ? ktime_get_ns() + (u64)valid_ms * NSEC_PER_MSEC : U64_MAX;
	WRITE_ONCE(g->fit.changed, true);
	spin_unlock(&g->pub_lock);
	raft_wakeup_signal(&g->priv->wakeup);
}

/* Remove the report of a file that is being closed, if it has made one. */
void raft_fit_withdraw(struct raft_group *g, struct raft_fit_report *report)
{
	if (hlist_unhashed_lockless(&report->node))
		return;
	spin_lock(&g->pub_lock);
	hlist_del(&report->node);
	WRITE_ONCE(g->fit.changed, true);
	spin_unlock(&g->pub_lock);
	raft_wakeup_signal(&g->priv->wakeup);
}

/* Does a program report here that is no state machine, such as raftctl lead? */
bool raft_fit_has_keeper(struct raft_group *g)
{
	const struct raft_fit_report *report;

	lockdep_assert_held(&g->pub_lock);
	hlist_for_each_entry(report, &g->fit.list, node)
		if (!report->of_replica)
			return true;
	return false;
}

static u8 reported_fitness(u32 flags)
{
	if (flags & RAFT_FIT_YES)
		return RAFT_FIT;
	return raft_unfit((flags & RAFT_FIT_RANK) >> RAFT_FIT_RANK_SHIFT);
}

/* Return the fitness of the node, and set @reports->expires. */
static u8 combine_reports(struct raft_fit_reports *reports, u64 now)
{
	const struct raft_fit_report *report;
	u8 fitness, worst = RAFT_FIT, hold = 0;
	bool attended = false;

	reports->expires = 0;
	hlist_for_each_entry(report, &reports->list, node) {
		bool valid = now < report->until;

		attended |= valid;
		fitness = valid ? reported_fitness(report->flags) : RAFT_UNFIT;
		if (raft_rank(fitness) < raft_rank(worst))
			worst = fitness;
		if (valid && report->flags & RAFT_FIT_HOLD)
			hold = RAFT_FITNESS_HOLD;
		if (valid && report->until != U64_MAX)
			reports->expires = min_not_zero(reports->expires, report->until);
	}
	if (!attended)
		return RAFT_UNATTENDED;
	return worst | hold;
}

/* In the owner thread: if the node's fitness has changed, fill in @ev and return true. */
bool raft_fit_next(struct raft_group *g, struct raft_event *ev)
{
	struct raft_fit_reports *reports = &g->fit;
	u8 before = reports->fitness;

	if (!READ_ONCE(reports->changed) &&
	    (!reports->expires || ktime_get_ns() < reports->expires))
		return false;
	spin_lock(&g->pub_lock);
	WRITE_ONCE(reports->changed, false);
	reports->fitness = combine_reports(reports, ktime_get_ns());
	spin_unlock(&g->pub_lock);
	*ev = (struct raft_event) { .type = RAFT_EV_FITNESS, .fitness = reports->fitness };
	return reports->fitness != before;
}
