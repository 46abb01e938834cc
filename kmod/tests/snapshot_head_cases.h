/* SPDX-License-Identifier: GPL-2.0 */
/*
 * snapshot_head_cases.h - tests the header of a snapshot file, in KUnit and in user space.
 */
#ifndef _RAFT_SNAPSHOT_HEAD_CASES_H
#define _RAFT_SNAPSHOT_HEAD_CASES_H

#include "format/snapshot_head.h"
#include "expect.h"

/**
 * struct slot_env - the state of one case
 * @ctx: identifies the running test for CASE_EXPECT()
 * @buf: a buffer of RAFT_SNAPSHOT_HEAD_BYTES for the encoded header
 */
struct slot_env {
	void *ctx;
	u8 *buf;
};

struct slot_case {
	const char *name;
	void (*run)(struct slot_env *env);
};

#define SLOT_BYTES	(RAFT_SNAPSHOT_HEAD_BYTES + 5000ULL)	/* size of the sample file */

static inline struct raft_snapshot_head slot_sample(void)
{
	return (struct raft_snapshot_head) {
		.state = RAFT_SLOT_COMPLETE,
		.group_id = 0x1122334455667788ULL,
		.node_id = 3,
		.log_id = 0xabcdefULL,
		.generation = 7,
		.of = {
			.index = 1000,
			.term = 5,
			.id = 0x0123456789abcdefULL,
			.total = 5000,
		},
		.stored = 5000,
		.image = 640,
	};
}

static inline bool slot_equal(const struct raft_snapshot_head *a,
			      const struct raft_snapshot_head *b)
{
	return a->state == b->state && a->group_id == b->group_id &&
	       a->node_id == b->node_id && a->log_id == b->log_id &&
	       a->generation == b->generation &&
	       a->of.index == b->of.index && a->of.term == b->of.term &&
	       a->of.id == b->of.id && a->of.total == b->of.total &&
	       a->stored == b->stored && a->image == b->image;
}

/* The headers of complete and partial snapshots survive encoding and decoding. */
static inline void slot_round_trip(struct slot_env *env)
{
	struct raft_snapshot_head a = slot_sample(), b;

	raft_snapshot_head_encode(&a, env->buf);
	CASE_EXPECT(env, !raft_snapshot_head_decode(&b, env->buf, SLOT_BYTES));
	CASE_EXPECT(env, slot_equal(&a, &b));
	a.state = RAFT_SLOT_PARTIAL;
	a.stored = 4096;
	a.image = 0;
	raft_snapshot_head_encode(&a, env->buf);
	CASE_EXPECT(env, !raft_snapshot_head_decode(&b, env->buf, SLOT_BYTES));
	CASE_EXPECT(env, slot_equal(&a, &b));
}

/* If a torn write updates only one copy of the header, decoding returns the newer copy. */
static inline void slot_torn(struct slot_env *env)
{
	struct raft_snapshot_head a = slot_sample(), b, got;
	u8 copy[sizeof(struct raft_snapshot_head_le)];
	u32 i;

	b = a;
	b.generation++;
	b.of.index++;
	for (i = 0; i < RAFT_SNAPSHOT_HEAD_COPIES; i++) {
		raft_snapshot_head_encode(&b, env->buf);
		memcpy(copy, env->buf, sizeof(copy));
		raft_snapshot_head_encode(&a, env->buf);
		memcpy(env->buf + i * RAFT_SNAPSHOT_HEAD_COPY, copy, sizeof(copy));
		CASE_EXPECT(env, !raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES));
		CASE_EXPECT(env, slot_equal(&got, &b));
		/* If the very first header write to a file is torn, one copy is still all zeros. */
		raft_snapshot_head_encode(&a, env->buf);
		memset(env->buf + i * RAFT_SNAPSHOT_HEAD_COPY, 0, RAFT_SNAPSHOT_HEAD_COPY);
		CASE_EXPECT(env, !raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES));
		CASE_EXPECT(env, slot_equal(&got, &a));
	}
}

/* Decoding distinguishes an empty file from a file with foreign data. */
static inline void slot_foreign(struct slot_env *env)
{
	struct raft_snapshot_head got;

	memset(env->buf, 0, RAFT_SNAPSHOT_HEAD_BYTES);
	CASE_EXPECT(env, raft_snapshot_head_decode(&got, env->buf, 0) == -ENODATA);
	CASE_EXPECT(env, raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES) == -ENODATA);
	env->buf[0] = 'x';
	CASE_EXPECT(env, raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES) == -EMEDIUMTYPE);
	memset(env->buf, 0, RAFT_SNAPSHOT_HEAD_BYTES);
	env->buf[RAFT_SNAPSHOT_HEAD_COPY] = 'x';
	CASE_EXPECT(env, raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES) == -EMEDIUMTYPE);
}

/*
 * Encode @s with a valid checksum, and return the result of decoding it.  If @offset is not 0,
 * first overwrite the 32 bits at @offset with @value.
 */
static inline int slot_with(struct slot_env *env, const struct raft_snapshot_head *s,
			    size_t offset, u32 value)
{
	struct raft_snapshot_head_le le;
	struct raft_snapshot_head got;
	__le32 v = cpu_to_le32(value);
	u32 i;

	raft_snapshot_head_encode(s, env->buf);
	memcpy(&le, env->buf, sizeof(le));
	if (offset) {
		memcpy((u8 *)&le + offset, &v, sizeof(v));
		le.crc = cpu_to_le32(raft_snapshot_crc(0, &le, sizeof(le) - 4));
	}
	for (i = 0; i < RAFT_SNAPSHOT_HEAD_COPIES; i++)
		memcpy(env->buf + i * RAFT_SNAPSHOT_HEAD_COPY, &le, sizeof(le));
	return raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES);
}

/* A header with an unknown version or an unknown incompatible feature is rejected. */
static inline void slot_version(struct slot_env *env)
{
	struct raft_snapshot_head a = slot_sample();

	CASE_EXPECT(env, !slot_with(env, &a, 8, RAFT_SNAPSHOT_HEAD_VERSION));
	CASE_EXPECT(env, slot_with(env, &a, 8, RAFT_SNAPSHOT_HEAD_VERSION + 1) == -EPROTO);
	CASE_EXPECT(env, slot_with(env, &a, 8, 0) == -EPROTO);
	CASE_EXPECT(env, slot_with(env, &a, 16, 1) == -EPROTO);
	/* Unknown compatible features and reserved bytes are ignored. */
	CASE_EXPECT(env, !slot_with(env, &a, 24, 1));
	CASE_EXPECT(env, !slot_with(env, &a, 104, 1));
}

#define SLOT_ABSURD(field, value) do {					\
	struct raft_snapshot_head _s = slot_sample();				\
									\
	_s.field = (value);						\
	CASE_EXPECT(env, slot_with(env, &_s, 0, 0) == -EILSEQ);		\
} while (0)

/* A header with a valid checksum is rejected if a field is out of range or inconsistent. */
static inline void slot_absurd(struct slot_env *env)
{
	struct raft_snapshot_head got, a = slot_sample();

	SLOT_ABSURD(state, RAFT_SLOT_EMPTY);
	SLOT_ABSURD(state, 3);
	SLOT_ABSURD(group_id, 0);
	SLOT_ABSURD(node_id, 0);
	SLOT_ABSURD(of.index, 0);
	SLOT_ABSURD(of.index, RAFT_MAX_INDEX + 1);
	SLOT_ABSURD(of.term, 0);
	SLOT_ABSURD(of.term, RAFT_MAX_TERM + 1);
	SLOT_ABSURD(of.total, 0);
	SLOT_ABSURD(of.total, RAFT_SNAPSHOT_TOTAL_MAX + 1);
	SLOT_ABSURD(of.total, 4999);
	SLOT_ABSURD(stored, 4999);
	SLOT_ABSURD(stored, 5001);
	SLOT_ABSURD(image, 0);
	SLOT_ABSURD(image, 5001);
	/* The file is shorter than its header claims. */
	raft_snapshot_head_encode(&a, env->buf);
	CASE_EXPECT(env, raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES - 1) == -EILSEQ);
	CASE_EXPECT(env, raft_snapshot_head_decode(&got, env->buf, RAFT_SNAPSHOT_HEAD_BYTES - 1) ==
			 -EILSEQ);
}

/* Decoding survives a flipped bit in either copy of the header, but not in both. */
static inline void slot_flipped(struct slot_env *env)
{
	struct raft_snapshot_head a = slot_sample(), got;
	u32 i, at = sizeof(struct raft_snapshot_head_le);
	int err;

	while (at--) {
		for (i = 0; i < RAFT_SNAPSHOT_HEAD_COPIES; i++) {
			raft_snapshot_head_encode(&a, env->buf);
			env->buf[i * RAFT_SNAPSHOT_HEAD_COPY + at] ^= 1 << (at & 7);
			CASE_EXPECT(env, !raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES));
			CASE_EXPECT(env, slot_equal(&got, &a));
		}
		raft_snapshot_head_encode(&a, env->buf);
		env->buf[at] ^= 1 << (at & 7);
		env->buf[RAFT_SNAPSHOT_HEAD_COPY + at] ^= 1 << (at & 7);
		err = raft_snapshot_head_decode(&got, env->buf, SLOT_BYTES);
		CASE_EXPECT(env, err == (at < 8 ? -EMEDIUMTYPE : -EILSEQ));
	}
}

/* The snapshot checksum is CRC-32C, and can be computed incrementally. */
static inline void slot_checksum(struct slot_env *env)
{
	u32 crc = raft_snapshot_crc(0, "123456789", 9);

	/* This is the standard CRC-32C check value for "123456789". */
	CASE_EXPECT(env, crc == 0xe3069283);
	CASE_EXPECT(env, raft_snapshot_crc(raft_snapshot_crc(0, "1234", 4), "56789", 5) == crc);
	CASE_EXPECT(env, raft_snapshot_id(1, 2) == 0x100000002ULL);
}

/* The running checksum tolerates overlapping reads, and detects a flipped bit in any byte. */
static inline void slot_sum(struct slot_env *env)
{
	struct raft_snapshot_sum sum = {};
	struct raft_snapshot of = { .index = 1, .term = 1, .total = 1000 };
	u32 i;

	for (i = 0; i < of.total; i++)
		env->buf[i] = (u8)(i * 7);
	of.id = raft_snapshot_id(raft_snapshot_crc(0, env->buf, 100),
				 raft_snapshot_crc(0, env->buf, of.total));
	CASE_EXPECT(env, raft_snapshot_sum_add(&sum, &of, 0, env->buf, 600));
	CASE_EXPECT(env, sum.at == 600);
	CASE_EXPECT(env, raft_snapshot_sum_add(&sum, &of, 700, env->buf + 700, 300));
	CASE_EXPECT(env, raft_snapshot_sum_add(&sum, &of, 100, env->buf + 100, 300));
	CASE_EXPECT(env, raft_snapshot_sum_add(&sum, &of, 600, env->buf, 0));
	CASE_EXPECT(env, sum.at == 600);
	CASE_EXPECT(env, raft_snapshot_sum_add(&sum, &of, 500, env->buf + 500, 500));
	CASE_EXPECT(env, sum.at == of.total);
	for (i = 0; i < of.total; i++) {
		sum = (struct raft_snapshot_sum) {};
		env->buf[i] ^= 1 << (i & 7);
		CASE_EXPECT(env, raft_snapshot_sum_add(&sum, &of, 0, env->buf, 999));
		CASE_EXPECT(env, !raft_snapshot_sum_add(&sum, &of, 999, env->buf + 999, 1));
		env->buf[i] ^= 1 << (i & 7);
	}
	of.id = 0;
	sum = (struct raft_snapshot_sum) {};
	CASE_EXPECT(env, raft_snapshot_sum_add(&sum, &of, 0, env->buf, 1000));
}

/* The checksum of the encoded slot_sample(), whose bytes are in tests/golden/slot.hex. */
#define SLOT_GOLDEN_CRC	0x50eedac2u

static const struct slot_case slot_cases[] = {
	{ "encode and decode", slot_round_trip },
	{ "a torn header write", slot_torn },
	{ "an empty file, and foreign data", slot_foreign },
	{ "another version", slot_version },
	{ "invalid fields", slot_absurd },
	{ "every byte flipped", slot_flipped },
	{ "the checksum is CRC-32C", slot_checksum },
	{ "verification while reading", slot_sum },
};

#endif /* _RAFT_SNAPSHOT_HEAD_CASES_H */
