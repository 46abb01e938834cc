// SPDX-License-Identifier: GPL-2.0
/*
 * identity_check.c - acting on the identity in a message: adopting it, or refusing the sender.
 *
 * identity.c explains the values.
 */
#include "raft_env.h"
#include "internal.h"

/*
 * After handling @m from the leader, adopt the leader's name if the logs are known to match. A node
 * that has committed nothing also adopts it with a snapshot, so that the name is known by the time
 * a state machine loads the snapshot.
 */
void raft_identity_learn(struct raft *r, const struct raft_msg *m)
{
	if (r->follower.verified ||
	    (m->type == RAFT_MSG_SNAPSHOT && !r->commit && !raft_data_loss_unproven(r)))
		r->identity.history = raft_identity_history(m);
}

static void refuse_sender(struct raft *r, const struct raft_msg *m, u32 kind)
{
	const struct raft_peer *p = raft_peer_find(r, m->from);
	const struct raft_raised_alarm a = {
		.alarm = { .kind = kind, .node = m->from, .detail = raft_identity_history(m) },
		.incarnation = m->from_inc,
	};

	/* A delayed message from a node that has since been corrected needs no alarm. */
	if (p && m->from_inc < p->incarnation && m->to_inc != r->cfg.incarnation)
		return;
	raft_alarm_raise(r, &a);
	if (r->identity.history && a.alarm.detail && a.alarm.detail != r->identity.history)
		r->conflicts++;
	/* A running group counts this node as a member, so this node must never begin its own. */
	if (a.alarm.detail && !(p && p->member))
		raft_data_loss_detected(r);
	/* The refusal carries this node's identity, and so raises the alarm at the sender. */
	raft_outbox_refuse(r, m, m->from_inc, 0);
}

/*
 * Return false, and raise an alarm, if @m comes from another history or another initial
 * configuration. Such a message must not even update the term or the sender's incarnation.
 */
bool raft_identity_admits(struct raft *r, const struct raft_msg *m)
{
	u32 kind = raft_identity_mismatch(r, m);
	const struct raft_raised_alarm *a;

	if (kind) {
		refuse_sender(r, m, kind);
		return false;
	}
	/* A restart may have corrected the sender. If not, the alarm is raised again. */
	a = r->alarms.n ? raft_alarm_of(r, m->from) : NULL;
	if (a && m->from_inc > a->incarnation)
		raft_alarm_end(r, a);
	return true;
}
