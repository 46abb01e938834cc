/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_env.h - what the pure core needs of the world, kernel edition.
 *
 * The core (kmod/core/) includes only its own headers and this one.  The
 * user-space twin with the same include guard is tools/lib/env/raft_env.h; it is
 * found first when tools are built.  Nothing here may sleep, lock, allocate,
 * look at a clock or print: tests/lint/purity.sh checks with nm that core
 * objects reference only the symbols named here.
 */
#ifndef _RAFT_ENV_H
#define _RAFT_ENV_H

/* Few and small headers: each file of the core and the formats parses them. */
#include <linux/align.h>
#include <linux/bitops.h>
#include <linux/build_bug.h>
#include <linux/crc32c.h>
#include <linux/errno.h>
#include <linux/kernel.h>
#include <linux/limits.h>
#include <linux/math64.h>
#include <linux/minmax.h>
#include <linux/stddef.h>
#include <linux/string.h>
#include <linux/types.h>

/* See lib/crc32c.c. */
u32 raft_crc32c(u32 crc, const void *p, size_t len);
#define crc32c(crc, p, len)	raft_crc32c(crc, p, len)

#endif /* _RAFT_ENV_H */
