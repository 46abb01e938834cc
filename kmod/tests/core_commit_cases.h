/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_commit_cases.h - cases for what the core tells its shell of commits: core_cases.h.
 */
#ifndef _RAFT_CORE_COMMIT_CASES_H
#define _RAFT_CORE_COMMIT_CASES_H

#include "format/wire.h"

static inline void case_persisted_can_wait(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_node *n = c->nodes;

	CASE_EXPECT(c, !raft_persisted_can_wait(n[0].r));
	n[0].disk_stalls = true;
	n[1].disk_stalls = true;
	n[2].disk_stalls = true;
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, n[0].seq && raft_persisted_can_wait(n[0].r) == n[0].seq);
	CASE_EXPECT(c, !raft_persisted_can_wait(n[1].r));
	/* After one acknowledgment, the commit waits for the leader's disk. */
	n[1].disk_stalls = false;
	case_settle(c);
	CASE_EXPECT(c, !raft_persisted_can_wait(n[0].r));
	/* After both, only a snapshot might. */
	n[2].disk_stalls = false;
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->commit == 2 && !raft_persisted_can_wait(n[0].r));
}

/* A follower with more writes in flight than held replies still acknowledges the first ones. */
static inline void case_acks_thinned(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_node *follower = &c->nodes[1];
	struct raft_config cfg = case_config(1);
	u64 seq = 0, index = 0;
	u32 i;

	cfg.max_inflight = 2 * RAFT_MAX_HELD;
	CASE_EXPECT(c, !raft_reconfigure(c->nodes[0].r, &cfg));
	follower->disk_stalls = true;
	c->nodes[2].disk_stalls = true;
	for (i = 0; i < 2 * RAFT_MAX_HELD; i++) {
		CASE_EXPECT(c, case_propose(c, 1, 1) == 1);
		case_settle(c);
		if (i == RAFT_MAX_HELD / 2) {
			seq = follower->seq;
			index = follower->index;
		}
	}
	follower->seq = seq;
	follower->index = index;
	case_persist(c, follower);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->commit <= index);
	CASE_EXPECT(c, case_status(c, 1)->commit + 3 >= index);
}

/* What only tells of a commit may wait, unless the receiver proposed it. */
static inline void case_lazy_notice(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u32 lazy = c->lazy, appends = c->sent[RAFT_MSG_APPEND];

	/* Two appends with the entry, then two without. */
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, c->sent[RAFT_MSG_APPEND] == appends + 4);
	CASE_EXPECT(c, c->lazy == lazy + 2);
	/* Node 2 has a caller who waits, node 3 has not. */
	CASE_EXPECT(c, case_propose(c, 2, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, c->sent[RAFT_MSG_APPEND] == appends + 8);
	CASE_EXPECT(c, c->lazy == lazy + 3);
}

/* On a slow line the proposals are only late.  Copies of all of them would delay them more. */
static inline void case_forward_probe(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event tick = { .type = RAFT_EV_TICK };
	u64 commit = case_status(c, 2)->commit;
	u32 i, sent;

	for (i = 0; i < 3 * CASE_ENTRIES; i++)
		CASE_EXPECT(c, case_propose(c, 2, 10) == 1);
	for (i = 0; i < 2; i++) {
		case_drop_all(c);
		sent = c->sent[RAFT_MSG_FORWARD];
		c->now += 21 * CASE_MS;
		case_step(c, &c->nodes[1], &tick);
		CASE_EXPECT(c, c->sent[RAFT_MSG_FORWARD] == sent + 1);
	}
	/* The others follow without another time-out. */
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->commit == commit + 3 * CASE_ENTRIES);
}

/* What was sent may be encoded again, as long as the sender would still say it. */
static inline void case_sent_before(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft *first = c->nodes[0].r;
	struct raft_entry e;
	struct raft_msg m;

	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	m = c->ring[c->head].m;
	CASE_EXPECT(c, m.type == RAFT_MSG_APPEND && m.n_entries == 1);
	case_settle(c);
	CASE_EXPECT(c, raft_msg_entry(first, &m, 0, &e) && e.len == 10);
	c->now += 300 * CASE_MS;
	case_campaign(c, 2);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->role == RAFT_LEADER);
	CASE_EXPECT(c, raft_entry_at(first, m.prev_index + 1));
	CASE_EXPECT(c, !raft_msg_entry(first, &m, 0, &e));
}

/* Node 1 leads and 2 follows; what 3 is sent is lost. */
static inline void case_settle_without_3(struct case_cluster *c)
{
	u32 i, rounds = 0;

	while (c->count || c->nodes[0].seq || c->nodes[1].seq) {
		CASE_EXPECT(c, rounds++ < 1000);
		for (i = 0; i < 2; i++)
			case_persist(c, &c->nodes[i]);
		if (c->count) {
			struct case_msg *m = &c->ring[c->head];

			c->head = (c->head + 1) % CASE_MSGS;
			c->count--;
			if (m->m.to != 3)
				case_deliver(c, m);
		}
	}
}

/* An append to node 3, which has all up to @has: contiguous, and not too large. */
static inline u64 case_packed(struct case_cluster *c, const struct case_msg *m, u64 has)
{
	const struct raft_entry *e;
	u64 bytes = 0;
	u32 i;

	CASE_EXPECT(c, m->m.prev_index == has && m->m.n_entries);
	for (i = 0; i < m->m.n_entries; i++) {
		e = raft_entry_at(c->nodes[0].r, has + 1 + i);
		CASE_EXPECT(c, m->entries[i].serial == e->serial);
		bytes += raft_wire_entry_bytes(e->len);
	}
	CASE_EXPECT(c, i == 1 || bytes <= case_config(1).max_batch_bytes);
	return has + i;
}

/* Pitfall 51: large and small entries are packed as they come, and none is left out. */
static inline void case_packing(struct raft_case_env *env)
{
	static const u32 len[] = { 10, 32000, 10, 20000, 20000, 60000, 10, 10, 3000 };
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_TICK };
	u64 has = 1;
	u32 i, rounds;

	for (i = 0; i < ARRAY_SIZE(len); i++) {
		CASE_EXPECT(c, case_propose(c, 1, len[i]) == 1);
		case_settle_without_3(c);
	}
	for (rounds = 0; rounds < 20 && has < ARRAY_SIZE(len) + 1; rounds++) {
		c->now += 10 * CASE_MS;
		case_step(c, &c->nodes[0], &ev);
		while (c->count || c->nodes[2].seq) {
			struct case_msg *m = &c->ring[c->head];

			case_persist(c, &c->nodes[2]);
			if (!c->count)
				continue;
			c->head = (c->head + 1) % CASE_MSGS;
			c->count--;
			if (m->m.to == 3 && m->m.type == RAFT_MSG_APPEND &&
			    m->m.n_entries && m->m.prev_index >= has)
				has = case_packed(c, m, has);
			case_deliver(c, m);
		}
	}
	CASE_EXPECT(c, case_status(c, 3)->last == ARRAY_SIZE(len) + 1);
}

#endif /* _RAFT_CORE_COMMIT_CASES_H */
