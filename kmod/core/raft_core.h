/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_core.h - the contract of the pure core: events in, updates out.
 *
 * One thread owns a struct raft and is the only one to call raft_step().  The
 * core owns the protocol state and nothing else: it takes no lock, knows no
 * clock, allocates nothing, does no I/O.  Time and randomness are fields of the
 * event; memory is given by raft_init() and raft_extent_refill(); payloads are
 * opaque, reference-counted handles of the shell.
 *
 * What the shell must do with an update, in this order (Documentation/core.rst):
 *
 *   0. RAFT_UP_INCARNATION: this node goes on as a later boot, and what became of the
 *	proposals that wait is not known;
 *   1. RAFT_UP_CONFIG: raft_membership() or raft_contacts() is another one: take
 *	over the addresses of the latter, for messages of this update may go there;
 *   2. send up->msgs[]: every message in there may leave now.  A message that
 *      promises durability (vote, append acknowledgment, RequestVote) is kept
 *      inside the core until the PERSISTED event that it waits for, so the
 *      shell cannot send it too early;
 *   3. RAFT_UP_PERSIST: hand up->persist to the write-ahead log, which works
 *      asynchronously, in the order of .seq, and answers RAFT_EV_PERSISTED;
 *   4. RAFT_UP_SNAPSHOT: the state machine is to be that of the snapshot that
 *	became current last, raft_applied_serial() tells which own proposals it
 *	has; then RAFT_UP_APPLIED: entries [applied_first, applied_last] are
 *	committed and decided: publish them, wake readers, complete own proposals;
 *   5. RAFT_UP_READ, then RAFT_UP_READ_LOST, RAFT_UP_CHANGE, RAFT_UP_ABORT,
 *	RAFT_UP_TRANSFER: read barriers, a membership change, its taking back
 *	or a transfer that was asked here is decided;
 *   6. RAFT_UP_STATE: role, term or leader changed: publish, uevent;
 *   7. RAFT_UP_FAILED: stop answering, say why, keep the data;
 *   8. RAFT_UP_CHUNK, RAFT_UP_INSTALL, at any time after 3: a part of a snapshot is to
 *	be stored, then the whole one to become current: Documentation/core.rst,
 *	"Snapshots"; RAFT_UP_FETCH: entries that left the memory are to be read, "Memory";
 *   9. arm one timer for up->deadline; RAFT_UP_AGAIN: step a TICK at once, but
 *	behind all that has arrived: a TICK looks at the deadline.
 *
 * "Raft n.m" cites the paper (extended version), "thesis n.m" the dissertation,
 * "trap n" number n in Documentation/pitfalls.rst.
 */
#ifndef _RAFT_CORE_H
#define _RAFT_CORE_H

#include "raft_env.h"
#include "format/raft_types.h"
#include "raft_status.h"

#define RAFT_MAX_PEERS		20	/* and those who left or come from elsewhere */
#define RAFT_MAX_PENDING	1024	/* own proposals not yet applied */
#define RAFT_STEP_MSGS		128	/* messages out of one step */
#define RAFT_STEP_APPLY		1024	/* entries applied by one step */
#define RAFT_MAX_HELD		64	/* promises that wait for the disk */
#define RAFT_EXTENT_ENTRIES	256	/* log entries in one chunk of memory */

#define RAFT_MAX_CLIENTS	1024	/* open client sessions of a group */
#define RAFT_STEP_REPEATED	32	/* copies of clients' commands in one step */

static_assert(RAFT_MAX_PEERS * 4 <= RAFT_STEP_MSGS);

/**
 * struct raft_config - what raft_init() needs to know
 * @id: id of this node, not 0; need not be a member (a blank node)
 * @n_members: number of @members, at most RAFT_MAX_NODES, 0 for a blank node
 * @members: initial configuration, without joint flags; stands before index 1,
 *	and means nothing once the log has another
 * @incarnation: this boot; larger than that of every earlier boot of this node,
 *	durable before the first step; not 0.  That of a new log is the date, ns
 * @election_timeout: ns; deadlines are drawn from [it, 2 * it)
 * @heartbeat: ns between heartbeats of a leader, below @election_timeout
 * @prevote: ask before raising the term (thesis 9.6)
 * @check_quorum: a leader without a majority steps down, and a node that hears
 *	a leader refuses votes (thesis 6.2, 4.2.3)
 * @withhold: ns on the clock of leases when this boot began: from then on what an
 *	earlier one may have promised to a leader holds; 0: it promised nothing
 * @max_inflight: AppendEntries with entries on the way to one peer, 1 to
 *	RAFT_MAX_INFLIGHT
 * @max_inflight_bytes: payload bytes on the way to one peer
 * @max_batch: entries in one AppendEntries, 1 to RAFT_MAX_BATCH
 * @max_batch_bytes: encoded bytes of entries in one message; one entry always
 *	fits
 * @max_chunk: bytes of a snapshot in one message, at most RAFT_MAX_CHUNK
 * @max_uncommitted: payload bytes that may wait for commit; one entry always
 *	fits when nothing waits
 * @priority: a leader hands over to a voter with a higher one
 * @lease_drift: millionths by which clocks may differ: a lease is shorter by
 *	them than @election_timeout; below 1000000
 * @unproven: a node whose store is new may have lost another (data_loss.c); without
 *	it the operator vouches that nothing was lost
 */
struct raft_config {
	u32 id;
	u32 n_members;
	struct raft_member members[RAFT_MAX_NODES];
	u64 incarnation;
	u64 election_timeout;
	u64 heartbeat;
	bool prevote;
	bool check_quorum;
	u64 withhold;
	u32 max_inflight;
	u32 max_inflight_bytes;
	u32 max_batch;
	u32 max_batch_bytes;
	u32 max_chunk;
	u64 max_uncommitted;
	u32 priority;
	u32 lease_drift;
	bool unproven;
};

enum raft_event_type {
	RAFT_EV_TICK = 1,	/* the deadline passed, or RAFT_UP_AGAIN */
	RAFT_EV_MESSAGE,	/* .msg */
	RAFT_EV_PROPOSE,	/* .propose */
	RAFT_EV_PERSISTED,	/* .persisted */
	RAFT_EV_CAMPAIGN,	/* the election deadline fires now */
	RAFT_EV_DISK_FAILED,	/* .error: the log is gone, fail-stop */
	RAFT_EV_READ,		/* .lease: a read barrier is wanted here */
	RAFT_EV_CHANGE,		/* .change: of the membership */
	RAFT_EV_TRANSFER,	/* .target: of the leadership, 0: to the best */
	RAFT_EV_SNAPSHOT,	/* .snapshot: one that was taken here is durable */
	RAFT_EV_COMPACT,	/* .index: drop the log up to here */
	RAFT_EV_STORED,		/* .stored: parts of a snapshot are durable */
	RAFT_EV_INSTALLED,	/* .installed: what was received is current */
	RAFT_EV_FETCHED,	/* .fetched: the answer to RAFT_UP_FETCH */
	RAFT_EV_SNAPSHOT_DAMAGED,	/* .snapshot: is not what was written */
};

/**
 * struct raft_event - one thing that happened
 * @type: enum raft_event_type
 * @now: ns on CLOCK_MONOTONIC, never running backwards
 * @boot_now: ns on the clock of leases, which counts suspend (trap 59) and is not
 *	corrected by anybody; read after the event was taken from its queue
 * @random: 64 fresh random bits
 * @log_room: bytes of entries that the write-ahead log still takes, by the
 *	measure of raft_entry_disk_bytes(), not counting what was handed to it
 * @msg: a message, decoded; its lengths were checked, nothing else was
 * @propose: commands proposed at this node, in order.  Of the entries only
 *	@payload, @len, @client, @client_serial and whether @type is
 *	RAFT_ENTRY_OPEN count.  Either all up to a point are accepted, see
 *	struct raft_update
 * @persisted: the log wrote everything up to batch @seq; the last entry in it
 *	is (@index, @term) - 0, 0 if it has none.  Index alone would suffer ABA
 *	when a suffix is rewritten (trap 17)
 * @error: errno of the write that failed, negative
 * @lease: answer from the leader's lease if it has one
 * @change: the membership change
 * @target: node to lead, 0 for the best
 * @snapshot: what raft_snapshot_encode() was last asked for, with all that
 *	belongs to it, is on disk and current; or the current one is damaged, and
 *	is neither sent nor given to a state machine any more
 * @index: last index to drop; not above the snapshot, nor what is applied
 * @stored: of the snapshot @stored.of bytes up to @stored.bytes are durable; 0:
 *	what was received is of no use and was dropped
 * @installed: the snapshot @installed.of is durable and current, and begins with
 *	the @installed.len bytes at @installed.meta, which
 *	raft_snapshot_check() likes
 * @fetched: the first @fetched.n of the entries that were asked for with number
 *	@fetched.id; the core takes references of its own on their payloads.
 *	0: they cannot be read now, or are not there any more
 * @unread_since: TICK: messages and reports that came after this time may still wait; 0: none do.
 *	A later time-out of the leader or of the quorum stays due, for the next TICK
 */
struct raft_event {
	enum raft_event_type type;
	u64 now;
	u64 boot_now;
	u64 random;
	u64 log_room;
	union {
		const struct raft_msg *msg;
		struct {
			const struct raft_entry *entries;
			u32 n;
		} propose;
		struct {
			u64 seq;
			u64 index;
			u64 term;
		} persisted;
		int error;
		bool lease;
		const struct raft_change *change;
		u32 target;
		struct raft_snapshot snapshot;
		u64 index;
		struct {
			struct raft_snapshot of;
			u64 bytes;
		} stored;
		struct {
			struct raft_snapshot of;
			const u8 *meta;
			u64 len;
		} installed;
		struct {
			u64 id;
			u32 n;
			const struct raft_entry *entries;
		} fetched;
	};
	u64 unread_since;
};

#define RAFT_UP_PERSIST		0x01	/* .persist */
#define RAFT_UP_APPLIED		0x02	/* .applied_first, .applied_last */
#define RAFT_UP_STATE		0x04	/* role, term or leader changed */
#define RAFT_UP_COMMIT		0x08	/* commit index moved */
#define RAFT_UP_FAILED		0x10	/* see raft_failed() */
#define RAFT_UP_AGAIN		0x20	/* more to do: step a TICK at once */
#define RAFT_UP_READ		0x40	/* .read_done, .read_index */
#define RAFT_UP_CHANGE		0x80	/* .change_result */
#define RAFT_UP_TRANSFER	0x100	/* .transfer_result */
#define RAFT_UP_CONFIG		0x200	/* see raft_membership(), raft_contacts() */
#define RAFT_UP_ABORT		0x400	/* .abort_result */
#define RAFT_UP_READ_LOST	0x800	/* removed: reads that wait get no answer */
#define RAFT_UP_SNAPSHOT	0x1000	/* .snapshot replaces all that was applied */
#define RAFT_UP_CHUNK		0x2000	/* .snapshot, .chunk: store it */
#define RAFT_UP_INSTALL		0x4000	/* .snapshot: make it current */
#define RAFT_UP_FETCH		0x8000	/* .fetch: read it */
#define RAFT_UP_INCARNATION	0x10000	/* .incarnation */
#define RAFT_UP_FULL		0x20000	/* .full_len: an entry found no room on disk */

/* struct raft_persist.what */
#define RAFT_PERSIST_HARD_STATE	0x01
#define RAFT_PERSIST_TRUNCATE	0x02	/* drop entries from .truncate_from on */
#define RAFT_PERSIST_ENTRIES	0x04	/* then append [.first, .last] */
#define RAFT_PERSIST_BASE	0x08	/* before that: the log begins behind .base */

/**
 * struct raft_persist - a batch for the write-ahead log
 * @seq: number of the batch, from 1, no gaps
 * @what: RAFT_PERSIST_*; in this order: hard state, truncation, base, entries
 * @hs: the hard state after this step
 * @truncate_from: first index to drop
 * @base: entries up to this one are in a durable snapshot and are dropped; all
 *	of them if the log does not have (@base, @base_term)
 * @base_term: its term
 * @first: first entry to append; the shell reads them with raft_entry_at()
 *	before the next step and takes its own references
 * @last: last entry to append
 */
struct raft_persist {
	u64 seq;
	u32 what;
	struct raft_hard_state hs;
	u64 truncate_from;
	u64 base;
	u64 base_term;
	u64 first;
	u64 last;
};

/**
 * struct raft_repeated - a command of a client that was not applied
 * @index: of this copy, which is dropped
 * @first: where it was applied before; 0: its session is closed, or it is older
 *	than the last command of it
 * @term: of that entry
 */
struct raft_repeated {
	u64 index;
	u64 first;
	u64 term;
};

/**
 * struct raft_update - what one step asks for
 * @flags: RAFT_UP_*
 * @n_msgs: messages in @msgs, to be sent now
 * @persist: a batch for the log, with RAFT_UP_PERSIST
 * @applied_first: first entry decided by this step, with RAFT_UP_APPLIED
 * @applied_last: last entry decided by this step
 * @n_repeated: entries of @repeated
 * @repeated: entries among those decided that are copies of what a client
 *	proposed before, in ascending order
 * @accepted: PROPOSE: how many of the proposals were taken, the first ones
 * @first_serial: PROPOSE: serial of the first one taken
 * @refused: PROPOSE: why the others were not: -EAGAIN (too much waits for
 *	commit, or RAFT_MAX_PENDING), -ENOSPC (log full), -EMSGSIZE, -EINVAL (a
 *	client without a number, or the other way round), -ENOMEM (no
 *	memory was given), -ENOTCONN (not a member of a configuration), -EIO
 *	(failed); certainly never applied
 *	CHANGE, TRANSFER: 0 if it was taken: the outcome follows with
 *	RAFT_UP_CHANGE (RAFT_UP_ABORT for RAFT_OP_ABORT) or RAFT_UP_TRANSFER, at
 *	the earliest in this step; else
 *	-EBUSY (one of this node is under way), -ENOLINK (no leader is known),
 *	-ENOTCONN, -EINVAL, -ENOMEM, -EIO; READ: -ENOTCONN, -EIO, -EOPNOTSUPP
 *	(a witness has nothing to read); COMPACT: 0, -EINVAL (beyond the
 *	snapshot, or what is applied, or the snapshot is damaged), -EIO
 * @read_id: READ: the read is decided with this number
 * @read_done: RAFT_UP_READ: reads up to this number are: what is applied now
 *	includes everything acknowledged before they began
 * @read_index: RAFT_UP_READ: their read index, applied here.  With
 *	RAFT_UP_READ_LOST all that are not done by then are over: -ENOTCONN
 * @lease_until: READ: answered by the own lease, which ends then (ns on
 *	the clock of leases); a caller that returns later must read again without.
 *	0: not by an own lease
 * @lease_index: READ: with @lease_until: the read index, applied here
 * @change_result: RAFT_UP_CHANGE: 0: in force (joint: left again; ADD_VOTER: it
 *	votes); or certainly not: -EBUSY another change is under way; -EAGAIN
 *	the leader has not committed in its term, or the node to be promoted is
 *	far behind; -EEXIST, -ENOENT it is a member already, is none;
 *	-EADDRINUSE another member listens at that address; -EINVAL
 *	not a voter, not a learner; -EDOM no voter would be left, or more
 *	witnesses than half of them; -E2BIG too many members; -ENOSPC,
 *	-ENOMEM; -ENOTCONN this node was removed;
 *	-ETIMEDOUT did not catch up; -ECANCELED aborted, or lost with its leader.
 *	-ESTALE: not known, for a snapshot has what became of it, or this node goes on
 *	as a later boot
 * @abort_result: RAFT_UP_ABORT: likewise; -ENOENT nothing to take back, -EBUSY
 *	a joint configuration is committed and will be left, -EAGAIN not by
 *	this leader, or not yet
 * @transfer_result: RAFT_UP_TRANSFER: 0: the target leads; -EINVAL not a
 *	voter, or a witness; -ENOENT not a member; -EAGAIN far behind or not
 *	heard of; -EBUSY
 *	a transfer to another node is under way; -ETIMEDOUT did not happen;
 *	-ECANCELED another node leads; -ESTALE as above
 * @snapshot: RAFT_UP_SNAPSHOT, RAFT_UP_CHUNK, RAFT_UP_INSTALL: which
 * @chunk: RAFT_UP_CHUNK: where the bytes of the entry of the message that is
 *	being handled go; what was stored of another snapshot is dropped.  They
 *	come in order.  RAFT_EV_STORED answers
 * @fetch: RAFT_UP_FETCH: entries @fetch.first, ... are to be read from the log on
 *	disk: @fetch.n of them or fewer, but one, so that their commands have no
 *	more than @fetch.bytes, unless one has.  RAFT_EV_FETCHED answers, once,
 *	with @fetch.id; before that nothing more is asked for
 * @incarnation: RAFT_UP_INCARNATION: what @incarnation of struct raft_config was
 * @full_len: RAFT_UP_FULL: bytes of the shortest command that found no room
 * @deadline: absolute ns at which a TICK is wanted, U64_MAX if never
 * @msgs: messages to send
 */
struct raft_update {
	u32 flags;
	u32 n_msgs;
	struct raft_persist persist;
	u64 applied_first;
	u64 applied_last;
	u32 n_repeated;
	struct raft_repeated repeated[RAFT_STEP_REPEATED];
	u32 accepted;
	u64 first_serial;
	int refused;
	u64 read_id;
	u64 read_done;
	u64 read_index;
	u64 lease_until;
	u64 lease_index;
	int change_result;
	int abort_result;
	int transfer_result;
	struct raft_snapshot snapshot;
	struct raft_chunk chunk;
	struct {
		u64 id;
		u64 first;
		u32 n;
		u32 bytes;
	} fetch;
	u64 incarnation;
	u32 full_len;
	u64 deadline;
	struct raft_msg msgs[RAFT_STEP_MSGS];
};

struct raft;
struct raft_extent;
struct raft_image;

/* Supplied by the shell: the only calls that leave the core. */
void raft_payload_get(void *payload);
void raft_payload_put(void *payload);
/* The bytes of a payload: written by the core only before anybody else has it. */
void *raft_payload_bytes(void *payload);

/**
 * struct raft_extent_pool - memory that is given and not in use
 * @first: the chunks
 * @n: how many
 *
 * A core has its own; cores that one thread steps may share one.
 */
struct raft_extent_pool {
	struct raft_extent *first;
	u32 n;
};

size_t raft_size(void);
size_t raft_extent_size(void);
int raft_config_check(const struct raft_config *cfg);
int raft_init(struct raft *r, const struct raft_config *cfg, u64 now, u64 random,
	      struct raft_extent **table, u32 table_size);
int raft_snapshot_load(struct raft *r, const struct raft_snapshot *s,
		       const u8 *meta, u64 len);
void raft_snapshot_resume(struct raft *r, const struct raft_snapshot *s,
			  u64 stored);
int raft_log_begin(struct raft *r, u64 base, u64 term);
int raft_log_load(struct raft *r, const struct raft_entry *e);
int raft_log_pass(struct raft *r, const struct raft_hard_state *hs, u64 index);
int raft_start(struct raft *r, const struct raft_hard_state *hs);
void raft_destroy(struct raft *r, void (*free_extent)(struct raft_extent *c));

u32 raft_extent_needed(const struct raft *r);
void raft_extent_refill(struct raft *r, struct raft_extent *extent);
struct raft_extent *raft_extent_reclaim(struct raft *r);
void raft_extent_share(struct raft *r, struct raft_extent_pool *with);
struct raft_extent *raft_extent_pool_take(struct raft_extent_pool *spare);
bool raft_config_payload_needed(const struct raft *r);
void raft_config_payload_refill(struct raft *r, void *payload);

void raft_step(struct raft *r, const struct raft_event *ev,
	       struct raft_update *up);
void raft_resume(struct raft *r, u64 boot_now);
int raft_reconfigure(struct raft *r, const struct raft_config *cfg);
int raft_evict(struct raft *r, u64 index);

int raft_snapshot_encode(struct raft *r, u64 index, u8 *buf, u32 *len,
			 u64 *term);
int raft_snapshot_replayed(struct raft *r, u64 index, u64 term, u32 len);
int raft_snapshot_encode_bare(struct raft *r, u8 *buf, struct raft_snapshot *s);
int raft_snapshot_check(const u8 *meta, u64 len, const struct raft_snapshot *s);
u32 raft_image_length(const u8 *buf);
size_t raft_replay_size(void);
int raft_replay_begin(struct raft_image *img, const struct raft_config *cfg,
		      const struct raft_snapshot *s, const u8 *meta, u64 len);
void raft_replay_entry(struct raft_image *img, const struct raft_entry *e);
void raft_replay_loaded(struct raft_image *img, struct raft *r);
int raft_replay_end(const struct raft_image *img, u8 *buf, u32 *len, u64 *term);
const struct raft_entry *raft_entry_at(const struct raft *r, u64 index);
u64 raft_term_at(const struct raft *r, u64 index);
bool raft_msg_entry(const struct raft *r, const struct raft_msg *m, u32 i,
		    struct raft_entry *e);
bool raft_entry_is_bare(const struct raft_entry *e);
struct raft_entry raft_msg_chunk(const struct raft_msg *m);
const struct raft_membership *raft_membership(const struct raft *r);
const struct raft_membership *raft_contacts(const struct raft *r);
bool raft_awaits_commit(const struct raft *r);
void raft_status(const struct raft *r, struct raft_status *st);
u64 raft_applied_serial(const struct raft *r);
const char *raft_check(const struct raft *r);

const char *raft_role_name(enum raft_role role);
const char *raft_fail_name(enum raft_fail fail);
const char *raft_given_up_name(u8 result);
const char *raft_progress_name(enum raft_progress_state state);

#endif /* _RAFT_CORE_H */
