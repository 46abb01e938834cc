/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_types.h - what nodes send to each other, and what they keep on disk.
 *
 * Owns entries, messages, snapshots, the hard state and their limits, as the core sees
 * them; wire.h, disk.h and snapshot_head.h have them as bytes.  Knows no group and no core.
 */
#ifndef _RAFT_FORMAT_TYPES_H
#define _RAFT_FORMAT_TYPES_H

#include "raft_env.h"
#include "members.h"

#define RAFT_MAX_INFLIGHT	256	/* AppendEntries on the way to a peer */
#define RAFT_MAX_BATCH		256	/* entries in one message */
#define RAFT_MAX_COMMAND	1048576	/* 1 MiB, bytes in one command */
#define RAFT_MAX_CHUNK		61440	/* bytes in one part of a snapshot */
#define RAFT_MAX_MSG_BYTES	1048768	/* encoded message: 1 MiB and headers */
#define RAFT_MSG_SHORT		65536	/* what is longer has one entry */
#define RAFT_MAX_INDEX		0xffffffffffffffULL	/* above: absurd (trap 56) */
#define RAFT_MAX_TERM		0xffffffffffffffULL
#define RAFT_MAX_BOOT		0x3fffffffffffffffULL	/* what a log can hold */
/* What the core wants to have at the start of a snapshot, at most. */
#define RAFT_SNAPSHOT_META	43008

enum raft_entry_type {
	RAFT_ENTRY_NOOP = 1,	/* the barrier of a new leader (trap 2) */
	RAFT_ENTRY_COMMAND = 2,
	RAFT_ENTRY_CONFIG = 3,	/* a configuration, RAFT_CONFIG_BYTES of it */
	RAFT_ENTRY_CHANGE = 4,	/* a request for one; in FORWARD and JOIN, not in a log */
	RAFT_ENTRY_OPEN = 5,	/* opens a client session; no command */
	RAFT_ENTRY_CHUNK = 6,	/* part of a snapshot; in SNAPSHOT, never in a log */
};

/* Decided when the entry is applied, never stored. */
#define RAFT_ENTRY_APPLIED	0x01	/* the state machine has it */
#define RAFT_ENTRY_DROPPED	0x02	/* committed, but a duplicate */

/**
 * struct raft_entry - one log entry as the core sees it
 * @term: term of the leader that appended it
 * @incarnation: boot of @origin that proposed it, 0 if it has no proposer
 *	RAFT_ENTRY_CHUNK: bytes of the whole snapshot
 * @serial: number of the proposal at (@origin, @incarnation), from 1, no gaps;
 *	RAFT_ENTRY_CONFIG: number of the request for it, counted separately;
 *	RAFT_ENTRY_CHUNK: offset in the snapshot
 * @client: session of the client that proposed it, 0 if none: client_session.c
 * @client_serial: number that the client gave it, not 0 with @client
 * @payload: the shell's handle, NULL if @len is 0; the log holds a reference
 * @len: bytes of command; a RAFT_ENTRY_COMMAND without any is bare: it was left
 *	out for a witness, no command is empty
 * @origin: node that proposed it, 0 if none
 * @type: enum raft_entry_type
 * @flags: RAFT_ENTRY_*
 */
struct raft_entry {
	u64 term;
	u64 incarnation;
	u64 serial;
	u64 client;
	u64 client_serial;
	void *payload;
	u32 len;
	u32 origin;
	u8 type;
	u8 flags;
};

/**
 * raft_command_crc - what vouches for a command, on the wire and on the disk
 * @command: its bytes
 * @len: how many, may be 0
 *
 * Summed where the command is proposed, and carried from there.
 *
 * Context: any.
 * Return: CRC-32C; 0 of nothing.
 */
static inline u32 raft_command_crc(const void *command, u32 len)
{
	return ~crc32c(~(u32)0, command, len);
}

u32 raft_entry_disk_bytes(u32 len);

enum raft_msg_type {
	RAFT_MSG_PREVOTE = 1,
	RAFT_MSG_PREVOTE_RESP = 2,
	RAFT_MSG_VOTE = 3,
	RAFT_MSG_VOTE_RESP = 4,
	RAFT_MSG_APPEND = 5,
	RAFT_MSG_APPEND_RESP = 6,
	RAFT_MSG_HEARTBEAT = 7,
	RAFT_MSG_HEARTBEAT_RESP = 8,
	RAFT_MSG_SNAPSHOT = 9,		/* part of a snapshot (Raft 7) */
	RAFT_MSG_SNAPSHOT_RESP = 10,
	RAFT_MSG_TIMEOUT_NOW = 11,	/* campaign at once (thesis 3.10) */
	RAFT_MSG_FORWARD = 12,
	RAFT_MSG_READ_INDEX = 13,
	RAFT_MSG_READ_INDEX_RESP = 14,
	RAFT_MSG_FORWARD_RESP = 15,	/* a request is refused, or proposals are missing */
	RAFT_MSG_JOIN = 16,		/* of the shell, without a term: */
	RAFT_MSG_JOIN_RESP = 17,	/* the core knows neither */
	RAFT_MSG_TYPES
};

/* A response that says no; SNAPSHOT_RESP: a part came before an earlier one */
#define RAFT_MSG_REJECT		0x01
/* VOTE: the leader asked for it, do not protect him; FORWARD: of a transfer;
 * FORWARD_RESP: to one.
 */
#define RAFT_MSG_TRANSFER	0x02
#define RAFT_MSG_LEASE		0x04	/* READ_INDEX: by lease if there is one */
/* FORWARD: of a membership change; FORWARD_RESP: to one */
#define RAFT_MSG_CHANGE		0x08
/* APPEND_RESP, HEARTBEAT_RESP: commands were left out of the sender's log */
#define RAFT_MSG_BARE		0x10
/* Answers of a follower: refused, for it may have lost its log; APPEND, SNAPSHOT: to
 * such a node: it counts as having what is committed (data_loss.c)
 */
#define RAFT_MSG_LOST		0x20
/* HEARTBEAT_RESP: the sender needs a snapshot: raft_snapshot_needed() */
#define RAFT_MSG_WANTS		0x40
/* HEARTBEAT: who has nothing new to say need not answer (heartbeat.c) */
#define RAFT_MSG_QUIET		0x80

/* raft_msg_kind.is */
#define RAFT_KIND_ANSWER	0x1	/* to a request: of use to the boot that asked */
#define RAFT_KIND_LEADER	0x2	/* only the leader of its term sends it */
#define RAFT_KIND_BALLOT	0x4	/* asks for a vote */
#define RAFT_KIND_COMMIT	0x8	/* its @commit is what the sender knows to be committed */

/**
 * struct raft_msg_kind - what is known of a message type
 * @name: the word for it
 * @flags: RAFT_MSG_* that it may have
 * @is: RAFT_KIND_*
 */
struct raft_msg_kind {
	const char *name;
	u8 flags;
	u8 is;
};

const struct raft_msg_kind *raft_msg_kind(u8 type);
const char *raft_msg_name(enum raft_msg_type type);

/**
 * struct raft_chunk - bytes of a snapshot
 * @offset: of the first one
 * @total: bytes of the whole snapshot
 * @len: how many, at most RAFT_MAX_CHUNK
 */
struct raft_chunk {
	u64 offset;
	u64 total;
	u32 len;
};

/**
 * struct raft_snapshot - names a snapshot
 * @index: last index in it, 0: none
 * @term: its term
 * @id: names its bytes: equal ids, equal bytes, on whatever node; 0: it is bare,
 *	a witness's: what raft_snapshot_encode() gives and nothing else, which is
 *	the same on every node.  The shell gives no other one this id
 * @total: how many bytes, what raft_snapshot_encode() gave included
 */
struct raft_snapshot {
	u64 index;
	u64 term;
	u64 id;
	u64 total;
};

static inline bool raft_snapshot_is_bare(const struct raft_snapshot *s)
{
	return !s->id;
}

/**
 * struct raft_msg - one message between two nodes of a group
 * @type: enum raft_msg_type
 * @flags: RAFT_MSG_*
 * @from: node id of the sender
 * @to: node id of the receiver
 * @term: sender's term; PREVOTE and its grant: the term asked for (trap 30)
 * @seq: number of the message at (@from, @from_inc), increasing: a copy or a
 *	late one does not count as a sign of life (trap 36)
 * @ack_seq: responses: @seq of the request that is answered
 * @from_inc: incarnation (boot) of the sender
 * @to_inc: incarnation of the receiver as far as the sender knows it, 0 if it
 *	does not; a response to an earlier boot is dropped (trap 16, 27)
 * @index: APPEND: previous index.  VOTE, PREVOTE: candidate's last index.
 *	APPEND_RESP: match index, or the largest index that may match (reject).
 *	HEARTBEAT_RESP: last index verified in this term.  READ_INDEX_RESP: read
 *	index.  FORWARD of a transfer: target, 0 for the best.  FORWARD_RESP,
 *	JOIN_RESP: errno, positive; FORWARD_RESP to proposals: 0.  SNAPSHOT and its
 *	answer: last index in it
 * @log_term: APPEND: term at @index.  VOTE, PREVOTE: last term.
 *	APPEND_RESP reject: term at @index in the follower's log.  SNAPSHOT and
 *	its answer: term at @index.  HEARTBEAT_RESP with RAFT_MSG_WANTS: lowest
 *	last index of a snapshot that is of use
 * @commit: APPEND, SNAPSHOT, HEARTBEAT: commit index; HEARTBEAT: not above the
 *	receiver's match index (trap 10).  HEARTBEAT_RESP: what of @index is
 *	durable.  PREVOTE, VOTE and their answers: what the sender knows to be
 *	committed.  SNAPSHOT_RESP: bytes of the snapshot that are durable, from 0.
 *	FORWARD of proposals: first index that the sender has not applied; 0: not said
 * @reject_index: APPEND_RESP reject: the @index of the refused APPEND (trap 15).
 *	APPEND, SNAPSHOT: term of the entry at @commit, 0 if @commit is 0.
 *	HEARTBEAT: election timeout of the sender, ns.
 *	HEARTBEAT_RESP: ns for which the sender refuses votes from now on: its
 *	election timeout, or 0.
 *	SNAPSHOT_RESP: bytes of the snapshot that were received, from 0
 * @n_entries: APPEND, FORWARD: number of entries.  SNAPSHOT: 1, of
 *	RAFT_ENTRY_CHUNK; one without bytes asks how much is there
 * @entries: incoming messages only: the decoded entries, valid during the step;
 *	of an outgoing one ask raft_msg_entry()
 * @serial: FORWARD: serial of the first entry (the others follow without gap),
 *	or of the request, and so in FORWARD_RESP; 0 of a transfer: transfer.c.
 *	FORWARD_RESP to proposals: the first one that the leader lacks.
 *	PREVOTE: not 0 if the sender follows, and sounds out others.  HEARTBEAT:
 *	round, echoed in HEARTBEAT_RESP.  READ_INDEX: batch of reads, echoed in
 *	READ_INDEX_RESP.  SNAPSHOT and its answer: id of the snapshot
 * @priority: HEARTBEAT_RESP: election priority of the sender
 * @lazy: of an outgoing APPEND: it only tells of a commit, for which nobody at the
 *	receiver is known to wait; a shell may send it a moment later, or not at all
 *	if a later message tells the receiver the same.  Not on the wire
 * @chunk: of an outgoing SNAPSHOT, else not used: raft_msg_chunk().  With @serial
 *	0 the receiver is a witness: @chunk.total are the first bytes of the
 *	snapshot, which has another id and more bytes unless it is bare, too
 */
struct raft_msg {
	u8 type;
	u8 flags;
	u32 from;
	u32 to;
	u64 term;
	u64 seq;
	u64 ack_seq;
	u64 from_inc;
	u64 to_inc;
	u64 index;
	u64 log_term;
	u64 commit;
	u64 reject_index;
	u64 serial;
	u32 n_entries;
	u32 priority;
	bool lazy;
	const struct raft_entry *entries;
	struct raft_chunk chunk;
};

/* raft_hard_state.reach of a node that may have lost its log: data_loss.c. */
#define RAFT_REACH_NEW		(U64_MAX - 1)	/* its store was new */
/* ... and the group is not; or its term and vote are illegible. */
#define RAFT_REACH_LOST		U64_MAX

/**
 * struct raft_hard_state - what must survive a crash besides the log
 * @term: current term
 * @vote: candidate voted for in @term, 0 if none
 * @commit: a lower bound of the commit index; a hint, never speaks of entries
 *	that are not durable yet, and forces no write but for raft_evict()
 * @reach: what was committed when a leader let this empty log in, or the last
 *	entry of a log that is damaged before it: until that is here, this node
 *	neither leads nor votes for who lacks it; or RAFT_REACH_*
 * @reach_term: term of entry @reach
 * @promise: ns for which votes may be refused to others than a leader: a boot may
 *	follow with other settings.  0 also if that is not known
 * @incarnation: of this boot, or with which it will go on; out only
 */
struct raft_hard_state {
	u64 term;
	u32 vote;
	u64 commit;
	u64 reach;
	u64 reach_term;
	u64 promise;
	u64 incarnation;
};

#endif /* _RAFT_FORMAT_TYPES_H */
