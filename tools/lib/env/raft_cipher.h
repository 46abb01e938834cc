/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_cipher.h - XChaCha20-Poly1305 in user space.
 *
 * The twin of kmod/raft_cipher.h, with the same include guard.  Programs link cipher.c, which calls
 * libsodium.  Only the simulator links a mock.
 */
#ifndef _RAFT_CIPHER_H
#define _RAFT_CIPHER_H

#include "raft_env.h"

#define RAFT_CIPHER_KEY		32
#define RAFT_CIPHER_NONCE	24
#define RAFT_CIPHER_TAG		16

/* @to has room for @len bytes and the tag.  It may equal @from. */
void raft_cipher_seal(u8 *to, const u8 *from, size_t len, const u8 *authentic,
		      size_t authentic_len, const u8 *nonce, const u8 *key);

/* @len includes the tag.  Returns false if the tag is wrong. */
bool raft_cipher_open(u8 *data, size_t len, const u8 *authentic, size_t authentic_len,
		      const u8 *nonce, const u8 *key);

#endif /* _RAFT_CIPHER_H */
