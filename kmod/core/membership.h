/* SPDX-License-Identifier: GPL-2.0 */
/*
 * membership.h - the members of the group, and changes of them.
 */
#ifndef _RAFT_CORE_MEMBERSHIP_H
#define _RAFT_CORE_MEMBERSHIP_H

#include "raft_env.h"
#include "image.h"
#include "peer.h"

/**
 * struct raft_catch_up - a leader brings a node up to date before it votes
 * @id: the node, 0 if none
 * @round: from 1 (thesis 4.2.1)
 * @target: index at which the round ends
 * @since: ns when it began
 * @match: match index at the last progress
 * @progress: ns of the last progress
 */
struct raft_catch_up {
	u32 id;
	u32 round;
	u64 target;
	u64 since;
	u64 match;
	u64 progress;
};

/**
 * struct raft_pending_voters - a joint configuration that waits for those it adds
 * @conf: the configuration; no members if there is none
 * @origin: node that asked for it
 * @incarnation: boot of @origin
 * @serial: number of the request
 * @since: ns when it began to wait
 * @round: the last round of heartbeats before that
 */
struct raft_pending_voters {
	struct raft_membership conf;
	u32 origin;
	u64 incarnation;
	u64 serial;
	u64 since;
	u64 round;
};

/* pending_voters.c */
bool raft_pending_voters_await(struct raft *r, const struct raft_pending_voters *w);
void raft_pending_voters_heard(struct raft *r, struct raft_peer *p, const struct raft_msg *m);
int raft_pending_voters_ready(const struct raft *r);
u32 raft_pending_voters_missing(const struct raft *r);
void raft_pending_voters_clear(struct raft *r);

/* membership.c */
void raft_membership_use(struct raft *r, const struct raft_membership *c);
bool raft_membership_read(struct raft_membership *c,
			  const struct raft_entry *e, u64 index);
void raft_membership_rollback(struct raft *r);
bool raft_may_campaign(const struct raft *r);
void raft_given_up_note(struct raft_given_up *g,
			const struct raft_membership *c);
void raft_membership_applied(struct raft *r, const struct raft_entry *e,
			     u64 index);

/* change.c */
int raft_change_execute(struct raft *r, const struct raft_change *c,
			u32 origin, u64 incarnation, u64 serial);
void raft_change_lead(struct raft *r);

#endif /* _RAFT_CORE_MEMBERSHIP_H */
