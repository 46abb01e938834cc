/* SPDX-License-Identifier: GPL-2.0 */
/*
 * force_recover.h - the log of a node whose group lost its majority for good, with its
 * snapshot, and the log of a new group that is made of it.
 *
 * Reads the one and writes the other, which must be blank.  Decides nothing: who
 * calls has the operator's consent.
 */
#ifndef _RAFT_FORCE_RECOVER_H
#define _RAFT_FORCE_RECOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "setup.h"

/**
 * struct force_recover - a log that was left over, and what is in it
 * @log: open for reading only, locked
 * @group_id: identity of its group
 * @node_id: the node that it belongs to
 * @log_id: of the log
 * @state: its hard state
 * @term: the largest term that it knows of
 * @commit: was committed for certain, up to here
 * @last: index of the last entry
 * @last_term: its term
 * @base: the log begins behind this index; what is before is in a snapshot
 * @base_term: its term
 * @snap_fd: the file with the snapshot, -1: there is none, or it is not needed
 * @snap: its head
 * @replaced: the snapshot is all that counts: the log does not reach it, or has
 *	something else there
 * @config_index: of the last configuration in it, 0 if none
 * @n_members: members in that
 * @torn: its last write was not finished, and is not counted
 * @bad_index: with -EILSEQ: index of what is damaged, 0 if none
 * @bad_pos: likewise the byte position
 * @bad: likewise why, else NULL
 * @forgot: likewise the node has started without what it lacks, and still waits for a
 *	leader to let it in
 */
struct force_recover {
	struct raft_logfile log;
	uint64_t group_id;
	uint32_t node_id;
	uint64_t log_id;
	struct raft_disk_state state;
	uint64_t term;
	uint64_t commit;
	uint64_t last;
	uint64_t last_term;
	uint64_t base;
	uint64_t base_term;
	int snap_fd;
	struct raft_snapshot_head snap;
	bool replaced;
	uint64_t config_index;
	uint32_t n_members;
	bool torn;
	uint64_t bad_index;
	uint64_t bad_pos;
	const char *bad;
	bool forgot;
};

int force_recover_open(struct force_recover *s, const char *path,
		       uint64_t group_id, uint32_t node_id);
int force_recover_settle(struct force_recover *s);
int force_recover_copy(struct force_recover *s, const struct raft_logfile *to,
		       const char *snapshot, uint64_t group_id,
		       const struct raft_ioc_member *self);
void force_recover_close(struct force_recover *s);

/* force_recover_snapshot.c */
int force_recover_snapshot(struct force_recover *s, const char *path);
int force_recover_copy_snapshot(const struct force_recover *s, const char *path,
				const struct log_writer *log);

#endif /* _RAFT_FORCE_RECOVER_H */
