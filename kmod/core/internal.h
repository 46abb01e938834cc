/* SPDX-License-Identifier: GPL-2.0 */
/*
 * internal.h - the state of the core, shared by the files of kmod/core/ only.
 *
 * Everything here belongs to the one thread that calls raft_step().  The one
 * exception: entries up to the applied index never change again, so a reader
 * who learned that index with acquire semantics may look at them.
 */
#ifndef _RAFT_CORE_INTERNAL_H
#define _RAFT_CORE_INTERNAL_H

#include "raft_env.h"
#include "raft_core.h"
#include "entry_cache.h"
#include "image.h"
#include "log.h"
#include "membership.h"
#include "peer.h"
#include "request.h"
#include "snapshot.h"

/* Entries that a new leader takes over from its own queue in one step. */
#define RAFT_STEP_TAKE		256
/* FORWARD messages on the way, beyond which a follower waits. */
#define RAFT_FORWARD_ENTRIES	256

static_assert(RAFT_MAX_BATCH <= RAFT_CHUNK_ENTRIES);

/* Chunks for entries that came early: a window of small commands. */
#define RAFT_EARLY_PARTS	16
/* How long those in front of them may be late before the leader is told. */
#define RAFT_EARLY_NS		20000000

/**
 * struct raft_early - entries of the leader's log that came before others: reorder.c
 * @part: where they are, by index; without a term: not there
 * @first: none is before this one
 * @last: the last one, 0: there are none
 * @bytes: of their commands
 * @commit: highest commit index that came with them
 * @index: previous index of the message that came last
 * @seq: number of that
 * @gap: last entry before what is missing
 * @tell_at: ns when the leader is told so
 */
struct raft_early {
	struct raft_log_chunk *part[RAFT_EARLY_PARTS];
	u64 first;
	u64 last;
	u64 bytes;
	u64 commit;
	u64 index;
	u64 seq;
	u64 gap;
	u64 tell_at;
};

/**
 * struct raft_renewal - a later incarnation for a node that is not heard
 * @incarnation: the next one, 0 if none is needed
 * @handed: of the last hard state
 * @seq: last batch with another one than the one before
 * @in_doubt: the first proposal of this boot may be in a snapshot that has forgotten its session
 */
struct raft_renewal {
	u64 incarnation;
	u64 handed;
	u64 seq;
	bool in_doubt;
};

/**
 * struct raft_told - what a follower's last answer to a heartbeat said
 * @term: in which it was given, 0: never
 * @flags: RAFT_MSG_*
 * @promise: ns for which it refuses votes
 * @wants: raft_snapshot_wants()
 * @priority: election priority
 */
struct raft_told {
	u64 term;
	u8 flags;
	u64 promise;
	u64 wants;
	u32 priority;
};

/**
 * struct raft_held - a promise that waits for the disk
 * @msg: the message
 * @need_seq: batch with the hard state it speaks of
 * @need_index: log index that must be durable, 0 if none
 */
struct raft_held {
	struct raft_msg msg;
	u64 need_seq;
	u64 need_index;
};

/**
 * struct raft_standstill - a leader commits nothing, though there is something to commit
 * @commit: commit index at the last look, once an election timeout
 * @last: last index when that last moved, or when this node began to lead
 * @spread: how far the voters had come towards @last at the last look, in sum
 * @looks: how often @commit and @spread were the same in a row
 * @pause: election timeouts for which this node stood back when it gave up last; 0 if
 *	something was committed under another leader since, or its snapshot is whole again
 * @until: ns; the election timer begins no sooner
 */
struct raft_standstill {
	u64 commit;
	u64 last;
	u64 spread;
	u32 looks;
	u64 pause;
	u64 until;
};

/**
 * struct raft_new_leader - what is remembered of a change of leader until the event is handled
 * @changed: the leader is another one, or not known any more
 * @id: node that became known as leader, 0 if none did
 * @term: the term in which it leads
 */
struct raft_new_leader {
	bool changed;
	u32 id;
	u64 term;
};

/**
 * struct raft - one group at one node
 * @cfg: constant but for raft_reconfigure(); its members mean nothing later
 * @self: own slot in @peers, member or not
 * @role: RAFT_LEARNER is not used here: a learner is a follower without a vote
 * @term: current term (Raft 5.1)
 * @vote: voted for in @term
 * @leader: known leader of @term, 0 if none
 * @new_leader: raft_step() tells those who ask something of a leader
 * @now: of the current event
 * @heard_until: @now, or the earlier @unread_since of a TICK
 * @boot_now: of the current event
 * @random: state of the generator, mixed with every event
 * @log_room: of the current event, less what this step appended
 * @log: entries
 * @readback: leader: those that are not in memory and were asked for
 * @commit: commit index
 * @applied: applied index
 * @durable: last index on this node's disk that is still in the log
 * @verified: follower: last index that the leader of @term has confirmed to be
 *	the same in its log (trap 9)
 * @early: follower: entries that came before others in front of them
 * @persist_seq: last batch handed to the log
 * @persisted_seq: last batch known to be durable
 * @hs_seq: last batch with a hard state
 * @cut_seq: last batch with a truncation
 * @cut_from: while that is not durable: lowest index that was dropped
 * @hs_term: term of that hard state
 * @hs_vote: vote of that hard state
 * @hs_reach: reach of that hard state
 * @reach_seq: last batch with another reach than the one before
 * @hs_commit: commit index of that hard state, a hint
 * @reach: see struct raft_hard_state
 * @reach_term: see struct raft_hard_state
 * @bare: first entry whose command was left out, 0 if none was; 1: the snapshot
 *	has no state machine
 * @persist_since: when the disk last made progress, while it has work
 * @election_deadline: not for leaders
 * @heartbeat_deadline: leaders
 * @quorum_deadline: leaders: next CheckQuorum and look at the disk
 * @standstill: whether this leader gives up, and how long it stands back then
 * @sounding: follower: the term in which it asks whether it could lead, or 0
 * @leap_at: not before this the next leap towards an absurd term, ns
 * @started: the first step, ns on the clock of leases
 * @ballot_date: when this node last stood for election, ms since 1970 by its incarnation
 * @loyal_until: a leader was promised that nobody else gets a vote until then, ns
 *	on the clock of leases
 * @hs_promise: promise of that hard state
 * @uncommitted_bytes: leaders: bytes of commands above @commit
 * @durable_before: leaders: last index that was durable here one heartbeat ago
 * @durable_sample: leaders: the next such value, taken at @sampled_at
 * @sampled_at: leaders: ns
 * @seq: last sequence number given to a message
 * @peers: members and others we talk to; a slot does not move
 * @n_slots: slots of @peers that were ever used, the first ones
 * @n_rings: of them that have a @ring
 * @conf: configuration in force: the last one in the log (Raft 6)
 * @conf_applied: the last one that is applied, to fall back to
 * @given_up: by the configurations that are applied
 * @conf_spare: payload for the next configuration or change, or NULL
 * @was_member: this node was in a configuration once
 * @promote: learner of @conf that shall vote, 0 if none
 * @catch_up: leader: how that goes
 * @newcomers: leader: the joint configuration that waits for its new voters
 * @renewal: this node goes on as a later boot: incarnation.c
 * @transfer: leader: under way
 * @requests: changes and transfers that were asked at this node, by enum raft_request_kind
 * @request_serial: last number given to one
 * @reads: read barriers
 * @round: heartbeat rounds sent at this boot
 * @round_sent: ns on the clock of leases when round n left, at n % RAFT_ROUNDS
 * @told: follower: what the leader heard of it last
 * @was_full: the last entry that was to be appended found no room on disk
 * @lease_off: leader: it told a node to campaign, and has no lease in this term
 * @tables: as of @applied
 * @image: replicated state as of the snapshot, or later: of one that was begun
 *	since, or of what is only on disk
 * @snap: the snapshot that is current on disk
 * @snap_image: bytes of the image at its start
 * @snap_bad: its content is not what was written
 * @snap_begun: the last one that was begun here
 * @incoming: one that comes from a leader
 * @disk_base: @log.base as handed to the log
 * @base_promised: it is what the snapshot says, and the log has something else: no
 *	promise leaves before that is durable
 * @pending: ring of own proposals, in chunks that there are only for those in use;
 *	serials pend_first ...
 * @pend_head: slot of the first one
 * @pend_count: their number
 * @pend_first: serial of the first one: the lowest that is not applied
 * @pend_bytes: bytes of commands in them
 * @own_logged: highest own serial in this node's log
 * @fwd_next: follower: next serial to forward
 * @fwd_asked: follower: the last serial that the leader asked for again
 * @fwd_probe: follower: proposals seem lost, and only the first of them are sent again
 * @fwd_mark: follower: progress (applied and logged) at the last look
 * @fwd_deadline: follower: when to forward again what seems lost
 * @held: promises in order
 * @n_held: their number
 * @conflicts: messages that contradicted a committed entry: a node lost data, or forges
 * @failed: fail-stop reason
 * @error: errno with RAFT_FAIL_DISK
 * @truncate_from: this step dropped entries from here on, 0 if not
 * @append_first: this step appended entries from here on, 0 if not
 * @state_changed: this step changed role, term or leader
 * @up: of the current step
 */
struct raft {
	struct raft_config cfg;
	struct raft_peer *self;
	enum raft_role role;
	u64 term;
	u32 vote;
	u32 leader;
	struct raft_new_leader new_leader;
	u64 now;
	u64 heard_until;
	u64 boot_now;
	u64 random;
	u64 log_room;
	struct raft_log log;
	struct raft_readback readback;
	u64 commit;
	u64 applied;
	u64 durable;
	u64 verified;
	struct raft_early early;
	u64 persist_seq;
	u64 persisted_seq;
	u64 hs_seq;
	u64 cut_seq;
	u64 cut_from;
	u64 hs_term;
	u32 hs_vote;
	u64 hs_reach;
	u64 reach_seq;
	u64 hs_commit;
	u64 reach;
	u64 reach_term;
	u64 bare;
	u64 persist_since;
	u64 election_deadline;
	u64 heartbeat_deadline;
	u64 quorum_deadline;
	struct raft_standstill standstill;
	u64 sounding;
	u64 leap_at;
	u64 started;
	u64 ballot_date;
	u64 loyal_until;
	u64 hs_promise;
	u64 uncommitted_bytes;
	u64 durable_before;
	u64 durable_sample;
	u64 sampled_at;
	u64 seq;
	struct raft_peer peers[RAFT_MAX_PEERS];
	u32 n_slots;
	u32 n_rings;
	struct raft_membership conf;
	struct raft_membership conf_applied;
	struct raft_given_up given_up;
	void *conf_spare;
	bool was_member;
	u32 promote;
	struct raft_catch_up catch_up;
	struct raft_newcomers newcomers;
	struct raft_renewal renewal;
	struct raft_transfer transfer;
	struct raft_request requests[RAFT_REQ_KINDS];
	u64 request_serial;
	struct raft_reads reads;
	u64 round;
	u64 round_sent[RAFT_ROUNDS];
	struct raft_told told;
	bool was_full;
	bool lease_off;
	struct raft_tables tables;
	struct raft_image image;
	struct raft_snapshot snap;
	u32 snap_image;
	bool snap_bad;
	struct {
		u64 index;
		u64 term;
		u32 image;
	} snap_begun;
	struct raft_receiving incoming;
	u64 disk_base;
	bool base_promised;
	struct raft_log_chunk *pending[RAFT_MAX_PENDING / RAFT_CHUNK_ENTRIES];
	u32 pend_head;
	u32 pend_count;
	u64 pend_first;
	u64 pend_bytes;
	u64 own_logged;
	u64 fwd_next;
	u64 fwd_asked;
	bool fwd_probe;
	u64 fwd_mark;
	u64 fwd_deadline;
	struct raft_held held[RAFT_MAX_HELD];
	u32 n_held;
	u64 conflicts;
	enum raft_fail failed;
	int error;
	u64 truncate_from;
	u64 append_first;
	bool state_changed;
	struct raft_update *up;
};

/* role.c */
void raft_reset_election_timer(struct raft *r);
void raft_clear_votes(struct raft *r);
void raft_set_term(struct raft *r, u64 term, u32 vote);
void raft_set_leader(struct raft *r, u32 leader);
void raft_become_follower(struct raft *r, u64 term, u32 leader);
void raft_leader_seen(struct raft *r, u32 leader, bool fresh);
void raft_fail(struct raft *r, enum raft_fail why, int error);

/* append.c */
bool raft_append_local(struct raft *r, const struct raft_entry *e);
void raft_commit_to(struct raft *r, u64 commit);
u8 raft_bare_up_to(const struct raft *r, u64 index);
bool raft_leader_confirmed(const struct raft *r);

/* outbox.c */
void raft_emit(struct raft *r, const struct raft_msg *m);
void raft_hold(struct raft *r, const struct raft_msg *m, u64 need_index);
void raft_hold_anew(struct raft *r);
void raft_hold_release(struct raft *r);
bool raft_hard_state_durable(const struct raft *r);
bool raft_disk_stalled(const struct raft *r);
struct raft_msg raft_reply(const struct raft *r, const struct raft_msg *m,
			   enum raft_msg_type type);

/* election.c */
bool raft_term_is_absurd(struct raft *r, u64 term);
void raft_campaign(struct raft *r);
void raft_election_due(struct raft *r);
void raft_handle_timeout_now(struct raft *r);
void raft_sound_out(struct raft *r);
void raft_handle_prevote(struct raft *r, const struct raft_msg *m);
void raft_handle_vote(struct raft *r, const struct raft_msg *m);
void raft_handle_vote_resp(struct raft *r, struct raft_peer *p,
			   const struct raft_msg *m);
void raft_count_own_vote(struct raft *r);
bool raft_ballot_won(const struct raft *r);
bool raft_protects_leader(const struct raft *r, const struct raft_msg *m);
bool raft_log_suffices(const struct raft *r, u64 last, u64 last_term);

/* standstill.c */
void raft_standstill_lead(struct raft *r);
bool raft_standstill_look(struct raft *r);
void raft_standstill_needed(struct raft *r, u64 last);

/* replication.c: the leader's side */
void raft_become_leader(struct raft *r);
void raft_leader_tick(struct raft *r);
void raft_leader_replicate(struct raft *r);
void raft_leader_commit(struct raft *r);
void raft_handle_append_resp(struct raft *r, struct raft_peer *p,
			     const struct raft_msg *m);
void raft_handle_heartbeat_resp(struct raft *r, struct raft_peer *p,
				const struct raft_msg *m, bool fresh);

/* promise.c */
void raft_promise_start(struct raft *r, const struct raft_hard_state *hs);
void raft_promise_give(struct raft *r);
void raft_promise_resume(struct raft *r, u64 boot_now);
bool raft_promise_holds(const struct raft *r);
u64 raft_promise_longest(const struct raft *r);

/* follower.c */
void raft_handle_append(struct raft *r, const struct raft_msg *m);
void raft_handle_heartbeat(struct raft *r, const struct raft_msg *m,
			   bool fresh);
void raft_follower_go_on(struct raft *r);

/* reorder.c */
bool raft_early_keep(struct raft *r, const struct raft_msg *m);
bool raft_early_has(struct raft *r, u64 index);
bool raft_early_next(struct raft *r, struct raft_msg *m);
u64 raft_early_deadline(const struct raft *r);
void raft_early_drop(struct raft *r);

/* data_loss.c */
bool raft_is_unproven(const struct raft *r);
bool raft_lost_suffices(const struct raft *r, u64 last, u64 last_term);
bool raft_lost_lacks(const struct raft *r);
void raft_lost_start(struct raft *r, const struct raft_hard_state *hs);
void raft_lost_proven(struct raft *r);
void raft_lost_hear(struct raft *r, const struct raft_msg *m);
bool raft_lost_take(struct raft *r, const struct raft_msg *m);
void raft_lost_lead(struct raft *r, struct raft_peer *p, bool again);
bool raft_lost_let_in(const struct raft *r, const struct raft_peer *p);
void raft_lost_committed(struct raft *r, u64 before);

/* incarnation.c */
void raft_incarnation_heard(struct raft *r, const struct raft_msg *m);
void raft_incarnation_check(struct raft *r);
bool raft_incarnation_persisted(struct raft *r);

/* apply.c */
void raft_apply(struct raft *r);

/* init.c */
void raft_membership_initial(const struct raft_config *cfg,
			     struct raft_membership *c);

#endif /* _RAFT_CORE_INTERNAL_H */
