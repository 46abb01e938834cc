// SPDX-License-Identifier: GPL-2.0
/*
 * async_write.c - writes from io_uring, for which no thread waits.
 *
 * Writes wait in one queue per group, and the owner thread proposes from its head whenever the core
 * has room.  So they reach the log in the order of submission.  A write has no session, so it has
 * succeeded once its serial is published as applied.  The errors are those of write(2).
 */
#include <linux/blkdev.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/ktime.h>
#include <linux/sizes.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/payload.h"
#include "lib/thread.h"
#include "net/raft_net.h"

#define CHARGED_MAX	SZ_256M
#define CHARGE_MIN	SZ_4K	/* also limits the number of writes */

/*
 * The queue takes new room before a sleeping caller can wake up, so it would starve such callers
 * without these limits.  Asynchronous writes get only half of max_uncommitted, too.
 */
#define ACCEPTED_MAX	(RAFT_MAX_PENDING - 2 * RAFT_BATCH_MAX)

/**
 * struct async_write - one write
 * @node: in a list of struct raft_async_writes
 * @iocb: to be completed; it pins the file, and so the group
 * @files: the submitter's table of file descriptors; only compared
 * @payload: the command, a reference
 * @deadline: ktime ns
 * @incarnation: the boot of this node that gave @serial
 * @serial: of its proposal, 0 while it is queued
 * @result: for the completion
 * @cancelled: the owner thread is to complete it at once
 */
struct async_write {
	struct list_head node;
	struct kiocb *iocb;
	const void *files;
	struct raft_payload *payload;
	u64 deadline;
	u64 incarnation;
	u64 serial;
	int result;
	bool cancelled;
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
	aw->deadline = U64_MAX;
}

static u32 charge_of(const struct async_write *w)
{
	return max_t(u32, w->payload->len, CHARGE_MIN);
}

static void unplug(struct blk_plug_cb *cb, bool from_schedule)
{
	struct async_plug *plug = container_of(cb, struct async_plug, cb);

	raft_wakeup_signal(plug->wakeup);
	fput(cb->data);
	kfree(plug);
}

/* The owner thread is real-time.  If each write woke it, each would be a batch of its own. */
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

static int enqueue(struct raft_async_writes *aw, struct async_write *w)
{
	int err = 0;

	spin_lock(&aw->lock);
	if (aw->closed) {
		err = aw->closed;
	} else if (aw->charged + charge_of(w) > CHARGED_MAX) {
		err = -EAGAIN;
	} else {
		WRITE_ONCE(aw->charged, aw->charged + charge_of(w));
		raft_payload_get(w->payload);
		list_add_tail(&w->node, &aw->queued);
	}
	spin_unlock(&aw->lock);
	return err;
}

/**
 * raft_async_write - queue a write
 * @rq: the group
 * @iocb: is completed when the command is applied, or with an error
 * @payload: the command; the group takes a reference of its own
 *
 * Context: a process.
 * Return: -EIOCBQUEUED, or -ENOMEM.
 */
int raft_async_write(struct raft_requests *rq, struct kiocb *iocb, struct raft_payload *payload)
{
	struct async_write *w = kmalloc(sizeof(*w), GFP_KERNEL);
	u64 timeout_ms = READ_ONCE(rq->settings->propose_timeout_ms);
	struct file *file = iocb->ki_filp;
	int err;

	if (!w)
		return -ENOMEM;
	*w = (struct async_write) {
		.iocb = iocb,
		.files = current->files,
		.payload = payload,
		.deadline = ktime_get_ns() + timeout_ms * NSEC_PER_MSEC,
	};
	raft_payload_crc(payload);
	err = enqueue(&rq->writes, w);
	if (err) {
		kfree(w);
		/* io_uring would retry after a returned -EAGAIN, out of order. */
		iocb->ki_complete(iocb, err);
	} else {
		wake_owner(rq, file);
	}
	return -EIOCBQUEUED;
}

static u32 mark_cancelled(struct list_head *list, const struct file *file, const void *files)
{
	struct async_write *w;
	u32 n = 0;

	list_for_each_entry(w, list, node) {
		if (w->cancelled || w->iocb->ki_filp != file || (files && w->files != files))
			continue;
		w->cancelled = true;
		n++;
	}
	return n;
}

/**
 * raft_async_write_cancel - complete the writes of a file soon, with -ECANCELED
 * @rq: the group
 * @file: an open /dev/raft
 * @files: only writes submitted with this table of file descriptors; NULL: all
 *
 * Context: a process.
 * Return: the number of writes.
 */
u32 raft_async_write_cancel(struct raft_requests *rq, const struct file *file, const void *files)
{
	struct raft_async_writes *aw = &rq->writes;
	u32 n;

	spin_lock(&aw->lock);
	n = mark_cancelled(&aw->accepted, file, files) + mark_cancelled(&aw->queued, file, files);
	if (n)
		aw->cancelled = true;
	spin_unlock(&aw->lock);
	if (n)
		raft_wakeup_signal(rq->link->wakeup);
	return n;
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
		/* Its room may have been announced before the refusal that set the flag. */
		aw->blocked = false;
		aw->n_accepted--;
		aw->accepted_bytes -= w->payload->len;
	}
	WRITE_ONCE(aw->charged, aw->charged - charge_of(w));
	w->result = result;
	list_move_tail(&w->node, done);
}

static void complete_list(struct list_head *done)
{
	struct async_write *w, *next;

	list_for_each_entry_safe(w, next, done, node) {
		w->iocb->ki_complete(w->iocb, w->result);
		raft_payload_put(w->payload);
		kfree(w);
	}
}

/* May @w be proposed, in addition to @n writes of @bytes in this step? */
static bool may_propose(const struct raft_requests *rq, const struct async_write *w, u32 n,
			u64 bytes)
{
	const struct raft_async_writes *aw = &rq->writes;

	if (w->cancelled || (aw->blocked && aw->room == rq->room))
		return false;
	n += aw->n_accepted;
	bytes += aw->accepted_bytes + w->payload->len;
	return !n || (n < ACCEPTED_MAX && bytes <= rq->settings->max_uncommitted / 2);
}

/* Like raft_propose_next().  The writes stay queued until raft_async_write_taken(). */
bool raft_async_write_next(struct raft_requests *rq, struct raft_entry *entries,
			   struct raft_event *ev)
{
	struct raft_async_writes *aw = &rq->writes;
	struct async_write *w;
	u64 bytes = 0;
	u32 n = 0;

	/* A write that arrives after this look wakes the owner again. */
	if (!READ_ONCE(aw->charged))
		return false;
	spin_lock(&aw->lock);
	list_for_each_entry(w, &aw->queued, node) {
		if (n == RAFT_PROPOSE_BATCH || !may_propose(rq, w, n, bytes))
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
	aw->n_proposed = n;
	aw->room = rq->room;
	*ev = (struct raft_event) {
		.type = RAFT_EV_PROPOSE,
		.propose = { .entries = entries, .n = n },
	};
	return true;
}

/* Fail up to @n queued writes.  One that is smaller than the first gets its own chance. */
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
	/* The log's free space is underestimated while entries are in flight. */
	aw->blocked = up->refused == -EAGAIN || (up->refused == -ENOSPC && aw->n_accepted);
	if (i < aw->n_proposed && !aw->blocked)
		refuse(aw, aw->n_proposed - i, up->refused ?: -EIO, &done);
	spin_unlock(&aw->lock);
	complete_list(&done);
}

/* The result of a write, or 0 while it has to wait. */
static int result_of(const struct raft_requests *rq, const struct async_write *w, u64 now)
{
	/* A later incarnation never decides the proposals of an earlier one. */
	if (w->serial && w->incarnation != rq->link->incarnation)
		return -ETIMEDOUT;
	if (w->serial && w->serial <= *rq->published)
		return w->payload->len;
	if (w->cancelled || rq->writes.closed)
		return -ECANCELED;
	if (rq->failed)
		return w->serial ? -ECANCELED : -EIO;
	if (w->deadline <= now)
		return w->serial ? -ETIMEDOUT : -EAGAIN;
	return 0;
}

/* Writes finish from the head of a list, unless they are cancelled. */
static void retire_finished(struct raft_requests *rq, struct list_head *list,
			    struct list_head *done)
{
	struct raft_async_writes *aw = &rq->writes;
	struct async_write *w, *next;
	u64 now = ktime_get_ns();
	int result;

	list_for_each_entry_safe(w, next, list, node) {
		result = result_of(rq, w, now);
		if (result)
			retire(aw, w, result, done);
		else if (!aw->cancelled)
			break;
	}
	w = first_of(list);
	if (w)
		aw->deadline = min(aw->deadline, w->deadline);
}

/* Call at the end of each pass, after the publication, so that a writer can read its command. */
void raft_async_write_complete(struct raft_requests *rq)
{
	struct raft_async_writes *aw = &rq->writes;
	struct async_write *w;
	LIST_HEAD(done);

	aw->deadline = U64_MAX;
	if (!READ_ONCE(aw->charged))
		return;
	spin_lock(&aw->lock);
	retire_finished(rq, &aw->accepted, &done);
	retire_finished(rq, &aw->queued, &done);
	aw->cancelled = false;
	w = first_of(&aw->queued);
	if (w && may_propose(rq, w, 0, 0))
		raft_wakeup_resched(rq->link->wakeup);
	spin_unlock(&aw->lock);
	complete_list(&done);
}

/* The group has stopped, and its last state is published. */
void raft_async_write_close(struct raft_requests *rq)
{
	spin_lock(&rq->writes.lock);
	rq->writes.closed = -ECANCELED;
	spin_unlock(&rq->writes.lock);
	raft_async_write_complete(rq);
}
