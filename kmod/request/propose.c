// SPDX-License-Identifier: GPL-2.0
/*
 * propose.c - proposing commands, and reporting their outcomes.
 *
 * The caller posts a proposal of one or more commands and sleeps killably.  The owner thread passes
 * the commands to the core in one step, which assigns them consecutive serials.  A command is
 * decided when this node applies the entry with its serial, so the outcome does not depend on a
 * reply that could be lost.  The caller wakes up when the last command is decided.  If the caller
 * stops waiting earlier, the outcome is reported as unknown (pitfall 60).
 *
 * If the core has no room, a blocking proposal waits in the backlog (backlog.c).  A non-blocking
 * proposal is refused, and its file is queued for room (ticket.c).  If the core accepts only the
 * first commands, the caller waits for those and then posts the rest again.  A caller never has two
 * proposals in flight, so its commands stay in order.
 */
#include <linux/err.h>
#include <linux/jiffies.h>
#include <linux/ktime.h>
#include <linux/sched/signal.h>
#include <linux/slab.h>

#include "internal.h"
#include "lib/payload.h"
#include "lib/sleep.h"
#include "lib/thread.h"
#include "net/raft_net.h"

#define INBOX_RETRY	DIV_ROUND_UP(HZ, 100)

/**
 * struct raft_proposal - commands that are proposed together
 * @w: common request header.  raft_requests.pending is sorted by @serial
 * @flags: RAFT_PROPOSE_*
 * @ticket: the file's ticket, for RAFT_PROPOSE_NONBLOCK.  May be freed once @w is withdrawn
 * @was_granted: @ticket was granted
 * @lacked_space: the log had no room for the commands that were not accepted
 * @n: number of @commands
 * @taken: the core accepted the first @taken commands
 * @decided: the first @decided commands are decided
 * @refused: negative errno for the commands that were not accepted
 * @serial: serial of the first command
 * @boot: this node's incarnation when @serial was assigned
 * @wanted: used to wait for the state machine's result, with RAFT_PROPOSE_RESULT
 * @commands: the commands, with references to their payloads, and their outcomes
 *
 * The owner thread writes @refused, @serial and @boot before a store-release of @taken, and each
 * outcome before a store-release of @decided.  The caller reads both counters with load-acquire.
 */
struct raft_proposal {
	struct raft_waiter w;
	u32 flags;
	struct raft_ticket *ticket;
	bool was_granted;
	bool lacked_space;
	u32 n;
	u32 taken;
	u32 decided;
	int refused;
	u64 serial;
	u64 boot;
	struct raft_wanted wanted;
	struct raft_command commands[];
};

static struct raft_proposal *proposal_of(struct raft_waiter *w)
{
	return container_of(w, struct raft_proposal, w);
}

static void put_payloads(struct raft_proposal *pr, u32 first)
{
	u32 i;

	for (i = first; i < pr->n; i++) {
		raft_payload_put(pr->commands[i].payload);
		pr->commands[i].payload = NULL;
	}
}

static void proposal_free(struct raft_waiter *w)
{
	struct raft_proposal *pr = proposal_of(w);

	put_payloads(pr, 0);
	kfree(pr);
}

/* Allocate a proposal for the commands of @in, starting at index @first. */
static struct raft_proposal *proposal_new(const struct raft_proposing *in,
					  u32 first)
{
	u32 n = in->n - first, i;
	struct raft_proposal *pr;

	pr = kmalloc(struct_size(pr, commands, n), GFP_KERNEL_ACCOUNT);
	if (!pr)
		return NULL;
	memset(pr, 0, sizeof(*pr));
	raft_waiter_init(&pr->w, RAFT_WAITER_PROPOSAL, proposal_free);
	/*
	 * Hold back only single commands for batching.  Several commands already form a batch, and
	 * a caller that does not wait for its own commit must not wait for other callers.
	 */
	pr->w.batchable = n == 1 && !(in->flags & RAFT_PROPOSE_NOWAIT);
	pr->flags = in->flags;
	pr->ticket = in->ticket;
	pr->n = n;
	memcpy(pr->commands, &in->commands[first], n * sizeof(*pr->commands));
	for (i = 0; i < n; i++) {
		raft_payload_get(pr->commands[i].payload);
		/* Compute the checksum here, to offload the owner thread. */
		if (pr->commands[i].payload)
			raft_payload_crc(pr->commands[i].payload);
	}
	if (in->flags & RAFT_PROPOSE_RESULT)
		raft_result_prepare(&pr->wanted);
	return pr;
}

/**
 * raft_propose_room - signal that there may be new room for proposals
 * @rq: the group's requests
 *
 * The owner thread then retries waiting proposals, and wakes pollers after publishing its state.
 *
 * Context: the owner thread.
 */
void raft_propose_room(struct raft_requests *rq)
{
	/* Pairs with READ_ONCE() in raft_ticket_poll(). */
	WRITE_ONCE(rq->full, false);
	rq->room_seq++;
	rq->dirty = true;
}

static struct raft_entry entry_of(const struct raft_command *c)
{
	return (struct raft_entry) {
		.type = c->payload ? RAFT_ENTRY_COMMAND : RAFT_ENTRY_OPEN,
		.payload = c->payload,
		.len = c->payload ? c->payload->len : 0,
		.client = c->client,
		.client_serial = c->client_serial,
	};
}

static bool may_wait(const struct raft_proposal *pr)
{
	return !(pr->flags & RAFT_PROPOSE_NONBLOCK);
}

/* Add @pr to the @n entries of the next step.  Returns false if it does not fit. */
static bool add_to_step(struct raft_requests *rq, struct raft_proposal *pr,
			struct raft_entry *entries, u32 *n)
{
	u32 i, first = *n;

	static_assert(RAFT_BATCH_MAX <= RAFT_PROPOSE_BATCH);
	if (first + pr->n > RAFT_PROPOSE_BATCH)
		return false;
	for (i = 0; i < pr->n; i++)
		entries[first + i] = entry_of(&pr->commands[i]);
	*n += pr->n;
	list_move_tail(&pr->w.node, &rq->asked);
	return true;
}

/* Return the room that the first @n commands of @pr need. */
static struct raft_room room_for(const struct raft_proposal *pr, u32 n)
{
	struct raft_room room = { .n = n };

	while (n--)
		room.bytes += entry_of(&pr->commands[n]).len;
	return room;
}

static bool backlog_is_next(struct raft_requests *rq)
{
	return !raft_backlog_is_empty(&rq->backlog) && raft_share_is_next(rq, RAFT_QUEUE_BACKLOG);
}

/*
 * Fill @entries from the backlog.  A proposal waits until all its commands fit, or it would be
 * requeued at the tail after each command.  If even the oldest proposal does not fit, pass it to
 * the core with *@no_room set, because the core may have a different error to report.
 */
static u32 pick_from_backlog(struct raft_requests *rq, struct raft_entry *entries, bool *no_room)
{
	struct raft_backlog *backlog = &rq->backlog;
	struct raft_proposal *pr;
	struct raft_room used;
	struct raft_waiter *w;
	u32 n = 0;
	bool fits;

	if (!backlog->steps || !backlog_is_next(rq) ||
	    !raft_backlog_is_due(backlog, rq->room_seq))
		return 0;
	backlog->steps--;
	used = raft_share_used(rq);
	while (!*no_room && (w = raft_backlog_pop(backlog))) {
		pr = proposal_of(w);
		fits = raft_share_fit(rq, &used, room_for(pr, pr->n));
		*no_room = !fits && !n;
		if ((!fits && n) || !add_to_step(rq, pr, entries, &n)) {
			raft_backlog_add(backlog, w, true);
			break;
		}
	}
	return n;
}

/* May the non-blocking @pr proceed despite contention?  If so, charge the ticket queue for it. */
static bool admit_nonblocking(struct raft_requests *rq, struct raft_proposal *pr)
{
	struct raft_room need = room_for(pr, pr->n), granted = {}, used;

	pr->was_granted = raft_ticket_redeem(rq, &pr->w, pr->ticket, &granted);
	if (!raft_share_is_contended(rq))
		return true;
	if (!pr->was_granted &&
	    (READ_ONCE(rq->tickets.n_waiting) || !raft_share_is_next(rq, RAFT_QUEUE_TICKETS)))
		return false;
	used = raft_share_used(rq);
	if (!raft_share_fit(rq, &used, need))
		return false;
	/* The granted room was already charged by ticket_grant(). */
	need.n -= min(need.n, granted.n);
	need.bytes -= min(need.bytes, granted.bytes);
	raft_share_charge(rq, RAFT_QUEUE_TICKETS, need);
	return true;
}

/*
 * Fill @entries under contention.  New blocking proposals join the backlog, so that they do not
 * overtake older proposals.  Each non-blocking proposal gets a step of its own.
 */
static u32 pick_contended(struct raft_requests *rq, struct raft_entry *entries, bool *no_room)
{
	struct raft_proposal *pr, *next;
	u32 n = 0;

	list_for_each_entry_safe(pr, next, &rq->proposals, w.node) {
		if (!may_wait(pr)) {
			*no_room = !admit_nonblocking(rq, pr);
			add_to_step(rq, pr, entries, &n);
			return n;
		}
		raft_backlog_add(&rq->backlog, &pr->w, false);
	}
	n = pick_from_backlog(rq, entries, no_room);
	rq->asked_backlog = n;
	return n;
}

static u32 pick_new(struct raft_requests *rq, struct raft_entry *entries)
{
	struct raft_proposal *pr, *next;
	u32 n = 0;

	list_for_each_entry_safe(pr, next, &rq->proposals, w.node)
		if (!add_to_step(rq, pr, entries, &n))
			break;
	return n;
}

/**
 * raft_propose_next - build the next proposal event for the core
 * @rq: the group's requests
 * @entries: array of RAFT_PROPOSE_BATCH entries, which must stay valid until raft_propose_taken()
 * @ev: receives the event for the core
 *
 * The event combines as many proposals as fit.  A proposal is never split between events.
 *
 * Context: the owner thread, after raft_requests_take().
 * Return: false if no proposal is ready.
 */
bool raft_propose_next(struct raft_requests *rq, struct raft_entry *entries,
		       struct raft_event *ev)
{
	bool no_room = false;
	u32 n;

	rq->asked_backlog = false;
	n = raft_share_is_contended(rq) ? pick_contended(rq, entries, &no_room) :
					 pick_new(rq, entries);
	if (!n)
		return false;
	rq->asked_room_seq = rq->room_seq;
	rq->asked_no_room = no_room;
	*ev = (struct raft_event) {
		.type = RAFT_EV_PROPOSE,
		.propose = { .entries = entries, .n = n, .no_room = no_room },
	};
	return true;
}

/*
 * Return when the backlog or the tickets next need the owner thread, in ktime ns.  If they need it
 * now, schedule a pass and return U64_MAX.
 */
u64 raft_propose_deadline(struct raft_requests *rq)
{
	u64 deadline = READ_ONCE(rq->tickets.active) ? raft_tickets_deadline(rq) : U64_MAX;

	if (backlog_is_next(rq))
		deadline = raft_backlog_is_due(&rq->backlog, rq->room_seq) ? 0 :
			   min(deadline, rq->backlog.retry_at);
	if (deadline > ktime_get_ns())
		return deadline;
	raft_wakeup_resched(rq->link->wakeup);
	return U64_MAX;
}

/* The core accepted the first @n commands, and refused the others with @refused. */
static void proposal_taken(struct raft_requests *rq, struct raft_proposal *pr,
			   u32 n, u64 serial, int refused)
{
	/* Drop the refused payloads: @pr may outlive its caller, and then no limit covers them. */
	put_payloads(pr, n);
	pr->serial = serial;
	pr->boot = rq->link->incarnation;
	pr->refused = refused;
	/* Pairs with smp_load_acquire() in proposal_told(). */
	smp_store_release(&pr->taken, n);
	if (!n)
		raft_waiter_answer(&pr->w, refused);
	else if (pr->flags & RAFT_PROPOSE_NOWAIT)
		raft_waiter_answer(&pr->w, 0);
	else
		list_add_tail(&pr->w.node, &rq->pending);
}

/* Mark the group as full if the step that produced @up refused a proposal for lack of room. */
void raft_propose_note_refusal(struct raft_requests *rq, const struct raft_update *up)
{
	/*
	 * If the step also applied entries, there is room again, and there might be no later step
	 * to clear the flag.
	 */
	if ((up->refused == -ENOSPC || up->refused == -EAGAIN) && !(up->flags & RAFT_UP_APPLIED))
		WRITE_ONCE(rq->full, true);
}

/* The non-blocking @pr did not fit.  Queue its file's ticket, to reserve room for a retry. */
static void leave_ticket(struct raft_requests *rq, struct raft_proposal *pr)
{
	/* The core also refuses proposals during compaction, which raft_share_fit() cannot see. */
	if (!rq->asked_no_room)
		rq->tickets.retry_room_seq = rq->asked_room_seq + 1;
	raft_ticket_take(rq, &pr->w, pr->ticket, room_for(pr, pr->n), pr->was_granted);
}

/* Put this step's remaining proposals at the front of the backlog, because they are the oldest. */
static void return_to_backlog(struct raft_requests *rq)
{
	struct raft_waiter *w, *prev;

	list_for_each_entry_safe_reverse(w, prev, &rq->asked, node)
		raft_backlog_add(&rq->backlog, w, true);
}

/**
 * raft_propose_taken - note which of the last proposals the core accepted
 * @rq: the group's requests
 * @up: the core's output.  @up->refused is -EAGAIN instead of -ENOSPC if the log will soon be
 *	compacted.  -EFBIG means that one command can never fit; only its proposal gets -ENOSPC
 *
 * Context: the owner thread, after the step for raft_propose_next().
 */
void raft_propose_taken(struct raft_requests *rq, const struct raft_update *up)
{
	int refused = up->refused ? up->refused : -EIO;
	struct raft_proposal *pr, *next;
	u64 serial = up->first_serial;
	u32 left = up->accepted, n;

	raft_propose_note_refusal(rq, up);
	list_for_each_entry_safe(pr, next, &rq->asked, w.node) {
		n = min(left, pr->n);
		left -= n;
		if (!n && refused == -EAGAIN) {
			if (may_wait(pr))
				continue;
			leave_ticket(rq, pr);
		}
		if (rq->asked_backlog)
			raft_share_charge(rq, RAFT_QUEUE_BACKLOG, room_for(pr, n));
		list_del_init(&pr->w.node);
		if (refused == -EFBIG && n < pr->n) {
			proposal_taken(rq, pr, n, serial, -ENOSPC);
			if (!rq->asked_backlog)
				list_splice_init(&rq->asked, &rq->proposals);
			break;
		}
		if (n < pr->n)
			pr->lacked_space = up->flags & RAFT_UP_FULL;
		proposal_taken(rq, pr, n, serial, refused);
		serial += n;
	}
	if (refused == -EAGAIN && !list_empty(&rq->asked))
		raft_backlog_refused(&rq->backlog, rq->asked_room_seq);
	return_to_backlog(rq);
	/* The core failed in this step, so it will never apply these commands. */
	if (up->flags & RAFT_UP_FAILED)
		raft_waiter_cancel(rq);
}

/* Decide the next command of @pr.  The caller is answered after the last one. */
static void decide_next(struct raft_requests *rq, struct raft_proposal *pr,
			int error)
{
	pr->commands[pr->decided].error = error;
	/* Pairs with smp_load_acquire() in proposal_told(). */
	smp_store_release(&pr->decided, pr->decided + 1);
	if (pr->decided == pr->taken)
		raft_waiter_decide(rq, &pr->w, 0);
}

/**
 * raft_propose_applied - record the outcome of the local command, if any, in an applied entry
 * @rq: the group's requests
 * @index: index of the entry
 * @e: the entry
 * @copy: NULL unless the client session rejected @e.  For a duplicate, it identifies the original
 *	command, whose outcome is reported instead
 *
 * Context: the owner thread, in the order of the log.
 */
void raft_propose_applied(struct raft_requests *rq, u64 index,
			  const struct raft_entry *e,
			  const struct raft_repeated *copy)
{
	struct raft_proposal *pr;
	struct raft_command *c;

	if ((!copy && !(e->flags & RAFT_ENTRY_APPLIED)) ||
	    e->origin != rq->link->node_id ||
	    e->incarnation != rq->link->incarnation)
		return;
	/* Proposals without a waiting caller are not in the list. */
	pr = list_first_entry_or_null(&rq->pending, struct raft_proposal,
				      w.node);
	if (!pr || pr->serial + pr->decided != e->serial)
		return;
	c = &pr->commands[pr->decided];
	if (copy && !copy->first) {
		decide_next(rq, pr, -EKEYEXPIRED);
		return;
	}
	c->index = copy ? copy->first : index;
	c->term = copy ? copy->term : e->term;
	if (pr->flags & RAFT_PROPOSE_RESULT)
		raft_result_want(&rq->results, &pr->wanted, c->index,
				 e->client);
	decide_next(rq, pr, 0);
}

/**
 * raft_propose_installed - decide the local proposals that an installed snapshot covers
 * @rq: the group's requests
 *
 * These proposals are committed, but their indexes are unknown.  A command in a client session may
 * have been dropped as a duplicate or as stale, so its outcome is unknown and the client must
 * retry.
 *
 * Context: the owner thread.
 */
void raft_propose_installed(struct raft_requests *rq)
{
	u64 serial = raft_applied_serial(rq->core);
	struct raft_waiter *w, *next;
	struct raft_proposal *pr;
	struct raft_command *c;

	list_for_each_entry_safe(w, next, &rq->pending, node) {
		pr = proposal_of(w);
		while (pr->decided < pr->taken &&
		       pr->serial + pr->decided <= serial) {
			c = &pr->commands[pr->decided];
			if (pr->flags & RAFT_PROPOSE_RESULT)
				raft_result_want(&rq->results, &pr->wanted,
						 0, 0);
			decide_next(rq, pr, c->client || !c->payload ? -ETIMEDOUT : 0);
		}
		if (pr->decided < pr->taken)
			break;
	}
	raft_propose_room(rq);
}

/**
 * raft_propose_forgotten - fail the pending proposals when the node takes a new incarnation
 * @rq: the group's requests
 *
 * This node will never learn their outcomes.  The error is -ETIMEDOUT rather than -ECANCELED,
 * because the group has not stopped and the callers can keep using it.
 *
 * Context: the owner thread.
 */
void raft_propose_forgotten(struct raft_requests *rq)
{
	struct raft_waiter *w, *next;

	list_for_each_entry_safe(w, next, &rq->pending, node)
		raft_waiter_decide(rq, w, -ETIMEDOUT);
	raft_propose_room(rq);
}

/*
 * Return how many of the first @decided commands are published.  Only those may be reported,
 * because a caller must be able to read back its own writes.
 */
static u32 count_published(struct raft_requests *rq, const struct raft_proposal *pr, u32 decided)
{
	u64 end;

	spin_lock(rq->lock);
	end = *rq->published + 1;
	spin_unlock(rq->lock);
	return min_t(u64, decided, end - min(end, pr->serial));
}

/*
 * Copy the outcome of each command to @to.  @error is 0 if the owner has answered.  Otherwise it is
 * reported for each command that is neither decided nor refused yet.  Returns the number of
 * accepted commands.
 */
static u32 proposal_told(struct raft_requests *rq, struct raft_proposal *pr,
			 struct raft_command *to, int error)
{
	u32 decided, n, i;

	/* Pairs with smp_store_release() in decide_next(). */
	decided = smp_load_acquire(&pr->decided);
	/* Pairs with smp_store_release() in proposal_taken(). */
	n = smp_load_acquire(&pr->taken);
	if (!error)
		error = pr->w.result;
	else if (decided)
		decided = count_published(rq, pr, decided);
	for (i = 0; i < pr->n; i++) {
		if (i < decided) {
			to[i].index = pr->commands[i].index;
			to[i].term = pr->commands[i].term;
			to[i].error = pr->commands[i].error;
		} else {
			to[i].error = !n || i < n ? error : pr->refused;
		}
		to[i].serial = i < n ? pr->serial + i : 0;
	}
	return n;
}

static void refuse_all(struct raft_command *c, u32 n, int error)
{
	while (n--)
		c[n].error = error;
}

/* The owner empties the inbox in each pass, so a full inbox is rare and needs no wait queue. */
static int post_proposal(struct raft_requests *rq, struct raft_proposal *pr, long *left)
{
	int err;

	while ((err = raft_waiter_post(rq, &pr->w)) == -EAGAIN && may_wait(pr)) {
		if (fatal_signal_pending(current) || *left <= INBOX_RETRY) {
			*left = 0;
			break;
		}
		if (*left != MAX_SCHEDULE_TIMEOUT)
			*left -= INBOX_RETRY;
		__set_current_state(TASK_KILLABLE | TASK_FREEZABLE);
		schedule_timeout(INBOX_RETRY);
	}
	return err;
}

/*
 * Propose the commands from @first on, and add the accepted ones to @first.  Returns -EAGAIN if the
 * others can be proposed again, and -ERESTART if even a non-blocking caller should do so.
 */
static int propose_once(struct raft_requests *rq, struct raft_proposing *in,
			u32 *first, long *left)
{
	struct raft_command *c = &in->commands[*first];
	u32 n = in->n - *first, taken;
	struct raft_proposal *pr = proposal_new(in, *first);
	int err = pr ? post_proposal(rq, pr, left) : -ENOMEM;

	if (err) {
		refuse_all(c, n, err);
		goto put;
	}
	err = raft_waiter_wait(&pr->w, left);
	if (err) {
		*left = 0;
		if (raft_backlog_withdraw(&rq->backlog, &pr->w)) {
			raft_wakeup_signal(rq->link->wakeup);
			err = 0;
		}
	}
	taken = proposal_told(rq, pr, c, err);
	if (taken && !*first)
		in->boot = pr->boot;
	*first += taken;
	if (!err && *first < in->n) {
		err = c[n - 1].error;
		/* The accepted commands are written now, which shows whether the others fit. */
		if (err == -EAGAIN && taken && pr->lacked_space &&
		    !(in->flags & RAFT_PROPOSE_NOWAIT))
			err = -ERESTART;
	}
	/* The command is committed, so a missing result is no error. */
	if (in->flags & RAFT_PROPOSE_RESULT && !c->error) {
		/* A slow state machine must not keep others from proposing. */
		put_payloads(pr, 0);
		raft_propose_end(rq, in);
		in->result_state = raft_result_wait(&rq->results, &pr->wanted,
						    *left, &in->result);
	}
put:
	if (pr && in->flags & RAFT_PROPOSE_RESULT)
		raft_result_leave(&rq->results, &pr->wanted);
	if (pr)
		raft_waiter_put(&pr->w);
	return err;
}

/**
 * raft_propose_begin - reserve the memory for commands, before their payloads are allocated
 * @rq: the group's requests
 * @in: the proposal; the caller must have set @in->flags
 * @footprint: sum of raft_payload_footprint() over all commands
 * @timeout_ms: total timeout for this call and raft_propose_wait(), see raft_waiter_time()
 *
 * Context: a process; waits killably, unless @in has RAFT_PROPOSE_NONBLOCK.
 * Return: 0, after which the caller must call raft_propose_end(), or one of the errors listed for
 *	raft_propose_wait().
 */
int raft_propose_begin(struct raft_requests *rq, struct raft_proposing *in, u32 footprint,
		       u32 timeout_ms)
{
	int err;

	in->left = raft_waiter_time(rq, timeout_ms);
	err = raft_quota_reserve(&rq->quota, &in->memory, footprint,
				 in->flags & RAFT_PROPOSE_NONBLOCK ? NULL : &in->left);
	if (err && READ_ONCE(rq->inbox.closed))
		return -ECANCELED;
	return err && READ_ONCE(rq->failed) ? -EIO : err;
}

/* Put the payloads of the commands, and release their quota.  Safe to call more than once. */
void raft_propose_end(struct raft_requests *rq, struct raft_proposing *in)
{
	u32 i;

	if (!in->memory.account)
		return;
	for (i = 0; i < in->n; i++)
		raft_payload_put(in->commands[i].payload);
	raft_quota_release(&rq->quota, &in->memory);
	in->memory.account = NULL;
}

/**
 * raft_propose_wait - propose commands and wait until they are applied
 * @rq: the group's requests
 * @in: the commands.  Their outcomes are set even on error.  The group takes its own references to
 *	the payloads
 *
 * RAFT_PROPOSE_NONBLOCK skips the wait for room, and RAFT_PROPOSE_NOWAIT skips the wait for the
 * commit.  RAFT_PROPOSE_RESULT adds a wait for the state machine's result.  An accepted command
 * always gets a serial, even if its outcome is unknown.
 *
 * Context: a process; waits killably.
 * Return: the first error of a command, or 0.
 *
 *	0: committed and applied once.  With NOWAIT: accepted.
 *	-EAGAIN (no room), -ENOSPC (the log is full until the state machine takes a snapshot),
 *	-EMSGSIZE, -EINVAL, -ENOMEM, -ENOTCONN (not a member), -EIO (the group had failed): this
 *	command and all after it are never applied.
 *	-EKEYEXPIRED: not applied by this call.  The session is closed, or has a later command.
 *	-ETIMEDOUT, -EINTR (killed), -ECANCELED (the group stopped or failed): outcome unknown.
 */
int raft_propose_wait(struct raft_requests *rq, struct raft_proposing *in)
{
	u32 first = 0, i;
	int err;

	in->result_state = RAFT_RESULT_NOT_ASKED;
	in->result = NULL;
	in->boot = 0;
	do
		err = propose_once(rq, in, &first, &in->left);
	while ((err == -ERESTART || (err == -EAGAIN && !(in->flags & RAFT_PROPOSE_NONBLOCK))) &&
	       in->left);
	for (i = 0; i < in->n; i++)
		if (in->commands[i].error)
			return in->commands[i].error;
	return 0;
}
