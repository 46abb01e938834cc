// SPDX-License-Identifier: GPL-2.0
/*
 * alarm.c - the table of alarms: conflicts with other nodes that only an operator can resolve.
 *
 * The message that shows a conflict raises its alarm. Nodes repeat such messages for as long as
 * they run, so an alarm ends by itself soon after the operator has stopped the offending node.
 */
#include "raft_env.h"
#include "internal.h"

/* Return the alarm about @node, or NULL if there is none. */
const struct raft_raised_alarm *raft_alarm_of(const struct raft *r, u32 node)
{
	u32 i;

	for (i = 0; i < r->alarms.n; i++)
		if (r->alarms.raised[i].alarm.node == node)
			return &r->alarms.raised[i];
	return NULL;
}

/* Raise or prolong an alarm. If the table is full, the alarm replaces the newest one. */
void raft_alarm_raise(struct raft *r, const struct raft_raised_alarm *new)
{
	const struct raft_raised_alarm *old = raft_alarm_of(r, new->alarm.node);
	struct raft_alarms *all = &r->alarms;
	struct raft_raised_alarm *a;

	if (!old || old->alarm.kind != new->alarm.kind)
		r->step.state_changed = true;
	if (!old && all->n < ARRAY_SIZE(all->raised))
		all->n++;
	a = &all->raised[old ? (u32)(old - all->raised) : all->n - 1];
	*a = *new;
	a->until = r->now + RAFT_ALARM_TIMEOUTS * r->cfg.election_timeout;
}

void raft_alarm_end(struct raft *r, const struct raft_raised_alarm *a)
{
	u32 i = (u32)(a - r->alarms.raised);

	for (r->alarms.n--; i < r->alarms.n; i++)
		r->alarms.raised[i] = r->alarms.raised[i + 1];
	r->step.state_changed = true;
}

void raft_alarm_expire(struct raft *r)
{
	u32 i = r->alarms.n;

	while (i--)
		if (r->now >= r->alarms.raised[i].until)
			raft_alarm_end(r, &r->alarms.raised[i]);
}

/* Return the time at which the next alarm expires, or U64_MAX. */
u64 raft_alarm_deadline(const struct raft *r)
{
	u64 at = U64_MAX;
	u32 i;

	for (i = 0; i < r->alarms.n; i++)
		at = min(at, r->alarms.raised[i].until);
	return at;
}
