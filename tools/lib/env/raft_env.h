/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_env.h - the kernel types and helpers that the core needs, for user space.
 *
 * This replaces kmod/raft_env.h, and has the same include guard. With it, the files of kmod/core/
 * compile unmodified into the simulator, the fuzzers, the unit tests and raftdump.
 */
#ifndef _RAFT_ENV_H
#define _RAFT_ENV_H

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/types.h>
#include <linux/types.h>

typedef uint8_t u8;
typedef uint16_t u16;
typedef uint32_t u32;
typedef uint64_t u64;
typedef int32_t s32;
typedef int64_t s64;

#ifndef U64_MAX
#define U64_MAX			UINT64_MAX
#endif
#ifndef U32_MAX
#define U32_MAX			UINT32_MAX
#endif

/* sparse's annotations mean nothing to a user-space compiler. */
#ifndef __force
#define __force
#endif

#define READ_ONCE(v)		(*(volatile __typeof__(v) *)&(v))
#define WRITE_ONCE(v, to)	(*(volatile __typeof__(v) *)&(v) = (to))
#define min_t(type, a, b)	((type)(a) < (type)(b) ? (type)(a) : (type)(b))
#define max_t(type, a, b)	((type)(a) > (type)(b) ? (type)(a) : (type)(b))
#define min(a, b) ({ __typeof__(a) _a = (a); __typeof__(b) _b = (b); \
		     _a < _b ? _a : _b; })
#define max(a, b) ({ __typeof__(a) _a = (a); __typeof__(b) _b = (b); \
		     _a > _b ? _a : _b; })
#define ARRAY_SIZE(a)		(sizeof(a) / sizeof((a)[0]))
#define __packed		__attribute__((__packed__))
/* Keeps a rare path, and the clearing of its large variables, out of a hot function. */
#define noinline		__attribute__((__noinline__))
#define fallthrough		__attribute__((__fallthrough__))

static inline u16 raft_get_le16(const void *p)
{
	const u8 *b = p;

	return (u16)(b[0] | b[1] << 8);
}

static inline u32 raft_get_le32(const void *p)
{
	const u8 *b = p;

	return raft_get_le16(b) | (u32)raft_get_le16(b + 2) << 16;
}

static inline u64 raft_get_le64(const void *p)
{
	const u8 *b = p;

	return raft_get_le32(b) | (u64)raft_get_le32(b + 4) << 32;
}

static inline __le16 cpu_to_le16(u16 v)
{
	u8 b[2] = { (u8)v, (u8)(v >> 8) };
	__le16 r;

	memcpy(&r, b, sizeof(r));
	return r;
}

static inline __le32 cpu_to_le32(u32 v)
{
	u8 b[4] = { (u8)v, (u8)(v >> 8), (u8)(v >> 16), (u8)(v >> 24) };
	__le32 r;

	memcpy(&r, b, sizeof(r));
	return r;
}

static inline __le64 cpu_to_le64(u64 v)
{
	u8 b[8];
	__le64 r;
	int i;

	for (i = 0; i < 8; i++)
		b[i] = (u8)(v >> 8 * i);
	memcpy(&r, b, sizeof(r));
	return r;
}

#define le16_to_cpu(v)	({ __le16 _v = (v); raft_get_le16(&_v); })
#define le32_to_cpu(v)	({ __le32 _v = (v); raft_get_le32(&_v); })
#define le64_to_cpu(v)	({ __le64 _v = (v); raft_get_le64(&_v); })

static inline u64 div_u64(u64 a, u32 b)
{
	return a / b;
}

static inline u64 div64_u64(u64 a, u64 b)
{
	return a / b;
}

/* Like the kernel's crc32c(), this has no initial or final inversion. See crc32c.c. */
u32 crc32c(u32 crc, const void *p, size_t len);

/* As in the kernel, the message is optional.  clang would warn about that before C23. */
#ifdef __clang__
#undef static_assert
#define static_assert(condition, ...) _Static_assert(condition, #condition " " __VA_ARGS__)
#endif

#endif /* _RAFT_ENV_H */
