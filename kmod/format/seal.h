/* SPDX-License-Identifier: GPL-2.0 */
/*
 * seal.h - authenticated encryption of datagrams with the key of a group.
 *
 * seal.c seals and opens datagrams, replay_window.c detects replays, and key.c derives key ids.
 * The code is pure except for the cipher, which raft_cipher.h takes from the kernel or from a
 * library.  All functions run in any context.
 */
#ifndef _RAFT_FORMAT_SEAL_H
#define _RAFT_FORMAT_SEAL_H

#include "frag.h"
#include "raft_env.h"

#define RAFT_KEY_SECRET		32	/* bytes */
#define RAFT_SEAL_BULK		0x8000000000000000ULL	/* marks the counter for bulk data */
#define RAFT_SEAL_OFFER		0x4000000000000000ULL	/* in a counter: the sender opens AES-GCM */
#define RAFT_SEAL_EPOCH		0x10000000U	/* counter values that share an AES-GCM subkey */
#define RAFT_REPLAY_WINDOW	2048	/* recent counter values that a receiver remembers */

/* The bytes before the encrypted data, which are authenticated too. */
#define RAFT_SEAL_HEAD		(sizeof(struct raft_wire_frag) + sizeof(struct raft_wire_seal))

/**
 * struct raft_key - a key of a group
 * @id: raft_key_id() of @secret.  0 stands for no key, that is, for plain datagrams
 * @secret: shared by the nodes of the group
 */
struct raft_key {
	u32 id;
	u8 secret[RAFT_KEY_SECRET];
};

/**
 * struct raft_replay_window - records which sealed datagrams a node has already sent us
 * @id: node id of the sender, or 0 if the window is unused
 * @boot: the sender's latest known incarnation
 * @counts: one window for small messages, and one for bulk data
 * @counts.top: the highest counter value received
 * @counts.bits: bit n % RAFT_REPLAY_WINDOW is set if counter value n was received.  Covers the last
 *	RAFT_REPLAY_WINDOW values up to @counts.top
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
u32 raft_seal_frame(u8 *buf, const struct raft_frag_out *frag, u8 version, u32 key_id, u64 count);
void raft_seal_salt(u8 *buf, u64 salt);
void raft_seal_encrypt(u8 *buf, u32 size, const struct raft_key *key);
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
