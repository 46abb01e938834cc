// SPDX-License-Identifier: GPL-2.0
/*
 * wire.c - encodes and decodes messages.  Pure: compiled in user space too.
 *
 *   0       4    5    6    7    8        12        16
 *   +-------+----+----+----+----+---------+---------+
 *   | magic |vers|type|flag| 0  | length  |n_entries|
 *   +-------+----+----+----+----+----+----+---------+
 *   | group                     16   | from 24  to 28|
 *   +--------------------------------+--------------+
 *   | from_inc 32  to_inc 40  term 48  seq 56       |
 *   | ack_seq 64  index 72  log_term 80  commit 88  |
 *   | reject_index 96  serial 104  auth 112..127    |
 *   | priority 128  crc 132                         |
 *   +-----------------------------------------------+ 136
 *   | n_entries * { term, incarnation, serial,      |
 *   |   client, client_serial, origin, len, type,   |
 *   |   0 x3, crc }                  56 bytes each   |
 *   +-----------------------------------------------+
 *   | the commands, back to back, in the same order |
 *   +-----------------------------------------------+ length
 *
 * All integers are little-endian.  The header's CRC also covers the entry headers.  Each entry
 * header holds the CRC of its command, computed by the node that proposed it.  So each byte is
 * checksummed only once, and fragments of two messages cannot combine into a valid one.  The
 * receiver verifies the length and the checksums, and still validates every field, because a
 * checksum detects corruption but not forgery (pitfall 53, 54).
 *
 * Runs in any thread, unless a function says otherwise.
 */
#include "wire.h"

#define CRC_SEED	0xffffffffU

size_t raft_wire_header_bytes(u32 n_entries)
{
	return sizeof(struct raft_wire_header) +
	       n_entries * sizeof(struct raft_wire_entry);
}

size_t raft_wire_entry_bytes(u32 len)
{
	return sizeof(struct raft_wire_entry) + len;
}

/* The CRC of the message header and the entry headers, which together have @len bytes. */
static u32 header_crc(const u8 *buf, size_t len)
{
	u32 crc;

	crc = crc32c(CRC_SEED, buf, offsetof(struct raft_wire_header, crc));
	return ~crc32c(crc, buf + sizeof(struct raft_wire_header),
		       len - sizeof(struct raft_wire_header));
}

static void put_entry(u8 *at, const struct raft_entry *e, u32 crc)
{
	struct raft_wire_entry h = {
		.term = cpu_to_le64(e->term),
		.incarnation = cpu_to_le64(e->incarnation),
		.serial = cpu_to_le64(e->serial),
		.client = cpu_to_le64(e->client),
		.client_serial = cpu_to_le64(e->client_serial),
		.origin = cpu_to_le32(e->origin),
		.len = cpu_to_le32(e->len),
		.type = e->type,
		.crc = cpu_to_le32(crc),
	};

	memcpy(at, &h, sizeof(h));
}

/* Fill in the length and the checksum, once the rest of the headers is encoded. */
static void seal_message(u8 *buf, u32 n_entries, size_t len)
{
	__le32 v;

	v = cpu_to_le32((u32)len);
	memcpy(buf + offsetof(struct raft_wire_header, length), &v, sizeof(v));
	v = cpu_to_le32(header_crc(buf, raft_wire_header_bytes(n_entries)));
	memcpy(buf + offsetof(struct raft_wire_header, crc), &v, sizeof(v));
}

/*
 * Start encoding @m into the @size bytes of @buf.  The caller then calls raft_wire_add() for each
 * of the @m->n_entries entries, and finally raft_wire_end().
 */
void raft_wire_begin(struct raft_wire_out *w, u8 *buf, size_t size, u64 group,
		     const struct raft_msg *m)
{
	struct raft_wire_header h = {
		.magic = cpu_to_le32(RAFT_WIRE_MAGIC),
		.version = RAFT_WIRE_VERSION_1,
		.type = m->type,
		.flags = m->flags,
		.n_entries = cpu_to_le32(m->n_entries),
		.group = cpu_to_le64(group),
		.from = cpu_to_le32(m->from),
		.to = cpu_to_le32(m->to),
		.from_inc = cpu_to_le64(m->from_inc),
		.to_inc = cpu_to_le64(m->to_inc),
		.term = cpu_to_le64(m->term),
		.seq = cpu_to_le64(m->seq),
		.ack_seq = cpu_to_le64(m->ack_seq),
		.index = cpu_to_le64(m->index),
		.log_term = cpu_to_le64(m->log_term),
		.commit = cpu_to_le64(m->commit),
		.reject_index = cpu_to_le64(m->reject_index),
		.serial = cpu_to_le64(m->serial),
		.priority = cpu_to_le32(m->priority),
	};

	w->buf = buf;
	w->size = min_t(size_t, size, RAFT_MAX_MSG_BYTES);
	w->n_entries = m->n_entries;
	w->added = 0;
	w->bad = m->n_entries > RAFT_MAX_BATCH ||
		 raft_wire_header_bytes(m->n_entries) > w->size;
	if (w->bad)
		return;
	w->pos = raft_wire_header_bytes(m->n_entries);
	memcpy(buf, &h, sizeof(h));
}

/* Encode the next entry.  @command has @e->len bytes, and @crc is its raft_command_crc(). */
void raft_wire_add(struct raft_wire_out *w, const struct raft_entry *e,
		   const void *command, u32 crc)
{
	if (w->bad || w->added == w->n_entries || e->len > w->size - w->pos) {
		w->bad = true;
		return;
	}
	put_entry(w->buf + raft_wire_header_bytes(w->added), e, crc);
	if (e->len)
		memcpy(w->buf + w->pos, command, e->len);
	w->pos += e->len;
	w->added++;
}

/* Finish the message.  Returns its length, or 0 if it did not fit or entries are missing. */
size_t raft_wire_end(struct raft_wire_out *w)
{
	if (w->bad || w->added != w->n_entries)
		return 0;
	seal_message(w->buf, w->n_entries, w->pos);
	return w->pos;
}

/* Turn the encoded message of @len bytes in @buf into @m, which has the same entries. */
void raft_wire_readdress(u8 *buf, size_t len, u64 group, const struct raft_msg *m)
{
	struct raft_wire_out w;

	raft_wire_begin(&w, buf, len, group, m);
	seal_message(buf, m->n_entries, len);
}

/**
 * raft_wire_head - encode only the headers of a one-entry message, to avoid copying the command
 * @head: out: raft_wire_header_bytes(1) bytes
 * @group: group id
 * @m: the message
 * @e: its only entry
 * @crc: raft_command_crc() of the command, which the caller sends after @head
 *
 * Return: the length of the message, including the command.
 */
size_t raft_wire_head(u8 *head, u64 group, const struct raft_msg *m,
		      const struct raft_entry *e, u32 crc)
{
	size_t len = raft_wire_header_bytes(1);
	struct raft_wire_out w;

	raft_wire_begin(&w, head, len, group, m);
	put_entry(head + sizeof(struct raft_wire_header), e, crc);
	seal_message(head, 1, len + e->len);
	return len + e->len;
}

/* The most entries that a message with this header may carry. */
static u32 type_entries(const struct raft_wire_header *h)
{
	if (h->type == RAFT_MSG_APPEND)
		return RAFT_MAX_BATCH;
	if (h->type == RAFT_MSG_SNAPSHOT || h->type == RAFT_MSG_JOIN ||
	    h->type == RAFT_MSG_JOIN_RESP)
		return 1;
	if (h->type != RAFT_MSG_FORWARD || h->flags & RAFT_MSG_TRANSFER)
		return 0;
	return h->flags & RAFT_MSG_CHANGE ? 1 : RAFT_MAX_BATCH;
}

/* May a message with this header carry an entry of @type? */
static bool entry_fits(const struct raft_wire_header *h, u8 type)
{
	if (h->flags & RAFT_MSG_CHANGE || h->type == RAFT_MSG_JOIN)
		return type == RAFT_ENTRY_CHANGE;
	if (h->type == RAFT_MSG_SNAPSHOT)
		return type == RAFT_ENTRY_CHUNK;
	if (h->type == RAFT_MSG_JOIN_RESP)
		return type == RAFT_ENTRY_COMMAND;
	if (type == RAFT_ENTRY_COMMAND || type == RAFT_ENTRY_OPEN)
		return true;
	return h->type == RAFT_MSG_APPEND &&
	       (type == RAFT_ENTRY_NOOP || type == RAFT_ENTRY_CONFIG);
}

/*
 * Is @len valid for this type of entry?  A command is empty only in an APPEND, where it is left out
 * for a witness.  An empty snapshot chunk is a progress query.
 */
static bool entry_len_ok(const struct raft_wire_header *h, u8 type, u32 len)
{
	switch (type) {
	case RAFT_ENTRY_NOOP:
	case RAFT_ENTRY_OPEN:
		return !len;
	case RAFT_ENTRY_COMMAND:
		return len || h->type == RAFT_MSG_APPEND;
	case RAFT_ENTRY_CONFIG:
	case RAFT_ENTRY_CHANGE:
		return len == RAFT_CONFIG_BYTES;
	case RAFT_ENTRY_CHUNK:
		return true;
	default:
		return false;
	}
}

/* A chunk must lie within its snapshot, and has no term or proposer. */
static bool chunk_ok(const struct raft_wire_entry *h)
{
	u64 total = le64_to_cpu(h->incarnation), offset = le64_to_cpu(h->serial);

	return total && total <= RAFT_MAX_INDEX && offset <= total &&
	       le32_to_cpu(h->len) <= total - offset && !h->term && !h->origin;
}

/* Check the magic number, version, length and CRC, which show that the headers are intact. */
static enum raft_wire_error check_frame(const struct raft_wire_header *h,
					const u8 *buf, size_t len)
{
	u32 n = le32_to_cpu(h->n_entries);
	size_t headers;

	if (le32_to_cpu(h->magic) != RAFT_WIRE_MAGIC)
		return RAFT_WIRE_MAGIC_BAD;
	if (h->version != RAFT_WIRE_VERSION_1)
		return RAFT_WIRE_VERSION;
	if (le32_to_cpu(h->length) > len)
		return RAFT_WIRE_SHORT;
	if (le32_to_cpu(h->length) != len)
		return RAFT_WIRE_LENGTH;
	if (n > RAFT_MAX_BATCH)
		return RAFT_WIRE_LIMIT;
	/* n_entries is not verified yet, so do not read past the end of the message. */
	headers = min_t(size_t, raft_wire_header_bytes(n), len);
	if (le32_to_cpu(h->crc) != header_crc(buf, headers))
		return RAFT_WIRE_CRC;
	return RAFT_WIRE_OK;
}

/*
 * A joining node knows a member's address, but not its id or the current term.  So a JOIN, and only
 * a JOIN, has receiver id 0.  A JOIN and its reply must both have term 0.
 */
static bool joins_ok(const struct raft_wire_header *h)
{
	bool join = h->type == RAFT_MSG_JOIN;

	if (join == !!h->to)
		return false;
	return !h->term || (!join && h->type != RAFT_MSG_JOIN_RESP);
}

/* Check that the message is for this group and node, and its fields are valid (pitfall 27, 56). */
static enum raft_wire_error check_fields(const struct raft_wire_header *h,
					 u64 group, u32 node)
{
	const struct raft_msg_kind *kind = raft_msg_kind(h->type);

	if (le64_to_cpu(h->group) != group)
		return RAFT_WIRE_GROUP;
	if (!h->from || h->from == h->to || le32_to_cpu(h->to) != node)
		return RAFT_WIRE_NODE;
	if (!kind)
		return RAFT_WIRE_TYPE;
	if (h->flags & ~kind->flags || !joins_ok(h))
		return RAFT_WIRE_FIELD;
	if (h->reserved0 || !h->from_inc ||
	    !raft_all_zero(h->auth, sizeof(h->auth)))
		return RAFT_WIRE_FIELD;
	if (h->priority && h->type != RAFT_MSG_HEARTBEAT_RESP)
		return RAFT_WIRE_FIELD;
	if (le32_to_cpu(h->n_entries) > type_entries(h))
		return type_entries(h) ? RAFT_WIRE_LIMIT : RAFT_WIRE_FIELD;
	if (h->type == RAFT_MSG_SNAPSHOT && !h->n_entries)
		return RAFT_WIRE_FIELD;
	if (le64_to_cpu(h->term) > RAFT_MAX_TERM ||
	    le64_to_cpu(h->log_term) > RAFT_MAX_TERM ||
	    le64_to_cpu(h->index) > RAFT_MAX_INDEX ||
	    le64_to_cpu(h->commit) > RAFT_MAX_INDEX ||
	    le64_to_cpu(h->reject_index) > RAFT_MAX_INDEX ||
	    le64_to_cpu(h->from_inc) > RAFT_MAX_BOOT ||
	    le64_to_cpu(h->to_inc) > RAFT_MAX_BOOT)
		return RAFT_WIRE_LIMIT;
	return RAFT_WIRE_OK;
}

static enum raft_wire_error decode_entry(const struct raft_wire_header *head,
					 const u8 *buf, struct raft_entry *e,
					 u32 *crc)
{
	struct raft_wire_entry h;

	memcpy(&h, buf, sizeof(h));
	if (le32_to_cpu(h.len) > (h.type == RAFT_ENTRY_CHUNK ?
				  RAFT_MAX_CHUNK : RAFT_MAX_COMMAND) ||
	    le64_to_cpu(h.term) > RAFT_MAX_TERM)
		return RAFT_WIRE_LIMIT;
	if (!raft_all_zero(h.reserved, sizeof(h.reserved)))
		return RAFT_WIRE_FIELD;
	if (!entry_fits(head, h.type) ||
	    !entry_len_ok(head, h.type, le32_to_cpu(h.len)))
		return RAFT_WIRE_FIELD;
	if (h.type == RAFT_ENTRY_CHUNK && !chunk_ok(&h))
		return RAFT_WIRE_FIELD;
	/* A client numbers its commands from 1. */
	if (!h.client != !h.client_serial ||
	    (h.client && h.type != RAFT_ENTRY_COMMAND))
		return RAFT_WIRE_FIELD;
	e->term = le64_to_cpu(h.term);
	e->incarnation = le64_to_cpu(h.incarnation);
	e->serial = le64_to_cpu(h.serial);
	e->client = le64_to_cpu(h.client);
	e->client_serial = le64_to_cpu(h.client_serial);
	e->payload = NULL;
	e->len = le32_to_cpu(h.len);
	e->origin = le32_to_cpu(h.origin);
	e->type = h.type;
	e->flags = 0;
	*crc = le32_to_cpu(h.crc);
	return RAFT_WIRE_OK;
}

static bool commands_ok(const u8 *buf, const struct raft_entry *entries,
			const struct raft_wire_command *commands, u32 n)
{
	while (n--)
		if (raft_command_crc(buf + commands[n].offset,
				     entries[n].len) != commands[n].crc)
			return false;
	return true;
}

static enum raft_wire_error decode_entries(const struct raft_wire_header *h,
					   const u8 *buf, size_t len,
					   struct raft_entry *entries,
					   struct raft_wire_command *commands)
{
	u32 n = le32_to_cpu(h->n_entries);
	size_t pos = raft_wire_header_bytes(n);
	enum raft_wire_error err;
	u32 i;

	if (pos > len)
		return RAFT_WIRE_LENGTH;
	for (i = 0; i < n; i++) {
		err = decode_entry(h, buf + raft_wire_header_bytes(i),
				   &entries[i], &commands[i].crc);
		if (err)
			return err;
		if (entries[i].len > len - pos)
			return RAFT_WIRE_LENGTH;
		commands[i].offset = pos;
		pos += entries[i].len;
	}
	if (pos != len)
		return RAFT_WIRE_LENGTH;
	return commands_ok(buf, entries, commands, n) ? RAFT_WIRE_OK :
							RAFT_WIRE_CRC;
}

/**
 * raft_wire_decode - decode and validate a message from untrusted bytes
 * @buf: the encoded message
 * @len: length of @buf, which must be exactly the length of the message
 * @group: the expected group id
 * @node: the expected receiver id; 0 accepts only a JOIN
 * @m: out: the message; @m->entries points to @entries
 * @entries: out: the entries, with NULL payloads
 * @commands: out: the command of entry i has @entries[i].len bytes at @buf + @commands[i].offset
 * @max: capacity of @entries and of @commands
 *
 * Return: RAFT_WIRE_OK, or why the message was refused.  After an error the outputs are undefined.
 */
enum raft_wire_error raft_wire_decode(const u8 *buf, size_t len, u64 group,
				      u32 node, struct raft_msg *m,
				      struct raft_entry *entries,
				      struct raft_wire_command *commands,
				      u32 max)
{
	struct raft_wire_header h;
	enum raft_wire_error err;
	u32 n;

	if (len < sizeof(h))
		return RAFT_WIRE_SHORT;
	if (len > RAFT_MAX_MSG_BYTES)
		return RAFT_WIRE_LIMIT;
	memcpy(&h, buf, sizeof(h));
	err = check_frame(&h, buf, len);
	if (!err)
		err = check_fields(&h, group, node);
	if (err)
		return err;
	n = le32_to_cpu(h.n_entries);
	if (n > min_t(u32, max, RAFT_MAX_BATCH))
		return RAFT_WIRE_LIMIT;
	err = decode_entries(&h, buf, len, entries, commands);
	if (err)
		return err;

	memset(m, 0, sizeof(*m));
	m->type = h.type;
	m->flags = h.flags;
	m->from = le32_to_cpu(h.from);
	m->to = le32_to_cpu(h.to);
	m->term = le64_to_cpu(h.term);
	m->seq = le64_to_cpu(h.seq);
	m->ack_seq = le64_to_cpu(h.ack_seq);
	m->from_inc = le64_to_cpu(h.from_inc);
	m->to_inc = le64_to_cpu(h.to_inc);
	m->index = le64_to_cpu(h.index);
	m->log_term = le64_to_cpu(h.log_term);
	m->commit = le64_to_cpu(h.commit);
	m->reject_index = le64_to_cpu(h.reject_index);
	m->serial = le64_to_cpu(h.serial);
	m->priority = le32_to_cpu(h.priority);
	m->n_entries = n;
	m->entries = entries;
	return RAFT_WIRE_OK;
}
