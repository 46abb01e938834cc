// SPDX-License-Identifier: GPL-2.0
/*
 * seal.c - seals datagrams with the key of a group, and opens them.  Pure.
 *
 *   0        4   5                     56    60      68       76         76 + n
 *   +-------+---+---------------------+-----+-------+--------+----------+-----+
 *   | magic | 2 | as a plain datagram | key | count | random | n bytes  | tag |
 *   +-------+---+---------------------+-----+-------+--------+----------+-----+
 *   |<------------------- authentic ------------------------>|<encrypted|
 *
 * The cipher is XChaCha20-Poly1305.  Its nonce is @count, @random and the boot of the
 * sender.  A boot counts its datagrams, so a nonce comes once.  But boots repeat: a log was
 * copied, or a virtual machine was put back to an earlier state.  Then @random keeps the
 * nonces apart.
 *
 * Bulk data has a count of its own.  Small messages overtake it in queues that heed their
 * class, and with one count it would then be taken for old.
 *
 * The sum of the header stays.  It says where the next datagram of a packet begins, and
 * tells a damaged datagram from one with another key.
 */
#include "raft_cipher.h"
#include "seal.h"

#define AUTHENTIC \
	(sizeof(struct raft_wire_frag) + sizeof(struct raft_wire_seal))

static_assert(RAFT_SEAL_TAG == RAFT_CIPHER_TAG);
static_assert(RAFT_KEY_SECRET == RAFT_CIPHER_KEY);

static const struct raft_wire_seal *seal_of(const struct raft_frag *f)
{
	return (const void *)(f->data - sizeof(struct raft_wire_seal));
}

/* @buf: a datagram up to its data. */
static void make_nonce(u8 nonce[RAFT_CIPHER_NONCE], const u8 *buf)
{
	const size_t count = sizeof(struct raft_wire_frag) +
			     offsetof(struct raft_wire_seal, count);

	static_assert(RAFT_CIPHER_NONCE == 16 + sizeof(__le64));
	memcpy(nonce, buf + count, 16);
	memcpy(nonce + 16, buf + offsetof(struct raft_wire_frag, from_inc),
	       sizeof(__le64));
}

/**
 * raft_seal - seal a datagram
 * @buf: room for it: RAFT_SEAL_BYTES more than @frag has
 * @frag: the datagram, plain, of a message that was cut for RAFT_FRAG_SEALED
 * @key: the key
 * @count: not used before by this boot with any key of the group
 * @random: as the name says
 *
 * Context: any.
 * Return: bytes of @buf.
 */
u32 raft_seal(u8 *buf, const struct raft_frag_out *frag,
	      const struct raft_key *key, u64 count, u64 random)
{
	u32 len = frag->len[0] + frag->len[1];
	struct raft_wire_frag h = frag->h;
	struct raft_wire_seal s;
	__le64 word;
	u8 nonce[RAFT_CIPHER_NONCE], *data = buf + AUTHENTIC;
	int i;

	h.version = RAFT_WIRE_VERSION_2;
	h.len = cpu_to_le16((u16)(len + RAFT_SEAL_BYTES));
	h.crc = cpu_to_le32(raft_frag_crc(&h, NULL, 0));
	for (i = 0; i < 4; i++)
		s.key[i] = (u8)(key->id >> (24 - 8 * i));
	word = cpu_to_le64(count);
	memcpy(s.count, &word, sizeof(word));
	word = cpu_to_le64(random);
	memcpy(s.random, &word, sizeof(word));
	memcpy(buf, &h, sizeof(h));
	memcpy(buf + sizeof(h), &s, sizeof(s));
	memcpy(data, frag->data[0], frag->len[0]);
	if (frag->len[1])
		memcpy(data + frag->len[0], frag->data[1], frag->len[1]);
	make_nonce(nonce, buf);
	raft_cipher_seal(data, data, len, buf, AUTHENTIC, nonce, key->secret);
	return sizeof(h) + RAFT_SEAL_BYTES + len;
}

/**
 * raft_seal_key - the key that a sealed datagram names
 * @f: the datagram
 *
 * Context: any.
 * Return: its id.
 */
u32 raft_seal_key(const struct raft_frag *f)
{
	const u8 *id = seal_of(f)->key;

	return (u32)id[0] << 24 | id[1] << 16 | id[2] << 8 | id[3];
}

/**
 * raft_seal_count - the number of a sealed datagram
 * @f: the datagram
 *
 * Context: any.
 * Return: its count, with RAFT_SEAL_BULK if it has bulk data.
 */
u64 raft_seal_count(const struct raft_frag *f)
{
	__le64 count;

	memcpy(&count, seal_of(f)->count, sizeof(count));
	return le64_to_cpu(count);
}

/**
 * raft_seal_open - open a sealed datagram
 * @buf: the datagram; its data is plain after this
 * @f: what raft_frag_parse() said of @buf
 * @key: the key that it names
 *
 * Context: any.
 * Return: false if it was not sealed with @key, or was changed since.
 */
bool raft_seal_open(u8 *buf, const struct raft_frag *f,
		    const struct raft_key *key)
{
	u8 nonce[RAFT_CIPHER_NONCE], *data = buf + AUTHENTIC;

	make_nonce(nonce, buf);
	return raft_cipher_open(data, f->len + RAFT_SEAL_TAG, buf, AUTHENTIC,
				nonce, key->secret);
}
