// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_head.c - encodes and decodes the head of a snapshot file.
 *
 * snapshot_head.h shows the layout.  This file also computes the checksum and the id of the
 * content.  It does no I/O.
 *
 * Runs in any thread, unless a function says otherwise.
 */
#include "raft_env.h"
#include "snapshot_head.h"

#define CRC_SEED	0xffffffffU

static u32 head_crc(const struct raft_snapshot_head_le *le)
{
	return ~crc32c(CRC_SEED, le, offsetof(struct raft_snapshot_head_le, crc));
}

/* Extend @crc, the running checksum of a snapshot, over @len more bytes.  Start with 0. */
u32 raft_snapshot_crc(u32 crc, const void *buf, size_t len)
{
	return ~crc32c(~crc, buf, len);
}

/*
 * Make a snapshot's id from the raft_snapshot_crc() of its metadata and of its whole content.  The
 * id is never 0, which marks the metadata-only snapshot of a witness.
 */
u64 raft_snapshot_id(u32 image_crc, u32 crc)
{
	u64 id = (u64)image_crc << 32 | crc;

	return id ? id : 1;
}

/**
 * raft_snapshot_sum_add() - verify a snapshot incrementally while it is being read
 * @sum: the running checksum, zeroed at the start
 * @of: the snapshot
 * @offset: offset of @buf in the snapshot
 * @buf: the bytes just read
 * @len: length of @buf
 *
 * Bytes that @sum already covers are skipped, and bytes after a gap are ignored.  So only a
 * snapshot that is read in order gets verified.  A witness's snapshot is not verified here: it is
 * only metadata, which has its own checksum (core/image.c).
 *
 * Return: false if these bytes complete the snapshot and its checksum is wrong.
 */
bool raft_snapshot_sum_add(struct raft_snapshot_sum *sum,
			   const struct raft_snapshot *of, u64 offset,
			   const void *buf, size_t len)
{
	u64 skip = sum->at - offset;

	if (offset > sum->at || skip >= len)
		return true;
	sum->crc = raft_snapshot_crc(sum->crc, (const u8 *)buf + skip, len - skip);
	sum->at += len - skip;
	return sum->at != of->total || raft_snapshot_is_bare(of) ||
	       raft_snapshot_id(of->id >> 32, sum->crc) == of->id;
}

/* Fill the RAFT_SNAPSHOT_HEAD_BYTES of @buf, which the caller writes at the start of the file. */
void raft_snapshot_head_encode(const struct raft_snapshot_head *head, u8 *buf)
{
	struct raft_snapshot_head_le le = {
		.magic = RAFT_SNAPSHOT_HEAD_MAGIC,
		.version = cpu_to_le32(RAFT_SNAPSHOT_HEAD_VERSION),
		.state = cpu_to_le32(head->state),
		.incompat = cpu_to_le64(RAFT_SNAPSHOT_HEAD_INCOMPAT),
		.group_id = cpu_to_le64(head->group_id),
		.log_id = cpu_to_le64(head->log_id),
		.generation = cpu_to_le64(head->generation),
		.index = cpu_to_le64(head->of.index),
		.term = cpu_to_le64(head->of.term),
		.id = cpu_to_le64(head->of.id),
		.total = cpu_to_le64(head->of.total),
		.stored = cpu_to_le64(head->stored),
		.node_id = cpu_to_le32(head->node_id),
		.image = cpu_to_le32(head->image),
	};
	u32 i;

	le.crc = cpu_to_le32(head_crc(&le));
	memset(buf, 0, RAFT_SNAPSHOT_HEAD_BYTES);
	for (i = 0; i < RAFT_SNAPSHOT_HEAD_COPIES; i++)
		memcpy(buf + i * RAFT_SNAPSHOT_HEAD_COPY, &le, sizeof(le));
}

static void get_head(struct raft_snapshot_head *head, const struct raft_snapshot_head_le *le)
{
	*head = (struct raft_snapshot_head) {
		.state = le32_to_cpu(le->state),
		.group_id = le64_to_cpu(le->group_id),
		.node_id = le32_to_cpu(le->node_id),
		.log_id = le64_to_cpu(le->log_id),
		.generation = le64_to_cpu(le->generation),
		.of = {
			.index = le64_to_cpu(le->index),
			.term = le64_to_cpu(le->term),
			.id = le64_to_cpu(le->id),
			.total = le64_to_cpu(le->total),
		},
		.stored = le64_to_cpu(le->stored),
		.image = le32_to_cpu(le->image),
	};
}

static bool head_ok(const struct raft_snapshot_head *s, u64 size)
{
	if (!s->of.index || s->of.index > RAFT_MAX_INDEX || !s->of.term ||
	    s->of.term > RAFT_MAX_TERM || !s->of.total ||
	    s->of.total > RAFT_SNAPSHOT_TOTAL_MAX || s->stored > s->of.total ||
	    !s->group_id || !s->node_id || s->image > s->of.total ||
	    s->image > RAFT_SNAPSHOT_META)
		return false;
	/* The file must be long enough for the bytes that the head claims are stored. */
	if (size < RAFT_SNAPSHOT_HEAD_BYTES || s->stored > size - RAFT_SNAPSHOT_HEAD_BYTES)
		return false;
	if (s->state == RAFT_SLOT_COMPLETE)
		return s->stored == s->of.total && s->image;
	return s->state == RAFT_SLOT_PARTIAL;
}

/* Decode one copy of the head.  Returns the same codes as raft_snapshot_head_decode(). */
static int decode_copy(struct raft_snapshot_head *head, const u8 *buf, u64 size)
{
	static const u8 zero[sizeof(struct raft_snapshot_head_le)];
	struct raft_snapshot_head_le le;

	memcpy(&le, buf, sizeof(le));
	if (!memcmp(&le, zero, sizeof(le)))
		return -ENODATA;
	if (memcmp(le.magic, RAFT_SNAPSHOT_HEAD_MAGIC, sizeof(le.magic)))
		return -EMEDIUMTYPE;
	if (le32_to_cpu(le.crc) != head_crc(&le))
		return -EILSEQ;
	if (le32_to_cpu(le.version) != RAFT_SNAPSHOT_HEAD_VERSION ||
	    le64_to_cpu(le.incompat) & ~RAFT_SNAPSHOT_HEAD_INCOMPAT)
		return -EPROTO;
	get_head(head, &le);
	return head_ok(head, size) ? 0 : -EILSEQ;
}

/**
 * raft_snapshot_head_decode() - decode the head of a snapshot file from untrusted bytes
 * @head: out: the newest valid copy of the head
 * @buf: the first RAFT_SNAPSHOT_HEAD_BYTES of the file, padded with zeros if the file is shorter
 * @size: size of the file
 *
 * Return: 0; -ENODATA if the head is all zero; -EMEDIUMTYPE if the file is not a snapshot; -EPROTO
 *	for an unknown version or feature; -EILSEQ if the head is damaged.
 */
int raft_snapshot_head_decode(struct raft_snapshot_head *head, const u8 *buf, u64 size)
{
	struct raft_snapshot_head copy;
	int err, ret = -ENODATA;
	u32 i;

	for (i = 0; i < RAFT_SNAPSHOT_HEAD_COPIES; i++) {
		err = decode_copy(&copy, buf + i * RAFT_SNAPSHOT_HEAD_COPY, size);
		if (err && (ret == -ENODATA || err == -EPROTO) && ret)
			ret = err;
		if (err || (!ret && copy.generation <= head->generation))
			continue;
		*head = copy;
		ret = 0;
	}
	return ret;
}
