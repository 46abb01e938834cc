/* SPDX-License-Identifier: GPL-2.0 */
/*
 * membership.h - the group's configuration, and membership changes.
 */
#ifndef _RAFT_CORE_MEMBERSHIP_H
#define _RAFT_CORE_MEMBERSHIP_H

#include "raft_env.h"
#include "image.h"
#include "peer.h"

/* The progress of a learner that is catching up to become a voter (thesis 4.2.1). */
struct raft_catch_up {
	u32 id;			/* Id of the learner; 0 if there is none. */
	u32 round;		/* Number of the current round, from 1. */
	u64 target;		/* Index at which the current round ends. */
	u64 since;		/* When the current round began. */
	u64 match;		/* The learner's highest match index so far. */
	u64 progress;		/* When the learner last made progress. */
};

/* A joint change that the leader will append once its new voters are ready. */
struct raft_pending_voters {
	struct raft_membership conf;	/* The joint configuration; empty if none is pending. */
	u32 origin;		/* Node that requested the change. */
	u64 incarnation;	/* Identifies which start of that node made the request. */
	u64 serial;		/* Number of the request on that node. */
	u64 since;		/* When the wait began. */
	u64 round;		/* The last heartbeat round sent before the wait began. */
	bool force;		/* See struct raft_change. */
};

/* pending_voters.c */
bool raft_pending_voters_await(struct raft *r, const struct raft_pending_voters *w);
void raft_pending_voters_heard(struct raft *r, struct raft_peer *p, const struct raft_msg *m);
int raft_pending_voters_ready(const struct raft *r);
u32 raft_pending_voters_missing(const struct raft *r);
void raft_pending_voters_clear(struct raft *r);

/* live_quorum.c */
void raft_live_quorum_note_reply(struct raft_peer *p, const struct raft_msg *m);
void raft_live_quorum_sample(struct raft *r);
bool raft_live_quorum_is_stalled(const struct raft_peer *p);
int raft_live_quorum_check(struct raft *r, const struct raft_pending_voters *w);
u32 raft_live_quorum_silent(struct raft *r);

/* membership.c */
void raft_membership_note_ids(struct raft *r, const struct raft_membership *c);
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
