// SPDX-License-Identifier: GPL-2.0
/*
 * cipher.c - a mock of raft_cipher.h, so that the simulator builds without libsodium.
 *
 * The simulated network has no attacker, so inverting the data and appending a checksum is enough
 * to test the framing and the replay window.  tests/unit/seal_test.c tests the real cipher.
 */
#include "raft_cipher.h"

static void invert(u8 *to, const u8 *from, size_t len)
{
	while (len--)
		*to++ = ~*from++;
}

static void make_tag(u8 *tag, const u8 *data, size_t len, const u8 *authentic,
		     size_t authentic_len, const u8 *nonce, const u8 *key)
{
	const u32 sums[RAFT_CIPHER_TAG / sizeof(u32)] = {
		crc32c(~0U, data, len),
		crc32c(~0U, authentic, authentic_len),
		crc32c(~0U, nonce, RAFT_CIPHER_NONCE),
		crc32c(~0U, key, RAFT_CIPHER_KEY),
	};

	memcpy(tag, sums, sizeof(sums));
}

void raft_cipher_seal(u8 *to, const u8 *from, size_t len, const u8 *authentic,
		      size_t authentic_len, const u8 *nonce, const u8 *key)
{
	invert(to, from, len);
	make_tag(to + len, to, len, authentic, authentic_len, nonce, key);
}

bool raft_cipher_open(u8 *data, size_t len, const u8 *authentic, size_t authentic_len,
		      const u8 *nonce, const u8 *key)
{
	u8 tag[RAFT_CIPHER_TAG];

	len -= RAFT_CIPHER_TAG;
	make_tag(tag, data, len, authentic, authentic_len, nonce, key);
	if (memcmp(tag, data + len, sizeof(tag)))
		return false;
	invert(data, data, len);
	return true;
}
