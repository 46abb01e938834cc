/* SPDX-License-Identifier: GPL-2.0 */
/*
 * frag.h - fragmentation: messages to and from datagrams.
 *
 * Defines the datagram header, packets of several datagrams, and the state for reassembly (frag.c)
 * and retransmission (frag_sent.c).  The caller provides all memory, so an attacker can at most
 * evict incomplete messages.  A message that fits in one datagram needs no reassembly slot, so bulk
 * data cannot displace a vote or a heartbeat (trap 52).  IP fragmentation is never used (trap 53).
 *
 * A message is "short" up to RAFT_MSG_SHORT bytes, and "long" above that.  Only one long message is
 * in flight to a peer at a time, in acknowledged bursts of fragments.  The acknowledgment is an
 * ASK: a datagram that lists the received fragments, and so asks for the rest.
 *
 * A datagram is either plain (version 1) or sealed with a key (version 2, seal.c).  A sealed
 * datagram holds less data, so there are two fragment sizes.  A sender uses one size for all its
 * messages, and the receiver records the size for each message.
 *
 * The functions run in any context.  The caller serializes all access to a struct raft_frag_peer.
 */
#ifndef _RAFT_FORMAT_FRAG_H
#define _RAFT_FORMAT_FRAG_H

#include "raft_env.h"
#include "wire.h"

#define RAFT_FRAG_MAGIC		0x44544652	/* "RFTD", little-endian */
#define RAFT_FRAG_SLOTS		128	/* reassembly slots for short messages, per peer */
#define RAFT_FRAG_ROOM		524288	/* bytes of buffer that a peer's slots share */
#define RAFT_FRAG_UNIT		2048	/* allocation unit of the reassembly buffer */
#define RAFT_FRAG_SENT		128	/* short messages kept for retransmission, per peer */
#define RAFT_FRAG_QUEUE		16	/* long messages queued, per peer */
#define RAFT_FRAG_BURST		64	/* most fragments in one burst of a long message */
#define RAFT_FRAG_POLLS		2	/* times that the last fragment of a burst is sent */
#define RAFT_FRAG_ASKS		16	/* most ASKs in a row without a new fragment */
#define RAFT_FRAG_RESENDS	4	/* retransmission budget, in message sizes */
#define RAFT_FRAG_PATIENCE	2000000		/* ns until a fragment is overdue */
#define RAFT_FRAG_STALL		20000000	/* ns until an ASK is overdue */
#define RAFT_FRAG_LIFE		2000000000ULL	/* ns until an idle message expires */

#define RAFT_FRAG_ASK		0x01	/* the datagram is a struct raft_wire_ask */
#define RAFT_FRAG_POLL		0x02	/* the last fragment of a burst; prompts an ASK */

/**
 * struct raft_wire_frag - the header of a datagram
 * @magic: RAFT_FRAG_MAGIC
 * @version: RAFT_WIRE_VERSION_1, or RAFT_WIRE_VERSION_2 if the datagram is sealed
 * @flags: RAFT_FRAG_ASK, RAFT_FRAG_POLL or 0
 * @len: bytes after this header, including RAFT_SEAL_BYTES in a sealed datagram
 * @group: group id
 * @from: node id of the sender
 * @to: node id of the receiver
 * @from_inc: incarnation of the sender
 * @id: the message's sequence number, unique for (@from, @from_inc).  In an ASK, the sequence
 *	number of the message being acknowledged
 * @total: length of the whole message
 * @offset: offset of the data in the message.  A multiple of RAFT_FRAG_DATA, or of RAFT_FRAG_SEALED
 *	in a sealed datagram
 * @round: transmission round of the message, from 0.  An ASK echoes the round that it answers
 * @crc: crc32c of the fields above.  In an unsealed ASK it also covers the data.  The data of a
 *	fragment is covered by the message's own checksums
 */
struct raft_wire_frag {
	__le32 magic;
	u8 version;
	u8 flags;
	__le16 len;
	__le64 group;
	__le32 from;
	__le32 to;
	__le64 from_inc;
	__le64 id;
	__le32 total;
	__le32 offset;
	__le32 round;
	__le32 crc;
};

static_assert(sizeof(struct raft_wire_frag) == 56);
static_assert(offsetof(struct raft_wire_frag, group) == 8);
static_assert(offsetof(struct raft_wire_frag, from_inc) == 24);
static_assert(offsetof(struct raft_wire_frag, total) == 40);
static_assert(offsetof(struct raft_wire_frag, round) == 48);
static_assert(offsetof(struct raft_wire_frag, crc) == 52);

/**
 * struct raft_wire_seal - the fields between the header and the data of a sealed datagram
 * @key: id of the key
 * @count: the sender's datagram counter; see seal.c
 * @random: keeps the nonce unique even if @count and the incarnation repeat
 *
 * An authentication tag of RAFT_SEAL_TAG bytes follows the data.
 */
struct raft_wire_seal {
	u8 key[4];
	u8 count[8];
	u8 random[8];
};

static_assert(sizeof(struct raft_wire_seal) == 20);

#define RAFT_SEAL_TAG		16
#define RAFT_SEAL_BYTES		((u32)sizeof(struct raft_wire_seal) + RAFT_SEAL_TAG)

/* The two fragment sizes: message bytes in a full plain datagram, and in a full sealed one. */
#define RAFT_FRAG_DATA \
	((u32)(RAFT_DATAGRAM_MAX - sizeof(struct raft_wire_frag)))
#define RAFT_FRAG_SEALED	(RAFT_FRAG_DATA - RAFT_SEAL_BYTES)
#define RAFT_FRAG_MAX \
	((RAFT_MAX_MSG_BYTES + RAFT_FRAG_SEALED - 1) / RAFT_FRAG_SEALED)
#define RAFT_FRAG_WORDS		((RAFT_FRAG_MAX + 63) / 64)

/**
 * struct raft_wire_ask - an ASK: a selective acknowledgment that requests the missing fragments
 * @h: header with RAFT_FRAG_ASK.  @h.offset is 0, and @h.len is the length of the bitmap
 * @got: bitmap of received fragments, starting at the lowest bit of the first word.  It uses the
 *	fragment size in which the message arrived.  Only the words that the message needs are sent
 */
struct raft_wire_ask {
	struct raft_wire_frag h;
	__le64 got[RAFT_FRAG_WORDS];
};

static_assert(offsetof(struct raft_wire_ask, got) == 56);
static_assert(sizeof(struct raft_wire_ask) <= RAFT_DATAGRAM_MAX);

/* The most datagrams that fit in a packet, with one byte of data each. */
#define RAFT_FRAG_PACKED \
	(RAFT_DATAGRAM_MAX / (sizeof(struct raft_wire_frag) + 1))

#define RAFT_FRAG_UNITS		(RAFT_FRAG_ROOM / RAFT_FRAG_UNIT)

static_assert(RAFT_FRAG_UNITS % 64 == 0);

/* The fragment bitmap of a short message fits in one word. */
static_assert(RAFT_MSG_SHORT <= 64 * RAFT_FRAG_SEALED);

/**
 * struct raft_frag - a received datagram, parsed and validated
 * @size: distance to the next datagram in the packet.  If the datagram is refused and its length
 *	cannot be trusted, this is the whole rest of the packet
 * @ask: the datagram is an ASK for one of our messages; see struct raft_wire_ask
 * @poll: the datagram ends a burst, and the sender waits for an ASK
 * @frag_size: RAFT_FRAG_DATA, or RAFT_FRAG_SEALED if raft_seal_open() must decrypt @data
 * @group: group id
 * @from: node id of the sender
 * @to: node id of the receiver
 * @from_inc: incarnation of the sender
 * @id: sequence number of the message
 * @total: length of the whole message
 * @offset: offset of @data in the message
 * @round: transmission round; see struct raft_wire_frag
 * @len: length of @data
 * @data: points into the datagram
 */
struct raft_frag {
	u32 size;
	bool ask;
	bool poll;
	u32 frag_size;
	u64 group;
	u32 from;
	u32 to;
	u64 from_inc;
	u64 id;
	u32 total;
	u32 offset;
	u32 round;
	u32 len;
	const u8 *data;
};

/**
 * struct raft_frag_msg - an encoded message, ready to be fragmented
 * @group: group id
 * @from: node id of the sender
 * @to: node id of the receiver
 * @from_inc: incarnation of the sender
 * @id: sequence number of the message
 * @frag_size: message bytes per datagram: RAFT_FRAG_DATA or RAFT_FRAG_SEALED
 * @total: length of the whole message
 * @head_len: length of @head
 * @head: the start of the message
 * @tail: the rest of the message, if @head_len is less than @total
 */
struct raft_frag_msg {
	u64 group;
	u32 from;
	u32 to;
	u64 from_inc;
	u64 id;
	u32 frag_size;
	u32 total;
	u32 head_len;
	const u8 *head;
	const u8 *tail;
};

/**
 * struct raft_frag_out - an outgoing datagram
 * @h: the header
 * @data: the data after the header, in up to two pieces
 * @len: the length of each piece, which may be 0
 */
struct raft_frag_out {
	struct raft_wire_frag h;
	const u8 *data[2];
	u32 len[2];
};

/**
 * struct raft_frag_packet - datagrams that share a UDP packet
 * @n: number of datagrams
 * @len: bytes of @buf in use
 * @buf: the datagrams, back to back
 */
struct raft_frag_packet {
	u32 n;
	u32 len;
	u8 buf[RAFT_DATAGRAM_MAX];
};

/**
 * struct raft_frag_burst - fragments of one message to send together
 * @id: sequence number of the message
 * @total: length of the whole message
 * @head_len: length of @head
 * @head: the start of the message
 * @tail: the rest of the message
 * @sent: the short message to retransmit, or NULL.  The caller must encode it again into @head
 * @want: bitmap of the fragments to send
 * @round: transmission round to put in their headers
 * @polls: how many times to send the last fragment, which has RAFT_FRAG_POLL
 */
struct raft_frag_burst {
	u64 id;
	u32 total;
	u32 head_len;
	const u8 *head;
	const u8 *tail;
	const struct raft_frag_sent *sent;
	u64 want[RAFT_FRAG_WORDS];
	u32 round;
	u32 polls;
};

/**
 * struct raft_frag_slot - the reassembly state of one message
 * @from_inc: incarnation of the sender
 * @id: sequence number of the message
 * @frag_size: fragment size, set by the first fragment to arrive
 * @got: bitmap of received fragments
 * @n_frags: number of received fragments.  A completed slot is kept only to detect late duplicates
 * @age: value of raft_frag_peer.clock when reassembly began, or 0 if the slot is unused
 * @touched: time of the last new fragment or the last ASK for overdue fragments, in ns
 * @total: length of the whole message
 * @round: the highest transmission round seen in a fragment
 * @asks: ASKs for overdue fragments sent since the last new fragment
 * @units: units of raft_frag_peer.in that @buf occupies; 0 for a long or completed message
 * @buf: the reassembly buffer
 */
struct raft_frag_slot {
	u64 from_inc;
	u64 id;
	u32 frag_size;
	u64 got[RAFT_FRAG_WORDS];
	u32 n_frags;
	u64 age;
	u64 touched;
	u32 total;
	u32 round;
	u32 asks;
	u32 units;
	u8 *buf;
};

/**
 * struct raft_frag_sent - a short, fragmented message, kept for retransmission
 * @m: the message; its entries are not copied
 * @handle: the caller's reference to any other data needed to encode @m again, or NULL
 * @total: encoded length of the message, or 0 if this slot is unused
 * @left: remaining retransmission budget, in fragments
 * @round: number of retransmissions so far
 * @when: time of the last transmission, in ns
 */
struct raft_frag_sent {
	struct raft_msg m;
	void *handle;
	u32 total;
	u32 left;
	u32 round;
	u64 when;
};

#define RAFT_FRAG_HEAD \
	(sizeof(struct raft_wire_header) + sizeof(struct raft_wire_entry))

/**
 * struct raft_frag_long - a long message that is queued or in flight
 * @m: the message; its entry is never accessed
 * @head: the encoded message up to the command
 * @total: encoded length of the message, including the command
 * @command: the command, which must stay valid while the message is queued
 * @handle: the caller's reference to the command, returned by raft_frag_pop()
 * @since: time when the message was queued, in ns
 */
struct raft_frag_long {
	struct raft_msg m;
	u8 head[RAFT_FRAG_HEAD];
	u32 total;
	const u8 *command;
	void *handle;
	u64 since;
};

/**
 * struct raft_frag_mem - the buffers of a struct raft_frag_peer
 * @in: reassembly buffer for short messages from the peer
 * @queue: ring of long messages to the peer
 */
struct raft_frag_mem {
	u8 in[RAFT_FRAG_ROOM];
	struct raft_frag_long queue[RAFT_FRAG_QUEUE];
};

/**
 * struct raft_frag_queue - the long messages to a peer, which are sent one at a time
 * @first: position in @ring of the current message, the one being sent
 * @n: number of messages in @ring
 * @flying: a burst is in flight and not yet acknowledged
 * @round: number of acknowledged bursts of the current message
 * @burst: most fragments that the next burst may have
 * @left: remaining transmission budget of the current message, in fragments
 * @when: time of the last burst or poll, in ns
 * @heard: time of the last ASK, or else when the current message was started, in ns
 * @got: bitmap of the fragments that the last ASK acknowledged
 * @ring: the messages
 */
struct raft_frag_queue {
	u32 first;
	u32 n;
	bool flying;
	u32 round;
	u32 burst;
	u32 left;
	u64 when;
	u64 heard;
	u64 got[RAFT_FRAG_WORDS];
	struct raft_frag_long *ring;
};

/**
 * struct raft_frag_peer - reassembly and retransmission state for one peer
 * @clock: counts the messages whose reassembly has begun, to order the slots by age
 * @evicted: counts the incomplete messages that newer messages have evicted
 * @slots: reassembly slots for short messages
 * @in: the buffer that @slots share
 * @used: bitmap of the allocated units of @in
 * @look_at: earliest time at which a fragment of a short message can be overdue, in ns
 * @big: the reassembly slot for a long message.  The caller lends its buffer
 * @lent: the caller's handle for the buffer of @big, or NULL
 * @frag_size: fragment size for messages to the peer
 * @sent_next: position of the oldest message in @sent, which is replaced next
 * @sent: ring of the most recent short messages to the peer
 * @queue: long messages to the peer
 */
struct raft_frag_peer {
	u64 clock;
	u64 evicted;
	struct raft_frag_slot slots[RAFT_FRAG_SLOTS];
	u8 *in;
	u64 used[RAFT_FRAG_UNITS / 64];
	u64 look_at;
	struct raft_frag_slot big;
	void *lent;
	u32 frag_size;
	u32 sent_next;
	struct raft_frag_sent sent[RAFT_FRAG_SENT];
	struct raft_frag_queue queue;
};

enum raft_frag_result {
	RAFT_FRAG_MORE,		/* the fragment was stored, and others are still missing */
	RAFT_FRAG_DONE,		/* the message is complete */
	RAFT_FRAG_COPY,		/* the fragment is a duplicate, or its message is obsolete */
	RAFT_FRAG_FORGED,	/* the fragment contradicts earlier ones of its message */
	RAFT_FRAG_WANT,		/* a long message begins: call raft_frag_lend() and retry */
};

enum raft_frag_push {
	RAFT_FRAG_QUEUED,	/* the queue now holds the message and its handle */
	RAFT_FRAG_UNDER_WAY,	/* a message with the same entry is already queued */
	RAFT_FRAG_FULL,
};

enum raft_frag_next {
	RAFT_FRAG_IDLE,		/* nothing to send */
	RAFT_FRAG_SEND,		/* send the returned burst */
	RAFT_FRAG_OVER,		/* delivered or abandoned: call raft_frag_pop() and retry */
};

u32 raft_frag_crc(const struct raft_wire_frag *h, const void *data, u32 len);
u32 raft_frag_count(u32 total, u32 frag_size);
void raft_frag_cut(struct raft_frag_out *frag, const struct raft_frag_msg *m,
		   u32 i, u32 round, bool poll);
bool raft_frag_pack(struct raft_frag_packet *to,
		    const struct raft_frag_out *frag);
enum raft_wire_error raft_frag_parse(const u8 *buf, size_t len,
				     struct raft_frag *f);
void raft_frag_init(struct raft_frag_peer *p, struct raft_frag_mem *mem,
		    u32 frag_size);
enum raft_frag_result raft_frag_add(struct raft_frag_peer *p,
				    const struct raft_frag *f, u64 now,
				    const u8 **msg);
void *raft_frag_lend(struct raft_frag_peer *p, const struct raft_frag *f,
		     u64 now, u8 *buf, void *handle);
void *raft_frag_take(struct raft_frag_peer *p);
bool raft_frag_rests(const struct raft_frag_peer *p, u64 now);
u32 raft_frag_ask(struct raft_frag_peer *p, const struct raft_frag *f, u64 now,
		  u64 from_inc, struct raft_wire_ask *ask);

/* frag_sent.c */
void *raft_frag_keep(struct raft_frag_peer *p, const struct raft_msg *m,
		     u32 total, void *handle, u64 now);
void *raft_frag_unkeep(struct raft_frag_peer *p);
bool raft_frag_asked(struct raft_frag_peer *p, const struct raft_frag *f,
		     u64 now, struct raft_frag_burst *b);
enum raft_frag_push raft_frag_push(struct raft_frag_peer *p,
				   const struct raft_frag_long *l);
enum raft_frag_next raft_frag_next(struct raft_frag_peer *p, u64 now,
				   struct raft_frag_burst *b);
void *raft_frag_pop(struct raft_frag_peer *p);
bool raft_frag_idle(const struct raft_frag_peer *p, u64 now);

#endif /* _RAFT_FORMAT_FRAG_H */
