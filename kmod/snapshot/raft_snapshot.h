/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_snapshot.h - the snapshots of a group at this node, as files.
 *
 * There are two files, the slots (format/snapshot_head.h).  One has the current snapshot.
 * The other one is filled with a snapshot that is taken here (group/snapshot_take.c), or
 * with the chunks that a leader sends.
 *
 * The owner thread never waits for a disk: it queues, and picks up what the worker has done.
 *
 * Locks, outermost first:
 *   fill (mutex)    held by the thread that fills the other slot: a process that takes a
 *                   snapshot, or the worker.  With @taking the slot stays the process's
 *                   while it reads its file and releases fill
 *   sem (rwsem)     the heads in memory, and reading of content; written for moments
 *   lock (spinlock) the queues between owner and worker, and what the status tells
 */
#ifndef _RAFT_SNAPSHOT_H
#define _RAFT_SNAPSHOT_H

#include <linux/list.h>
#include <linux/mutex.h>
#include <linux/rwsem.h>
#include <linux/spinlock.h>
#include <linux/types.h>
#include <linux/workqueue.h>

#include "core/raft_core.h"
#include "format/snapshot_head.h"
#include "wal/raft_wal.h"

struct file;
struct inode;
struct raft_payload;
struct raft_wakeup;

#define RAFT_SLOTS		2
#define RAFT_SNAPSHOT_BUF	(256 * 1024)	/* bytes copied at a time */
#define RAFT_SNAPSHOT_SYNC	(512 * 1024)	/* dirty bytes, at most */

/**
 * struct raft_slot_file - one slot
 * @file: referenced; NULL once closed
 * @host: its inode
 * @claim: keeps other writers away from @host
 * @head: [sem; written with fill too] what is in it.  While it is filled
 *	@head.state is not RAFT_SLOT_COMPLETE
 * @opens: [sem] descriptors of this content, given out by RAFT_IOC_SNAPSHOT_OPEN
 * @content: [sem] counts contents, so that a descriptor of an earlier one is
 *	told so
 * @damaged: [sem] the content is not what was written
 * @no_space: a write found the file system full, and no snapshot has been completed since;
 *	READ_ONCE()
 */
struct raft_slot_file {
	struct file *file;
	struct inode *host;
	struct raft_claim claim;
	struct raft_snapshot_head head;
	u32 opens;
	u64 content;
	bool damaged;
	bool no_space;
};

/**
 * struct raft_snapshot_chunk - a chunk on its way
 * @node: in a list of struct raft_snapshots
 * @of: the snapshot
 * @offset: of the chunk in it
 * @payload: its bytes; a chunk to be sent has none before they are read
 * @m: the SNAPSHOT message of a chunk to be sent
 */
struct raft_snapshot_chunk {
	struct list_head node;
	struct raft_snapshot of;
	u64 offset;
	struct raft_payload *payload;
	struct raft_msg m;
};

/**
 * struct raft_snapshot_sent - what was read for a peer
 * @peer: node id, 0: unused
 * @of: the snapshot
 * @slot: where that was read
 * @content: raft_slot_file.content then; a repaired snapshot may have the same name
 * @sum: of its chunks so far
 */
struct raft_snapshot_sent {
	u32 peer;
	struct raft_snapshot of;
	const struct raft_slot_file *slot;
	u64 content;
	struct raft_snapshot_sum sum;
};

/**
 * struct raft_snapshot_done - what the worker tells the owner
 * @stored: @of and @bytes are those of a RAFT_EV_STORED
 * @installed: @of is current, @meta are its first @len bytes
 * @of: the snapshot
 * @bytes: of it that are durable, 0: dropped
 * @meta: from kvmalloc(), the owner frees them
 * @len: bytes of @meta
 */
struct raft_snapshot_done {
	bool stored;
	bool installed;
	struct raft_snapshot of;
	u64 bytes;
	u8 *meta;
	u64 len;
};

/**
 * struct raft_snapshot_params - whose snapshots they are
 * @name: of the group, for messages; stays valid as long as the snapshots do
 * @group_id: that the heads must have
 * @node_id: that the heads must have
 * @log_id: that the heads must have: of the log, which is recovered
 * @wakeup: the owner is woken by it when the worker has something for it
 * @floor: first index of the log that may be read: raft_snapshots_floor() raises it
 * @stateful: a state machine depends on the log; READ_ONCE()
 */
struct raft_snapshot_params {
	const char *name;
	u64 group_id;
	u32 node_id;
	u64 log_id;
	struct raft_wakeup *wakeup;
	u64 *floor;
	const bool *stateful;
};

/**
 * struct raft_snapshots - the snapshots of a group
 * @name: see struct raft_snapshot_params
 * @identity: of the heads: group, node and log
 * @wakeup: see struct raft_snapshot_params
 * @floor: [lock] see struct raft_snapshot_params
 * @stateful: see struct raft_snapshot_params
 * @fill: see the top
 * @sem: see the top
 * @slot: the two slots
 * @closed: [sem written; READ_ONCE() without it] the group has stopped, and the files are
 *	about to go
 * @meta: RAFT_SNAPSHOT_META bytes until the core is loaded
 * @head_buf: [fill] RAFT_SNAPSHOT_HEAD_BYTES bytes
 * @headed: [fill] bytes that the head on disk says are stored
 * @paused_until: [fill] jiffies; no snapshot from the leader is accepted before then
 * @wq: its own, so that a disk that hangs blocks no other group
 * @work: the worker
 * @verify: reads all of the current snapshot, after the start and after a read error
 * @sent: [worker] what was read for each peer
 * @damaged: the current snapshot is damaged, or it is gone and the log begins after it;
 *	READ_ONCE()
 * @wanted: the state machine is asked for a snapshot; group/snapshot_policy.c writes
 * @has_content: the current snapshot has bytes of a state machine; READ_ONCE()
 * @refused: index of the leader's last snapshot that was refused because it drops commands;
 *	READ_ONCE()
 * @cut_at: the log was cut as the state machine wished for the snapshot of this index;
 *	READ_ONCE()
 * @lock: protects all below, and *@floor
 * @chunks: struct raft_snapshot_chunk to be stored, in order
 * @n_chunks: how many
 * @lost: there was no memory for one of them
 * @sends: chunks to be read and sent
 * @ready: chunks that were read, to be sent by the owner
 * @n_sends: in @sends and @ready
 * @install: @incoming is complete, and to become current
 * @incoming: the snapshot of which the core took a chunk last, the only one that the core
 *	waits for
 * @bad: this snapshot is damaged, and the owner does not know yet; index 0: none
 * @done: news that the owner has not picked up.  The last word counts, so only the worker
 *	and the holder of fill write news.  The owner withdraws a refusal that is outdated
 * @current_of: the current snapshot; index 0: none
 * @progress: bytes of @progress_of that are durable, for the status
 * @progress_of: the snapshot that comes, or is being taken; index 0: none
 * @taking: [changed with fill, too] @progress_of is being taken here: the slot is that
 *	process's; also READ_ONCE()
 * @taken: snapshots taken here since the start
 * @received: snapshots that came and became current since the start
 * @crash_at: faults: step of a switch at which it ends as in a crash, 0: none
 * @stall_until: faults: ktime ns, the disk hangs until then
 */
struct raft_snapshots {
	const char *name;
	struct raft_snapshot_head identity;
	struct raft_wakeup *wakeup;
	u64 *floor;
	const bool *stateful;
	struct mutex fill;	/* see the top */
	struct rw_semaphore sem;
	struct raft_slot_file slot[RAFT_SLOTS];
	bool closed;
	u8 *meta;
	u8 *head_buf;
	u64 headed;
	u64 paused_until;
	struct workqueue_struct *wq;
	struct work_struct work;
	struct work_struct verify;
	struct raft_snapshot_sent sent[RAFT_MAX_NODES];
	bool damaged;
	bool wanted;
	bool has_content;
	u64 refused;
	u64 cut_at;
	spinlock_t lock;	/* protects all below, and *floor */
	struct list_head chunks;
	u32 n_chunks;
	bool lost;
	struct list_head sends;
	struct list_head ready;
	u32 n_sends;
	bool install;
	struct raft_snapshot incoming;
	struct raft_snapshot bad;
	struct raft_snapshot_done done;
	struct raft_snapshot current_of;
	u64 progress;
	struct raft_snapshot progress_of;
	bool taking;
	u64 taken;
	u64 received;
#ifdef RAFT_FAULTS
	u32 crash_at;
	u64 stall_until;
#endif
};

/* Did the last snapshot fail on a full file system?  Any context. */
static inline bool raft_snapshots_no_space(const struct raft_snapshots *s)
{
	return READ_ONCE(s->slot[0].no_space) || READ_ONCE(s->slot[1].no_space);
}

/* open.c */
int raft_snapshots_open(struct raft_snapshots **sp,
			const struct raft_snapshot_params *params,
			struct file *const file[]);
int raft_snapshots_load(struct raft_snapshots *s, struct raft *core, u64 base);
void raft_snapshots_close(struct raft_snapshots *s);
void raft_snapshots_free(struct raft_snapshots *s);

/* slots.c */
bool raft_snapshots_current(struct raft_snapshots *s, struct raft_snapshot *of);
struct raft_slot_file *raft_snapshots_slot(struct raft_snapshots *s);
struct raft_slot_file *raft_snapshots_other(struct raft_snapshots *s);
int raft_snapshots_begin(struct raft_snapshots *s, struct raft_slot_file *slot);
int raft_snapshots_switch(struct raft_snapshots *s, struct raft_slot_file *slot,
			  const struct raft_snapshot *of, u32 image);
void raft_snapshots_progress(struct raft_snapshots *s,
			     const struct raft_snapshot *of, u64 bytes,
			     bool taking);
void raft_snapshots_floor(struct raft_snapshots *s, u64 floor);

/* slot_file.c: the caller holds fill, or sem for reading */
const char *raft_slot_file_unfit(const struct file *file);
int raft_file_io(struct file *file, u64 at, void *buf, size_t len, bool write);
int raft_slot_file_cut(struct raft_slot_file *slot, u64 bytes);
int raft_slot_file_write(struct raft_slot_file *slot, u64 offset, const void *buf,
			 size_t len);
int raft_slot_file_read(struct raft_slot_file *slot, u64 offset, void *buf,
			size_t len);
int raft_slot_file_sync(struct raft_slot_file *slot, u64 to);

/* queue.c: the owner thread */
void raft_snapshot_store(struct raft_snapshots *s, const struct raft_snapshot *of,
			 u64 offset, struct raft_payload *payload);
void raft_snapshot_install(struct raft_snapshots *s, const struct raft_snapshot *of);
bool raft_snapshot_post(struct raft_snapshots *s, const struct raft_msg *m);
struct raft_snapshot_chunk *raft_snapshot_ready(struct raft_snapshots *s, bool *more);
bool raft_snapshot_has_work(const struct raft_snapshots *s);
bool raft_snapshot_news(struct raft_snapshots *s, struct raft_snapshot_done *done,
			struct raft_snapshot *bad);
void raft_snapshot_chunk_free(struct raft_snapshot_chunk *chunk);

/* worker.c */
void raft_snapshot_refuse(struct raft_snapshots *s, int error);

/* verify.c */
int raft_snapshots_read(struct raft_snapshots *s, struct raft_slot_file *slot, u64 offset,
			void *buf, size_t len);
void raft_snapshots_damaged(struct raft_snapshots *s,
			    struct raft_slot_file *slot, u64 content);

/* fault.c */
#ifdef RAFT_FAULTS
void raft_snapshot_stall(struct raft_snapshots *s, u64 ns);
bool raft_snapshot_crash(const struct raft_snapshots *s, u32 step);
#else
static inline bool raft_snapshot_crash(const struct raft_snapshots *s, u32 step)
{
	return false;
}
#endif

#endif /* _RAFT_SNAPSHOT_H */
