// SPDX-License-Identifier: GPL-2.0
/*
 * slot_fuzz.c - fuzzes the decoders of a snapshot file's header and image.
 *
 * An accepted header must stay within the file, and must survive an encode/decode round trip.
 *
 * An input is the two copies of the header, followed by an image.  slot_seeds.sh writes seeds.
 */
#include <stdlib.h>

#include "core/raft_core.h"
#include "format/snapshot_head.h"

#define COPY_BYTES	sizeof(struct raft_snapshot_head_le)
#define IMAGE_AT	(RAFT_SNAPSHOT_HEAD_COPIES * COPY_BYTES)

/* The image layout, which is private to core/image.c. */
#define IMAGE_HEAD	680
#define IMAGE_LENGTH	8
#define IMAGE_INDEX	24
#define IMAGE_TERM	32
#define IMAGE_CRC	80

/* Fix up the magic and the checksum, or almost every input would be rejected at once. */
static void mend(u8 *copy)
{
	struct raft_snapshot_head_le le;

	memcpy(&le, copy, sizeof(le));
	memcpy(le.magic, RAFT_SNAPSHOT_HEAD_MAGIC, sizeof(le.magic));
	le.crc = cpu_to_le32(raft_snapshot_crc(0, &le, sizeof(le) - 4));
	memcpy(copy, &le, sizeof(le));
}

static void mend_image(u8 *image, u64 len)
{
	u32 length = min_t(u64, raft_get_le32(image + IMAGE_LENGTH), len);
	__le32 crc;
	u32 sum;

	if (length < IMAGE_HEAD)
		return;
	sum = raft_snapshot_crc(0, image, IMAGE_CRC);
	crc = cpu_to_le32(raft_snapshot_crc(sum, image + IMAGE_CRC + 4,
					    length - IMAGE_CRC - 4));
	memcpy(image, "RFTS\1", 5);
	memcpy(image + IMAGE_CRC, &crc, sizeof(crc));
}

static void check(const struct raft_snapshot_head *slot, u64 size)
{
	static u8 buf[RAFT_SNAPSHOT_HEAD_BYTES];
	struct raft_snapshot_head again;

	if (slot->stored > slot->of.total || size < RAFT_SNAPSHOT_HEAD_BYTES ||
	    slot->stored > size - RAFT_SNAPSHOT_HEAD_BYTES ||
	    slot->image > RAFT_SNAPSHOT_META)
		abort();
	raft_snapshot_head_encode(slot, buf);
	if (raft_snapshot_head_decode(&again, buf, size) ||
	    memcmp(&again.of, &slot->of, sizeof(again.of)) ||
	    again.state != slot->state || again.stored != slot->stored)
		abort();
}

/* Check the image in an exact-size allocation, so that ASan catches any overrun. */
static void check_image(const u8 *data, u64 len)
{
	struct raft_snapshot of = { .id = 1, .total = len };
	u8 *image;

	if (len < IMAGE_HEAD)
		return;
	image = malloc(len);
	if (!image)
		abort();
	memcpy(image, data, len);
	mend_image(image, len);
	of.index = raft_get_le64(image + IMAGE_INDEX);
	of.term = raft_get_le64(image + IMAGE_TERM);
	if (!raft_snapshot_check(image, len, &of) &&
	    raft_image_length(image) > len)
		abort();
	free(image);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	static u8 buf[RAFT_SNAPSHOT_HEAD_BYTES];
	struct raft_snapshot_head slot;
	u32 i;

	memset(buf, 0, sizeof(buf));
	if (len < IMAGE_AT) {
		if (len)
			memcpy(buf, data, len);
		if (!raft_snapshot_head_decode(&slot, buf, len))
			check(&slot, len);
		return 0;
	}
	for (i = 0; i < RAFT_SNAPSHOT_HEAD_COPIES; i++) {
		memcpy(buf + i * RAFT_SNAPSHOT_HEAD_COPY, data + i * COPY_BYTES,
		       COPY_BYTES);
		mend(buf + i * RAFT_SNAPSHOT_HEAD_COPY);
	}
	if (!raft_snapshot_head_decode(&slot, buf, RAFT_SNAPSHOT_HEAD_BYTES + len))
		check(&slot, RAFT_SNAPSHOT_HEAD_BYTES + len);
	check_image(data + IMAGE_AT, len - IMAGE_AT);
	return 0;
}
