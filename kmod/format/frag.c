// SPDX-License-Identifier: GPL-2.0
/*
 * frag.c - encodes and parses the datagrams that carry a message.  Pure.
 *
 *   0       4      5      6      8        16      20    24
 *   +-------+------+------+------+--------+-------+-----+
 *   | magic | vers | flag | len  | group  | from  | to  |
 *   +-------+------+------+------+--------+-------+-----+
 *   | from_inc 24   id 32   total 40  offset 44         |
 *   | round 48  crc 52                                  |
 *   +---------------------------------------------------+ 56
 *   | data, up to RAFT_FRAG_DATA bytes; or sealed       |
 *   +---------------------------------------------------+
 *
 * A UDP packet holds one or more datagrams back to back, up to RAFT_DATAGRAM_MAX bytes in all.
 * Each datagram is validated on its own.
 *
 * raft_wire_decode() verifies every byte of the reassembled message.  A fragment's CRC therefore
 * covers only its header, and no byte is checksummed twice.  If corrupt data gets past the UDP
 * checksum, the whole message is dropped, and the core retransmits it.
 *
 * Runs in any thread, unless a function says otherwise.
 */
#include "frag.h"

#define CRC_SEED	0xffffffffU

/* The CRC of the header @h and @len bytes of @data.  @len is 0 except for an unsealed ASK. */
u32 raft_frag_crc(const struct raft_wire_frag *h, const void *data, u32 len)
{
	u32 crc;

	crc = crc32c(CRC_SEED, h, offsetof(struct raft_wire_frag, crc));
	return ~(len ? crc32c(crc, data, len) : crc);
}

/* Number of 64-bit words in the bitmap of an ASK for a message of @total bytes. */
u32 raft_frag_words(u32 total, u32 frag_size)
{
	return (raft_frag_count(total, frag_size) + 63) / 64;
}

/*
 * Number of fragments in a message of @total bytes, from 1 to RAFT_FRAG_MAX.  @total is 1 to
 * RAFT_MAX_MSG_BYTES, and @frag_size is RAFT_FRAG_DATA or RAFT_FRAG_SEALED.
 */
u32 raft_frag_count(u32 total, u32 frag_size)
{
	return (total + frag_size - 1) / frag_size;
}

/* Point @frag at a range of the message, which may span its head and its tail. */
static void frag_data(struct raft_frag_out *frag, const struct raft_frag_msg *m,
		      u32 offset, u32 len)
{
	u32 first = 0;

	if (offset < m->head_len)
		first = min_t(u32, len, m->head_len - offset);
	frag->data[0] = m->head + (first ? offset : 0);
	frag->len[0] = first;
	frag->data[1] = NULL;
	frag->len[1] = len - first;
	if (frag->len[1])
		frag->data[1] = m->tail + (offset + first - m->head_len);
}

/**
 * raft_frag_cut - build the datagram for one fragment of a message
 * @frag: out: the datagram
 * @m: the message
 * @i: number of the fragment, below raft_frag_count()
 * @round: transmission round; see struct raft_wire_frag
 * @poll: this fragment ends a burst, and the sender waits for an ASK
 *
 * The datagram is unencrypted.  raft_seal() can seal it.
 */
void raft_frag_cut(struct raft_frag_out *frag, const struct raft_frag_msg *m,
		   u32 i, u32 round, bool poll)
{
	u32 offset = i * m->frag_size;
	u32 len = min_t(u32, m->total - offset, m->frag_size);
	struct raft_wire_frag *h = &frag->h;

	frag_data(frag, m, offset, len);
	memset(h, 0, sizeof(*h));
	h->magic = cpu_to_le32(RAFT_FRAG_MAGIC);
	h->version = RAFT_WIRE_VERSION_1;
	h->flags = poll ? RAFT_FRAG_POLL : 0;
	h->len = cpu_to_le16((u16)len);
	h->group = cpu_to_le64(m->group);
	h->from = cpu_to_le32(m->from);
	h->to = cpu_to_le32(m->to);
	h->from_inc = cpu_to_le64(m->from_inc);
	h->id = cpu_to_le64(m->id);
	h->total = cpu_to_le32(m->total);
	h->offset = cpu_to_le32(offset);
	h->round = cpu_to_le32(round);
	h->crc = cpu_to_le32(raft_frag_crc(h, NULL, 0));
}

/* Append the datagram @frag to the packet @to.  Returns false if it does not fit. */
bool raft_frag_pack(struct raft_frag_packet *to,
		    const struct raft_frag_out *frag)
{
	u32 size = sizeof(frag->h) + frag->len[0] + frag->len[1];
	u8 *at = to->buf + to->len;

	if (size > sizeof(to->buf) - to->len)
		return false;
	memcpy(at, &frag->h, sizeof(frag->h));
	at += sizeof(frag->h);
	memcpy(at, frag->data[0], frag->len[0]);
	if (frag->len[1])
		memcpy(at + frag->len[0], frag->data[1], frag->len[1]);
	to->len += size;
	to->n++;
	return true;
}

/*
 * The data of an ASK is a bitmap of received fragments.  Accept its length for either fragment
 * size, because one of the two nodes may seal its datagrams while the other does not.
 */
static enum raft_wire_error check_ask(const struct raft_frag *f)
{
	return f->poll || !f->total || f->offset ||
	       (f->len != 8 * raft_frag_words(f->total, RAFT_FRAG_DATA) &&
		f->len != 8 * raft_frag_words(f->total, RAFT_FRAG_SEALED)) ?
	       RAFT_WIRE_LENGTH : RAFT_WIRE_OK;
}

static enum raft_wire_error check_fragment(const struct raft_frag *f)
{
	if (f->offset >= f->total || f->offset % f->frag_size ||
	    f->len != min_t(u32, f->total - f->offset, f->frag_size))
		return RAFT_WIRE_LENGTH;
	return RAFT_WIRE_OK;
}

/**
 * raft_frag_parse - parse and validate the header of an untrusted datagram
 * @buf: the unparsed rest of a packet
 * @len: length of @buf
 * @f: out: the first datagram in @buf; @f->data points into @buf.  @f->size is set even if the
 *	datagram is refused
 *
 * The length field is trusted once the header's CRC matches.  The group and node ids are not
 * checked here: the caller uses them to route the datagram.
 *
 * Return: RAFT_WIRE_OK, or why the datagram was refused.
 */
enum raft_wire_error raft_frag_parse(const u8 *buf, size_t len,
				     struct raft_frag *f)
{
	struct raft_wire_frag h;
	bool sealed;
	u32 summed;

	f->size = (u32)len;
	if (len < sizeof(h))
		return RAFT_WIRE_SHORT;
	if (len > RAFT_DATAGRAM_MAX)
		return RAFT_WIRE_LIMIT;
	memcpy(&h, buf, sizeof(h));
	if (le32_to_cpu(h.magic) != RAFT_FRAG_MAGIC)
		return RAFT_WIRE_MAGIC_BAD;
	if (h.version < RAFT_WIRE_VERSION_1 || h.version > RAFT_WIRE_VERSION_3)
		return RAFT_WIRE_VERSION;
	sealed = h.version != RAFT_WIRE_VERSION_1;
	f->len = le16_to_cpu(h.len);
	f->data = buf + sizeof(h);
	if (f->len > len - sizeof(h))
		return RAFT_WIRE_SHORT;
	if (f->len <= (sealed ? RAFT_SEAL_BYTES : 0))
		return RAFT_WIRE_LENGTH;
	summed = h.flags & RAFT_FRAG_ASK && !sealed ? f->len : 0;
	if (le32_to_cpu(h.crc) != raft_frag_crc(&h, f->data, summed))
		return RAFT_WIRE_CRC;
	f->size = (u32)sizeof(h) + f->len;
	f->frag_size = sealed ? RAFT_FRAG_SEALED : RAFT_FRAG_DATA;
	if (sealed) {
		f->data += sizeof(struct raft_wire_seal);
		f->len -= RAFT_SEAL_BYTES;
	}
	if (h.flags & ~(RAFT_FRAG_ASK | RAFT_FRAG_POLL))
		return RAFT_WIRE_FIELD;

	f->ask = h.flags & RAFT_FRAG_ASK;
	f->poll = h.flags & RAFT_FRAG_POLL;
	f->group = le64_to_cpu(h.group);
	f->from = le32_to_cpu(h.from);
	f->to = le32_to_cpu(h.to);
	f->from_inc = le64_to_cpu(h.from_inc);
	f->id = le64_to_cpu(h.id);
	f->total = le32_to_cpu(h.total);
	f->offset = le32_to_cpu(h.offset);
	f->round = le32_to_cpu(h.round);
	if (f->total > RAFT_MAX_MSG_BYTES)
		return RAFT_WIRE_LIMIT;
	return f->ask ? check_ask(f) : check_fragment(f);
}
