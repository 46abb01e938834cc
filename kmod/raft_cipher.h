/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_cipher.h - XChaCha20-Poly1305, kernel edition.
 *
 * The user-space twin with the same include guard is tools/lib/env/raft_cipher.h.  A kernel can
 * be configured without this cipher.  Then groups have no keys, and nobody calls it.
 */
#ifndef _RAFT_CIPHER_H
#define _RAFT_CIPHER_H

#include <crypto/chacha20poly1305.h>

#define RAFT_CIPHER_KEY		CHACHA20POLY1305_KEY_SIZE
#define RAFT_CIPHER_NONCE	XCHACHA20POLY1305_NONCE_SIZE
#define RAFT_CIPHER_TAG		CHACHA20POLY1305_AUTHTAG_SIZE
#define RAFT_CIPHER_HERE	IS_ENABLED(CONFIG_CRYPTO_LIB_CHACHA20POLY1305)

/* @to: room for @len bytes and the tag; may be @from. */
static inline void raft_cipher_seal(u8 *to, const u8 *from, size_t len,
				    const u8 *authentic, size_t authentic_len,
				    const u8 *nonce, const u8 *key)
{
	if (RAFT_CIPHER_HERE)
		xchacha20poly1305_encrypt(to, from, len, authentic,
					  authentic_len, nonce, key);
}

/* @len: of @data with its tag.  False if the tag is wrong. */
static inline bool raft_cipher_open(u8 *data, size_t len, const u8 *authentic,
				    size_t authentic_len, const u8 *nonce,
				    const u8 *key)
{
	return RAFT_CIPHER_HERE &&
	       xchacha20poly1305_decrypt(data, data, len, authentic,
					 authentic_len, nonce, key);
}

#endif /* _RAFT_CIPHER_H */
