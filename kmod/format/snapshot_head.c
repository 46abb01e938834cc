// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_head.c - the head of a snapshot's file: to bytes and back.
 *
 * snapshot_head.h has the layout.  Knows nothing of files, and of the content only how
 * its checksum is made.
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

/**
 * raft_snapshot_crc() - let the checksum of a content go on
 * @crc: of the bytes before, 0 at the start
 * @buf: the next bytes
 * @len: how many
 *
 * Return: the checksum of all up to the end of @buf.
 */
u32 raft_snapshot_crc(u32 crc, const void *buf, size_t len)
{
	return ~crc32c(~crc, buf, len);
}

/**
 * raft_snapshot_id() - the id of a snapshot
 * @image_crc: raft_snapshot_crc() of its image
 * @crc: of all of it
 *
 * Return: the id; not 0, which is that of a witness's.
 */
u64 raft_snapshot_id(u32 image_crc, u32 crc)
{
	u64 id = (u64)image_crc << 32 | crc;

	return id ? id : 1;
}

/**
 * raft_snapshot_sum_add() - bytes of a content were read: are they what was written?
 * @sum: of those before; all zero at the start
 * @of: the snapshot
 * @offset: of the bytes in it
 * @buf: the bytes
 * @len: how many
 *
 * What was read before is passed over, and what is ahead does not count: nothing is
 * said then before it was read in order.  That of a witness, the image, has a checksum
 * of its own (core/image.c).
 *
 * Return: false if all was read by now, and is something else.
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

/**
 * raft_snapshot_head_encode() - the first bytes of a snapshot's file
 * @head: what they say
 * @buf: RAFT_SNAPSHOT_HEAD_BYTES bytes, filled
 */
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
	/* Of what is said to be there the file has at least the places. */
	if (size < RAFT_SNAPSHOT_HEAD_BYTES || s->stored > size - RAFT_SNAPSHOT_HEAD_BYTES)
		return false;
	if (s->state == RAFT_SLOT_COMPLETE)
		return s->stored == s->of.total && s->image;
	return s->state == RAFT_SLOT_PARTIAL;
}

/* 0, -ENODATA: all zero, -EMEDIUMTYPE, -EPROTO, -EILSEQ. */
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
 * raft_snapshot_head_decode() - the head of a snapshot's file from bytes nobody vouches for
 * @head: filled in if it is good
 * @buf: the first RAFT_SNAPSHOT_HEAD_BYTES bytes of the file, what it lacks is zero
 * @size: bytes of the file
 *
 * Return: 0; -ENODATA: nothing is in there; -EMEDIUMTYPE: something else is;
 * -EPROTO: of another version; -EILSEQ: damaged.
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
