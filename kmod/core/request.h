/* SPDX-License-Identifier: GPL-2.0 */
/*
 * request.h - requests that need the leader: proposals, reads, membership changes, transfers.
 */
#ifndef _RAFT_CORE_REQUEST_H
#define _RAFT_CORE_REQUEST_H

#include "raft_env.h"
#include "peer.h"
#include "retry.h"

/* Maximum number of confirmed read batches that wait for their read index to be applied. */
#define RAFT_READS_CONFIRMED	8

/* A membership change or leadership transfer requested on this node. */
struct raft_request {
	bool active;		/* The outcome is not known yet. */
	/*
	 * The change's first configuration entry is applied. A joint change, or a promotion that
	 * waits for the learner to catch up, needs a second entry to complete.
	 */
	bool applied;
	bool logged;		/* The change is in the local log, so retransmission can stop. */
	u64 serial;		/* Number of the request, counted since this node started. */
	u64 term;		/* Term of the request; it is not resent in later terms. */
	u64 retry_at;		/* When to resend the request to the leader. */
	struct raft_entry change;	/* The encoded change, for forwarding. */
	u32 target;		/* Transfer: the desired leader; 0 for any other node. */
	u32 old;		/* Transfer: the leader at the time of the request. */
	u64 deadline;		/* Transfer: when the request times out. */
};

/* A leadership transfer in progress on the leader (thesis 3.10). */
struct raft_transfer {
	u32 target;		/* The intended successor; 0 if there is no transfer. */
	bool sent;		/* TIMEOUT_NOW has been sent. */
	u64 retry_at;		/* When to resend TIMEOUT_NOW. */
	u64 deadline;		/* When to abandon the transfer. */
	u64 hold_until;		/* A program may hold the transfer until this time. */
};

/* Batches of local reads. A batch is first waiting, then in flight, then confirmed. */
struct raft_reads {
	u64 head;		/* Id of the oldest batch in flight; @tail if there is none. */
	u64 tail;		/* Id of the waiting batch, which new reads join. */
	bool waiting;		/* The waiting batch is not empty. */
	u64 last_without_lease;	/* Id of the last batch with a read that allows no lease. */
	u64 last_confirmed;	/* Id of the last batch that was confirmed. */
	/* The batches in flight, by id modulo the size of the array. */
	struct {
		u64 sent_at;	/* When the first request or the round was sent. */
		u64 commit;	/* The commit index then. On a leader, this is the read index. */
		u64 round;	/* Leader: the heartbeat round that confirms the batch. */
		u64 lowest;	/* Follower: the lowest read index that the leader has sent. */
	} in_flight[RAFT_READS_IN_FLIGHT];
	u64 round_trip;		/* How long the last confirmation took; 0 if unknown. */
	struct raft_retry retry;	/* Repeats the newest READ_INDEX or heartbeat round. */
	/* Batches waiting for their read index to be applied, oldest first. */
	struct {
		u64 id;
		u64 index;
	} confirmed[RAFT_READS_CONFIRMED];
	u32 n_confirmed;	/* Number of confirmed batches. */
	u64 rounds;		/* Number of heartbeat rounds started for reads. */
};

static inline u64 raft_reads_in_flight(const struct raft_reads *rd)
{
	return rd->tail - rd->head;
}

/* proposal.c */
struct raft_entry *raft_proposal_entry(const struct raft *r, u64 serial);
u64 raft_proposal_end(const struct raft *r);
void raft_proposal_drop_all(struct raft *r);
void raft_proposal_applied(struct raft *r, const struct raft_entry *e);
void raft_proposal_renewed(struct raft *r);
void raft_propose(struct raft *r, const struct raft_event *ev);
void raft_proposal_append_pending(struct raft *r);
void raft_handle_forward(struct raft *r, struct raft_peer *p,
			 const struct raft_msg *m);
void raft_proposal_lead(struct raft *r);
void raft_proposal_truncated(struct raft *r, u64 from);
void raft_proposal_installed(struct raft *r);

/* forward.c */
void raft_proposal_forward(struct raft *r);
void raft_proposal_forward_restart(struct raft *r);
void raft_proposal_forward_again(struct raft *r, struct raft_peer *leader, u64 serial);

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
void raft_admin_request_prolong(struct raft *r);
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
void raft_transfer_offer(struct raft *r, bool damaged);
void raft_transfer_failover(struct raft *r);
void raft_transfer_fetch_failed(struct raft *r);
void raft_transfer_accept(struct raft *r);
void raft_handle_offer(struct raft *r, struct raft_peer *p,
		       const struct raft_msg *m);

#endif /* _RAFT_CORE_REQUEST_H */
