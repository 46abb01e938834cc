/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_quiet_cases.h - tests quiet heartbeats, which need no reply.  Part of core_cases.h.
 */
#ifndef _RAFT_CORE_QUIET_CASES_H
#define _RAFT_CORE_QUIET_CASES_H

static inline u32 case_answers(const struct case_cluster *c)
{
	return c->sent[RAFT_MSG_HEARTBEAT_RESP];
}

/* Return a cluster that has been idle for so long that not every heartbeat needs a reply. */
static inline struct case_cluster *case_idle_cluster(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);

	case_heartbeats(c, 21);
	return c;
}

/* Make the leader send its next round of heartbeats, but do not deliver them. */
static inline void case_beat(struct case_cluster *c)
{
	struct raft_event ev = { .type = RAFT_EV_TICK };

	c->now += 10 * CASE_MS;
	case_step(c, &c->nodes[0], &ev);
}

/* Idle followers answer only every third heartbeat, which is enough to renew the lease. */
static inline void case_idle_followers_skip_replies(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u32 before, i;

	/* Both followers must answer eight heartbeats before they may skip a reply. */
	before = case_answers(c);
	case_heartbeats(c, 8);
	CASE_EXPECT(c, case_answers(c) == before + 16);
	case_heartbeats(c, 1);
	CASE_EXPECT(c, case_answers(c) == before + 16);
	case_heartbeats(c, 3);
	before = case_answers(c);
	for (i = 0; i < 300; i++) {
		case_heartbeats(c, 1);
		CASE_EXPECT(c, case_status(c, 1)->lease_until >= c->now + 70 * CASE_MS);
	}
	CASE_EXPECT(c, c->sent[RAFT_MSG_HEARTBEAT] >= 2 * 312);
	CASE_EXPECT(c, case_answers(c) == before + 200);
	CASE_EXPECT(c, case_status(c, 1)->role == RAFT_LEADER);
	CASE_EXPECT(c, c->status.term == 1);
}

/*
 * In an idle group of three, a read on the leader costs one round of heartbeats.  A read on a
 * follower costs none, because the follower's request itself confirms the leader.
 */
static inline void case_read_while_idle(struct raft_case_env *env)
{
	struct case_cluster *c = case_idle_cluster(env);
	u32 before = case_answers(c), id;
	u64 read;

	for (id = 1; id <= 2; id++) {
		read = case_read(c, id, false);
		case_settle(c);
		CASE_EXPECT(c, case_answers(c) == before + 2);
		CASE_EXPECT(c, c->nodes[id - 1].up.read_done == read);
	}
}

/*
 * A system suspend ends the leader's lease.  To renew the lease, the leader requires replies to its
 * next round of heartbeats.
 */
static inline void case_replies_after_suspend(struct raft_case_env *env)
{
	struct case_cluster *c = case_idle_cluster(env);
	u32 i, before;

	/* Try three rounds in a row, because every third round requires replies anyway. */
	for (i = 0; i < 3; i++) {
		raft_resume(c->nodes[0].r, c->now);
		before = case_answers(c);
		case_heartbeats(c, 1);
		CASE_EXPECT(c, case_answers(c) == before + 2);
		CASE_EXPECT(c, case_status(c, 1)->lease_until > c->now);
	}
}

/*
 * Once a reply is lost, the leader requires a reply to every heartbeat, until the follower has
 * answered eight heartbeats in a row.
 */
static inline void case_lost_replies_end_quiet(struct raft_case_env *env)
{
	struct case_cluster *c = case_idle_cluster(env);
	u32 before, n = 0, i;

	for (i = 0; i < 8; i++) {
		case_beat(c);
		before = case_answers(c);
		/* Deliver the heartbeats, but drop the replies. */
		while (c->count && c->ring[c->head].m.type == RAFT_MSG_HEARTBEAT) {
			struct case_msg *m = &c->ring[c->head];

			c->head = (c->head + 1) % CASE_MSGS;
			c->count--;
			case_deliver(c, m);
		}
		n += case_answers(c) - before;
		case_drop_all(c);
	}
	CASE_EXPECT(c, n >= 2 * 6);
	before = case_answers(c);
	case_heartbeats(c, 8);
	CASE_EXPECT(c, case_answers(c) == before + 16);
	CASE_EXPECT(c, case_status(c, 1)->role == RAFT_LEADER);
}

/* A follower whose settings have changed answers even a heartbeat that requires no reply. */
static inline void case_changed_follower_replies(struct raft_case_env *env)
{
	struct case_cluster *c = case_idle_cluster(env);
	struct raft_config cfg = case_config(2);
	u32 before;

	/* Stop after a round with replies, so that the next two rounds require none. */
	do {
		before = case_answers(c);
		case_heartbeats(c, 1);
	} while (case_answers(c) == before);
	before = case_answers(c);
	cfg.priority = 7;
	cfg.election_timeout = 90 * CASE_MS;
	CASE_EXPECT(c, !raft_reconfigure(c->nodes[1].r, &cfg));
	case_heartbeats(c, 1);
	CASE_EXPECT(c, case_answers(c) == before + 1);
	CASE_EXPECT(c, case_status(c, 1)->peers[0].priority == 7);
	CASE_EXPECT(c, c->status.peers[0].election_timeout == 90 * CASE_MS);
	case_heartbeats(c, 1);
	CASE_EXPECT(c, case_answers(c) == before + 1);
}

/*
 * A heartbeat with RAFT_MSG_QUIET normally gets no reply.  A follower still replies if the
 * heartbeat is a duplicate, or is addressed to the follower as it was before a restart (an older
 * to_inc).
 */
static inline void case_stale_quiet_heartbeat(struct raft_case_env *env)
{
	struct case_cluster *c = case_idle_cluster(env);
	struct case_msg copy;
	u32 before;

	do {
		case_drop_all(c);
		case_beat(c);
		copy = c->ring[c->head];
	} while (!(copy.m.flags & RAFT_MSG_QUIET) || copy.m.to != 2);
	case_drop_all(c);
	before = case_answers(c);
	copy.m.to_inc--;
	case_deliver(c, &copy);
	CASE_EXPECT(c, case_answers(c) == before + 1);
	copy.m.to_inc++;
	copy.m.seq++;
	case_deliver(c, &copy);
	CASE_EXPECT(c, case_answers(c) == before + 1);
	case_deliver(c, &copy);
	CASE_EXPECT(c, case_answers(c) == before + 2);
	/* The follower also replies if the commit index is beyond the follower's last entry. */
	copy.m.seq++;
	copy.m.commit++;
	case_deliver(c, &copy);
	CASE_EXPECT(c, case_answers(c) == before + 3);
}

/*
 * Perform @reads reads on the leader, one after another, and return the number of heartbeats sent.
 * Node 3 replies only if @answers is true.
 */
static inline u32 case_reads_cost(struct case_cluster *c, u32 reads, bool answers)
{
	u32 before = c->sent[RAFT_MSG_HEARTBEAT];
	struct case_msg m;
	u64 id;

	while (reads--) {
		id = case_read(c, 1, false);
		while (c->count) {
			m = c->ring[c->head];
			c->head = (c->head + 1) % CASE_MSGS;
			c->count--;
			if (m.m.to != 3 || answers)
				case_deliver(c, &m);
		}
		CASE_EXPECT(c, case_status(c, 1)->role == RAFT_LEADER);
		CASE_EXPECT(c, c->nodes[0].up.read_done == id);
	}
	return c->sent[RAFT_MSG_HEARTBEAT] - before;
}

/* When a leader sends heartbeats to confirm a read, it skips learners and unresponsive nodes. */
static inline void case_reads_skip_slow_nodes(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event tick = { .type = RAFT_EV_TICK };

	CASE_EXPECT(c, case_reads_cost(c, 100, true) == 200);
	CASE_EXPECT(c, case_reads_cost(c, 100, false) < 120);
	/* Once node 3 has answered a periodic heartbeat, it is asked to confirm reads again. */
	c->now += 10 * CASE_MS;
	case_step(c, &c->nodes[0], &tick);
	case_settle(c);
	CASE_EXPECT(c, case_reads_cost(c, 100, true) == 200);
	case_change(c, 1, RAFT_OP_DEMOTE, 3, false);
	case_settle(c);
	CASE_EXPECT(c, case_reads_cost(c, 100, true) == 100);
}

#endif /* _RAFT_CORE_QUIET_CASES_H */
