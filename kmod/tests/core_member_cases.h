/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_member_cases.h - tests membership changes, leadership transfer, reads and client sessions.
 * Part of core_cases.h.
 *
 * Each case checks one basic rule, so that every feature is also tested in the kernel.  The
 * simulator's scenarios test the same features with crashes and network faults.
 */
#ifndef _RAFT_CORE_MEMBER_CASES_H
#define _RAFT_CORE_MEMBER_CASES_H

static inline void case_change(struct case_cluster *c, u32 id,
			       enum raft_change_op op, u32 subject, bool joint)
{
	struct raft_event ev = { .type = RAFT_EV_CHANGE };
	struct raft_change *change = c->env->alloc(c->env, sizeof(*change));

	change->joint = joint;
	change->n = 1;
	change->item[0].op = op;
	change->item[0].m.id = subject;
	change->item[0].m.addr[0] = (u8)subject;
	ev.change = change;
	case_step(c, &c->nodes[id - 1], &ev);
}

/* Return the flags of node @subject in node @id's configuration, or U32_MAX for a non-member. */
static inline u32 case_flags(struct case_cluster *c, u32 id, u32 subject)
{
	const struct raft_membership *m = raft_membership(c->nodes[id - 1].r);
	u32 i;

	for (i = 0; i < m->n; i++)
		if (m->m[i].id == subject)
			return m->m[i].flags;
	return U32_MAX;
}

/*
 * A member's new role takes effect on the leader as soon as the configuration entry is appended,
 * and then reaches the other nodes.
 */
static inline void case_demote_and_promote(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u32 id;

	case_change(c, 1, RAFT_OP_DEMOTE, 3, false);
	CASE_EXPECT(c, !c->nodes[0].up.refused);
	CASE_EXPECT(c, case_flags(c, 1, 3) == RAFT_MEMBER_LEARNER);
	CASE_EXPECT(c, !(c->nodes[0].up.flags & RAFT_UP_CHANGE));
	case_settle(c);
	for (id = 1; id <= CASE_NODES; id++)
		CASE_EXPECT(c, case_flags(c, id, 3) == RAFT_MEMBER_LEARNER);
	CASE_EXPECT(c, case_status(c, 3)->role == RAFT_LEARNER);
	CASE_EXPECT(c, case_status(c, 1)->config_index == 2);
	case_change(c, 1, RAFT_OP_PROMOTE, 3, false);
	case_settle(c);
	CASE_EXPECT(c, !case_flags(c, 3, 3));
	CASE_EXPECT(c, case_status(c, 3)->role == RAFT_FOLLOWER);
}

/* Run @n heartbeat rounds of node 1.  The followers' timers do not fire. */
static inline void case_heartbeats(struct case_cluster *c, u32 n)
{
	struct raft_event ev = { .type = RAFT_EV_TICK };

	while (n--) {
		c->now += 10 * CASE_MS;
		case_step(c, &c->nodes[0], &ev);
		case_settle(c);
	}
}

/*
 * Heartbeats are always due at the same offset within the heartbeat interval, even if the timer
 * fired late.  This lets the Raft groups on one machine send their heartbeats together.
 */
static inline void case_heartbeats_are_aligned(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event tick = { .type = RAFT_EV_TICK };
	u64 due = c->nodes[0].up.deadline;
	struct raft_config cfg = case_config(1);
	u32 i;

	CASE_EXPECT(c, due % (10 * CASE_MS) == 618 * CASE_MS / 100);
	CASE_EXPECT(c, c->now < due && due <= c->now + 10 * CASE_MS);
	for (i = 0; i < 8; i++) {
		c->now = due + i * CASE_MS;
		case_step(c, &c->nodes[0], &tick);
		case_settle(c);
		CASE_EXPECT(c, c->nodes[0].up.deadline == due + 10 * CASE_MS);
		due = c->nodes[0].up.deadline;
	}
	cfg.heartbeat = 3 * CASE_MS;
	CASE_EXPECT(c, !raft_reconfigure(c->nodes[0].r, &cfg));
	c->now = 98 * CASE_MS;
	case_step(c, &c->nodes[0], &tick);
	CASE_EXPECT(c, c->nodes[0].up.deadline == 100854 * CASE_MS / 1000);
}

/* A join request adds a new node as a learner, but never changes an existing member. */
static inline void case_join(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);

	case_change(c, 1, RAFT_OP_DEMOTE, 3, false);
	case_settle(c);
	case_change(c, 1, RAFT_OP_JOIN, 3, false);
	CASE_EXPECT(c, c->nodes[0].up.change_result == -EEXIST);
	case_change(c, 1, RAFT_OP_JOIN, 2, false);
	CASE_EXPECT(c, c->nodes[0].up.change_result == -EEXIST);
	CASE_EXPECT(c, case_flags(c, 1, 3) == RAFT_MEMBER_LEARNER);
	case_change(c, 2, RAFT_OP_JOIN, 9, false);
	case_settle(c);
	CASE_EXPECT(c, case_flags(c, 1, 9) == (RAFT_MEMBER_LEARNER | RAFT_MEMBER_PROMOTE));
	CASE_EXPECT(c, case_status(c, 1)->catching_up == 9);
}

/* A membership change cannot give two members the same address. */
static inline void case_address_in_use(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_CHANGE };
	struct raft_change *change = env->alloc(env, sizeof(*change));
	struct raft_change_item *item = change->item;

	case_change(c, 1, RAFT_OP_ADD_LEARNER, 8, false);
	case_settle(c);
	ev.change = change;
	change->n = 1;
	item->op = RAFT_OP_ADD_VOTER;
	item->m.id = 9;
	item->m.addr[0] = 8;
	case_step(c, &c->nodes[0], &ev);
	CASE_EXPECT(c, c->nodes[0].up.change_result == -EADDRINUSE);
	item->op = RAFT_OP_ADDRESS;
	item->m.id = 3;
	case_step(c, &c->nodes[0], &ev);
	CASE_EXPECT(c, c->nodes[0].up.change_result == -EADDRINUSE);
	/* An address can be reused if the same change removes the member that has it now. */
	change->joint = true;
	change->n = 2;
	item->op = RAFT_OP_ADD_LEARNER;
	item->m.id = 9;
	item[1].op = RAFT_OP_REMOVE;
	item[1].m.id = 8;
	case_step(c, &c->nodes[0], &ev);
	case_settle(c);
	CASE_EXPECT(c, case_flags(c, 2, 8) == U32_MAX);
	CASE_EXPECT(c, case_flags(c, 2, 9) == RAFT_MEMBER_LEARNER);
}

/* A new voter that never catches up is removed, and all nodes report why (Raft thesis, 4.2.1). */
static inline void case_catch_up_times_out(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u32 id;

	case_change(c, 1, RAFT_OP_ADD_VOTER, 9, false);
	case_settle(c);
	case_heartbeats(c, 490);
	CASE_EXPECT(c, !case_status(c, 1)->given_up);
	case_heartbeats(c, 30);
	for (id = 1; id <= CASE_NODES; id++) {
		CASE_EXPECT(c, case_flags(c, id, 9) == U32_MAX);
		CASE_EXPECT(c, case_status(c, id)->given_up == 9);
		CASE_EXPECT(c, c->status.given_up_why == RAFT_CHANGE_GIVEN_UP);
		CASE_EXPECT(c, c->status.given_up_index == 3);
	}
	/* A new attempt to add the node clears the failed attempt from the status. */
	case_change(c, 1, RAFT_OP_ADD_VOTER, 9, false);
	case_settle(c);
	CASE_EXPECT(c, !case_status(c, 2)->given_up);
}

/* The leader and each follower learn each other's election timeout through heartbeats. */
static inline void case_heartbeats_carry_timeouts(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_config cfg = case_config(2);

	cfg.election_timeout = 70 * CASE_MS;
	CASE_EXPECT(c, !raft_reconfigure(c->nodes[1].r, &cfg));
	case_heartbeats(c, 1);
	CASE_EXPECT(c, case_status(c, 1)->peers[0].election_timeout == 70 * CASE_MS);
	CASE_EXPECT(c, c->status.peers[1].election_timeout == 100 * CASE_MS);
	CASE_EXPECT(c, case_status(c, 2)->peers[0].election_timeout == 100 * CASE_MS);
	CASE_EXPECT(c, !c->status.peers[1].election_timeout);
}

/*
 * A joint configuration needs both majorities, and then ends automatically (pitfalls 19, 26 in
 * pitfalls.rst).
 */
static inline void case_joint_configuration(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);

	c->nodes[1].disk_stalls = true;
	case_change(c, 1, RAFT_OP_DEMOTE, 3, true);
	case_settle(c);
	/* The voters change from {1,2,3} to {1,2}.  The new set has no majority without node 2. */
	CASE_EXPECT(c, case_status(c, 1)->joint);
	CASE_EXPECT(c, case_status(c, 1)->commit == 1);
	c->nodes[1].disk_stalls = false;
	case_settle(c);
	CASE_EXPECT(c, !case_status(c, 1)->joint);
	CASE_EXPECT(c, case_status(c, 1)->commit == 3);
	CASE_EXPECT(c, case_flags(c, 2, 3) == RAFT_MEMBER_LEARNER);
}

/*
 * A witness is a voter that stores entries without their commands.  It counts toward the quorum for
 * a commit, but serves no reads and never becomes the leader.
 */
static inline void case_witness(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_READ };

	CASE_EXPECT(c, case_propose(c, 1, 8) == 1);
	case_settle(c);
	case_change(c, 1, RAFT_OP_ADD_WITNESS, 3, true);
	CASE_EXPECT(c, c->nodes[0].up.change_result == -EEXIST);
	case_change(c, 1, RAFT_OP_REMOVE, 3, false);
	case_settle(c);
	case_change(c, 1, RAFT_OP_ADD_WITNESS, 3, true);
	case_settle(c);
	CASE_EXPECT(c, case_flags(c, 3, 3) == RAFT_MEMBER_WITNESS);
	CASE_EXPECT(c, case_status(c, 3)->role == RAFT_WITNESS);
	CASE_EXPECT(c, case_propose(c, 1, 8) == 1);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->commit == 6);
	CASE_EXPECT(c, case_status(c, 3)->bare == 6);
	CASE_EXPECT(c, case_status(c, 2)->bare == 0);
	CASE_EXPECT(c, raft_entry_at(c->nodes[2].r, 2)->len == 8);
	CASE_EXPECT(c, raft_entry_is_bare(raft_entry_at(c->nodes[2].r, 6)));
	case_campaign(c, 3);
	case_step(c, &c->nodes[2], &ev);
	CASE_EXPECT(c, c->nodes[2].up.refused == -EOPNOTSUPP);
	CASE_EXPECT(c, case_status(c, 3)->role == RAFT_WITNESS);
	case_change(c, 1, RAFT_OP_DEMOTE, 3, false);
	CASE_EXPECT(c, c->nodes[0].up.change_result == -EINVAL);
	/* After node 2 is removed, a commit needs the witness's acknowledgment. */
	case_change(c, 1, RAFT_OP_REMOVE, 2, false);
	case_settle(c);
	c->nodes[2].disk_stalls = true;
	CASE_EXPECT(c, case_propose(c, 1, 8) == 1);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->commit == 7);
	c->nodes[2].disk_stalls = false;
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->commit == 8);
}

/*
 * Truncating a configuration entry restores the previous configuration (pitfall 22 in
 * pitfalls.rst).
 */
static inline void case_change_is_rolled_back(struct raft_case_env *env)
{
	struct raft_event tick = { .type = RAFT_EV_TICK };
	struct case_cluster *c = case_led_by_1(env);

	case_change(c, 1, RAFT_OP_REMOVE, 3, false);
	CASE_EXPECT(c, case_flags(c, 1, 3) == U32_MAX);
	/* Drop the entry and its retransmission.  Nodes 2 and 3 then elect node 2. */
	c->now += 200 * CASE_MS;
	case_step(c, &c->nodes[0], &tick);
	case_drop_all(c);
	c->nodes[0].disk_stalls = true;
	case_campaign(c, 2);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->role == RAFT_LEADER);
	c->nodes[0].disk_stalls = false;
	case_settle(c);
	CASE_EXPECT(c, !case_flags(c, 1, 3));
	CASE_EXPECT(c, case_status(c, 1)->config_index == 0);
}

/*
 * A leadership transfer, here requested on a follower, succeeds although the voters are still in
 * contact with the old leader (pitfall 38 in pitfalls.rst).
 */
static inline void case_transfer(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_TRANSFER, .target = 3 };

	case_step(c, &c->nodes[1], &ev);
	CASE_EXPECT(c, !c->nodes[1].up.refused);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->role == RAFT_LEADER);
	CASE_EXPECT(c, case_status(c, 1)->leader == 3);
	CASE_EXPECT(c, case_status(c, 2)->leader == 3);
	CASE_EXPECT(c, c->sent[RAFT_MSG_TIMEOUT_NOW] == 1);
}

static inline u64 case_read(struct case_cluster *c, u32 id, bool lease)
{
	struct raft_event ev = { .type = RAFT_EV_READ };

	ev.lease = lease;
	case_step(c, &c->nodes[id - 1], &ev);
	CASE_EXPECT(c, !c->nodes[id - 1].up.refused);
	return c->nodes[id - 1].up.read_id;
}

/* A hundred concurrent reads need at most two heartbeat rounds. */
static inline void case_readers_share_rounds(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u64 id = 0;
	u32 i;

	for (i = 0; i < 100; i++)
		id = case_read(c, 1, false);
	CASE_EXPECT(c, id);
	CASE_EXPECT(c, !(c->nodes[0].up.flags & RAFT_UP_READ));
	case_settle(c);
	CASE_EXPECT(c, c->nodes[0].up.read_done == id);
	CASE_EXPECT(c, c->nodes[0].up.read_index == 1);
	CASE_EXPECT(c, case_status(c, 1)->read_rounds <= 2);
}

/*
 * Check that node @id starts to confirm four batches of reads without waiting for a reply, but
 * holds back the fifth batch.
 */
static inline void case_pace_reads(struct case_cluster *c, u32 id)
{
	const u64 round_trip = 4000;
	struct raft_event tick = { .type = RAFT_EV_TICK };
	struct case_node *n = &c->nodes[id - 1];
	u64 last;
	u32 i;

	case_read(c, id, false);
	c->now += round_trip;
	case_settle(c);
	case_read(c, id, false);
	CASE_EXPECT(c, n->up.n_msgs);
	for (i = 1; i < 8; i++) {
		last = case_read(c, id, false);
		CASE_EXPECT(c, !n->up.n_msgs);
		c->now += round_trip / 4;
		CASE_EXPECT(c, (n->up.deadline == c->now) == (i < 4));
		case_step(c, n, &tick);
		CASE_EXPECT(c, !!n->up.n_msgs == (i < 4));
	}
	case_settle(c);
	CASE_EXPECT(c, n->up.read_done == last);
}

/*
 * Reads are confirmed in batches.  A leader or follower has at most four batches in flight, and
 * starts them a quarter of the round-trip time apart.
 */
static inline void case_read_batches_are_paced(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);

	case_pace_reads(c, 1);
	case_pace_reads(c, 2);
}

/*
 * A follower ignores a ReadIndex reply whose index is below the commit index that the follower had
 * when it asked.  A reply advances the commit index only if it carries the leader's current
 * incarnation, a number that changes with each restart.
 */
static inline void case_read_reply_is_checked(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_msg msg;

	case_propose(c, 1, 4);
	case_settle(c);
	case_propose(c, 1, 4);
	msg = c->ring[c->head];
	CASE_EXPECT(c, msg.m.to == 2);
	case_deliver(c, &msg);
	case_read(c, 2, false);
	msg.m = c->nodes[1].up.msgs[0];
	case_deliver(c, &msg);
	msg.m = c->nodes[0].up.msgs[0];
	CASE_EXPECT(c, msg.m.type == RAFT_MSG_READ_INDEX_RESP && msg.m.read_index == 2);

	msg.m.read_index = 1;
	case_deliver(c, &msg);
	CASE_EXPECT(c, !(c->nodes[1].up.flags & RAFT_UP_READ));
	msg.m.read_index = 3;
	msg.m.from_inc++;
	case_deliver(c, &msg);
	CASE_EXPECT(c, case_status(c, 2)->last == 3 && case_status(c, 2)->commit == 2);
}

/*
 * A leader serves reads without a heartbeat round only until its lease expires (pitfall 43 in
 * pitfalls.rst).
 */
static inline void case_lease_ends(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_TICK };

	c->now += 10 * CASE_MS;
	case_step(c, &c->nodes[0], &ev);
	case_settle(c);
	CASE_EXPECT(c, !case_read(c, 1, true));
	CASE_EXPECT(c, c->nodes[0].up.lease_index == 1);
	CASE_EXPECT(c, c->nodes[0].up.lease_until > c->now);
	CASE_EXPECT(c, c->nodes[0].up.lease_until <= c->now + 100 * CASE_MS);
	c->now += 100 * CASE_MS;
	CASE_EXPECT(c, case_read(c, 1, true));
	case_drop_all(c);
}

/*
 * The clock may measure a system suspend wrongly, so each node assumes the worst on resume.  A
 * leader gives up its lease.  A follower that has promised not to vote for some time does not count
 * the suspend toward that time.
 */
static inline void case_suspend_and_leases(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_TICK };

	c->now += 200 * CASE_MS;
	case_step(c, &c->nodes[0], &ev);
	case_settle(c);
	CASE_EXPECT(c, !case_read(c, 1, true));
	/*
	 * The replies to these heartbeats arrive after the suspend, and must not renew the lease.
	 */
	c->now += 10 * CASE_MS;
	case_step(c, &c->nodes[0], &ev);
	raft_resume(c->nodes[0].r, c->now);
	case_settle(c);
	CASE_EXPECT(c, case_read(c, 1, true));
	case_settle(c);

	c->now += 1000 * CASE_MS;
	raft_resume(c->nodes[2].r, c->now);
	case_step(c, &c->nodes[1], &ev);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->term == 1);
	c->now += 300 * CASE_MS;
	case_step(c, &c->nodes[1], &ev);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->term == 2);
}

/*
 * Propose a command in session @client, or open a session if @client is 0.  Return the index of the
 * new entry.
 */
static inline u64 case_client(struct case_cluster *c, u32 id, u64 client,
			      u64 serial)
{
	struct raft_entry e = {
		.type = client ? RAFT_ENTRY_COMMAND : RAFT_ENTRY_OPEN,
		.len = client ? 10 : 0,
		.client = client,
		.client_serial = serial,
	};
	struct raft_event ev = { .type = RAFT_EV_PROPOSE };

	ev.propose.entries = &e;
	ev.propose.n = 1;
	case_step(c, &c->nodes[id - 1], &ev);
	CASE_EXPECT(c, c->nodes[id - 1].up.accepted == 1);
	case_settle(c);
	return case_status(c, id)->applied;
}

/* A client's command is applied once, even if it is retried on another node (Raft thesis, 6.3). */
static inline void case_client_retry_applied_once(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u64 client = case_client(c, 1, 0, 0);
	u64 first = case_client(c, 1, client, 1);
	u64 copy = case_client(c, 2, client, 1);
	u64 next = case_client(c, 2, client, 2);
	u64 old = case_client(c, 1, client, 1);
	u64 none = case_client(c, 1, client + 1, 1);
	struct raft *r = c->nodes[2].r;

	CASE_EXPECT(c, client == 2 && none == 7);
	c->now += 10 * CASE_MS;
	CASE_EXPECT(c, raft_entry_at(c->nodes[0].r, first)->flags == RAFT_ENTRY_APPLIED);
	CASE_EXPECT(c, raft_entry_at(c->nodes[0].r, copy)->flags == RAFT_ENTRY_DROPPED);
	CASE_EXPECT(c, raft_entry_at(c->nodes[0].r, next)->flags == RAFT_ENTRY_APPLIED);
	CASE_EXPECT(c, raft_entry_at(c->nodes[0].r, old)->flags == RAFT_ENTRY_DROPPED);
	CASE_EXPECT(c, raft_entry_at(r, none)->len == 10);
	CASE_EXPECT(c, raft_entry_at(c->nodes[0].r, none)->flags == RAFT_ENTRY_DROPPED);
}

/* A member list survives encoding and decoding, and a malformed one is rejected. */
static inline void case_membership_encoding(struct raft_case_env *env)
{
	struct case_cluster *c = case_cluster_new(env);
	struct raft_membership *m = env->alloc(env, sizeof(*m));
	u8 *buf = env->alloc(env, RAFT_CONFIG_BYTES);
	u32 i;

	m->n = 2;
	m->m[0].id = 3;
	m->m[1].id = 9;
	m->m[1].flags = RAFT_MEMBER_LEARNER | RAFT_MEMBER_PROMOTE;
	memset(m->m[1].addr, 7, RAFT_ADDR_BYTES);
	raft_membership_encode(m, buf);
	memset(m, 0, sizeof(*m));
	CASE_EXPECT(c, !raft_membership_decode(m, buf, RAFT_CONFIG_BYTES));
	CASE_EXPECT(c, m->n == 2 && m->m[1].id == 9 && m->m[1].addr[23] == 7);
	CASE_EXPECT(c, m->m[1].flags == (RAFT_MEMBER_LEARNER | RAFT_MEMBER_PROMOTE));
	CASE_EXPECT(c, raft_membership_decode(m, buf, RAFT_CONFIG_BYTES - 1));
	/* Corrupt each byte, except node ids and addresses, which may have any value. */
	for (i = 0; i < RAFT_CONFIG_BYTES; i++) {
		bool free_byte = (i >= 4 && i < 8) || (i >= 16 && i < 20) ||
				 (i >= 24 && i < 52) || (i >= 56 && i < 80);

		if (free_byte)
			continue;
		buf[i] ^= 0x40;
		CASE_EXPECT(c, raft_membership_decode(m, buf, RAFT_CONFIG_BYTES));
		buf[i] ^= 0x40;
	}
	/* Give the second member the id of the first. */
	memcpy(buf + 48, buf + 16, 4);
	CASE_EXPECT(c, raft_membership_decode(m, buf, RAFT_CONFIG_BYTES));
}

/*
 * A member that is being removed must be either a voter of the old configuration, or a learner that
 * is not waiting for promotion.
 */
static inline void case_leaving_member_flags(struct raft_case_env *env)
{
	static const struct {
		u32 flags;
		bool ok;
	} of[] = {
		{ RAFT_MEMBER_GONE | RAFT_MEMBER_OLD, true },
		{ RAFT_MEMBER_GONE | RAFT_MEMBER_LEARNER, true },
		{ RAFT_MEMBER_GONE, false },
		{ RAFT_MEMBER_GONE | RAFT_MEMBER_OLD | RAFT_MEMBER_LEARNER, false },
		{ RAFT_MEMBER_GONE | RAFT_MEMBER_LEARNER | RAFT_MEMBER_PROMOTE, false },
	};
	struct case_cluster *c = case_cluster_new(env);
	struct raft_membership *m = env->alloc(env, sizeof(*m));
	u8 *buf = env->alloc(env, RAFT_CONFIG_BYTES);
	u32 i;

	for (i = 0; i < ARRAY_SIZE(of); i++) {
		memset(m, 0, sizeof(*m));
		m->n = 2;
		m->m[0].id = 3;
		m->m[1].id = 9;
		m->m[1].flags = of[i].flags;
		raft_membership_encode(m, buf);
		CASE_EXPECT(c, !raft_membership_decode(m, buf, RAFT_CONFIG_BYTES) == of[i].ok);
	}
}

/*
 * A node that starts with no log and no member list may have lost its data.  It votes only if the
 * operator overrides that suspicion.
 *
 * A group of two needs the override, because without this node's vote it cannot elect the leader
 * that would readmit the node.
 */
static inline void case_blank_node_vote(struct raft_case_env *env)
{
	struct case_cluster *c = case_cluster_new(env);
	struct raft_config cfg = case_config(1);
	struct raft_hard_state hs = { 0 };
	struct case_node *n = &c->nodes[0];
	struct case_msg m = { .m = {
		.type = RAFT_MSG_VOTE, .from = 2, .to = 1, .from_inc = 102,
		.to_inc = 101, .seq = 1, .term = 5, .last_index = 7, .last_term = 4,
	} };

	cfg.n_members = 0;
	cfg.unproven = true;
	n->r = env->alloc(env, raft_size());
	CASE_EXPECT(c, !raft_init(n->r, &cfg, c->now, 1, n->table, CASE_EXTENTS));
	CASE_EXPECT(c, !raft_start(n->r, &hs));
	case_deliver(c, &m);
	CASE_EXPECT(c, !case_status(c, 1)->vote);
	/*
	 * Restart with the operator's override, which clears cfg.unproven.  The node then votes,
	 * although its hard state records a possible data loss.
	 */
	hs.reach = RAFT_REACH_LOST;
	cfg.unproven = false;
	n->r = env->alloc(env, raft_size());
	CASE_EXPECT(c, !raft_init(n->r, &cfg, c->now, 1, n->table, CASE_EXTENTS));
	CASE_EXPECT(c, !raft_start(n->r, &hs));
	case_deliver(c, &m);
	CASE_EXPECT(c, case_status(c, 1)->vote == 2);
}

/* Send node 1 the committed entry @index, and return whether the node then asks for a snapshot. */
static inline bool case_wants_snapshot_after(struct case_cluster *c, u64 index)
{
	struct case_node *n = &c->nodes[0];
	struct case_msg m = { .m = {
		.type = RAFT_MSG_APPEND, .from = 2, .to = 1, .from_inc = 102, .to_inc = 101,
		.seq = ++c->sent[0], .term = 1,
		.prev_index = index - 1, .prev_term = index > 1,
		.commit = index, .n_entries = 1,
	} };

	m.entries[0] = (struct raft_entry) { .type = RAFT_ENTRY_COMMAND, .term = 1, .len = 1 };
	case_deliver(c, &m);
	case_persist(c, n);
	m.m.type = RAFT_MSG_HEARTBEAT;
	m.m.seq = ++c->sent[0];
	m.m.n_entries = 0;
	case_deliver(c, &m);
	CASE_EXPECT(c, n->up.n_msgs == 1 && n->up.msgs[0].type == RAFT_MSG_HEARTBEAT_RESP);
	return n->up.msgs[0].flags & RAFT_MSG_WANTS;
}

/* A new node asks for its first snapshot only while its log is full. */
static inline void case_blank_node_wants_snapshot(struct raft_case_env *env)
{
	struct case_cluster *c = case_cluster_new(env);
	struct raft_config cfg = case_config(1);
	struct raft_hard_state hs = { 0 };
	struct case_node *n = &c->nodes[0];

	cfg.n_members = 0;
	n->r = env->alloc(env, raft_size());
	CASE_EXPECT(c, !raft_init(n->r, &cfg, c->now, 1, n->table, CASE_EXTENTS));
	CASE_EXPECT(c, !raft_start(n->r, &hs));
	CASE_EXPECT(c, !case_wants_snapshot_after(c, 1));
	n->disk_full = true;
	CASE_EXPECT(c, case_wants_snapshot_after(c, 2));
	n->disk_full = false;
	CASE_EXPECT(c, !case_wants_snapshot_after(c, 2));
}

#endif /* _RAFT_CORE_MEMBER_CASES_H */
