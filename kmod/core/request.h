/* SPDX-License-Identifier: GPL-2.0 */
/*
 * request.h - what is asked at this node, and of whoever leads: proposals, reads,
 * changes of the membership, transfers.
 */
#ifndef _RAFT_CORE_REQUEST_H
#define _RAFT_CORE_REQUEST_H

#include "raft_env.h"
#include "peer.h"

/* Batches of reads that are confirmed and wait for entries to be applied. */
#define RAFT_READS_CONFIRMED	8

/**
 * struct raft_request - a change or transfer that was asked at this node
 * @active: undecided
 * @applied: change: a configuration of it is applied, more will follow
 * @logged: change: a configuration of it is in the log, no need to ask again
 * @serial: its number at this boot
 * @term: in which it was asked for; it is not carried into another
 * @again_at: ns when the leader is asked again
 * @change: change: as it is passed on
 * @target: transfer: node to lead, 0 for another one
 * @old: transfer: leader when it was asked for
 * @deadline: transfer: ns when it has failed
 */
struct raft_request {
	bool active;
	bool applied;
	bool logged;
	u64 serial;
	u64 term;
	u64 retry_at;
	struct raft_entry change;
	u32 target;
	u32 old;
	u64 deadline;
};

/**
 * struct raft_transfer - a leader hands over (thesis 3.10)
 * @target: node to lead, 0 if none
 * @sent: it was told to campaign
 * @again_at: ns when it is told again
 * @deadline: ns when the leader gives up
 */
struct raft_transfer {
	u32 target;
	bool sent;
	u64 retry_at;
	u64 deadline;
};

/**
 * struct raft_reads - read barriers of this node, and of others at a leader
 * @tail: batch that the next reader joins
 * @waiting: it has readers
 * @waiting_lease: all of them take the answer of a lease
 * @flying: batch that is being confirmed, 0 if none
 * @flying_lease: as @waiting_lease
 * @round: leader: heartbeat round that confirms it, 0 if not begun
 * @index: leader: read index of the round
 * @again_at: follower: ns when the leader is asked again
 * @confirmed: batches that wait until @index is applied, in order
 * @n_confirmed: their number
 * @rounds: rounds that were begun for reads
 */
struct raft_reads {
	u64 tail;
	bool waiting;
	bool waiting_lease;
	u64 in_flight;
	bool in_flight_lease;
	u64 round;
	u64 index;
	u64 retry_at;
	struct {
		u64 id;
		u64 index;
	} confirmed[RAFT_READS_CONFIRMED];
	u32 n_confirmed;
	u64 rounds;
};

/* proposal.c */
struct raft_entry *raft_proposal_entry(const struct raft *r, u64 serial);
void raft_proposal_drop_all(struct raft *r);
void raft_proposal_applied(struct raft *r, const struct raft_entry *e);
void raft_proposal_renewed(struct raft *r);
void raft_propose(struct raft *r, const struct raft_event *ev);
void raft_proposal_append_pending(struct raft *r);
void raft_proposal_forward(struct raft *r);
void raft_proposal_forward_restart(struct raft *r);
void raft_proposal_forward_again(struct raft *r, u64 serial);
void raft_handle_forward(struct raft *r, struct raft_peer *p,
			 const struct raft_msg *m);
void raft_proposal_lead(struct raft *r);
void raft_proposal_truncated(struct raft *r, u64 from);
void raft_proposal_installed(struct raft *r);

/* read_index.c */
void raft_read_index_request(struct raft *r, bool lease);
void raft_read_index_advance(struct raft *r);
void raft_read_index_restart(struct raft *r);
u64 raft_read_index_deadline(const struct raft *r);
void raft_handle_read_index(struct raft *r, struct raft_peer *p,
			    const struct raft_msg *m);
void raft_handle_read_index_resp(struct raft *r, const struct raft_msg *m);

/* admin_request.c */
void raft_admin_request_change(struct raft *r, const struct raft_change *c);
void raft_admin_request_transfer(struct raft *r, u32 target);
void raft_admin_request_advance(struct raft *r);
void raft_admin_request_forgotten(struct raft *r);
u64 raft_admin_request_deadline(const struct raft *r);
void raft_admin_request_leader(struct raft *r, u32 leader, u64 term);
void raft_admin_request_logged(struct raft *r, const struct raft_entry *e);
void raft_admin_request_applied(struct raft *r, const struct raft_entry *e);
void raft_admin_request_installed(struct raft *r, u64 before);
void raft_admin_request_refuse(struct raft *r, u32 origin, u64 incarnation, u64 serial, int error);
void raft_handle_request(struct raft *r, struct raft_peer *p,
			 const struct raft_msg *m);
void raft_handle_refusal(struct raft *r, const struct raft_msg *m);
const struct raft_entry *raft_admin_request_entry(const struct raft *r, u64 serial);

/* transfer.c */
int raft_transfer_begin(struct raft *r, u32 target);
void raft_transfer_advance(struct raft *r);
void raft_transfer_check(struct raft *r);
u64 raft_transfer_deadline(const struct raft *r);
u32 raft_transfer_best(struct raft *r);
void raft_transfer_offer(struct raft *r, bool unfit);
void raft_transfer_fetch_failed(struct raft *r);
void raft_transfer_accept(struct raft *r);
void raft_handle_offer(struct raft *r, struct raft_peer *p,
		       const struct raft_msg *m);

#endif /* _RAFT_CORE_REQUEST_H */
