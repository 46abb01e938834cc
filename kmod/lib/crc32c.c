// SPDX-License-Identifier: GPL-2.0
/*
 * crc32c.c - checksums of short buffers, without the overhead of the crypto API.
 *
 * raft_env.h routes the module's calls through this file.  Documentation/internals/review.rst says
 * why kernels before 6.14 need it.
 */
#include "raft_env.h"

#if defined(CONFIG_X86_64) && !defined(RAFT_HAS_CRC32C_LIBRARY)
#include <asm/cpufeature.h>

/* From this length on, the kernel's version is faster: it interleaves three streams. */
#define SHORT_BYTES	512

static __always_inline u64 add_word(u64 crc, const u8 *p)
{
	u64 word;

	memcpy(&word, p, sizeof(word));
	asm("crc32q %1, %0" : "+r" (crc) : "rm" (word));
	return crc;
}

static __always_inline u64 add_four_words(u64 crc, const u8 *p)
{
	return add_word(add_word(add_word(add_word(crc, p), p + 8), p + 16), p + 24);
}

static __always_inline u32 crc32c_sse42(u64 crc, const u8 *p, size_t len)
{
	for (; len >= 64; p += 64, len -= 64)
		crc = add_four_words(add_four_words(crc, p), p + 32);
	if (!len)
		return crc;
	if (len & 32) {
		crc = add_four_words(crc, p);
		p += 32;
	}
	if (len & 16) {
		crc = add_word(add_word(crc, p), p + 8);
		p += 16;
	}
	if (len & 8) {
		crc = add_word(crc, p);
		p += 8;
	}
	if (len & 4) {
		u32 half;

		memcpy(&half, p, sizeof(half));
		asm("crc32l %1, %k0" : "+r" (crc) : "rm" (half));
		p += 4;
	}
	for (len &= 3; len; p++, len--)
		asm("crc32b %1, %k0" : "+r" (crc) : "qm" (*p));
	return crc;
}
#endif

/* Same result as the kernel's crc32c().  Any context. */
u32 raft_crc32c(u32 crc, const void *p, size_t len)
{
#ifdef SHORT_BYTES
	if (len < SHORT_BYTES && boot_cpu_has(X86_FEATURE_XMM4_2))
		return crc32c_sse42(crc, p, len);
#endif
	return (crc32c)(crc, p, len);
}
