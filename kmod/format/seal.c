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
 * The cipher is XChaCha20-Poly1305.  The nonce consists of @count, @random and the sender's
 * incarnation.  Each incarnation counts its datagrams, so nonces do not repeat.  But an incarnation
 * itself can repeat, if a log is copied or a virtual machine is rolled back.  @random keeps the
 * nonces unique in that case.  Version 3 has the same layout, and another cipher: net/gcm.c.
 *
 * Bulk data has a separate counter.  Small messages overtake it in priority queues, so with a
 * shared counter it would fall out of the replay window.
 *
 * A sealed datagram keeps its header CRC.  The CRC protects the length, which locates the next
 * datagram in a packet, and it distinguishes a corrupt header from a wrong key.
 */
#include "raft_cipher.h"
#include "seal.h"

static_assert(RAFT_SEAL_TAG == RAFT_CIPHER_TAG);
static_assert(RAFT_KEY_SECRET == RAFT_CIPHER_KEY);

static const struct raft_wire_seal *seal_of(const struct raft_frag *f)
{
	return (const void *)(f->data - sizeof(struct raft_wire_seal));
}

/* @buf starts with the datagram's header and its struct raft_wire_seal. */
static void make_nonce(u8 nonce[RAFT_CIPHER_NONCE], const u8 *buf)
{
	const size_t count = sizeof(struct raft_wire_frag) +
			     offsetof(struct raft_wire_seal, count);

	static_assert(RAFT_CIPHER_NONCE == 16 + sizeof(__le64));
	memcpy(nonce, buf + count, 16);
	memcpy(nonce + 16, buf + offsetof(struct raft_wire_frag, from_inc),
	       sizeof(__le64));
}

/* Lay out @frag in @buf, with plaintext and a salt of 0.  Returns its size, including the tag. */
u32 raft_seal_frame(u8 *buf, const struct raft_frag_out *frag, u8 version, u32 key_id, u64 count)
{
	u32 len = frag->len[0] + frag->len[1];
	struct raft_wire_frag h = frag->h;
	__le64 word = cpu_to_le64(count);
	struct raft_wire_seal s = { };
	u8 *data = buf + RAFT_SEAL_HEAD;
	int i;

	h.version = version;
	h.len = cpu_to_le16((u16)(len + RAFT_SEAL_BYTES));
	h.crc = cpu_to_le32(raft_frag_crc(&h, NULL, 0));
	for (i = 0; i < 4; i++)
		s.key[i] = (u8)(key_id >> (24 - 8 * i));
	memcpy(s.count, &word, sizeof(word));
	memcpy(buf, &h, sizeof(h));
	memcpy(buf + sizeof(h), &s, sizeof(s));
	memcpy(data, frag->data[0], frag->len[0]);
	if (frag->len[1])
		memcpy(data + frag->len[0], frag->data[1], frag->len[1]);
	return sizeof(h) + RAFT_SEAL_BYTES + len;
}

void raft_seal_salt(u8 *buf, u64 salt)
{
	__le64 word = cpu_to_le64(salt);

	memcpy(buf + sizeof(struct raft_wire_frag) + offsetof(struct raft_wire_seal, random), &word,
	       sizeof(word));
}

/* Encrypt a salted frame of version 2 in place, and add its tag. */
void raft_seal_encrypt(u8 *buf, u32 size, const struct raft_key *key)
{
	u8 nonce[RAFT_CIPHER_NONCE], *data = buf + RAFT_SEAL_HEAD;

	make_nonce(nonce, buf);
	raft_cipher_seal(data, data, size - RAFT_SEAL_HEAD - RAFT_SEAL_TAG, buf, RAFT_SEAL_HEAD,
			 nonce, key->secret);
}

/**
 * raft_seal - encrypt and authenticate a datagram
 * @buf: out: the sealed datagram, which is RAFT_SEAL_BYTES longer than @frag
 * @frag: the plain datagram, built with the fragment size RAFT_FRAG_SEALED
 * @key: the key
 * @count: a counter value that this incarnation has not yet used with any key of the group
 * @random: random bits for the nonce
 *
 * Return: the length of the sealed datagram.
 */
u32 raft_seal(u8 *buf, const struct raft_frag_out *frag,
	      const struct raft_key *key, u64 count, u64 random)
{
	u32 size = raft_seal_frame(buf, frag, RAFT_WIRE_VERSION_2, key->id, count);

	raft_seal_salt(buf, random);
	raft_seal_encrypt(buf, size, key);
	return size;
}

/* The key id in a sealed datagram. */
u32 raft_seal_key(const struct raft_frag *f)
{
	const u8 *id = seal_of(f)->key;

	return (u32)id[0] << 24 | id[1] << 16 | id[2] << 8 | id[3];
}

/* The counter of a sealed datagram.  RAFT_SEAL_BULK is set in it for bulk data. */
u64 raft_seal_count(const struct raft_frag *f)
{
	__le64 count;

	memcpy(&count, seal_of(f)->count, sizeof(count));
	return le64_to_cpu(count);
}

/*
 * Authenticate the datagram in @buf, and decrypt its data in place.  @f is the result of
 * raft_frag_parse() for @buf.  Returns false if the datagram was not sealed with @key, or was
 * modified.
 */
bool raft_seal_open(u8 *buf, const struct raft_frag *f,
		    const struct raft_key *key)
{
	u8 nonce[RAFT_CIPHER_NONCE], *data = buf + RAFT_SEAL_HEAD;

	make_nonce(nonce, buf);
	return raft_cipher_open(data, f->len + RAFT_SEAL_TAG, buf, RAFT_SEAL_HEAD,
				nonce, key->secret);
}
