// SPDX-License-Identifier: GPL-2.0
/*
 * verify.c - reads a running log's file for the scrub and the repair, and judges its head.
 *
 * The head is the superblock and the two hard-state slots.  It tells whether the file is still this
 * node's.  A repair must not touch a file that has been given to somebody else.
 *
 * Context: the scrub, or the worker while the scrub waits for it.  May block on the disk
 * indefinitely.
 */
#include <linux/fadvise.h>
#include <linux/fs.h>

#include "internal.h"

#define HEAD_BLOCKS	3

static int verify_fetch(struct raft_wal_walk *w, u64 pos, u8 *buf, u32 len)
{
	struct raft_wal_scrub *sc = &w->wal->scrub;
	int err;

	/* A disk can need seconds to give up on a sector, and the log's writes wait meanwhile. */
	if (sc->error && sc->error_pos - pos < len)
		return -EIO;
	/* The page cache then reads just this range, and not its much larger read-ahead. */
	if (w->wal->backend == &raft_wal_buffered)
		vfs_fadvise(w->wal->file, pos, len, POSIX_FADV_WILLNEED);
	/* A write may wait for this read, which must not queue behind other real-time logs. */
	w->area->ioprio = READ_ONCE(w->wal->ioprio);
	err = raft_wal_walk_read(w, pos, buf, len);
	w->area->ioprio = 0;
	if (!err || err == -ENOMEM)
		return err;
	/* The caller repeats a longer read block by block. */
	if (len <= RAFT_DISK_BLOCK_MAX) {
		sc->error = err;
		sc->error_pos = pos;
	}
	return -EIO;
}

/* A raft_disk_scan.read for a struct raft_wal_walk.  Returns 0, -ENOMEM, or else -EIO. */
int raft_wal_verify_read(void *walk, u64 pos, void *buf, u32 len)
{
	int err = 0;
	u32 done;

	for (done = 0; done < len && !err; done += RAFT_SCRUB_READ)
		err = verify_fetch(walk, pos + done, (u8 *)buf + done,
				   min_t(u32, len - done, RAFT_SCRUB_READ));
	return err;
}

/* The state of raft_wal_verify_head().  @unread has a bit for each unreadable block of the head. */
struct head_check {
	struct raft_wal_walk *walk;
	struct raft_wal_head *head;
	u64 size;
	u32 unread;
};

/* Whatever lies beyond the end of the file reads as zeros. */
static int read_padded(struct head_check *c, u64 pos, u8 *buf, u32 len)
{
	u32 present = min_t(u64, len, c->size - min(c->size, pos));
	int err = raft_wal_verify_read(c->walk, pos, buf, present);

	present = err ? 0 : present;
	memset(buf + present, 0, len - present);
	return err;
}

static int read_head(void *ctx, u64 pos, void *to, u32 len)
{
	struct head_check *c = ctx;
	struct raft_wal *wal = c->walk->wal;
	u8 *buf = to;
	int err;

	/* Reads beyond the head only ask whether a file without a superblock may be formatted. */
	if (pos)
		return -EIO;
	err = read_padded(c, 0, buf, len);
	for (u32 i = 0; err == -EIO && i < HEAD_BLOCKS; i++) {
		int ret = read_padded(c, i * RAFT_DISK_SLOT, buf + i * RAFT_DISK_SLOT,
				      RAFT_DISK_SLOT);

		if (ret == -ENOMEM)
			return ret;
		c->unread |= ret ? BIT(i) : 0;
	}
	if (err == -ENOMEM || c->unread == BIT(HEAD_BLOCKS) - 1)
		return err;
	/* Put our superblock into the buffer, so that the hard states are checked against it. */
	c->head->blank = S_ISREG(wal->host->i_mode) && !c->unread &&
			 raft_all_zero(buf, RAFT_DISK_SLOT);
	if (c->head->blank)
		raft_disk_super_encode(&wal->super, buf);
	return 0;
}

/*
 * Many formats begin with zeros, such as btrfs and ISO 9660.  So a file without a superblock and a
 * hard state is ours only if it has one of our records near its start, or could be formatted.
 */
static bool start_is_ours(struct head_check *c, u8 *buf)
{
	const struct raft_disk_super *sb = &c->walk->wal->super;
	enum raft_disk_reason reason;
	struct raft_disk_record rec;
	u32 pos;

	if (read_padded(c, 0, buf, RAFT_DISK_SIZE_MIN))
		return false;
	for (pos = RAFT_DISK_DATA_POS; pos + sizeof(struct raft_disk_record_le) <=
	     RAFT_DISK_SIZE_MIN; pos += RAFT_DISK_ALIGN)
		if (raft_disk_record_decode(sb, buf + pos, &rec, &reason) && rec.pos == pos)
			return true;
	return raft_all_zero(buf, RAFT_DISK_SIZE_MIN);
}

static bool has_state_magic(const u8 *copy)
{
	return le32_to_cpu(*(const __le32 *)copy) == RAFT_DISK_STATE_MAGIC;
}

/* A partition table leaves one copy of the superblock.  An MD superblock replaces only a slot. */
static bool device_is_ours(const struct head_check *c, const struct raft_disk_scan *s)
{
	for (u32 slot = 0; slot < 2; slot++) {
		const u8 *at = s->buf + raft_disk_state_pos(slot);

		if (!has_state_magic(at) && !has_state_magic(at + RAFT_DISK_COPY) &&
		    !raft_all_zero(at, RAFT_DISK_SLOT))
			return false;
	}
	return !(s->repaired & 3) && c->size >= s->super.data_end;
}

static bool is_ours(struct head_check *c, struct raft_disk_scan *s)
{
	struct raft_wal *wal = c->walk->wal;

	if (s->bad.reason == RAFT_DISK_SUPER)
		return false;
	if (!S_ISREG(wal->host->i_mode))
		return device_is_ours(c, s);
	if (!c->head->blank)
		return true;
	/* A program that has emptied the file and keeps it open may be about to fill it. */
	return atomic_read(&file_inode(wal->file)->i_writecount) <= 1 &&
	       (c->head->lost_slots != 3 || start_is_ours(c, s->buf));
}

/**
 * raft_wal_verify_head() - check the size, the superblock and the hard state of the log's file
 * @wal: log
 * @w: a walk that this call may use, and leaves invalid
 * @area: a buffer of RAFT_DISK_BUF bytes
 * @head: receives the findings, after 0 or -EILSEQ
 *
 * Return: 0; -EILSEQ if the head is damaged or partly unreadable; -EIO if all of it is unreadable,
 *	which suggests that the disk is away; -ENOMEM.
 */
int raft_wal_verify_head(struct raft_wal *wal, struct raft_wal_walk *w, struct raft_wal_area *area,
			 struct raft_wal_head *head)
{
	struct head_check c = { .walk = w, .head = head, .size = i_size_read(wal->host) };
	struct raft_disk_scan *s = &w->scan;
	u64 generation;
	int err;

	spin_lock(&wal->lock);
	generation = wal->durable.generation;
	spin_unlock(&wal->lock);
	/* An unplugged disk has no size.  Its content may be intact, so let the read fail. */
	if (!c.size && S_ISBLK(wal->host->i_mode))
		c.size = wal->super.data_end;
	memset(head, 0, sizeof(*head));
	raft_wal_walk_init(w, wal, area);
	s->read = read_head;
	s->ctx = &c;
	s->size = wal->super.data_end;
	err = raft_disk_check_head(s, &wal->super, generation);
	if (err && err != -EILSEQ)
		return err;
	for (u32 slot = 0; slot < 2; slot++)
		if ((s->repaired >> (2 + 2 * slot) & 3) == 3)
			head->lost_slots |= BIT(slot);
	head->generation = s->state.generation;
	head->is_short = c.size < wal->super.data_end;
	head->is_ours = is_ours(&c, s);
	head->bad = s->bad;
	if (head->is_short)
		head->bad = (struct raft_disk_bad) { RAFT_DISK_SHORT, 0, c.size };
	else if (head->blank)
		head->bad = (struct raft_disk_bad) { RAFT_DISK_SUPER, 0, 0 };
	else if (c.unread)
		head->bad = (struct raft_disk_bad) { RAFT_DISK_UNREAD, 0,
						     __ffs(c.unread) * RAFT_DISK_SLOT };
	return head->bad.reason == RAFT_DISK_OK ? 0 : -EILSEQ;
}
