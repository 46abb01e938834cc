// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot_replay.c - builds the snapshot image for an index that has been evicted.
 *
 * The core cannot build such an image: raft_snapshot_encode() returns -ESTALE.  Instead, the
 * entries after the current snapshot are read from disk and replayed on top of its image.  This is
 * slow, but needs little memory and delays only the caller.
 *
 * Context: the thread that takes the snapshot; may block on the disk indefinitely.
 */
#include <linux/delay.h>
#include <linux/mm.h>
#include <linux/sched/signal.h>
#include <linux/slab.h>

#include "lib/alloc.h"
#include "lib/payload.h"
#include "raft_group.h"
#include "owner.h"
#include "snapshot.h"
#include "snapshot/raft_snapshot.h"
#include "wal/raft_wal.h"

#define ENTRIES		4096	/* maximum per read; the log can be closed between reads */

static int replay_entry(void *ctx, u64 index, const struct raft_entry *found,
			const u8 *data)
{
	struct raft_entry e = *found;

	/* The image needs only a command's origin and serial, not its payload. */
	if (e.type == RAFT_ENTRY_CONFIG &&
	    raft_payload_load(&e, data, GFP_KERNEL_ACCOUNT))
		return -ENOMEM;
	raft_replay_entry(ctx, &e);
	raft_payload_put(e.payload);
	return 0;
}

/* Replay the entries from @next to @last into @img. */
static int replay_log(struct raft_group *g, struct raft_wal_reader *rd,
		      struct raft_image *img, u64 next, u64 last)
{
	struct raft_wal *wal;
	int n;

	while (next <= last) {
		n = must_stop(g);
		if (n)
			return n;
		wal = raft_group_hold_wal(g);
		if (!wal)
			return -ECANCELED;
		n = raft_wal_read(wal, rd, next, min_t(u64, last + 1 - next,
						       ENTRIES),
				  U32_MAX, replay_entry, img);
		raft_wal_release(wal);
		if (n < 0)
			return n;
		/* An entry may be applied a moment before it is durable here. */
		if (!n)
			msleep(20);
		next += n;
		cond_resched();
	}
	return 0;
}

static int replay_begin(struct raft_group *g, struct raft_image *img, u8 *meta,
			u64 *next)
{
	struct raft_slot_file *slot = raft_snapshots_slot(g->snapshots);
	struct raft_snapshot of = {};
	struct raft_config *cfg;
	u64 len = 0;
	int err = 0;

	cfg = kzalloc(sizeof(*cfg), GFP_KERNEL_ACCOUNT);
	if (!cfg)
		return -ENOMEM;
	raft_settings_members(cfg, &g->params);
	if (slot) {
		of = slot->head.of;
		len = min_t(u64, of.total, RAFT_SNAPSHOT_META);
		err = raft_slot_file_read(slot, 0, meta, len);
	}
	if (!err)
		err = raft_replay_begin(img, cfg, &of, meta, len);
	*next = of.index + 1;
	kfree(cfg);
	return err;
}

/**
 * raft_snapshot_replay() - build the snapshot image for an index
 * @g: the group; the caller holds @g->snapshots->fill
 * @index: an applied index after the current snapshot
 * @meta: buffer of RAFT_SNAPSHOT_META bytes that receives the image
 * @len: receives the length of the image
 * @term: receives the term of the entry at @index
 *
 * A killed process returns early.
 *
 * Return: 0; -ENODATA if the configuration at @index is unknown, or the log does not reach back to
 *	the snapshot; -EINTR; -ECANCELED if the group is stopping; -ENOMEM; or an I/O error.
 */
int raft_snapshot_replay(struct raft_group *g, u64 index, u8 *meta, u32 *len,
			 u64 *term)
{
	struct raft_image *img = raft_kvmalloc(raft_replay_size(), GFP_KERNEL_ACCOUNT | __GFP_ZERO);
	struct raft_wal_reader *rd = raft_wal_reader_new();
	int err = -ENOMEM;
	u64 next;

	if (img && rd)
		err = replay_begin(g, img, meta, &next);
	if (!err)
		err = replay_log(g, rd, img, next, index);
	if (!err)
		err = raft_replay_end(img, meta, len, term);
	raft_wal_reader_free(rd);
	kvfree(img);
	return err;
}
