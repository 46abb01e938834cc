/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_request.h - requests to a group, whose callers wait for the answer.
 *
 * A caller posts a proposal, a read barrier or an admin request, and sleeps.  The owner thread
 * takes the posts, and asks each kind for its next event:
 *
 *	while (raft_propose_next(rq, entries, &ev))
 *		raft_propose_taken(rq, step(&ev));
 *
 * Caller and owner each hold a reference.  So a caller that is killed or runs out of time can
 * leave before the owner has answered.
 */
#ifndef _RAFT_REQUEST_H
#define _RAFT_REQUEST_H

#include <linux/atomic.h>
#include <linux/cache.h>
#include <linux/completion.h>
#include <linux/list.h>
#include <linux/llist.h>
#include <linux/rbtree.h>
#include <linux/refcount.h>
#include <linux/socket.h>
#include <linux/spinlock.h>
#include <linux/types.h>
#include <linux/workqueue.h>

#include "../uapi/linux/raft.h"
#include "async_write.h"
#include "core/raft_core.h"
#include "quota.h"
#include "turn.h"

struct raft_keys;
struct raft_link;
struct raft_net_in;
struct raft_payload;

#define RAFT_PROPOSE_BATCH	64	/* commands in one step */

enum raft_waiter_kind {
	RAFT_WAITER_READ,
	RAFT_WAITER_PROPOSAL,
	RAFT_WAITER_ADMIN,
};

/**
 * struct raft_waiter - first member of each request
 * @post: in the inbox
 * @node: in a list of the owner
 * @ref: the caller's reference and, once posted, the owner's
 * @kind: the kind of request that this is a part of
 * @taken_at: when the owner took it into a batch, ktime ns
 * @batchable: a request that may be held, to go with others: batch.c
 * @locked: the caller may hold locks, so it is not frozen while it waits.  Only for requests
 *	that the owner answers at once
 * @in_backlog: [raft_backlog.lock] a proposal that waits for room
 * @withdrawn: [raft_backlog.lock] the caller has given up, so the proposal must not wait for room
 * @free: frees the request, after the last reference
 * @done: @result is final
 * @result: 0, or a negative errno
 */
struct raft_waiter {
	struct llist_node post;
	struct list_head node;
	refcount_t ref;
	enum raft_waiter_kind kind;
	u64 taken_at;
	bool batchable;
	bool locked;
	bool in_backlog;
	bool withdrawn;
	void (*free)(struct raft_waiter *w);
	struct completion done;
	int result;
};

/**
 * struct raft_inbox - requests that were posted and that the owner has not taken
 * @head: raft_waiter.post, newest first
 * @n: posts in @head
 * @max: limit of @n
 * @closed: the owner takes no more; set once, before the last take
 *
 * Each caller writes it, so it shares no cache line with what callers only read.
 */
struct raft_inbox {
	struct llist_head head;
	atomic_t n;
	int max;
	bool closed;
} ____cacheline_aligned_in_smp;

/**
 * struct raft_batch - requests that were taken from the inbox and are held: batch.c
 * @held: struct raft_waiter, in order
 * @n: number of requests in @held
 * @urgent: one of them must not be held
 * @expected: clients that were answered and have not returned
 * @expected_until: when they are no longer expected, ns
 * @latency: of the first of these clients, ns
 * @streak: how often in a row all expected clients have returned in time, and no other has come
 * @merging: the held requests also wait for the clients in flight
 * @until: when the held requests are handed over in any case, ns; U64_MAX if there are none
 * @on: the owner comes back by @until, so a batchable request need not wake it.  The owner
 *	writes, anyone reads
 * @need: with @on, this many posts in the inbox wake the owner.  The owner writes, anyone reads
 */
struct raft_batch {
	struct list_head held;
	u32 n;
	bool urgent;
	u32 expected;
	u64 expected_until;
	u64 latency;
	u32 streak;
	bool merging;
	u64 until;
	bool on;
	int need;
};

/**
 * struct raft_backlog - proposals that wait for room: backlog.c
 * @lock: a leaf
 * @waiters: [lock] struct raft_waiter, oldest first
 * @n: [lock] length of @waiters; the owner also reads it without the lock
 * @closed: [lock] the group stops
 * @steps: steps that are left for the backlog in this pass
 * @room: raft_requests.room when @retry_at was set
 * @retry_at: when the oldest proposal is tried again, ktime ns
 * @shortened: bit 0, set by any thread: a caller has given up
 */
struct raft_backlog {
	spinlock_t lock;	/* see above */
	struct list_head waiters;
	u32 n;
	bool closed;
	u32 steps;
	u64 room;
	u64 retry_at;
	unsigned long shortened;
};

/**
 * struct raft_results - results of commands, from the state machine: result.c
 * @lock: protects all below.  A leaf, which the owner thread takes, too
 * @kept: struct kept (result.c), by client
 * @by_age: the same, oldest result first
 * @n: number of kept results
 * @bytes: their bytes
 * @wanted: struct raft_wanted without an answer, by index
 * @applied: last index that the state machine has applied
 * @closed: no more results will come
 * @close: answers the rest of @wanted after that
 */
struct raft_results {
	spinlock_t lock;	/* see above */
	struct rb_root kept;
	struct list_head by_age;
	u32 n;
	u32 bytes;
	struct rb_root_cached wanted;
	u64 applied;
	bool closed;
	struct work_struct close;
};

/**
 * struct raft_joiner - a node that asked this member to let it join
 * @id: its node id, 0 if there is no joiner
 * @incarnation: its boot.  Without a joiner, the boot of the last one
 * @seq: number of its last JOIN
 * @from: source address of that JOIN, where the answer goes
 * @from_len: bytes of @from in use
 */
struct raft_joiner {
	u32 id;
	u64 incarnation;
	u64 seq;
	struct sockaddr_storage from;
	int from_len;
};

/* The last join through this member that the leader gave up or an operator aborted. */
struct raft_join_failure {
	u64 incarnation;
	u32 id;
	int error;
};

/**
 * struct raft_requests - all requests to a group
 * @link: the group's messages, its name and ids
 * @core: its protocol; no file of this folder steps it
 * @listen: address of this node; RAFT_ADMIN_OVERRIDE changes it under @lock
 * @settings: the settings in force; RAFT_ADMIN_SET changes them under @lock
 * @published: serial of the last proposal whose outcome is published
 * @lock: protects @settings and @published
 * @inbox: requests that the owner has not taken
 * @batch: proposals that are held
 * @read_batch: read barriers that are held
 * @proposals: proposals for the next steps
 * @backlog: proposals that wait for room
 * @tickets: files that wait for room
 * @served: bytes that each queue has had while others waited: turn.c
 * @barriers: read barriers for the next steps
 * @admin_queued: admin requests for the next steps
 * @asked: the requests of the present step, except an admin request that is in @admin_pending
 *	already
 * @asked_backlog: the proposals in @asked come from @backlog
 * @asked_no_room: they are refused because of other writers, see raft_event.propose
 * @asked_room: @room before the step for the proposals in @asked
 * @admin_current: the admin request of the present step
 * @pending: proposals that @core accepted, by serial
 * @reads: read barriers that @core accepted, by number
 * @n_reads: number of @reads
 * @admin_pending: admin requests that @core has not decided
 * @decided: struct raft_waiter to be answered after the publication
 * @joiner: a node that wants to join through this member; its change is under way
 * @join_failure: kept in case the answer is lost
 * @join_seq: number of the last JOIN, or answer to one
 * @log_size: size of the log in bytes, which a joining machine adopts
 * @log_used: bytes of the entries in the log, as of the last publication
 * @failed: @core has failed; the owner writes, anyone reads
 * @room: changes when a refused proposal is worth another try
 * @full: the last proposal was refused for lack of room; anyone reads
 * @tick: the settings changed, so @core must look at its deadlines
 * @dirty: a caller is to be answered or woken after the next publication
 * @results: results of commands
 * @writes: writes from io_uring
 * @quota: the memory of proposals and writes; has its own lock
 *
 * The creator of the group fills in @link to @lock.  The rest belongs to the owner thread, unless
 * said otherwise.
 */
struct raft_requests {
	struct raft_link *link;
	struct raft *core;
	struct raft_ioc_member *listen;
	struct raft_ioc_start *settings;
	const u64 *published;
	spinlock_t *lock;	/* of @settings, @published */
	struct raft_inbox inbox;
	struct raft_batch batch;
	struct raft_batch read_batch;
	struct list_head proposals;
	struct raft_backlog backlog;
	struct raft_tickets tickets;
	u64 served[RAFT_QUEUES];
	struct list_head barriers;
	struct list_head admin_queued;
	struct list_head asked;
	bool asked_backlog;
	bool asked_no_room;
	u64 asked_room;
	struct raft_admin *admin_current;
	struct list_head pending;
	struct list_head reads;
	u32 n_reads;
	struct list_head admin_pending;
	struct list_head decided;
	struct raft_joiner joiner;
	struct raft_join_failure join_failure;
	u64 join_seq;
	u64 log_size;
	u64 log_used;
	bool failed;
	u64 room;
	bool full;
	bool tick;
	bool dirty;
	struct raft_results results;
	struct raft_async_writes writes;
	struct raft_quota quota;
};

/**
 * struct raft_command - one command, and its outcome
 * @payload: its bytes; NULL opens a client session
 * @client: session of the command, 0 if none
 * @client_serial: number of the command in its session, 0 without @client
 * @index: index of the entry that was applied (out)
 * @term: term of that entry (out)
 * @serial: number of the proposal at this boot, 0 unless it was accepted (out)
 * @error: 0, or a negative errno: see raft_propose_wait() (out)
 */
struct raft_command {
	struct raft_payload *payload;
	u64 client;
	u64 client_serial;
	u64 index;
	u64 term;
	u64 serial;
	int error;
};

/**
 * struct raft_proposing - commands that are proposed together, and their outcome
 * @commands: in the order in which they are applied
 * @n: number of commands, 1 to RAFT_BATCH_MAX
 * @flags: RAFT_PROPOSE_*; with RAFT_PROPOSE_RESULT there is one command
 * @ticket: of the caller's file
 * @left: jiffies that the caller still waits; set by raft_propose_begin()
 * @memory: for the payloads; set by raft_propose_begin()
 * @result_state: RAFT_RESULT_* (out)
 * @result: with RAFT_RESULT_GIVEN, a reference that the caller puts (out)
 * @boot: the boot of this node that gave the first serial, 0 if none was given (out)
 */
struct raft_proposing {
	struct raft_command *commands;
	u32 n;
	u32 flags;
	struct raft_ticket *ticket;
	long left;
	struct raft_reservation memory;
	u32 result_state;
	struct raft_payload *result;
	u64 boot;
};

/**
 * struct raft_join_ask - this node asks a member to let it join
 * @to: address of the member
 * @to_len: bytes of @to in use
 * @op: RAFT_OP_JOIN, RAFT_OP_ADD_LEARNER or RAFT_OP_ADD_WITNESS
 * @repeat: see RAFT_JOIN_REPEAT
 * @seq: number of the last JOIN
 * @ticket: number from the member, which proves that this node gets its answers.  0: none yet
 * @to_inc: boot of the member that gave @ticket
 * @by: the member that answered, 0 if none has
 *
 * Part of a struct raft_admin.
 */
struct raft_join_ask {
	struct sockaddr_storage to;
	int to_len;
	u8 op;
	bool repeat;
	u64 seq;
	u64 ticket;
	u64 to_inc;
	u32 by;
};

enum raft_admin_op {
	RAFT_ADMIN_CHANGE,
	RAFT_ADMIN_ABORT,	/* take a change back */
	RAFT_ADMIN_TRANSFER,
	RAFT_ADMIN_SET,
	RAFT_ADMIN_JOIN,	/* ask a member once to let this node join */
	/* Callers of the following hold a lock: that of the snapshots, or of the overrides. */
	RAFT_ADMIN_ENCODE,	/* make the image of a snapshot */
	RAFT_ADMIN_TAKEN,	/* a snapshot is durable and current */
	RAFT_ADMIN_COMPACT,	/* drop the log up to an index */
	RAFT_ADMIN_OVERRIDE,	/* replace the address overrides */
};

/**
 * struct raft_admin - an admin request from an operator, or from a worker that takes a snapshot
 * @w: the caller
 * @op: enum raft_admin_op
 * @change: RAFT_ADMIN_CHANGE, _ABORT: the change, checked
 * @target: RAFT_ADMIN_TRANSFER: the next leader, 0 for the best node
 * @set: RAFT_ADMIN_SET: the settings
 * @keys: RAFT_ADMIN_SET: brings those of the group, and takes the old ones away
 * @overrides: RAFT_ADMIN_OVERRIDE: all overrides, from kmalloc()
 * @listen: RAFT_ADMIN_OVERRIDE: this node's new address, unless its id is 0
 * @join: RAFT_ADMIN_JOIN: the member to ask, and its answer
 * @snapshot: RAFT_ADMIN_ENCODE: has the index, 0 for a witness's own, and gets the term.
 *	RAFT_ADMIN_TAKEN: the snapshot.  RAFT_ADMIN_COMPACT: has the index
 * @meta: RAFT_ADMIN_ENCODE: RAFT_SNAPSHOT_META bytes from kvmalloc(), for the image
 * @meta_len: bytes of the image.  If not 0 before, the image was replayed and is in @meta
 * @why: RAFT_ADMIN_SET: why it was refused, or NULL
 * @outcome: RAFT_OUTCOME_*
 * @index: RAFT_ADMIN_CHANGE, _ABORT: index of the configuration that was in force when the
 *	request was decided
 * @silent: RAFT_ADMIN_CHANGE: as in struct raft_ioc_members
 */
struct raft_admin {
	struct raft_waiter w;
	enum raft_admin_op op;
	struct raft_change change;
	u32 target;
	struct raft_ioc_set set;
	struct raft_keys *keys;
	struct raft_override_table *overrides;
	struct raft_ioc_member listen;
	struct raft_join_ask join;
	struct raft_snapshot snapshot;
	u8 *meta;
	u32 meta_len;
	const char *why;
	u32 outcome;
	u64 index;
	u32 silent[RAFT_NODES_MAX];
};

/* For processes: they ask, and wait killably. */
int raft_propose_begin(struct raft_requests *rq, struct raft_proposing *in, u32 footprint,
		       u32 timeout_ms);
int raft_propose_wait(struct raft_requests *rq, struct raft_proposing *in);
void raft_propose_end(struct raft_requests *rq, struct raft_proposing *in);
int raft_read_index_wait(struct raft_requests *rq, bool lease, u32 timeout_ms,
			 u64 *index);
struct raft_admin *raft_admin_new(enum raft_admin_op op);
int raft_admin_wait(struct raft_requests *rq, struct raft_admin *req,
		    u32 timeout_ms, u32 *outcome);
u32 raft_admin_outcome(int result);
int raft_result_give(struct raft_results *rs, u64 index, u64 client,
		     struct raft_payload *result);
u64 raft_result_applied(struct raft_results *rs);
bool raft_result_wait_applied(struct raft_results *rs, u64 index, long left);
void raft_result_rewind(struct raft_results *rs);
int raft_waiter_post(struct raft_requests *rq, struct raft_waiter *w);
void raft_waiter_put(struct raft_waiter *w);
long raft_waiter_time(const struct raft_requests *rq, u32 timeout_ms);

/* For the creator of a group. */
void raft_requests_init(struct raft_requests *rq);
void raft_requests_close(struct raft_requests *rq);
void raft_requests_free(struct raft_requests *rq);

/* For the owner thread: requests, one event after the other. */
void raft_requests_take(struct raft_requests *rq);
u64 raft_requests_deadline(struct raft_requests *rq);
bool raft_read_index_next(struct raft_requests *rq, struct raft_event *ev);
void raft_read_index_taken(struct raft_requests *rq, const struct raft_update *up);
bool raft_propose_next(struct raft_requests *rq, struct raft_entry *entries,
		       struct raft_event *ev);
void raft_propose_taken(struct raft_requests *rq, const struct raft_update *up);
bool raft_admin_next(struct raft_requests *rq, struct raft_event *ev);
void raft_admin_taken(struct raft_requests *rq, const struct raft_update *up);
bool raft_join_asked(struct raft_requests *rq, const struct raft_net_in *in,
		     struct raft_event *ev);
void raft_join_taken(struct raft_requests *rq, const struct raft_update *up);
void raft_join_answered(struct raft_requests *rq, const struct raft_msg *m);

/* For the owner thread: decisions of the core, after each step. */
void raft_propose_applied(struct raft_requests *rq, u64 index,
			  const struct raft_entry *e,
			  const struct raft_repeated *copy);
void raft_propose_installed(struct raft_requests *rq);
void raft_propose_forgotten(struct raft_requests *rq);
void raft_propose_room(struct raft_requests *rq);
void raft_read_index_decided(struct raft_requests *rq, const struct raft_update *up);
void raft_admin_decided(struct raft_requests *rq, const struct raft_update *up);
void raft_requests_fail(struct raft_requests *rq);
bool raft_requests_answer(struct raft_requests *rq);
void raft_requests_end(struct raft_requests *rq);

#endif /* _RAFT_REQUEST_H */
