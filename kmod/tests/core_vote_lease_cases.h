/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_vote_lease_cases.h - tests the vote lease: the period after contact with a leader in which a
 * follower refuses to vote.  Part of core_cases.h.
 */
#ifndef _RAFT_CORE_VOTE_LEASE_CASES_H
#define _RAFT_CORE_VOTE_LEASE_CASES_H

/*
 * After hearing from a leader, a follower refuses to vote for one election timeout.  This period
 * (the vote lease) does not end early if NTP makes CLOCK_MONOTONIC run ahead.
 */
static inline void case_vote_lease_ignores_clock_adjustment(struct raft_case_env *env)
{
	struct raft_event ev = { .type = RAFT_EV_TICK };
	struct case_cluster *c = case_led_by_1(env);

	case_heartbeats(c, 3);
	c->now += 90 * CASE_MS;
	c->ahead = 200 * CASE_MS;
	case_step(c, &c->nodes[1], &ev);
	case_campaign(c, 3);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->role == RAFT_FOLLOWER);
	CASE_EXPECT(c, case_status(c, 1)->role == RAFT_LEADER);
	c->now += 10 * CASE_MS;
	case_campaign(c, 3);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->role == RAFT_LEADER);
}

/*
 * In a heartbeat reply, a follower promises not to vote for one election timeout.  If the timeout
 * is raised, the reply waits until the new value is on disk, so that the promise survives a
 * restart.
 */
static inline void case_vote_lease_waits_for_disk(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_config cfg = case_config(2);
	u32 before = c->sent[RAFT_MSG_HEARTBEAT_RESP];

	cfg.election_timeout = 200 * CASE_MS;
	CASE_EXPECT(c, !raft_reconfigure(c->nodes[1].r, &cfg));
	c->nodes[1].disk_stalls = true;
	case_heartbeats(c, 1);
	CASE_EXPECT(c, c->sent[RAFT_MSG_HEARTBEAT_RESP] == before + 1);
	c->nodes[1].disk_stalls = false;
	case_settle(c);
	CASE_EXPECT(c, c->sent[RAFT_MSG_HEARTBEAT_RESP] == before + 2);
	/* With a shorter timeout, the reply need not wait: the longer value on disk covers it. */
	cfg.election_timeout = 100 * CASE_MS;
	CASE_EXPECT(c, !raft_reconfigure(c->nodes[1].r, &cfg));
	c->nodes[1].disk_stalls = true;
	case_heartbeats(c, 1);
	CASE_EXPECT(c, c->sent[RAFT_MSG_HEARTBEAT_RESP] == before + 4);
}

/* Restart node 1, whose timeout is 100 ms.  Return the ms until it grants a pre-vote, in tens. */
static inline u32 case_withholds_ms(struct raft_case_env *env, struct raft_hard_state hs,
				    bool fresh, bool lost_nothing)
{
	struct case_cluster *c = case_cluster_alloc(env);
	struct raft_update *up = &c->nodes[0].up;
	struct raft_hard_state other = { .term = 5 };
	u32 i, ms;

	for (i = 0; i < 2; i++) {
		struct raft_config cfg = case_config(i + 1);
		struct case_node *n = &c->nodes[i];

		cfg.withhold = CASE_MS;
		cfg.fresh = fresh;
		cfg.unproven = !i && !lost_nothing;
		n->r = env->alloc(env, raft_size());
		CASE_EXPECT(c, !raft_init(n->r, &cfg, CASE_MS, i, n->table, CASE_EXTENTS));
		CASE_EXPECT(c, !raft_start(n->r, i ? &other : &hs));
	}
	for (ms = 0; ms < 5000; ms += 10) {
		c->now = (1ULL + ms) * CASE_MS;
		case_drop_all(c);
		case_campaign(c, 2);
		case_deliver(c, &c->ring[c->head]);
		if (up->n_msgs && !(up->msgs[0].flags & RAFT_MSG_REJECT))
			break;
		case_persist(c, &c->nodes[0]);
		case_persist(c, &c->nodes[1]);
	}
	return ms;
}

/* No assertion of the operator shortens a vote lease to less than RAFT_VOTE_LEASE_KEPT_MS. */
static inline void case_vote_lease_is_kept(struct raft_case_env *env)
{
	struct raft_hard_state brief = { .term = 5, .promise = 300 * CASE_MS };
	struct raft_hard_state lasting = { .term = 5, .promise = 3000 * CASE_MS };
	struct raft_hard_state damaged = { .term = 5, .reach = RAFT_REACH_LOST };
	struct raft_hard_state empty = { 0 };

	CASE_EXPECT(env, case_withholds_ms(env, lasting, false, false) == 3000);
	CASE_EXPECT(env, case_withholds_ms(env, lasting, true, false) == 1000);
	CASE_EXPECT(env, case_withholds_ms(env, brief, true, false) == 300);
	CASE_EXPECT(env, case_withholds_ms(env, brief, false, true) == 300);
	CASE_EXPECT(env, case_withholds_ms(env, damaged, false, true) == 1000);
	CASE_EXPECT(env, case_withholds_ms(env, empty, false, true) == 1000);
	CASE_EXPECT(env, case_withholds_ms(env, empty, true, true) == 1000);
}

/* Does node 2 set the same election timer after each of two heartbeats? */
static inline bool case_timer_is_fixed(struct raft_case_env *env, bool prevote, bool check_quorum)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_config cfg = case_config(2);
	struct case_node *n = &c->nodes[1];
	u64 delay;

	cfg.prevote = prevote;
	cfg.check_quorum = check_quorum;
	CASE_EXPECT(c, !raft_reconfigure(n->r, &cfg));
	case_heartbeats(c, 1);
	delay = n->up.deadline - c->now;
	case_heartbeats(c, 1);
	return n->up.deadline - c->now == delay;
}

/* Voters campaign in turns only with a pre-vote and a vote lease.  Otherwise timers are random. */
static inline void case_turns_need_prevote_and_lease(struct raft_case_env *env)
{
	CASE_EXPECT(env, case_timer_is_fixed(env, true, true));
	CASE_EXPECT(env, !case_timer_is_fixed(env, false, true));
	CASE_EXPECT(env, !case_timer_is_fixed(env, true, false));
}

#endif /* _RAFT_CORE_VOTE_LEASE_CASES_H */
