/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_cluster.h - a cluster of three Raft nodes in one thread, for the cases of core_cases.h.
 *
 * Messages wait in a queue, and disk writes stay pending, until the case processes them.  For
 * complex timing, packet loss or crashes, write a simulator scenario instead.
 */
#ifndef _RAFT_CORE_CLUSTER_H
#define _RAFT_CORE_CLUSTER_H

#include "core/raft_core.h"
#include "expect.h"

#define CASE_NODES	3
#define CASE_EXTENTS	16
#define CASE_MSGS	256
#define CASE_ENTRIES	8
#define CASE_MS		1000000ULL

/**
 * struct raft_case_env - the services that KUnit or the user-space runner provides to a case
 * @alloc: returns zeroed memory, which is freed after the case
 * @payload: returns a refcounted buffer of RAFT_CONFIG_BYTES; the caller gets one reference
 * @ctx: identifies the running test for CASE_EXPECT()
 */
struct raft_case_env {
	void *(*alloc)(struct raft_case_env *env, size_t bytes);
	void *(*payload)(struct raft_case_env *env);
	void *ctx;
};

struct case_msg {
	struct raft_msg m;
	struct raft_entry entries[CASE_ENTRIES];
};

struct case_node {
	struct raft *r;
	struct raft_extent *table[CASE_EXTENTS];
	bool disk_stalls;
	bool disk_full;
	u64 seq;
	u64 index;
	u64 term;
	u64 hs_term;
	u32 hs_vote;
	struct raft_update up;
};

/**
 * struct case_cluster - three nodes and the network between them
 * @env: the allocators
 * @ctx: identifies the running test for CASE_EXPECT()
 * @nodes: the nodes with the ids 1 to 3
 * @ring: the queue of undelivered messages
 * @head: position of the oldest message in @ring
 * @count: number of messages in @ring
 * @sent: number of messages sent, by type; [0] counts the messages that the case forged
 * @lazy: number of messages sent that only announce a commit index, and may be delayed
 * @now: the time in ns on the lease clock, which measures leases and which NTP never adjusts
 * @ahead: how far the monotonic clock is ahead of the lease clock, in ns
 * @status: the result of the last case_status()
 */
struct case_cluster {
	struct raft_case_env *env;
	void *ctx;
	struct case_node nodes[CASE_NODES];
	struct case_msg ring[CASE_MSGS];
	u32 head;
	u32 count;
	u32 sent[RAFT_MSG_TYPES];
	u32 lazy;
	u64 now;
	u64 ahead;
	struct raft_status status;
};

/* Queue the messages from node @n's last raft_step(), and note any disk write as pending. */
static inline void case_take_update(struct case_cluster *c,
				    struct case_node *n)
{
	struct raft_update *up = &n->up;
	struct case_msg *out;
	u32 i, k;

	for (i = 0; i < up->n_msgs; i++) {
		CASE_EXPECT(c, c->count < CASE_MSGS);
		out = &c->ring[(c->head + c->count++) % CASE_MSGS];
		out->m = up->msgs[i];
		c->sent[out->m.type]++;
		c->lazy += out->m.lazy;
		CASE_EXPECT(c, !out->m.lazy || (out->m.type == RAFT_MSG_APPEND &&
						!out->m.n_entries));
		for (k = 0; k < out->m.n_entries; k++) {
			CASE_EXPECT(c, k < CASE_ENTRIES);
			raft_msg_entry(n->r, &out->m, k, &out->entries[k]);
		}
	}
	if (up->flags & RAFT_UP_PERSIST) {
		n->seq = up->persist.seq;
		n->hs_term = up->persist.hs.term;
		n->hs_vote = up->persist.hs.vote;
		if (up->persist.what & RAFT_PERSIST_ENTRIES) {
			n->index = up->persist.last;
			n->term = raft_entry_at(n->r, n->index)->term;
		}
	}
	CASE_EXPECT(c, !raft_check(n->r));
}

static inline void case_step(struct case_cluster *c, struct case_node *n,
			     struct raft_event *ev)
{
	while (raft_extent_needed(n->r))
		raft_extent_refill(n->r, c->env->alloc(c->env, raft_extent_size()));
	if (raft_config_payload_needed(n->r))
		raft_config_payload_refill(n->r, c->env->payload(c->env));
	ev->now = c->now + c->ahead;
	ev->boot_now = c->now;
	ev->random = c->now * 2654435761ULL + (u64)(n - c->nodes);
	ev->log_room = n->disk_full ? 0 : 1 << 20;
	raft_step(n->r, ev, &n->up);
	case_take_update(c, n);
}

static inline void case_persist(struct case_cluster *c, struct case_node *n)
{
	struct raft_event ev = { .type = RAFT_EV_PERSISTED };

	if (!n->seq)
		return;
	ev.persisted.seq = n->seq;
	ev.persisted.index = n->index;
	ev.persisted.term = n->term;
	n->seq = 0;
	case_step(c, n, &ev);
}

static inline void case_deliver(struct case_cluster *c,
				const struct case_msg *from)
{
	struct case_msg copy = *from;
	struct raft_event ev = { .type = RAFT_EV_MESSAGE, .msg = &copy.m };

	copy.m.entries = copy.entries;
	if (copy.m.to >= 1 && copy.m.to <= CASE_NODES)
		case_step(c, &c->nodes[copy.m.to - 1], &ev);
}

/* Deliver messages and complete disk writes until only the writes of stalled disks remain. */
static inline void case_settle(struct case_cluster *c)
{
	u32 i, rounds = 0;
	bool busy = true;

	while (busy) {
		CASE_EXPECT(c, rounds++ < 1000);
		busy = false;
		for (i = 0; i < CASE_NODES; i++) {
			if (c->nodes[i].seq && !c->nodes[i].disk_stalls) {
				case_persist(c, &c->nodes[i]);
				busy = true;
			}
		}
		if (c->count) {
			struct case_msg *m = &c->ring[c->head];

			c->head = (c->head + 1) % CASE_MSGS;
			c->count--;
			case_deliver(c, m);
			busy = true;
		}
	}
}

static inline void case_drop_all(struct case_cluster *c)
{
	c->head = 0;
	c->count = 0;
}

static inline struct raft_config case_config(u32 id)
{
	struct raft_config cfg = {
		.id = id,
		.n_members = CASE_NODES,
		.members = { { .id = 1 }, { .id = 2 }, { .id = 3 } },
		.incarnation = 100 + id,
		.election_timeout = 100 * CASE_MS,
		.heartbeat = 10 * CASE_MS,
		.prevote = true,
		.check_quorum = true,
		.max_inflight = 4,
		.max_inflight_bytes = 1 << 20,
		.max_batch = CASE_ENTRIES,
		.max_batch_bytes = 32768,
		.max_chunk = 32768,
		.max_uncommitted = 4096,
	};

	return cfg;
}

/* Allocate an empty cluster.  The caller must still create a struct raft for each node it uses. */
static inline struct case_cluster *case_cluster_alloc(struct raft_case_env *env)
{
	struct case_cluster *c = env->alloc(env, sizeof(*c));

	c->env = env;
	c->ctx = env->ctx;
	return c;
}

static inline struct case_cluster *case_cluster_new(struct raft_case_env *env)
{
	struct case_cluster *c = case_cluster_alloc(env);
	struct raft_hard_state hs = { 0 };
	u32 i;

	c->now = CASE_MS;
	for (i = 0; i < CASE_NODES; i++) {
		struct raft_config cfg = case_config(i + 1);
		struct case_node *n = &c->nodes[i];

		n->r = env->alloc(env, raft_size());
		CASE_EXPECT(c, !raft_init(n->r, &cfg, c->now, i, n->table, CASE_EXTENTS));
		CASE_EXPECT(c, !raft_start(n->r, &hs));
	}
	return c;
}

static inline void case_campaign(struct case_cluster *c, u32 id)
{
	struct raft_event ev = { .type = RAFT_EV_CAMPAIGN };

	case_step(c, &c->nodes[id - 1], &ev);
}

static inline u32 case_propose(struct case_cluster *c, u32 id, u32 len)
{
	struct raft_entry e = { .len = len };
	struct raft_event ev = { .type = RAFT_EV_PROPOSE };

	ev.propose.entries = &e;
	ev.propose.n = 1;
	case_step(c, &c->nodes[id - 1], &ev);
	return c->nodes[id - 1].up.accepted;
}

static inline const struct raft_status *case_status(struct case_cluster *c,
						    u32 id)
{
	raft_status(c->nodes[id - 1].r, &c->status);
	return &c->status;
}

static inline struct case_cluster *case_led_by_1(struct raft_case_env *env)
{
	struct case_cluster *c = case_cluster_new(env);

	case_campaign(c, 1);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->role == RAFT_LEADER);
	return c;
}

#endif /* _RAFT_CORE_CLUSTER_H */
