/* SPDX-License-Identifier: GPL-2.0 */
/*
 * frag.h - the format of datagrams, and of packets of several datagrams.
 *
 * A datagram carries one fragment of a message, or an ASK: a list of the received fragments, which
 * asks for the rest.  IP fragmentation is never used (pitfall 53).  transport/ decides which
 * datagrams to send, and when.
 *
 * A datagram is either plain (version 1) or sealed with a key (version 2, seal.c).  A sealed
 * datagram holds less data, so there are two fragment sizes.  A sender uses one size for all its
 * messages, and the receiver records the size for each message.
 *
 * The functions run in any context.
 */
#ifndef _RAFT_FORMAT_FRAG_H
#define _RAFT_FORMAT_FRAG_H

#include "raft_env.h"
#include "wire.h"

#define RAFT_FRAG_MAGIC		0x44544652	/* "RFTD", little-endian */

/* The bits of a restored group's id that depend only on its name and on the old group's id. */
#define RAFT_LINEAGE_MASK	0xffffffff00000000ULL

#define RAFT_FRAG_ASK		0x01	/* the datagram is a struct raft_wire_ask */
#define RAFT_FRAG_POLL		0x02	/* the last fragment of a burst; prompts an ASK */

/**
 * struct raft_wire_frag - the header of a datagram
 * @magic: RAFT_FRAG_MAGIC
 * @version: RAFT_WIRE_VERSION_1, or RAFT_WIRE_VERSION_2 or _3 if the datagram is sealed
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
 * @random: the salt, which keeps the nonce unique even if @count and the incarnation repeat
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

u32 raft_frag_crc(const struct raft_wire_frag *h, const void *data, u32 len);
u32 raft_frag_count(u32 total, u32 frag_size);
u32 raft_frag_words(u32 total, u32 frag_size);
void raft_frag_cut(struct raft_frag_out *frag, const struct raft_frag_msg *m,
		   u32 i, u32 round, bool poll);
bool raft_frag_pack(struct raft_frag_packet *to,
		    const struct raft_frag_out *frag);
enum raft_wire_error raft_frag_parse(const u8 *buf, size_t len,
				     struct raft_frag *f);

#endif /* _RAFT_FORMAT_FRAG_H */
