/* SPDX-License-Identifier: GPL-2.0 */
/*
 * log_writer.h - writes the log and the snapshot of a new group of one, before the group starts.
 *
 * All functions return 0 or a negative errno.
 */
#ifndef _RAFT_LOG_WRITER_H
#define _RAFT_LOG_WRITER_H

#include "../../uapi/linux/raft.h"
#include "format/disk.h"
#include "format/snapshot_head.h"
#include "logfile.h"

/**
 * struct log_writer - a log that is being written
 * @st: the hard state.  The caller sets the term, commit, history, incarnation and flags.
 *	@st.durable is the last index so far
 * @sb: the superblock
 * @members: the configuration, which has only this node
 * @file: the file
 * @buf: the records of the next write
 * @len: bytes in @buf
 * @pos: position of the next write
 * @first: first index of the next write
 */
struct log_writer {
	struct raft_disk_state st;
	struct raft_disk_super sb;
	struct raft_membership members;
	struct raft_logfile file;
	u8 *buf;
	u32 len;
	u64 pos;
	u64 first;
};

/* @file must be blank.  Call log_writer_free() after an error, too. */
int log_writer_begin(struct log_writer *w, const struct raft_logfile *file, u64 group_id,
		     const struct raft_ioc_member *self);
/* Before the first append: the log starts after this entry, which a snapshot must cover. */
void log_writer_set_base(struct log_writer *w, u64 index, u64 term);
/* The record's place in the file is ignored.  -ENOSPC if the log is too small. */
int log_writer_append(struct log_writer *w, const struct raft_disk_record *rec, const void *data);
/* Append the configuration, and make the log valid.  -EILSEQ if it does not read back. */
int log_writer_finish(struct log_writer *w);
void log_writer_free(struct log_writer *w);

/* The size of a log that holds @entries with @bytes of commands, and has room to start. */
u64 log_writer_size(u64 entries, u64 bytes);

/* Write content at @offset of an empty snapshot file, and then its header. */
int snapshot_file_write(int fd, u64 offset, const void *data, size_t len);
int snapshot_file_finish(int fd, const struct log_writer *w, const struct raft_snapshot *of,
			 u32 image);

#endif /* _RAFT_LOG_WRITER_H */
