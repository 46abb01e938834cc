/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_cipher.h - XChaCha20-Poly1305, user-space edition: that of libsodium.
 *
 * The twin of kmod/raft_cipher.h, same include guard.
 */
#ifndef _RAFT_CIPHER_H
#define _RAFT_CIPHER_H

#include <sodium.h>

#include "raft_env.h"

#define RAFT_CIPHER_KEY		crypto_aead_xchacha20poly1305_ietf_KEYBYTES
#define RAFT_CIPHER_NONCE	crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define RAFT_CIPHER_TAG		crypto_aead_xchacha20poly1305_ietf_ABYTES

/* @to: room for @len bytes and the tag; may be @from. */
static inline void raft_cipher_seal(u8 *to, const u8 *from, size_t len,
				    const u8 *authentic, size_t authentic_len,
				    const u8 *nonce, const u8 *key)
{
	crypto_aead_xchacha20poly1305_ietf_encrypt(to, NULL, from, len, authentic,
						   authentic_len, NULL, nonce, key);
}

/* @len: of @data with its tag.  False if the tag is wrong. */
static inline bool raft_cipher_open(u8 *data, size_t len, const u8 *authentic,
				    size_t authentic_len, const u8 *nonce,
				    const u8 *key)
{
	return !crypto_aead_xchacha20poly1305_ietf_decrypt(data, NULL, NULL, data,
							   len, authentic,
							   authentic_len, nonce,
							   key);
}

#endif /* _RAFT_CIPHER_H */
