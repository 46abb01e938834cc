// SPDX-License-Identifier: GPL-2.0
/*
 * replay.c - rebuilding a snapshot's metadata from entries that are no longer in memory.
 *
 * Every snapshot starts with an image: the configuration and the tables that detect duplicate
 * commands (image.c). The core's own image advances as entries are evicted from memory, and cannot
 * be rewound. To take a snapshot at an earlier index, the core's caller builds a private image from
 * the previous snapshot and the entries on disk. If the log was never compacted, startup uses the
 * same method to identify duplicates among the entries that the snapshot covers.
 *
 * These functions run in the thread that takes the snapshot or loads the log. That thread must have
 * exclusive access to its image.
 */
#include "raft_env.h"
#include "internal.h"

/* Return the number of bytes to allocate for raft_replay_begin(). */
size_t raft_replay_size(void)
{
	return sizeof(struct raft_image);
}

/*
 * Initialize @img from snapshot @s, whose first @len bytes are in @meta. If s->index is 0, there is
 * no snapshot: start before the first entry, with the initial configuration in @cfg. Returns 0 or
 * -EINVAL.
 */
int raft_replay_begin(struct raft_image *img, const struct raft_config *cfg,
		      const struct raft_snapshot *s, const u8 *meta, u64 len)
{
	if (s->index)
		return raft_image_decode(img, s, meta, len);
	memset(img, 0, sizeof(*img));
	raft_membership_initial(cfg, &img->conf);
	return 0;
}

/* Apply the next committed entry to @img. Only configuration entries need their payload. */
void raft_replay_entry(struct raft_image *img, const struct raft_entry *e)
{
	raft_image_apply(img, e);
}

/*
 * Call this after raft_log_load(). If the snapshot covers the loaded entry, apply the entry to @img
 * and mark it RAFT_ENTRY_APPLIED or RAFT_ENTRY_DROPPED. The core never applies such entries, so
 * they would otherwise stay unmarked.
 */
void raft_replay_loaded(struct raft_image *img, struct raft *r)
{
	struct raft_entry *e = raft_log_entry(&r->log, r->log.last);

	if (r->log.last <= r->snap.latest.index)
		e->flags = raft_image_apply(img, e);
}

/*
 * Encode @img into a buffer of RAFT_SNAPSHOT_META bytes. Sets @len to the encoded length and @term
 * to the term of the last entry. Returns 0, or -ENODATA if the image has no configuration yet.
 */
int raft_replay_end(const struct raft_image *img, u8 *buf, u32 *len, u64 *term)
{
	if (!img->conf.n)
		return -ENODATA;
	*len = raft_image_encode(img, buf);
	*term = img->term;
	return 0;
}
