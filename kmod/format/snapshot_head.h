/* SPDX-License-Identifier: GPL-2.0 */
/*
 * snapshot_head.h - the on-disk format of a snapshot file.
 *
 * The kernel, raftdump, the fuzzer and the tests all parse the layout below with this code.  It
 * treats the file as untrusted.  Pure.
 *
 *   0        4096
 *   +--------+---------------------------------------------------+
 *   | head   | image (core/image.c) | bytes of the state machine |
 *   +--------+---------------------------------------------------+
 *
 * The content after the head starts with the snapshot's metadata: members and sessions.
 *
 * A node has two such files, called slots.  The current snapshot is the complete one with the
 * higher index.  If the indexes are equal, the later generation wins, so a damaged snapshot can be
 * replaced by one with the same index.  A new snapshot goes into the other slot.  It becomes
 * current when its head is written, after its content is durable.  So a crash at any point leaves
 * either the old or the new snapshot.
 *
 * The head is stored twice, at +0 and +2048, and each copy lies within one sector.  If both copies
 * are valid, the later generation wins.  While a snapshot is being received, the head records how
 * many bytes are durable, so that the transfer can resume after a restart.
 *
 * A snapshot's id is derived from its content, so it is the same on every node.  The low 32 bits
 * are the crc32c of the whole content, and the high 32 bits are the crc32c of the metadata.  A
 * witness's snapshot has only metadata, and its id is 0.
 */
#ifndef _RAFT_FORMAT_SNAPSHOT_HEAD_H
#define _RAFT_FORMAT_SNAPSHOT_HEAD_H

#include "raft_env.h"
#include "raft_types.h"

#define RAFT_SNAPSHOT_HEAD_VERSION	1
#define RAFT_SNAPSHOT_HEAD_INCOMPAT	0ULL	/* known feature bits; others are refused */
#define RAFT_SNAPSHOT_HEAD_MAGIC	"RAFTSNP"	/* and its NUL */
#define RAFT_SNAPSHOT_HEAD_BYTES	4096	/* bytes before the content */
#define RAFT_SNAPSHOT_HEAD_COPY		2048	/* bytes between copies of the head */
#define RAFT_SNAPSHOT_HEAD_COPIES	2
#define RAFT_SNAPSHOT_TOTAL_MAX		0x100000000000000ULL	/* limit on the content */

enum raft_slot_state {
	RAFT_SLOT_EMPTY = 0,	/* never on disk */
	RAFT_SLOT_PARTIAL = 1,	/* the snapshot is still being received */
	RAFT_SLOT_COMPLETE = 2,
};

struct raft_snapshot_head_le {
	u8 magic[8];
	__le32 version;
	__le32 state;
	__le64 incompat;
	/* --- 24 bytes --- */
	__le64 compat;
	__le64 group_id;
	__le64 log_id;
	/* --- 48 bytes --- */
	__le64 generation;
	__le64 index;
	__le64 term;
	/* --- 72 bytes --- */
	__le64 id;
	__le64 total;
	__le64 stored;
	/* --- 96 bytes --- */
	__le32 node_id;
	__le32 image;
	u8 reserved[148];
	__le32 crc;		/* covers all bytes above, in every format version */
	/* --- 256 bytes --- */
};

static_assert(sizeof(struct raft_snapshot_head_le) == 256);
static_assert(offsetof(struct raft_snapshot_head_le, version) == 8);
static_assert(offsetof(struct raft_snapshot_head_le, state) == 12);
static_assert(offsetof(struct raft_snapshot_head_le, incompat) == 16);
static_assert(offsetof(struct raft_snapshot_head_le, compat) == 24);
static_assert(offsetof(struct raft_snapshot_head_le, group_id) == 32);
static_assert(offsetof(struct raft_snapshot_head_le, log_id) == 40);
static_assert(offsetof(struct raft_snapshot_head_le, generation) == 48);
static_assert(offsetof(struct raft_snapshot_head_le, index) == 56);
static_assert(offsetof(struct raft_snapshot_head_le, term) == 64);
static_assert(offsetof(struct raft_snapshot_head_le, id) == 72);
static_assert(offsetof(struct raft_snapshot_head_le, total) == 80);
static_assert(offsetof(struct raft_snapshot_head_le, stored) == 88);
static_assert(offsetof(struct raft_snapshot_head_le, node_id) == 96);
static_assert(offsetof(struct raft_snapshot_head_le, image) == 100);
static_assert(offsetof(struct raft_snapshot_head_le, reserved) == 104);
static_assert(offsetof(struct raft_snapshot_head_le, crc) == 252);

/**
 * struct raft_snapshot_head - the head of a snapshot file, decoded
 * @state: enum raft_slot_state
 * @group_id: the group that the file belongs to
 * @node_id: the node that the file belongs to
 * @log_id: the log that the file belongs to (format/disk.h)
 * @generation: orders the heads.  Each new head gets a higher generation than both slots have
 * @of: index, term, id and size of the snapshot
 * @stored: length of the durable prefix of the content
 * @image: length of the metadata at the start of the content, or 0 if not known yet
 */
struct raft_snapshot_head {
	u32 state;
	u64 group_id;
	u32 node_id;
	u64 log_id;
	u64 generation;
	struct raft_snapshot of;
	u64 stored;
	u32 image;
};

/**
 * struct raft_snapshot_sum - the running checksum of a snapshot that is read in order
 * @at: length of the prefix read so far
 * @crc: raft_snapshot_crc() of that prefix
 */
struct raft_snapshot_sum {
	u64 at;
	u32 crc;
};

void raft_snapshot_head_encode(const struct raft_snapshot_head *head, u8 *buf);
int raft_snapshot_head_decode(struct raft_snapshot_head *head, const u8 *buf, u64 size);
u32 raft_snapshot_crc(u32 crc, const void *buf, size_t len);
u64 raft_snapshot_id(u32 image_crc, u32 crc);
bool raft_snapshot_sum_add(struct raft_snapshot_sum *sum,
			   const struct raft_snapshot *of, u64 offset,
			   const void *buf, size_t len);

#endif /* _RAFT_FORMAT_SNAPSHOT_HEAD_H */
