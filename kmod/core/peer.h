/* SPDX-License-Identifier: GPL-2.0 */
/*
 * peer.h - the nodes that this one exchanges messages with.
 *
 * Owns what is known of each, and what follows from that of a majority.
 */
#ifndef _RAFT_CORE_PEER_H
#define _RAFT_CORE_PEER_H

#include "raft_env.h"
#include "log.h"

/* Answers in a row after which a peer is called full, for one may be late. */
#define RAFT_NO_ROOM		3
/* Heartbeat rounds whose time of sending is remembered for leases. */
#define RAFT_ROUNDS		16

enum raft_request_kind {
	RAFT_REQ_CHANGE = 0,
	RAFT_REQ_ABORT = 1,
	RAFT_REQ_TRANSFER = 2,
	RAFT_REQ_KINDS
};

/**
 * struct raft_asked - the last request of one kind that a peer passed on
 * @incarnation: its boot
 * @serial: its number, 0 if none
 * @error: how it was refused, 0 if it was not
 */
struct raft_asked {
	u64 incarnation;
	u64 serial;
	int error;
};

/**
 * struct raft_sending - a snapshot on its way to a peer
 * @of: which, @of.index 0: not begun
 * @acked: bytes that are durable there
 * @sent: offset of the next byte to send
 * @probe: sequence number of the first question how much is there that has no
 *	answer, 0: none
 * @again: what was lost before this offset is not sent again but for an answer to that
 * @retry_at: ns when that is asked again, for nothing is heard
 * @progress: ns when @acked last grew
 */
struct raft_sending {
	struct raft_snapshot of;
	u64 acked;
	u64 sent;
	u64 probe;
	u64 again;
	u64 retry_at;
	u64 progress;
};

/**
 * struct raft_peer - somebody we exchange messages with, this node included
 * @id: node id
 * @member: in the configuration in force; otherwise it left, or is a stranger:
 *	a leader or candidate of a configuration that we do not have
 * @flags: RAFT_MEMBER_*, of a member
 * @leave_until: leader: not a member any more, but still told so until then
 * @leave_index: leader: by this entry, the last that it gets
 * @state: enum raft_progress_state
 * @match: highest index known to be durable there; own slot: r->durable
 * @next: next index to send, above @match
 * @commit_sent: highest commit index sent in an AppendEntries
 * @probe_sent: PROBE: one append is on the way, wait for a sign of life
 * @probe_last: PROBE: last index in it
 * @no_room: leader: answers in a row that took none of the entries that fit
 * @snap: SNAPSHOT: how far that is; also of what it @wants
 * @wants: leader: it needs a snapshot from this index on, 0: it needs none
 * @active: answered this leader since the last CheckQuorum round
 * @lost: leader: it may have lost its log and is not let in
 * @proof: leader: entry that was appended for that, 0 if none
 * @trusted: leader: it answered as one that is let in, since a joint change began to wait
 * @newcomer: leader: no member, but is to be one: newcomer.c
 * @last_heard: ns of the last fresh message
 * @incarnation: highest boot seen
 * @recv_seq: highest sequence number seen from @incarnation
 * @vote: +1 granted, -1 rejected, 0 unknown; pre-votes or votes, by role
 * @priority: election priority that it told
 * @election_timeout: ns, that it told, 0 if it did not
 * @offers: leader: how often it was asked in vain whether it could lead
 * @sounds: leader: it understands that question
 * @offer_at: ns from which on it may be told to lead again
 * @offer_pause: how long that was after the last time
 * @round: leader: highest heartbeat round that it answered
 * @wanted: leader: the last round in which it was to answer: heartbeat.c
 * @answered: leader: when the last of those that it answered left, ns on
 *	the clock of leases
 * @steady: leader: how many of them it answered in a row before the next round
 * @lease_until: leader: it refuses votes until then, ns on the clock of
 *	leases
 * @read_asked: leader: batch of its reads that waits for a round, 0 if none
 * @read_flying: leader: batch of its reads in the current round, 0 if none
 * @asked: leader: its requests, by enum raft_request_kind
 * @appended_inc: leader: boot of the last proposal of it in the log
 * @appended_serial: leader: the serial of that
 * @inflight_start: first used slot of @ring
 * @inflight_count: used slots
 * @inflight_bytes: sum over them
 * @ring: AppendEntries with entries on the way; NULL if there are none
 */
struct raft_peer {
	u32 id;
	bool member;
	u32 flags;
	u64 leave_until;
	u64 leave_index;
	u8 state;
	u64 match;
	u64 next;
	u64 commit_sent;
	bool probe_sent;
	u64 probe_last;
	u32 no_room;
	struct raft_sending snap;
	u64 wants;
	bool active;
	bool lost;
	u64 proof;
	bool trusted;
	bool newcomer;
	u64 last_heard;
	u64 incarnation;
	u64 recv_seq;
	int vote;
	u32 priority;
	u64 election_timeout;
	u32 offers;
	bool sounds;
	u64 offer_at;
	u64 offer_pause;
	u64 round;
	u64 wanted;
	u64 answered;
	u32 steady;
	u64 lease_until;
	u64 read_asked;
	u64 read_flying;
	struct raft_asked asked[RAFT_REQ_KINDS];
	u64 appended_inc;
	u64 appended_serial;
	u32 inflight_start;
	u32 inflight_count;
	u64 inflight_bytes;
	struct raft_log_chunk *ring;
};

/* Slots in use, in no order. */
#define raft_for_each_peer(r, p) \
	for ((p) = (r)->peers; (p) < (r)->peers + (r)->n_slots; (p)++)

/* peer.c */
struct raft_peer *raft_peer_find(struct raft *r, u32 id);
struct raft_peer *raft_peer_member(struct raft *r, u32 id);
struct raft_peer *raft_peer_get(struct raft *r, u32 id);
bool raft_votes(const struct raft_peer *p);
bool raft_heard(const struct raft *r, const struct raft_peer *p);
bool raft_is_served(const struct raft *r, const struct raft_peer *p);

/* progress.c */
void raft_progress_reset(struct raft *r, struct raft_peer *p, u64 next);
void raft_progress_probe(struct raft *r, struct raft_peer *p, u64 next);
void raft_progress_drop(struct raft *r);
bool raft_progress_ack(struct raft *r, struct raft_peer *p, u64 match);
bool raft_progress_full(const struct raft *r, const struct raft_peer *p);
void raft_progress_sent(struct raft *r, struct raft_peer *p, u64 last,
			u32 bytes);

/* quorum.c */
u64 raft_quorum_reached(const struct raft *r,
			u64 (*number)(const struct raft *r, const struct raft_peer *p));
u64 raft_quorum_match(const struct raft *r);
u64 raft_quorum_round(const struct raft *r);
u64 raft_quorum_lease(const struct raft *r);
int raft_quorum_vote(const struct raft *r);
bool raft_quorum_active(const struct raft *r);

/* heartbeat.c */
u64 raft_heartbeat_next(const struct raft *r);
void raft_leader_heartbeat(struct raft *r);
bool raft_quiet_towards(struct raft *r, struct raft_peer *p);
void raft_quiet_answered(struct raft *r, struct raft_peer *p, u64 round);
bool raft_quiet_keeps(struct raft *r, const struct raft_msg *m,
		      const struct raft_msg *out, bool fresh);

/* lease.c */
u64 raft_lease_until(const struct raft *r);
u64 raft_lease_length(const struct raft *r, u64 promise);
void raft_lease_renew(struct raft *r, struct raft_peer *p, u64 round,
		      u64 promise);

#endif /* _RAFT_CORE_PEER_H */
