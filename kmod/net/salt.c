// SPDX-License-Identifier: GPL-2.0
/*
 * salt.c - the part of a nonce that depends on the datagram's content.
 *
 * The salt is SipHash of NH (UMAC's universal hash, here with 64-bit words).  No receiver
 * recomputes it.  Documentation/internals/review.rst has the reasons for this construction.
 */
#include <linux/string.h>

#include "internal.h"

/* Return the salt for the first @len bytes of @frame.  Zeroes the space reserved for the tag. */
u64 raft_salt(const struct raft_salt_key *key, struct raft_frame *frame, u32 len)
{
	const u64 *word = frame->words, *end = word + DIV_ROUND_UP(len, sizeof(*word));
	const u64 *secret = key->nh;
	__uint128_t sum = 0;

	static_assert(RAFT_SEAL_TAG == 2 * sizeof(*word));
	memset(frame->bytes + len, 0, RAFT_SEAL_TAG);
#pragma GCC unroll 8
	for (; word < end; word += 2, secret += 2)
		sum += (__uint128_t)(word[0] + secret[0]) * (word[1] + secret[1]);
	return siphash_3u64(sum, sum >> 64, len, &key->sip);
}
