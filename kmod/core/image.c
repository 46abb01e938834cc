// SPDX-License-Identifier: GPL-2.0
/*
 * image.c - the image: the core's own metadata at the start of every snapshot.
 *
 * Besides the state machine, a snapshot must preserve the configuration, each node's last applied
 * proposal (dedup.c) and the client sessions (pitfall 49). This file encodes and
 * decodes that state. raftctl links it too, so it must not call the rest of the core.
 *
 *    0       4    5         8        12           16          20       24
 *    +-------+----+---------+--------+------------+-----------+--------+
 *    | magic |vers| 0       | length | n_origins  | n_clients | origin |
 *    +-------+----+---------+--------+------------+-----------+--------+
 *    | index 24  term 32  index of the configuration 40                |
 *    | incarnation 48  serial 56                                       |
 *    | given up: index 64  node 72  result 76  0 77                    |
 *    | crc 80  0 84                                                    |
 *    | RAFT_MAX_NODES ids of nodes that left 88                        |
 *    +-----------------------------------------------------------------+ 152
 *    | the configuration, RAFT_CONFIG_BYTES                            |
 *    +-----------------------------------------------------------------+ 680
 *    | n_origins  * { origin 4, flags 4, incarnation, serial, index }  |
 *    | n_clients * { id, serial, index, term, used }                   |
 *    +-----------------------------------------------------------------+ length
 *
 * In the header, origin, incarnation and serial identify the request that created the
 * configuration: the requesting node, which start of that node, and the request's number. "given
 * up" describes the last promotion of a learner that failed. All integers are little-endian. crc is
 * the CRC-32C of all other bytes of the image.
 */
#include "raft_env.h"
#include "internal.h"

#define IMAGE_MAGIC	0x53544652	/* "RFTS", little-endian */
#define IMAGE_VERSION	1
#define CRC_SEED	0xffffffffU

struct image_head {
	__le32 magic;
	u8 version;
	u8 reserved0[3];
	__le32 length;
	__le32 n_origins;
	__le32 n_clients;
	__le32 origin;
	__le64 index;
	__le64 term;
	__le64 conf_index;
	__le64 incarnation;
	__le64 serial;
	__le64 given_up_index;
	__le32 given_up;
	u8 given_up_result;
	u8 reserved2[3];
	__le32 crc;
	__le32 reserved1;
	__le32 left[RAFT_MAX_NODES];
	u8 conf[RAFT_CONFIG_BYTES];
} __packed;

struct image_origin {
	__le32 origin;
	u8 flags;
	u8 reserved[3];
	__le64 incarnation;
	__le64 serial;
	__le64 index;
};

/*
 * Set in the first origin if the snapshot has no state for the commands that it covers. Older
 * versions reject unknown bits in the header but ignore this field. An image without origins covers
 * no commands.
 */
#define ORIGIN_DROPPED	0x1
#define FLAGS_POS	(sizeof(struct image_head) + offsetof(struct image_origin, flags))

struct image_client {
	__le64 id;
	__le64 serial;
	__le64 index;
	__le64 term;
	__le64 used;
};

static_assert(sizeof(struct image_head) == 680);
static_assert(offsetof(struct image_head, index) == 24);
static_assert(offsetof(struct image_head, given_up_index) == 64);
static_assert(offsetof(struct image_head, crc) == 80);
static_assert(offsetof(struct image_head, left) == 88);
static_assert(offsetof(struct image_head, conf) == 152);
static_assert(sizeof(struct image_origin) == 32);
static_assert(sizeof(struct image_client) == 40);
static_assert(sizeof(struct image_head) +
	      RAFT_MAX_ORIGINS * sizeof(struct image_origin) +
	      RAFT_MAX_CLIENTS * sizeof(struct image_client) <=
	      RAFT_SNAPSHOT_META);

static u32 image_crc(const u8 *buf, u64 len)
{
	u32 crc = crc32c(CRC_SEED, buf, offsetof(struct image_head, crc));

	return ~crc32c(crc, buf + offsetof(struct image_head, reserved1),
		       len - offsetof(struct image_head, reserved1));
}

static void put_crc(u8 *buf, u32 len)
{
	__le32 crc = cpu_to_le32(image_crc(buf, len));

	memcpy(buf + offsetof(struct image_head, crc), &crc, sizeof(crc));
}

static u32 put_origins(const struct raft_tables *t, u8 *buf)
{
	u32 i, n = 0;

	for (i = 0; i < RAFT_MAX_ORIGINS; i++) {
		const struct raft_dedup_record *s = &t->origins[i];
		struct image_origin le = {
			.origin = cpu_to_le32(s->origin),
			.incarnation = cpu_to_le64(s->incarnation),
			.serial = cpu_to_le64(s->serial),
			.index = cpu_to_le64(s->index),
		};

		if (s->origin)
			memcpy(buf + n++ * sizeof(le), &le, sizeof(le));
	}
	return n;
}

static void put_clients(const struct raft_tables *t, u8 *buf)
{
	u32 i;

	for (i = 0; i < t->n_clients; i++) {
		const struct raft_client *c = &t->clients[i];
		struct image_client le = {
			.id = cpu_to_le64(c->id),
			.serial = cpu_to_le64(c->serial),
			.index = cpu_to_le64(c->index),
			.term = cpu_to_le64(c->term),
			.used = cpu_to_le64(c->used),
		};

		memcpy(buf + i * sizeof(le), &le, sizeof(le));
	}
}

/*
 * Encode @img, which must have a configuration, into a buffer of RAFT_SNAPSHOT_META bytes. Returns
 * the encoded length.
 */
u32 raft_image_encode(const struct raft_image *img, u8 *buf)
{
	struct image_head head = {
		.magic = cpu_to_le32(IMAGE_MAGIC),
		.version = IMAGE_VERSION,
		.n_clients = cpu_to_le32(img->tables.n_clients),
		.origin = cpu_to_le32(img->origin),
		.index = cpu_to_le64(img->index),
		.term = cpu_to_le64(img->term),
		.conf_index = cpu_to_le64(img->conf.index),
		.incarnation = cpu_to_le64(img->incarnation),
		.serial = cpu_to_le64(img->serial),
		.given_up_index = cpu_to_le64(img->given_up.index),
		.given_up = cpu_to_le32(img->given_up.subject),
		.given_up_result = img->given_up.result,
	};
	u32 n, len, i;

	for (i = 0; i < RAFT_MAX_NODES; i++)
		head.left[i] = cpu_to_le32(img->left[i]);

	n = put_origins(&img->tables, buf + sizeof(head));
	len = sizeof(head) + n * sizeof(struct image_origin);
	put_clients(&img->tables, buf + len);
	len += img->tables.n_clients * sizeof(struct image_client);
	head.n_origins = cpu_to_le32(n);
	head.length = cpu_to_le32(len);
	raft_membership_encode(&img->conf, head.conf);
	memcpy(buf, &head, sizeof(head));
	put_crc(buf, len);
	return len;
}

/* Validate the header and the checksum. On success, both tables lie within the buffer. */
static bool head_ok(const struct image_head *h, const u8 *buf, u64 len)
{
	u64 index = le64_to_cpu(h->index);
	u32 n_origins = le32_to_cpu(h->n_origins);
	u32 n_clients = le32_to_cpu(h->n_clients);

	if (le32_to_cpu(h->magic) != IMAGE_MAGIC ||
	    h->version != IMAGE_VERSION || h->reserved0[0] ||
	    h->reserved0[1] || h->reserved0[2] || h->reserved1 ||
	    h->reserved2[0] || h->reserved2[1] || h->reserved2[2])
		return false;
	if (n_origins > RAFT_MAX_ORIGINS || n_clients > RAFT_MAX_CLIENTS)
		return false;
	if (le32_to_cpu(h->length) > len || le32_to_cpu(h->length) !=
	    sizeof(*h) + n_origins * sizeof(struct image_origin) +
	    n_clients * sizeof(struct image_client))
		return false;
	if (le32_to_cpu(h->crc) != image_crc(buf, le32_to_cpu(h->length)))
		return false;
	return index && index <= RAFT_MAX_INDEX && h->term &&
	       le64_to_cpu(h->term) <= RAFT_MAX_TERM &&
	       le64_to_cpu(h->conf_index) <= index &&
	       le64_to_cpu(h->given_up_index) <= le64_to_cpu(h->conf_index) &&
	       (h->given_up ? h->given_up_result == RAFT_CHANGE_GIVEN_UP ||
			      h->given_up_result == RAFT_CHANGE_TOO_SLOW :
			      !h->given_up_result && !h->given_up_index);
}

static void get_origin(const u8 *buf, u32 i, struct raft_dedup_record *s)
{
	struct image_origin le;

	memcpy(&le, buf + i * sizeof(le), sizeof(le));
	s->origin = le32_to_cpu(le.origin);
	s->incarnation = le64_to_cpu(le.incarnation);
	s->serial = le64_to_cpu(le.serial);
	s->index = le64_to_cpu(le.index);
}

static void get_client(const u8 *buf, u32 i, struct raft_client *c)
{
	struct image_client le;

	memcpy(&le, buf + i * sizeof(le), sizeof(le));
	c->id = le64_to_cpu(le.id);
	c->serial = le64_to_cpu(le.serial);
	c->index = le64_to_cpu(le.index);
	c->term = le64_to_cpu(le.term);
	c->used = le64_to_cpu(le.used);
}

static bool origins_ok(const u8 *buf, u32 n, u64 index)
{
	struct raft_dedup_record s, other;
	u32 i, k;

	for (i = 0; i < n; i++) {
		get_origin(buf, i, &s);
		if (!s.origin || s.index > index)
			return false;
		for (k = 0; k < i; k++) {
			get_origin(buf, k, &other);
			if (other.origin == s.origin)
				return false;
		}
	}
	return true;
}

static bool clients_ok(const u8 *buf, u32 n, u64 index)
{
	struct raft_client c;
	u64 last = 0;
	u32 i;

	for (i = 0; i < n; i++) {
		get_client(buf, i, &c);
		if (c.id <= last || c.index > index || c.used > index ||
		    c.used < c.id || c.term > RAFT_MAX_TERM)
			return false;
		last = c.id;
	}
	return last <= index;
}

/*
 * Decode the image at the start of @buf, which may be forged or corrupt, and check that it belongs
 * to snapshot @s. Returns 0, or -EINVAL without changing @img. Pass a NULL @img to validate only.
 */
int raft_image_decode(struct raft_image *img, const struct raft_snapshot *s,
		      const u8 *buf, u64 len)
{
	const struct image_head *h = (const void *)buf;
	struct raft_membership conf;
	const u8 *origins = buf + sizeof(*h), *clients;
	u32 i, n_origins, n_clients;
	u64 index;

	if (len < sizeof(*h))
		return -EINVAL;
	if (!head_ok(h, buf, len) ||
	    raft_membership_decode(&conf, h->conf, sizeof(h->conf)))
		return -EINVAL;
	index = le64_to_cpu(h->index);
	if (index != s->index || le64_to_cpu(h->term) != s->term ||
	    le32_to_cpu(h->length) > s->total ||
	    (raft_snapshot_is_bare(s) && le32_to_cpu(h->length) != s->total))
		return -EINVAL;
	n_origins = le32_to_cpu(h->n_origins);
	n_clients = le32_to_cpu(h->n_clients);
	clients = origins + n_origins * sizeof(struct image_origin);
	if (!origins_ok(origins, n_origins, index) || !clients_ok(clients, n_clients, index))
		return -EINVAL;
	if (!img)
		return 0;
	memset(img, 0, sizeof(*img));
	img->index = index;
	img->term = le64_to_cpu(h->term);
	img->conf = conf;
	img->conf.index = le64_to_cpu(h->conf_index);
	img->origin = le32_to_cpu(h->origin);
	img->incarnation = le64_to_cpu(h->incarnation);
	img->serial = le64_to_cpu(h->serial);
	img->given_up.index = le64_to_cpu(h->given_up_index);
	img->given_up.subject = le32_to_cpu(h->given_up);
	img->given_up.result = h->given_up_result;
	for (i = 0; i < RAFT_MAX_NODES; i++)
		img->left[i] = le32_to_cpu(h->left[i]);
	for (i = 0; i < n_origins; i++)
		get_origin(origins, i, &img->tables.origins[i]);
	for (i = 0; i < n_clients; i++)
		get_client(clients, i, &img->tables.clients[i]);
	img->tables.n_clients = n_clients;
	return 0;
}

/*
 * Check that snapshot @s has a valid image and can be installed. @meta holds the first
 * RAFT_SNAPSHOT_META bytes of the snapshot, or all of it if it is shorter. Returns 0 or -EINVAL.
 * Callable from any context.
 */
int raft_snapshot_check(const u8 *meta, u64 len, const struct raft_snapshot *s)
{
	return raft_image_decode(NULL, s, meta, len);
}

/* Does @buf begin with an image that has a valid checksum? Callable from any context. */
bool raft_image_is_intact(const u8 *buf, u64 len)
{
	return len >= sizeof(struct image_head) && head_ok((const void *)buf, buf, len);
}

/* Return the length of an encoded image that is known to be valid. Callable from any context. */
u32 raft_image_length(const u8 *buf)
{
	struct image_head h;

	memcpy(&h, buf, sizeof(h));
	return le32_to_cpu(h.length);
}

static bool has_origins(const u8 *buf)
{
	__le32 n;

	memcpy(&n, buf + offsetof(struct image_head, n_origins), sizeof(n));
	return n != 0;
}

/* Mark a valid encoded image: its snapshot drops commands. Callable from any context. */
void raft_image_mark_dropped(u8 *buf)
{
	if (!has_origins(buf))
		return;
	buf[FLAGS_POS] |= ORIGIN_DROPPED;
	put_crc(buf, raft_image_length(buf));
}

/* Does a valid encoded image have the mark of raft_image_mark_dropped()? */
bool raft_image_dropped(const u8 *buf)
{
	return has_origins(buf) && buf[FLAGS_POS] & ORIGIN_DROPPED;
}
