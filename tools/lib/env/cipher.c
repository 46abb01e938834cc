// SPDX-License-Identifier: GPL-2.0
/* cipher.c - implements raft_cipher.h with libsodium. */
#include <sodium.h>

#include "raft_cipher.h"

static_assert(crypto_aead_xchacha20poly1305_ietf_KEYBYTES == RAFT_CIPHER_KEY);
static_assert(crypto_aead_xchacha20poly1305_ietf_NPUBBYTES == RAFT_CIPHER_NONCE);
static_assert(crypto_aead_xchacha20poly1305_ietf_ABYTES == RAFT_CIPHER_TAG);

void raft_cipher_seal(u8 *to, const u8 *from, size_t len, const u8 *authentic,
		      size_t authentic_len, const u8 *nonce, const u8 *key)
{
	crypto_aead_xchacha20poly1305_ietf_encrypt(to, NULL, from, len, authentic, authentic_len,
						   NULL, nonce, key);
}

bool raft_cipher_open(u8 *data, size_t len, const u8 *authentic, size_t authentic_len,
		      const u8 *nonce, const u8 *key)
{
	return !crypto_aead_xchacha20poly1305_ietf_decrypt(data, NULL, NULL, data, len, authentic,
							   authentic_len, nonce, key);
}
