// SPDX-License-Identifier: GPL-2.0
/*
 * throttle.c - proposals wait while the leader's own disk is too far behind.
 *
 * The followers can commit without the leader's disk, so max_uncommitted does not limit the entries
 * that the leader has yet to write. Those cannot be evicted from memory. The shell reports
 * RAFT_SPACE_BEHIND while there are too many.
 *
 * Refusing all proposals then would starve the followers' clients: the leader keeps its own
 * proposals queued, and those would take all new room. So each origin gets the same quota, which is
 * renewed whenever the disk is no longer behind. An origin that proposes little never waits.
 */
#include "raft_env.h"
#include "internal.h"

/* An origin's quota is max_uncommitted divided by this. */
#define QUOTA_SHARE	4

static bool has_quota(const struct raft *r, const struct raft_peer *origin)
{
	return origin->appended.throttled_bytes <= r->cfg.max_uncommitted / QUOTA_SHARE;
}

/* Must the proposals of @origin wait for this leader's disk? */
bool raft_throttle_holds(const struct raft *r, const struct raft_peer *origin)
{
	return r->step.rationed && !has_quota(r, origin);
}

/* The leader has appended the proposal @e of @origin, although its disk is behind. */
void raft_throttle_charge(struct raft *r, struct raft_peer *origin, const struct raft_entry *e)
{
	origin->appended.throttled_bytes += raft_entry_disk_bytes(e->len);
	r->lead.throttled = true;
}

/* The leader has dropped the proposals of @origin, whose retransmission timer may be far off. */
static void ask_to_resume(struct raft *r, const struct raft_peer *origin)
{
	const struct raft_msg m = {
		.type = RAFT_MSG_FORWARD_RESP,
		.flags = RAFT_MSG_REJECT,
		.to = origin->id,
		.term = r->term,
		.serial = origin->appended.serial + 1,
	};

	if (origin != r->self && origin->member &&
	    origin->appended.incarnation == origin->incarnation)
		raft_outbox_send(r, &m);
}

/* Renew the quotas if the disk is no longer behind. A leader calls this before it appends. */
void raft_throttle_renew(struct raft *r)
{
	struct raft_peer *p;

	if (r->self->space & RAFT_SPACE_BEHIND)
		return;
	raft_for_each_peer(r, p) {
		if (!has_quota(r, p))
			ask_to_resume(r, p);
		p->appended.throttled_bytes = 0;
	}
	r->lead.throttled = false;
	/* In this step, the leader's queued proposals get only their quota too. */
	r->step.rationed = true;
}
