// SPDX-License-Identifier: GPL-2.0
/*
 * async_write.c - writes from io_uring, for which no thread waits.
 *
 * Writes wait in one queue per group, and the owner thread proposes from its head whenever the core
 * has room and this queue is next (share.c).  Writes therefore reach the log in the order of
 * submission.  A write has no session, so it has succeeded once its serial is published as applied.
 * The errors are those of write(2).
 */
#include <linux/blkdev.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/ktime.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/uio.h>

#include "internal.h"
#include "lib/payload.h"
#include "lib/thread.h"
#include "net/raft_net.h"

/* Estimated bytes per write for its async_write, submitter, quota account and io_uring request. */
#define WRITE_OVERHEAD	640
/* A small command can keep a whole block allocated. */
#define WRITE_FOOTPRINT_MIN SZ_4K

/* io_uring warns if a closed ring has requests in flight for five minutes. */
#define WRITE_TIMEOUT_MAX_MS (4 * 60 * MSEC_PER_SEC)

/* Maximum number of writes to complete in one pass of the owner thread. */
#define COMPLETE_BUDGET	RAFT_MAX_PENDING

/*
 * Asynchronous writes may not use all slots for pending proposals, so that other callers rarely
 * wait behind them.  These writes are also limited to half of max_uncommitted.
 */
#define ACCEPTED_MAX	(RAFT_MAX_PENDING - 2 * RAFT_BATCH_MAX)

/**
 * struct async_write - one write
 * @node: in a list of struct raft_async_writes
 * @iocb: the I/O request to complete.  It pins the file, and therefore the group
 * @submitter: the submitting thread; holds a reference
 * @sibling: link in raft_submitter.writes
 * @memory: quota reservation for this structure and @payload
 * @payload: the command; holds a reference
 * @deadline: when the write times out, ktime ns
 * @incarnation: this node's incarnation when @serial was assigned
 * @serial: serial of the write's proposal, 0 until the core accepts it
 * @result: byte count or negative errno with which to complete @iocb
 */
struct async_write {
	struct list_head node;
	struct kiocb *iocb;
	struct raft_submitter *submitter;
	struct list_head sibling;
	struct raft_reservation memory;
	struct raft_payload *payload;
	u64 deadline;
	u64 incarnation;
	u64 serial;
	int result;
};

/* Defers the wake-up of the owner thread until the end of a submission. */
struct async_plug {
	struct blk_plug_cb cb;
	struct raft_wakeup *wakeup;
};

void raft_async_write_init(struct raft_async_writes *aw)
{
	spin_lock_init(&aw->lock);
	INIT_LIST_HEAD(&aw->queued);
	INIT_LIST_HEAD(&aw->accepted);
	INIT_LIST_HEAD(&aw->to_check);
	INIT_LIST_HEAD(&aw->cancelled);
	aw->deadline = U64_MAX;
}

static void unplug(struct blk_plug_cb *cb, bool from_schedule)
{
	struct async_plug *plug = container_of(cb, struct async_plug, cb);

	raft_wakeup_signal(plug->wakeup);
	fput(cb->data);
	kfree(plug);
}

/* Defer the wakeup if possible, or the real-time owner thread would take writes one by one. */
static void wake_owner(struct raft_requests *rq, struct file *file)
{
	struct blk_plug_cb *cb = blk_check_plugged(unplug, file, sizeof(struct async_plug));
	struct async_plug *plug = container_of(cb, struct async_plug, cb);

	if (!cb) {
		raft_wakeup_signal(rq->link->wakeup);
	} else if (!plug->wakeup) {
		plug->wakeup = rq->link->wakeup;
		/* The writes may complete before the unplug, which still needs the group. */
		get_file(file);
	}
}

static void write_free(struct raft_requests *rq, struct async_write *w)
{
	raft_payload_put(w->payload);
	if (w->submitter)
		raft_submitter_put(&rq->writes, w->submitter);
	raft_quota_release(&rq->quota, &w->memory);
	kfree(w);
}

/*
 * Copy the command from user space.  Small commands share a block, and a single command in the log
 * pins the whole block.  The block size therefore grows only with the bytes actually queued.
 */
static int copy_command(struct async_write *w, struct iov_iter *from)
{
	struct raft_submitter *s = w->submitter;
	u32 len = iov_iter_count(from);

	w->payload = raft_payload_carve(&s->block, len, s->streak, GFP_KERNEL);
	s->streak = min_t(u32, s->streak + raft_payload_carved(len), WRITE_FOOTPRINT_MIN);
	if (!w->payload)
		return -ENOMEM;
	if (!copy_from_iter_full(w->payload->data, len, from)) {
		s->streak = 0;
		return -EFAULT;
	}
	raft_payload_crc(w->payload);
	return 0;
}

static int enqueue(struct raft_async_writes *aw, struct async_write *w)
{
	struct raft_submitter *s = w->submitter;
	int err = -ECANCELED;

	spin_lock(&aw->lock);
	if (!aw->closed && !s->cancelled) {
		list_add_tail(&w->node, &aw->queued);
		WRITE_ONCE(aw->n, aw->n + 1);
		list_add_tail(&w->sibling, &s->writes);
		s->n++;
		err = 0;
	}
	spin_unlock(&aw->lock);
	return err;
}

static int submit_write(struct raft_requests *rq, struct kiocb *iocb, struct iov_iter *from)
{
	u32 footprint = raft_payload_footprint(iov_iter_count(from)) + WRITE_OVERHEAD;
	u64 timeout_ms = READ_ONCE(rq->settings->propose_timeout_ms);
	struct async_write *w = kzalloc(sizeof(*w), GFP_KERNEL);
	int err;

	if (!w)
		return -ENOMEM;
	err = raft_quota_reserve(&rq->quota, &w->memory, max_t(u32, footprint, WRITE_FOOTPRINT_MIN),
				 NULL);
	if (err) {
		kfree(w);
		return err;
	}
	w->iocb = iocb;
	w->deadline = ktime_get_ns() + min_t(u64, timeout_ms, WRITE_TIMEOUT_MAX_MS) * NSEC_PER_MSEC;
	w->submitter = raft_submitter_get(&rq->writes, iocb->ki_filp);
	err = w->submitter ? copy_command(w, from) : -ENOMEM;
	err = err ?: enqueue(&rq->writes, w);
	if (err)
		write_free(rq, w);
	return err;
}

/**
 * raft_async_write - queue a write
 * @rq: the group's requests
 * @iocb: the I/O request; completed when the command is applied or has failed
 * @from: the command; the caller has validated its length
 *
 * Context: a process.
 * Return: -EIOCBQUEUED, -EFAULT or -ENOMEM.
 */
int raft_async_write(struct raft_requests *rq, struct kiocb *iocb, struct iov_iter *from)
{
	struct file *file = iocb->ki_filp;
	int err = submit_write(rq, iocb, from);

	if (err == -EFAULT || err == -ENOMEM)
		return err;
	/* Complete with the error: if we returned -EAGAIN, io_uring would retry out of order. */
	if (err)
		iocb->ki_complete(iocb, err);
	else
		wake_owner(rq, file);
	return -EIOCBQUEUED;
}

static struct async_write *first_of(struct list_head *list)
{
	return list_first_entry_or_null(list, struct async_write, node);
}

/* Move @w to @done, for complete_list(). */
static void retire(struct raft_async_writes *aw, struct async_write *w, int result,
		   struct list_head *done)
{
	lockdep_assert_held(&aw->lock);
	if (w->serial) {
		/* Retry now: this write's room may have been signalled before @blocked was set. */
		aw->blocked = false;
		aw->n_accepted--;
		aw->accepted_bytes -= w->payload->len;
	}
	WRITE_ONCE(aw->n, aw->n - 1);
	list_del(&w->sibling);
	w->submitter->n--;
	w->result = result;
	list_move_tail(&w->node, done);
}

/* Release each write's quota before completing it, so that the program can resubmit at once. */
static void complete_list(struct raft_requests *rq, struct list_head *done)
{
	struct async_write *w, *next;

	list_for_each_entry_safe(w, next, done, node) {
		struct kiocb *iocb = w->iocb;
		int result = w->result;

		write_free(rq, w);
		iocb->ki_complete(iocb, result);
	}
}

/* Does @w fit the limits for asynchronous writes, if this step already has @n writes of @bytes? */
static bool may_propose(const struct raft_requests *rq, const struct async_write *w, u32 n,
			u64 bytes)
{
	const struct raft_async_writes *aw = &rq->writes;

	if (w->submitter->cancelled)
		return false;
	n += aw->n_accepted;
	bytes += aw->accepted_bytes + w->payload->len;
	return !n || (n < ACCEPTED_MAX && bytes <= rq->settings->max_uncommitted / 2);
}

/* Should the first queued write be proposed now?  Also updates raft_async_writes.waiting. */
static bool first_is_due(struct raft_requests *rq)
{
	struct raft_async_writes *aw = &rq->writes;
	struct async_write *w = first_of(&aw->queued);
	bool ready = w && may_propose(rq, w, 0, 0);
	bool due = ready && !(aw->blocked && aw->room_seq == rq->room_seq) &&
		   (!raft_share_is_contended(rq) || raft_share_is_next(rq, RAFT_QUEUE_ASYNC));

	/* A waiting write stays marked until it is proposed, so that it is not overtaken. */
	WRITE_ONCE(aw->waiting, ready && (!due || aw->waiting));
	return due;
}

/* Return how many of the first @n @entries fit into the room that is neither used nor reserved. */
static u32 count_fitting(const struct raft_requests *rq, const struct raft_entry *entries, u32 n)
{
	struct raft_room used = raft_share_used(rq);
	u32 i = 0;

	while (i < n && raft_share_fit(rq, &used, (struct raft_room) { 1, entries[i].len }))
		i++;
	return i;
}

/* Like raft_propose_next().  The writes stay queued until raft_async_write_taken(). */
bool raft_async_write_next(struct raft_requests *rq, struct raft_entry *entries,
			   struct raft_event *ev)
{
	struct raft_async_writes *aw = &rq->writes;
	struct async_write *w;
	u32 n = 0, most, fitting;
	u64 bytes = 0;

	/* No lock is needed: a write queued after this check wakes the owner thread again. */
	if (!READ_ONCE(aw->n))
		return false;
	/* Bound the work per pass: programs can resubmit writes faster than we refuse them. */
	if (!aw->steps)
		return false;
	aw->steps--;
	spin_lock(&aw->lock);
	most = first_is_due(rq) ? RAFT_PROPOSE_BATCH : 0;
	list_for_each_entry(w, &aw->queued, node) {
		if (n == most || !may_propose(rq, w, n, bytes))
			break;
		bytes += w->payload->len;
		entries[n++] = (struct raft_entry) {
			.type = RAFT_ENTRY_COMMAND,
			.payload = w->payload,
			.len = w->payload->len,
		};
	}
	spin_unlock(&aw->lock);
	if (!n)
		return false;
	fitting = raft_share_is_contended(rq) ? count_fitting(rq, entries, n) : n;
	aw->n_proposed = fitting ?: 1;
	aw->room_seq = rq->room_seq;
	*ev = (struct raft_event) {
		.type = RAFT_EV_PROPOSE,
		.propose = { .entries = entries, .n = aw->n_proposed, .no_room = !fitting },
	};
	return true;
}

/* Fail up to @n queued writes.  Stop at a write smaller than the first, because it may fit. */
static void refuse(struct raft_async_writes *aw, u32 n, int error, struct list_head *done)
{
	u32 len = first_of(&aw->queued)->payload->len;

	while (n-- && first_of(&aw->queued)->payload->len >= len)
		retire(aw, first_of(&aw->queued), error == -EFBIG ? -ENOSPC : error, done);
}

/* Like raft_propose_taken(). */
void raft_async_write_taken(struct raft_requests *rq, const struct raft_update *up)
{
	struct raft_async_writes *aw = &rq->writes;
	u64 before = aw->accepted_bytes;
	struct async_write *w;
	LIST_HEAD(done);
	u32 i;

	raft_propose_note_refusal(rq, up);
	spin_lock(&aw->lock);
	for (i = 0; i < up->accepted; i++) {
		w = first_of(&aw->queued);
		w->incarnation = rq->link->incarnation;
		w->serial = up->first_serial + i;
		aw->n_accepted++;
		aw->accepted_bytes += w->payload->len;
		list_move_tail(&w->node, &aw->accepted);
	}
	if (raft_share_is_contended(rq))
		raft_share_charge(rq, RAFT_QUEUE_ASYNC,
				  (struct raft_room) { i, aw->accepted_bytes - before });
	/* With entries in flight, the log's free space is underestimated, so retry on -ENOSPC. */
	aw->blocked = up->refused == -EAGAIN || (up->refused == -ENOSPC && aw->n_accepted);
	WRITE_ONCE(aw->waiting, aw->blocked);
	if (i < aw->n_proposed && !aw->blocked)
		refuse(aw, aw->n_proposed - i, up->refused ?: -EIO, &done);
	spin_unlock(&aw->lock);
	complete_list(rq, &done);
}

/* Return the completion result of @w, or 0 if @w must keep waiting. */
static int result_of(const struct raft_requests *rq, const struct async_write *w, u64 now)
{
	/* A later incarnation never decides the proposals of an earlier one. */
	if (w->serial && w->incarnation != rq->link->incarnation)
		return -ETIMEDOUT;
	if (w->serial && w->serial <= *rq->published)
		return w->payload->len;
	if (w->submitter->cancelled || rq->writes.closed)
		return -ECANCELED;
	if (rq->failed)
		return w->serial ? -ECANCELED : -EIO;
	if (w->deadline <= now)
		return w->serial ? -ETIMEDOUT : -EAGAIN;
	return 0;
}

/* Move the writes of cancelled submitters to @done.  Returns the unused part of @budget. */
static u32 retire_cancelled(struct raft_requests *rq, u32 budget, struct list_head *done)
{
	struct raft_async_writes *aw = &rq->writes;
	struct raft_submitter *s;
	struct async_write *w;

	for (; budget && !list_empty(&aw->cancelled); budget--) {
		s = list_first_entry(&aw->cancelled, struct raft_submitter, list);
		w = list_first_entry_or_null(&s->writes, struct async_write, sibling);
		if (w)
			retire(aw, w, result_of(rq, w, 0), done);
		else
			list_del_init(&s->list);
	}
	return budget;
}

/* Move finished writes from the head of @list to @done.  Returns the unused part of @budget. */
static u32 retire_finished(struct raft_requests *rq, struct list_head *list, u64 now, u32 budget,
			   struct list_head *done)
{
	struct raft_async_writes *aw = &rq->writes;
	struct async_write *w;
	int result;

	for (; budget && (w = first_of(list)); budget--) {
		result = result_of(rq, w, now);
		if (!result) {
			aw->deadline = min(aw->deadline, w->deadline);
			break;
		}
		retire(aw, w, result, done);
	}
	return budget;
}

/* Complete a bounded number of writes.  Returns true if more can be completed or proposed now. */
static bool complete_some(struct raft_requests *rq)
{
	struct raft_async_writes *aw = &rq->writes;
	u32 budget = COMPLETE_BUDGET;
	u64 now = ktime_get_ns();
	LIST_HEAD(done);
	bool more;

	spin_lock(&aw->lock);
	aw->deadline = raft_submitters_check(aw, now);
	budget = retire_finished(rq, &aw->accepted, now, budget, &done);
	budget = retire_cancelled(rq, budget, &done);
	budget = retire_finished(rq, &aw->queued, now, budget, &done);
	more = first_is_due(rq) || !budget;
	spin_unlock(&aw->lock);
	complete_list(rq, &done);
	return more;
}

/* Call at the end of each pass, after publishing, so that a writer can read back its command. */
void raft_async_write_complete(struct raft_requests *rq)
{
	rq->writes.deadline = U64_MAX;
	if (READ_ONCE(rq->writes.n) && complete_some(rq))
		raft_wakeup_resched(rq->link->wakeup);
}

/*
 * Complete all remaining writes.  The group must be detached from the owner thread, and its final
 * state must be published.  May sleep.
 */
void raft_async_write_close(struct raft_requests *rq)
{
	spin_lock(&rq->writes.lock);
	rq->writes.closed = true;
	spin_unlock(&rq->writes.lock);
	while (complete_some(rq))
		cond_resched();
}
