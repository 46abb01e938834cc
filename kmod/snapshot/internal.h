/* SPDX-License-Identifier: GPL-2.0 */
/*
 * internal.h - declarations private to kmod/snapshot.
 *
 * open.c       opening the files, loading the core, closing
 * slots.c      tracking which slot holds which snapshot
 * slot_file.c  file I/O for one slot
 * queue.c      the queues between the owner thread and the worker
 * worker.c     storing incoming chunks, and reading outgoing chunks
 * verify.c     detecting corruption
 * scrub.c      reading the current snapshot back, periodically
 * fault.c      fault injection (RAFT_FAULTS)
 */
#ifndef _RAFT_SNAPSHOT_INTERNAL_H
#define _RAFT_SNAPSHOT_INTERNAL_H

#include "raft_snapshot.h"

enum raft_snapshot_act;

#define RAFT_SNAPSHOT_TRIES	10	/* read retries before a snapshot counts as damaged */
#define RAFT_SNAPSHOT_DELAY_MS	1000	/* delay between retries */

/* slots.c */
bool raft_snapshots_same(const struct raft_snapshot *a,
			 const struct raft_snapshot *b);
struct raft_slot_file *raft_snapshots_find(struct raft_snapshots *s,
					   const struct raft_snapshot *of);
u64 raft_snapshots_generation(const struct raft_snapshots *s);
void raft_snapshots_note(struct raft_snapshots *s);

/* slot_file.c */
int raft_slot_file_open(struct raft_slot_file *slot, struct file *file);
void raft_slot_file_close(struct raft_slot_file *slot);
int raft_slot_file_load(struct raft_slot_file *slot, u8 *buf);
int raft_slot_file_put_head(struct raft_slot_file *slot, const struct raft_snapshot_head *head,
			    u8 *buf, bool sync);

/* queue.c */
void raft_snapshot_chunks_free(struct list_head *chunks);

/* worker.c */
void raft_snapshot_worker(struct work_struct *work);
void raft_snapshot_drop(struct raft_snapshots *s);
void raft_snapshot_trace(const struct raft_snapshots *s, enum raft_snapshot_act act,
			 const struct raft_snapshot *of, u32 peer, u64 bytes,
			 int error);

/* verify.c */
bool raft_snapshot_check_sent(struct raft_snapshots *s,
			      const struct raft_snapshot_chunk *chunk,
			      const struct raft_slot_file *slot);
void raft_snapshot_verify_work(struct work_struct *work);

/* fault.c */
#ifdef RAFT_FAULTS
bool raft_snapshot_stalled(const struct raft_snapshots *s);
#else
static inline bool raft_snapshot_stalled(const struct raft_snapshots *s)
{
	return false;
}
#endif

#endif /* _RAFT_SNAPSHOT_INTERNAL_H */
