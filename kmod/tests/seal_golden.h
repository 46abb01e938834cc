/* SPDX-License-Identifier: GPL-2.0 */
/*
 * seal_golden.h - a reference encrypted datagram.  The ciphers in the kernel and in user space must
 * both produce it.
 */
#ifndef _RAFT_SEAL_GOLDEN_H
#define _RAFT_SEAL_GOLDEN_H

#include "format/seal.h"

#define SEAL_GOLDEN_LEN		1000
/* The first eight bytes of the expected authentication tag, as a big-endian number. */
#define SEAL_GOLDEN_TAG		0x15789a0e323a7cebULL

/**
 * seal_golden() - build and encrypt the reference datagram
 * @buf: out: the datagram; needs RAFT_DATAGRAM_MAX bytes
 * @data: out: the plaintext, of SEAL_GOLDEN_LEN bytes
 * @key: out: the key
 *
 * Return: the length of the datagram.
 */
static inline u32 seal_golden(u8 *buf, u8 *data, struct raft_key *key)
{
	const struct raft_frag_msg m = {
		.group = 0x1122334455667788ULL,
		.from = 1,
		.to = 2,
		.from_inc = 1000,
		.id = 99,
		.frag_size = RAFT_FRAG_SEALED,
		.total = SEAL_GOLDEN_LEN,
		.head_len = 100,
		.head = data,
		.tail = data + 100,
	};
	struct raft_frag_out part;
	u32 i;

	for (i = 0; i < SEAL_GOLDEN_LEN; i++)
		data[i] = (u8)(i * 7);
	for (i = 0; i < sizeof(key->secret); i++)
		key->secret[i] = (u8)(0x80 + i);
	key->id = raft_key_id(key->secret);
	raft_frag_cut(&part, &m, 0, 0, false);
	return raft_seal(buf, &part, key, 0x4746454443424140ULL, 0x4f4e4d4c4b4a4948ULL);
}

#endif /* _RAFT_SEAL_GOLDEN_H */
