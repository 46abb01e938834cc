/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_commit_cases.h - tests the messages and writes that lead to a commit.  Part of core_cases.h.
 */
#ifndef _RAFT_CORE_COMMIT_CASES_H
#define _RAFT_CORE_COMMIT_CASES_H

#include "format/wire.h"

/* A leader may defer handling its own write completion until a follower acknowledges the entry. */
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
	/*
	 * The two followers' acknowledgments commit the entry.  The leader must still handle its
	 * own write completion promptly, because a snapshot may be waiting for that write.
	 */
	n[2].disk_stalls = false;
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->commit == 2 && !raft_persisted_can_wait(n[0].r));
}

/*
 * A follower queues each acknowledgment until the entries are on disk.  Even after that queue has
 * overflowed, the follower acknowledges early writes without waiting for the later ones.
 */
static inline void case_ack_queue_overflow(struct raft_case_env *env)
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

/*
 * A message that only announces a new commit index is marked as "lazy", which allows it to be
 * delayed.  The exception is the message to the node that proposed the committed entry.
 */
static inline void case_lazy_commit_notification(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u32 lazy = c->lazy, appends = c->sent[RAFT_MSG_APPEND];

	/* Each follower gets one APPEND with the entry, and one that announces the commit. */
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, c->sent[RAFT_MSG_APPEND] == appends + 4);
	CASE_EXPECT(c, c->lazy == lazy + 2);
	/* Node 2 waits for its own proposal, so only the notification to node 3 may be delayed. */
	CASE_EXPECT(c, case_propose(c, 2, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, c->sent[RAFT_MSG_APPEND] == appends + 8);
	CASE_EXPECT(c, c->lazy == lazy + 3);
}

/*
 * If forwarded proposals time out, a follower resends only one FORWARD message per timeout, so as
 * not to flood a slow link.
 */
static inline void case_forward_resends_one(struct raft_case_env *env)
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
	/* The remaining proposals follow without another timeout. */
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->commit == commit + 3 * CASE_ENTRIES);
}

/*
 * To resend an APPEND, a node looks up the entries again with raft_msg_entry().  That lookup fails
 * once the node is no longer the leader.
 */
static inline void case_resend_only_while_leader(struct raft_case_env *env)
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

/* Like case_settle(), but drop all messages to node 3. */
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

/*
 * Check that the entries in APPEND @m start at index @has + 1 and obey the size limit.  Return the
 * index of the last entry in @m.
 */
static inline u64 case_check_packed(struct case_cluster *c, const struct case_msg *m, u64 has)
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

/* Packing entries of mixed sizes into APPENDs skips no entry (pitfall 51 in pitfalls.rst). */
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
				has = case_check_packed(c, m, has);
			case_deliver(c, m);
		}
	}
	CASE_EXPECT(c, case_status(c, 3)->last == ARRAY_SIZE(len) + 1);
}

#endif /* _RAFT_CORE_COMMIT_CASES_H */
