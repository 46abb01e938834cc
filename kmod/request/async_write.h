/* SPDX-License-Identifier: GPL-2.0 */
/*
 * async_write.h - writes from io_uring, for which no thread waits.
 */
#ifndef _RAFT_ASYNC_WRITE_H
#define _RAFT_ASYNC_WRITE_H

#include <linux/list.h>
#include <linux/rbtree.h>
#include <linux/spinlock.h>
#include <linux/types.h>

struct file;
struct iov_iter;
struct kiocb;
struct raft_entry;
struct raft_event;
struct raft_requests;
struct raft_update;

/**
 * struct raft_async_writes - the asynchronous writes of a group
 * @lock: leaf lock for the fields marked [lock]
 * @queued: [lock] writes that the core has not accepted, in the order of submission
 * @accepted: [lock] writes that the core has accepted, by serial
 * @n: [lock] number of writes; the owner also reads it without the lock
 * @closed: [lock] the group has stopped
 * @submitters: [lock] struct raft_submitter that are not cancelled, by file and thread
 * @to_check: [lock] the members of @submitters, sorted by the time of their next check for exit
 * @cancelled: [lock] cancelled submitters, whose writes the owner thread must complete
 * @steps: core steps that writes may still use in this pass of the owner thread
 * @n_accepted: length of @accepted
 * @accepted_bytes: bytes of the commands in @accepted
 * @n_proposed: number of writes at the head of @queued that the current step proposes
 * @room_seq: value of raft_requests.room_seq before the last step
 * @blocked: the last step had no room, so wait until raft_requests.room_seq changes
 * @waiting: the head of @queued is waiting for room or for other queues; read by any thread
 * @deadline: time of the next write timeout or submitter check, ktime ns, or U64_MAX
 *
 * Any process may append to @queued.  While the group runs, only the owner thread removes writes or
 * uses the fields not marked [lock].
 */
struct raft_async_writes {
	spinlock_t lock;	/* see above */
	struct list_head queued;
	struct list_head accepted;
	u32 n;
	bool closed;
	struct rb_root submitters;
	struct list_head to_check;
	struct list_head cancelled;
	u32 steps;
	u32 n_accepted;
	u64 accepted_bytes;
	u32 n_proposed;
	u64 room_seq;
	bool blocked;
	bool waiting;
	u64 deadline;
};

/* For processes. */
int raft_async_write(struct raft_requests *rq, struct kiocb *iocb, struct iov_iter *from);
u32 raft_async_write_cancel(struct raft_requests *rq, const struct file *file, const void *files);
void raft_async_write_close(struct raft_requests *rq);

/* For the owner thread. */
void raft_async_write_init(struct raft_async_writes *aw);
bool raft_async_write_next(struct raft_requests *rq, struct raft_entry *entries,
			   struct raft_event *ev);
void raft_async_write_taken(struct raft_requests *rq, const struct raft_update *up);
void raft_async_write_complete(struct raft_requests *rq);

#endif /* _RAFT_ASYNC_WRITE_H */
