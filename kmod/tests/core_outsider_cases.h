/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_outsider_cases.h - tests forged messages from a non-member.  Part of core_cases.h.
 */
#ifndef _RAFT_CORE_OUTSIDER_CASES_H
#define _RAFT_CORE_OUTSIDER_CASES_H

/*
 * A forged message with the highest possible term must leave terms for later elections (pitfall 56
 * in pitfalls.rst).
 */
static inline void case_forged_maximum_term(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_msg bad = { .m = {
		.type = RAFT_MSG_HEARTBEAT, .from = 9, .to = 2, .from_inc = 109,
		.term = RAFT_MAX_TERM,
	} };
	u64 term;

	while (bad.m.seq++ < 3)
		case_deliver(c, &bad);
	case_settle(c);
	c->now += 1000 * CASE_MS;
	case_campaign(c, 2);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->role == RAFT_LEADER);
	term = case_status(c, 2)->term;
	CASE_EXPECT(c, term > 1 && term < RAFT_MAX_TERM / 2);
	CASE_EXPECT(c, case_propose(c, 2, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->durable == case_status(c, 2)->commit);
	/*
	 * A node that sees an implausibly high term raises its own term by a limited amount, and
	 * does so at most once a minute.
	 */
	bad.m.type = RAFT_MSG_APPEND;
	bad.m.term = RAFT_MAX_TERM / 2;
	case_deliver(c, &bad);
	CASE_EXPECT(c, case_status(c, 2)->term == term);
	c->now += 60000 * CASE_MS;
	bad.m.seq++;
	case_deliver(c, &bad);
	CASE_EXPECT(c, case_status(c, 2)->term > term);
	CASE_EXPECT(c, case_status(c, 2)->term < RAFT_MAX_TERM / 2);
}

#endif /* _RAFT_CORE_OUTSIDER_CASES_H */
