// SPDX-License-Identifier: GPL-2.0
/* key.c - derives the public id of a key, for the kernel and the tools alike.  Pure. */
#include "raft_cipher.h"
#include "seal.h"

/*
 * Derive a key's id from the RAFT_KEY_SECRET bytes of @secret.  The id does not reveal the secret.
 * Id 0 means "no key", so a secret whose id is 0 cannot be used.
 */
u32 raft_key_id(const u8 *secret)
{
	static const u8 nonce[RAFT_CIPHER_NONCE], what[] = "raft key";
	u8 tag[RAFT_CIPHER_TAG];

	raft_cipher_seal(tag, NULL, 0, what, sizeof(what) - 1, nonce, secret);
	return (u32)tag[0] << 24 | tag[1] << 16 | tag[2] << 8 | tag[3];
}
