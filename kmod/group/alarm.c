// SPDX-License-Identifier: GPL-2.0
/*
 * alarm.c - logs conflicts between nodes, and delays that the operator could not otherwise see.
 *
 * Context: the owner thread.
 */
#include <linux/math64.h>

#include "lib/clock.h"
#include "raft_group.h"
#include "owner.h"
#include "publish.h"

#define tell(p, level, fmt, ...) ({							\
	struct raft_group_priv *p_ = (p);						\
	raft_printk_ratelimited(&p_->printk, level, "%s: node %u: " fmt "\n",		\
				p_->g->params.ioc.name, p_->g->params.ioc.node_id,	\
				##__VA_ARGS__);						\
})

static void tell_alarm(struct raft_group_priv *p, const struct raft_alarm *a)
{
	time64_t theirs = div_u64(a->detail & ~RAFT_HISTORY_RESTORED, MSEC_PER_SEC);
	time64_t ours = div_u64(p->st.history & ~RAFT_HISTORY_RESTORED, MSEC_PER_SEC);

	switch (a->kind) {
	case RAFT_ALARM_HISTORY:
		tell(p, LOGLEVEL_ERR,
		     "ALARM: node %u has another history, begun %ptTs UTC; this one began %ptTs. Give the wrong node a new log",
		     a->node, &theirs, &ours);
		break;
	case RAFT_ALARM_MEMBERS:
		tell(p, LOGLEVEL_ERR,
		     "ALARM: node %u began with other members. Compare the [Peer] lists", a->node);
		break;
	case RAFT_ALARM_DIVERGED:
		tell(p, LOGLEVEL_ERR,
		     "ALARM: the log of node %u conflicts with this one at entry %llu. Was a disk restored? Save both logs, and see raftctl status",
		     a->node, a->detail);
		break;
	case RAFT_ALARM_DUPLICATE:
		tell(p, LOGLEVEL_ERR,
		     "ALARM: node %llu knows a later start of this node, and ignores this one. Stop any copy, then restart both nodes",
		     a->detail);
		break;
	}
}

/* Log the changes from the status @old to the group's current status. */
void raft_alarm_tell(struct raft_group_priv *p, const struct raft_status *old)
{
	const struct raft_status *st = &p->st;

	if (st->alarm.kind != old->alarm.kind || st->alarm.node != old->alarm.node)
		tell_alarm(p, &st->alarm);
	if (st->no_vote_until && !old->no_vote_until)
		tell(p, LOGLEVEL_NOTICE,
		     "refuses to vote for another %lld ms, because its election timeout was longer before",
		     div_s64(st->no_vote_until - raft_clock_ns(), NSEC_PER_MSEC));
	if (old->unproven && !old->last && !st->unproven && st->role != RAFT_LEADER &&
	    p->g->params.ioc.n_members == 1) {
		WRITE_ONCE(p->g->rejoined, true);
		tell(p, LOGLEVEL_WARNING,
		     "was started as a new group of one, but has rejoined a running group. A new group needs a new Id");
	}
}
