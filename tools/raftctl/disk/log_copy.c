// SPDX-License-Identifier: GPL-2.0
/*
 * log_copy.c - copies a log into a file of another size.
 *
 * The copy keeps the log's ids, hard state and entries. Only the positions of the records differ. A
 * torn last write is dropped, as it is when a node starts.
 */
#include "disk.h"

#include <errno.h>

struct pass {
	struct log_copy *copy;
	const struct raft_logfile *to;	/* NULL: only measure */
	struct log_writer writer;
	u64 bytes;			/* total size of the records so far */
};

/*
 * Compute the copy's minimum size. The extra space for retention is capped at the old log's size,
 * because the old log was large enough to retain these entries.
 */
static void size_choose(struct log_copy *c, u64 bytes)
{
	u64 to_fit = log_size_to_fit(0, bytes);
	u64 to_keep = min_t(u64, log_size_needed(0, bytes, c->settings), c->scan.super.data_end);

	/* The kernel ignores retention if a state machine has used the log. */
	c->for_retention = to_keep > to_fit && !(c->scan.state.flags & RAFT_DISK_STATEFUL);
	c->needed = c->for_retention ? to_keep : to_fit;
}

/* Start the writer lazily, because it needs the superblock and hard state from the scan. */
static int begin_once(struct pass *p)
{
	return p->writer.buf ? 0 : log_writer_begin_copy(&p->writer, p->to, &p->copy->scan);
}

static int copy_entry(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	struct pass *p = ctx;

	p->bytes += raft_disk_record_bytes(rec->len);
	/*
	 * Once the copy is full, only add up the sizes, so that the error can name the size needed.
	 */
	if (!p->to || log_writer_size(0, p->bytes) > p->to->size)
		return 0;
	return begin_once(p) ?: log_writer_append(&p->writer, rec, data);
}

static int scan(struct pass *p, int fd)
{
	int err;

	p->copy->scan.entry = copy_entry;
	p->copy->scan.ctx = p;
	/* The pass that copies also searches the free space, before the old log is replaced. */
	p->copy->scan.skip_free = !p->to;
	progress_start(p->to ? "copying the log" : "checking the log", PROGRESS_BYTES);
	err = offline_log_scan(fd, &p->copy->scan, progress_update);
	progress_finish();
	p->copy->scan.ctx = NULL;
	size_choose(p->copy, p->bytes);
	return err;
}

int log_copy_measure(struct log_copy *c, int from, bool running)
{
	int err = scan(&(struct pass){ c }, from);
	struct raft_disk_bad first = c->scan.bad;

	if (err != -EILSEQ || !running)
		return err;
	/*
	 * A write by the running node can make the log look corrupt during a scan. Scan again, and
	 * report corruption only if the same entry is bad both times.
	 */
	err = scan(&(struct pass){ c }, from);
	return err == -EILSEQ && c->scan.bad.index != first.index ? 0 : err;
}

int log_copy_write(struct log_copy *c, int from, const struct raft_logfile *to)
{
	struct pass p = { c, to };
	int err = scan(&p, from);

	if (!err && c->needed > to->size)
		err = -E2BIG;
	if (!err) {
		err = begin_once(&p) ?: log_writer_finish_copy(&p.writer);
		/* The copy failed verification. -EILSEQ would blame the old log. */
		if (err == -EILSEQ)
			err = -EIO;
	}
	log_writer_free(&p.writer);
	return err;
}
