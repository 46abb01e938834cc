// SPDX-License-Identifier: GPL-2.0
/*
 * replay.c - the image at an index whose entries have left the memory.
 *
 * The image of the core goes on with the entries that leave (entry_cache.c), and cannot
 * go back.  But any image follows from the last snapshot and the entries after it,
 * which are on disk.  So the thread that takes a snapshot makes the image itself, in
 * its own memory.
 *
 * A boot finds the copies before a snapshot in the same way, if the log was never cut.
 *
 * Owns an image that is no part of a core.
 *
 * Runs in the thread that takes the snapshot, or loads the log.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_replay_size() - bytes of an image
 *
 * Context: any.
 * Return: bytes; the caller allocates them for raft_replay_begin().
 */
size_t raft_replay_size(void)
{
	return sizeof(struct raft_image);
}

/**
 * raft_replay_begin() - begin with a snapshot, or before the first entry
 * @img: raft_replay_size() bytes
 * @cfg: without a snapshot: the initial configuration, as for raft_init()
 * @s: the snapshot, with index 0: none
 * @meta: its first bytes
 * @len: how many
 *
 * Context: any.
 * Return: 0, -EINVAL.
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

/**
 * raft_replay_entry() - go on by one entry
 * @img: the image
 * @e: the next entry, committed; of a configuration with its payload
 *
 * Context: any; one caller at a time.
 */
void raft_replay_entry(struct raft_image *img, const struct raft_entry *e)
{
	raft_image_apply(img, e);
}

/**
 * raft_replay_loaded() - go on by the entry that was loaded last, and mark it
 * @img: the image before that entry
 * @r: the core, after raft_log_load()
 *
 * The core does not apply entries up to its snapshot.  So only this call sets RAFT_ENTRY_APPLIED
 * or _DROPPED in them.  It does nothing for later entries.
 *
 * Context: as raft_init().
 */
void raft_replay_loaded(struct raft_image *img, struct raft *r)
{
	struct raft_entry *e = raft_log_entry(&r->log, r->log.last);

	if (r->log.last <= r->snap.latest.index)
		e->flags = raft_image_apply(img, e);
}

/**
 * raft_replay_end() - the image as bytes
 * @img: the image
 * @buf: RAFT_SNAPSHOT_META bytes, filled
 * @len: bytes used of it, set
 * @term: of the last entry, set
 *
 * Context: any.
 * Return: 0, -ENODATA: no configuration is known there.
 */
int raft_replay_end(const struct raft_image *img, u8 *buf, u32 *len, u64 *term)
{
	if (!img->conf.n)
		return -ENODATA;
	*len = raft_image_encode(img, buf);
	*term = img->term;
	return 0;
}
