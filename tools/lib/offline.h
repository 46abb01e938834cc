/* SPDX-License-Identifier: GPL-2.0 */
/*
 * offline.h - reads logs and snapshot files without the module, but with the module's parsers.
 *
 * Nothing here writes, locks or prints.  Memory use is constant.  All functions return 0 or a
 * negative errno.  A callback's nonzero result ends the pass, and is returned.
 */
#ifndef _RAFT_OFFLINE_H
#define _RAFT_OFFLINE_H

#include "format/disk.h"
#include "format/snapshot_head.h"

typedef void (*offline_progress_fn)(uint64_t done, uint64_t total);
typedef int (*offline_content_fn)(void *ctx, u64 offset, const void *data, size_t len);

/*
 * Run raft_disk_recover() on a file or device.  The caller may set .entry, .ctx, .group_id and
 * .node_id in @scan, and finds the results there.  @progress may be NULL.
 */
int offline_log_scan(int fd, struct raft_disk_scan *scan, offline_progress_fn progress);

/* Read the header of a snapshot file.  See raft_snapshot_head_decode() for the errors. */
int offline_snapshot_head(int fd, struct raft_snapshot_head *head);

/*
 * Read and verify a complete snapshot.  Returns -EILSEQ if it is corrupt.  @content receives the
 * pieces in order, before they are verified.  A piece holds either Raft's own metadata (the image)
 * or the state machine's data, never both.  @content and @progress may be NULL.
 */
int offline_snapshot_read(int fd, const struct raft_snapshot_head *head, offline_content_fn content,
			  void *ctx, offline_progress_fn progress);

#endif /* _RAFT_OFFLINE_H */
