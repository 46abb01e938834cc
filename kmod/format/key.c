// SPDX-License-Identifier: GPL-2.0
/*
 * key.c - what a key is called: by its id, the same in the kernel and for people.  Pure.
 */
#include "raft_cipher.h"
#include "seal.h"

/**
 * raft_key_id - the number by which a key is known
 * @secret: RAFT_KEY_SECRET bytes
 *
 * It says nothing of the key.
 *
 * Context: any.
 * Return: the id.  0 stands for no key: a key that has it is of no use.
 */
u32 raft_key_id(const u8 *secret)
{
	static const u8 nonce[RAFT_CIPHER_NONCE], what[] = "raft key";
	u8 tag[RAFT_CIPHER_TAG];

	raft_cipher_seal(tag, NULL, 0, what, sizeof(what) - 1, nonce, secret);
	return (u32)tag[0] << 24 | tag[1] << 16 | tag[2] << 8 | tag[3];
}
