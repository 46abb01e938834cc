// SPDX-License-Identifier: GPL-2.0
/*
 * offline.c - reads logs and snapshot files without the module, but with the module's parsers.
 */
#include "offline.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "text.h"

#define CHUNK	(256u << 10)

struct pass {
	int fd;
	u64 size;
	u64 done;
	u64 read_ahead_at;	/* where the read-ahead restarts after a failed read, or 0 */
	offline_progress_fn progress;
	int (*entry)(void *ctx, const struct raft_disk_record *rec, const u8 *data);
	void *ctx;
};

static int pass_read(void *ctx, u64 pos, void *buf, u32 len)
{
	struct pass *p = ctx;
	int err;

	if (p->progress)
		p->progress(min(p->done, p->size), p->size);
	p->done += len;
	err = raft_pread(p->fd, pos, buf, len);
	/* One bad sector fails a whole large folio.  Make the scan's retry read single pages. */
	if (err == -EIO) {
		posix_fadvise(p->fd, 0, 0, POSIX_FADV_RANDOM);
		posix_fadvise(p->fd, 0, 0, POSIX_FADV_DONTNEED);
		p->read_ahead_at = pos + len + RAFT_DISK_FOLIO;
	} else if (p->read_ahead_at && pos >= p->read_ahead_at) {
		posix_fadvise(p->fd, 0, 0, POSIX_FADV_NORMAL);
		p->read_ahead_at = 0;
	}
	return err;
}

static int pass_entry(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	const struct pass *p = ctx;

	return p->entry ? p->entry(p->ctx, rec, data) : 0;
}

int offline_log_scan(int fd, struct raft_disk_scan *scan, offline_progress_fn progress)
{
	off_t size = lseek(fd, 0, SEEK_END);
	struct pass p = { fd, size, 0, 0, progress, scan->entry, scan->ctx };
	int err;

	if (size < 0)
		return -errno;
	scan->buf = malloc(RAFT_DISK_BUF);
	if (!scan->buf)
		return -ENOMEM;
	scan->size = size;
	scan->read = pass_read;
	scan->entry = pass_entry;
	scan->ctx = &p;
	/* The module's writes bypass the page cache, so cached pages may be stale. */
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	err = raft_disk_recover(scan);
	free(scan->buf);
	scan->buf = NULL;
	scan->entry = p.entry;
	scan->ctx = p.ctx;
	return err;
}

int offline_snapshot_head(int fd, struct raft_snapshot_head *head)
{
	u8 buf[RAFT_SNAPSHOT_HEAD_BYTES] = { };
	off_t size = pread(fd, buf, sizeof(buf), 0) < 0 ? -1 : lseek(fd, 0, SEEK_END);

	return size < 0 ? -errno : raft_snapshot_head_decode(head, buf, size);
}

int offline_snapshot_read(int fd, const struct raft_snapshot_head *head, offline_content_fn content,
			  void *ctx, offline_progress_fn progress)
{
	u32 crc = 0, image_crc = 0, n;
	u8 *buf = malloc(CHUNK);
	int err = buf ? 0 : -ENOMEM;

	for (u64 at = 0; !err && at < head->of.total; at += n) {
		if (progress)
			progress(at, head->of.total);
		/*
		 * A snapshot begins with the image, which holds Raft's own metadata.  End a read at
		 * the end of the image, because the snapshot id includes the checksum up to there.
		 */
		n = min_t(u64, CHUNK, (at < head->image ? head->image : head->of.total) - at);
		err = raft_pread(fd, RAFT_SNAPSHOT_HEAD_BYTES + at, buf, n);
		if (err)
			break;
		crc = raft_snapshot_crc(crc, buf, n);
		if (at + n == head->image)
			image_crc = crc;
		if (content)
			err = content(ctx, at, buf, n);
	}
	free(buf);
	if (err)
		return err;
	/*
	 * A witness's snapshot has no id to verify.  It contains only Raft's own metadata (the
	 * image), which has its own checksum.
	 */
	if (raft_snapshot_is_bare(&head->of))
		return head->image == head->of.total ? 0 : -EILSEQ;
	return raft_snapshot_id(image_crc, crc) == head->of.id ? 0 : -EILSEQ;
}
