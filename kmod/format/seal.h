/* SPDX-License-Identifier: GPL-2.0 */
/*
 * seal.h - datagrams that only those with the key of the group can read or make.
 *
 * Owns how a datagram is sealed (drawn in seal.c), how copies of sealed ones are told
 * (replay_window.c), and what a key is called (key.c).  Pure but for the cipher: raft_cipher.h has
 * that from the kernel or from a library.
 */
#ifndef _RAFT_FORMAT_SEAL_H
#define _RAFT_FORMAT_SEAL_H

#include "frag.h"
#include "raft_env.h"

#define RAFT_KEY_SECRET		32	/* bytes */
#define RAFT_SEAL_BULK		0x8000000000000000ULL	/* in a count: bulk data has its own */
#define RAFT_REPLAY_WINDOW	2048	/* counts below the highest that are known */

/**
 * struct raft_key - a key of a group
 * @id: raft_key_id() of @secret; 0: no key, datagrams are plain
 * @secret: shared by the nodes of the group
 */
struct raft_key {
	u32 id;
	u8 secret[RAFT_KEY_SECRET];
};

/**
 * struct raft_replay_window - sealed datagrams that came from a node
 * @id: the node, 0 if there is none
 * @boot: its boot
 * @counts: of small messages and of bulk data
 * @counts.top: the highest that came
 * @counts.bits: bit n % RAFT_REPLAY_WINDOW: n came; of those not more than RAFT_REPLAY_WINDOW below
 *	@counts.top
 */
struct raft_replay_window {
	u32 id;
	u64 boot;
	struct raft_replay_window_counts {
		u64 top;
		u64 bits[RAFT_REPLAY_WINDOW / 64];
	} counts[2];
};

/* key.c */
u32 raft_key_id(const u8 *secret);

/* seal.c */
u32 raft_seal(u8 *buf, const struct raft_frag_out *frag,
	      const struct raft_key *key, u64 count, u64 random);
u32 raft_seal_key(const struct raft_frag *f);
u64 raft_seal_count(const struct raft_frag *f);
bool raft_seal_open(u8 *buf, const struct raft_frag *f,
		    const struct raft_key *key);

/* replay_window.c */
bool raft_replay_window_rejects(const struct raft_replay_window *window, const struct raft_frag *f);
void raft_replay_window_mark(struct raft_replay_window *window, const struct raft_frag *f);

#endif /* _RAFT_FORMAT_SEAL_H */
