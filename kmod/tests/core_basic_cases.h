/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_basic_cases.h - tests elections, replication, and slow or full disks.  Part of core_cases.h.
 */
#ifndef _RAFT_CORE_BASIC_CASES_H
#define _RAFT_CORE_BASIC_CASES_H

/* raft_config_check() rejects invalid node ids, timeouts and limits. */
static inline void case_invalid_settings_rejected(struct raft_case_env *env)
{
	struct raft_config cfg = case_config(1);

	CASE_EXPECT(env, !raft_config_check(&cfg));
	cfg.id = 0;
	CASE_EXPECT(env, raft_config_check(&cfg) == -EINVAL);
	cfg = case_config(1);
	cfg.incarnation = 0;
	CASE_EXPECT(env, raft_config_check(&cfg) == -EINVAL);
	cfg = case_config(1);
	cfg.members[1].id = 1;
	CASE_EXPECT(env, raft_config_check(&cfg) == -EINVAL);
	cfg = case_config(1);
	cfg.members[2].id = 0;
	CASE_EXPECT(env, raft_config_check(&cfg) == -EINVAL);
	cfg = case_config(1);
	cfg.n_members = RAFT_MAX_NODES + 1;
	CASE_EXPECT(env, raft_config_check(&cfg) == -EINVAL);
	cfg = case_config(1);
	cfg.heartbeat = cfg.election_timeout;
	CASE_EXPECT(env, raft_config_check(&cfg) == -EINVAL);
	cfg = case_config(1);
	cfg.max_inflight = RAFT_MAX_INFLIGHT + 1;
	CASE_EXPECT(env, raft_config_check(&cfg) == -EINVAL);
	cfg = case_config(1);
	cfg.max_batch = 0;
	CASE_EXPECT(env, raft_config_check(&cfg) == -EINVAL);
}

/* After an election, all nodes know the leader, and have stored and committed its no-op. */
static inline void case_elects_and_commits_noop(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u32 id;

	for (id = 1; id <= CASE_NODES; id++) {
		CASE_EXPECT(c, case_status(c, id)->leader == 1);
		CASE_EXPECT(c, case_status(c, id)->term == 1);
		CASE_EXPECT(c, case_status(c, id)->commit == 1);
		CASE_EXPECT(c, case_status(c, id)->durable == 1);
	}
}

/*
 * A candidate sends no vote request, and a voter sends no reply, until the vote that it has cast is
 * durable (pitfall 3 in pitfalls.rst).
 */
static inline void case_vote_waits_for_disk(struct raft_case_env *env)
{
	struct case_cluster *c = case_cluster_new(env);

	c->nodes[0].disk_stalls = true;
	c->nodes[1].disk_stalls = true;
	c->nodes[2].disk_stalls = true;
	case_campaign(c, 1);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->role == RAFT_CANDIDATE);
	CASE_EXPECT(c, c->sent[RAFT_MSG_PREVOTE] == 2);
	CASE_EXPECT(c, !c->sent[RAFT_MSG_VOTE]);
	CASE_EXPECT(c, c->nodes[0].hs_term == 1 && c->nodes[0].hs_vote == 1);
	case_persist(c, &c->nodes[0]);
	case_settle(c);
	CASE_EXPECT(c, c->sent[RAFT_MSG_VOTE] == 2);
	CASE_EXPECT(c, !c->sent[RAFT_MSG_VOTE_RESP]);
	case_persist(c, &c->nodes[1]);
	case_settle(c);
	CASE_EXPECT(c, c->sent[RAFT_MSG_VOTE_RESP] == 1);
	CASE_EXPECT(c, case_status(c, 1)->role == RAFT_LEADER);
}

/*
 * A node counts toward committing an entry only once its copy is durable (pitfalls 17, 18 in
 * pitfalls.rst).
 */
static inline void case_ack_waits_for_disk(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);

	c->nodes[0].disk_stalls = true;
	c->nodes[1].disk_stalls = true;
	c->nodes[2].disk_stalls = true;
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->last == 2);
	CASE_EXPECT(c, case_status(c, 1)->commit == 1);
	case_persist(c, &c->nodes[1]);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->commit == 1);
	case_persist(c, &c->nodes[2]);
	case_settle(c);
	/* The two followers are a majority, so the leader commits without its own copy. */
	CASE_EXPECT(c, case_status(c, 1)->commit == 2);
	CASE_EXPECT(c, case_status(c, 1)->durable == 1);
}

/*
 * A write completion with the wrong term does not make an entry durable (pitfall 17 in
 * pitfalls.rst).
 */
static inline void case_persisted_with_wrong_term(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_PERSISTED };
	struct case_node *n = &c->nodes[0];

	n->disk_stalls = true;
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	ev.persisted.seq = n->seq;
	ev.persisted.index = 2;
	ev.persisted.term = 7;
	case_step(c, n, &ev);
	CASE_EXPECT(c, case_status(c, 1)->durable == 1);
	ev.persisted.term = 1;
	case_step(c, n, &ev);
	/* A second completion of the same write is ignored, even with the right term. */
	CASE_EXPECT(c, case_status(c, 1)->durable == 1);
}

/* A follower forwards a proposal to the leader, and learns when it has been applied. */
static inline void case_forwards_and_completes(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	const struct raft_entry *e;

	CASE_EXPECT(c, case_propose(c, 2, 10) == 1);
	CASE_EXPECT(c, c->nodes[1].up.first_serial == 1);
	case_settle(c);
	CASE_EXPECT(c, c->sent[RAFT_MSG_FORWARD] == 1);
	CASE_EXPECT(c, raft_applied_serial(c->nodes[1].r) == 1);
	e = raft_entry_at(c->nodes[2].r, 2);
	CASE_EXPECT(c, e && e->origin == 2 && e->incarnation == 102);
	CASE_EXPECT(c, e && e->flags == RAFT_ENTRY_APPLIED);
}

/* A forwarded proposal that arrives twice is appended once. */
static inline void case_forward_twice(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_msg copy;

	CASE_EXPECT(c, case_propose(c, 3, 10) == 1);
	copy = c->ring[c->head];
	CASE_EXPECT(c, copy.m.type == RAFT_MSG_FORWARD);
	case_settle(c);
	case_deliver(c, &copy);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->last == 2);
	/*
	 * Each node numbers its proposals consecutively.  The leader does not append a proposal
	 * whose serial number skips ahead.
	 */
	copy.m.serial = 5;
	copy.entries[0].serial = 5;
	case_deliver(c, &copy);
	CASE_EXPECT(c, case_status(c, 1)->last == 2);
	/* The leader does not append a proposal that node 3 forwards in the name of node 2. */
	copy.m.serial = 2;
	copy.entries[0].serial = 2;
	copy.entries[0].origin = 2;
	case_deliver(c, &copy);
	CASE_EXPECT(c, case_status(c, 1)->last == 2);
}

/*
 * A proposal is refused if its size is invalid, if the uncommitted commands already take too many
 * bytes, or if the log is full.
 */
static inline void case_proposal_limits(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_entry e = { .len = 10 };
	struct raft_event ev = { .type = RAFT_EV_PROPOSE, .now = 1 };
	struct case_msg copy;
	struct raft_event take = { .type = RAFT_EV_MESSAGE, .msg = &copy.m };
	u32 i;

	CASE_EXPECT(c, !case_propose(c, 1, RAFT_MAX_COMMAND + 1));
	CASE_EXPECT(c, c->nodes[0].up.refused == -EMSGSIZE);
	CASE_EXPECT(c, !case_propose(c, 1, 0));
	CASE_EXPECT(c, c->nodes[0].up.refused == -EMSGSIZE);
	/* The first command may exceed max_uncommitted (4096 bytes), but the next must wait. */
	CASE_EXPECT(c, case_propose(c, 1, 10000) == 1);
	CASE_EXPECT(c, !case_propose(c, 1, 1));
	CASE_EXPECT(c, c->nodes[0].up.refused == -EAGAIN);
	case_settle(c);
	CASE_EXPECT(c, case_propose(c, 1, 1) == 1);
	case_settle(c);
	ev.propose.entries = &e;
	ev.propose.n = 1;
	ev.log_room = 0;
	raft_step(c->nodes[0].r, &ev, &c->nodes[0].up);
	CASE_EXPECT(c, c->nodes[0].up.refused == -ENOSPC);
	/* A follower that has no room for the entry in an APPEND reports that its log is full. */
	case_drop_all(c);
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	for (i = c->head; c->ring[i].m.to != 2; i++)
		CASE_EXPECT(c, i < c->count);
	copy = c->ring[i];
	copy.m.entries = copy.entries;
	CASE_EXPECT(c, copy.m.type == RAFT_MSG_APPEND && copy.m.n_entries == 1);
	take.now = c->now;
	raft_step(c->nodes[1].r, &take, &c->nodes[1].up);
	CASE_EXPECT(c, c->nodes[1].up.flags & RAFT_UP_FULL);
	/*
	 * The follower also writes the commit index to disk, so that it can still compact its log
	 * after a power failure.
	 */
	CASE_EXPECT(c, c->nodes[1].up.persist.what == RAFT_PERSIST_HARD_STATE &&
		    c->nodes[1].up.persist.hs.commit == copy.m.commit);
	case_deliver(c, &copy);
	CASE_EXPECT(c, !(c->nodes[1].up.flags & RAFT_UP_FULL));
}

/* No node acts on a timeout while earlier messages may still be unread in its socket. */
static inline void case_timeout_waits_for_unread_messages(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event tick = { .type = RAFT_EV_TICK };
	u32 id;

	/*
	 * Let the leader check its quorum once, so that the replies received so far do not count
	 * toward the next check.
	 */
	c->now += 100 * CASE_MS;
	case_step(c, &c->nodes[0], &tick);
	c->now += 1000 * CASE_MS;
	for (id = 1; id <= 2; id++) {
		tick.unread_since = c->now - 1001 * CASE_MS;
		/* A follower's first timeout only moves its deadline to its turn. */
		case_step(c, &c->nodes[id - 1], &tick);
		case_step(c, &c->nodes[id - 1], &tick);
		CASE_EXPECT(c, case_status(c, id)->leader == 1);
		CASE_EXPECT(c, c->nodes[id - 1].up.deadline < c->now);
		tick.unread_since = c->now;
		case_step(c, &c->nodes[id - 1], &tick);
		CASE_EXPECT(c, !case_status(c, id)->leader);
	}
}

/*
 * A leader does not step down because of an overdue disk write as long as it has unread events,
 * since one of them may be the completion of that write.
 */
static inline void case_timeout_waits_for_unread_completion(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event tick = { .type = RAFT_EV_TICK };

	c->now += 100 * CASE_MS;
	tick.unread_since = c->now;
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	c->now += 1000 * CASE_MS;
	case_step(c, &c->nodes[0], &tick);
	CASE_EXPECT(c, case_status(c, 1)->role == RAFT_LEADER);
}

/*
 * If a full log refuses several commands in one raft_step(), the step reports the length of the
 * shortest.  That command is the first to fit when compaction frees space.
 */
static inline void case_full_log_reports_shortest(struct raft_case_env *env)
{
	struct case_cluster *c = case_cluster_new(env);
	const struct raft_update *up = &c->nodes[0].up;
	struct raft_event tick = { .type = RAFT_EV_TICK };

	CASE_EXPECT(c, case_propose(c, 1, 900) == 1);
	c->nodes[0].disk_full = true;
	case_campaign(c, 1);
	case_settle(c);
	CASE_EXPECT(c, up->flags & RAFT_UP_FULL && up->full_len == 900);
	CASE_EXPECT(c, case_propose(c, 2, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, up->flags & RAFT_UP_FULL && up->full_len == 10);
	case_step(c, &c->nodes[0], &tick);
	CASE_EXPECT(c, up->flags & RAFT_UP_FULL && up->full_len == 900);
}

/* A replayed heartbeat does not reset a follower's election timer (pitfall 36 in pitfalls.rst). */
static inline void case_replayed_heartbeat(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event tick = { .type = RAFT_EV_TICK };
	struct case_msg copy;
	u64 before;

	c->now += 10 * CASE_MS;
	case_step(c, &c->nodes[0], &tick);
	copy = c->ring[c->head];
	CASE_EXPECT(c, copy.m.type == RAFT_MSG_HEARTBEAT && copy.m.to == 2);
	case_settle(c);
	before = c->nodes[1].up.deadline;
	c->now += 50 * CASE_MS;
	case_deliver(c, &copy);
	CASE_EXPECT(c, c->nodes[1].up.deadline == before);
	CASE_EXPECT(c, case_status(c, 2)->leader == 1);
}

/*
 * A delayed APPEND does not truncate the entries that arrived after it (pitfall 11 in
 * pitfalls.rst).
 */
static inline void case_late_short_append(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_msg late;

	/*
	 * Keep the entries uncommitted at first.  A separate check protects committed entries from
	 * truncation, and would hide a failure here.
	 */
	c->nodes[1].disk_stalls = true;
	c->nodes[2].disk_stalls = true;
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	late = c->ring[c->head];
	CASE_EXPECT(c, late.m.type == RAFT_MSG_APPEND && late.m.n_entries == 1);
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, late.m.to)->last == 4 && c->status.commit == 1);
	case_deliver(c, &late);
	CASE_EXPECT(c, case_status(c, late.m.to)->last == 4);
	c->nodes[late.m.to - 1].disk_stalls = false;
	case_settle(c);
	CASE_EXPECT(c, case_status(c, late.m.to)->commit == 4);
	case_deliver(c, &late);
	CASE_EXPECT(c, case_status(c, late.m.to)->last == 4);
}

/*
 * A follower keeps its committed entries, even if a leader contradicts them (pitfall 12 in
 * pitfalls.rst).
 */
static inline void case_contradiction_is_refused(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_msg bad = { 0 };
	struct raft_event ev = { .type = RAFT_EV_MESSAGE, .msg = &bad.m };
	struct case_node *n = &c->nodes[1];

	CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	case_settle(c);
	bad.m.type = RAFT_MSG_APPEND;
	bad.m.from = 3;
	bad.m.to = 2;
	bad.m.from_inc = 103;
	bad.m.to_inc = 102;
	bad.m.seq = 1000;
	bad.m.term = 9;
	bad.m.prev_index = 2;
	bad.m.prev_term = 1;
	bad.m.n_entries = 1;
	bad.m.entries = bad.entries;
	bad.entries[0].term = 9;
	bad.entries[0].type = RAFT_ENTRY_NOOP;
	case_step(c, n, &ev);
	CASE_EXPECT(c, case_status(c, 2)->last == 3);
	/* The same leader now tries to replace entry 1, which is committed. */
	bad.m.prev_index = 0;
	bad.m.prev_term = 0;
	bad.m.seq++;
	ev.now = c->now;
	raft_step(n->r, &ev, &n->up);
	CASE_EXPECT(c, case_status(c, 2)->last == 3);
	CASE_EXPECT(c, case_status(c, 2)->commit == 2);
	CASE_EXPECT(c, raft_term_at(n->r, 1) == 1);
}

/*
 * A follower commits only entries that are known to match the leader's log (pitfall 9 in
 * pitfalls.rst).
 */
static inline void case_commit_only_verified(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_msg m = { 0 };
	u32 i;

	/* Replicate entries 2 to 4 only to node 2, and drop its acknowledgments. */
	for (i = 0; i < 3; i++) {
		CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
		while (c->count && c->ring[c->head].m.to != 2) {
			c->head = (c->head + 1) % CASE_MSGS;
			c->count--;
		}
		case_deliver(c, &c->ring[c->head]);
		case_drop_all(c);
	}
	CASE_EXPECT(c, case_status(c, 2)->last == 4);
	/* A new leader announces commit index 4, but its APPEND shows only that entry 1 matches. */
	m.m.type = RAFT_MSG_APPEND;
	m.m.from = 3;
	m.m.to = 2;
	m.m.from_inc = 103;
	m.m.to_inc = 102;
	m.m.seq = 1000;
	m.m.term = 2;
	m.m.prev_index = 1;
	m.m.prev_term = 1;
	m.m.commit = 4;
	case_deliver(c, &m);
	CASE_EXPECT(c, case_status(c, 2)->leader == 3);
	CASE_EXPECT(c, case_status(c, 2)->commit == 1);
	/*
	 * A heartbeat with commit index 4 does not commit entries 2 to 4 either (pitfall 10 in
	 * pitfalls.rst).
	 */
	m.m.type = RAFT_MSG_HEARTBEAT;
	m.m.seq++;
	case_deliver(c, &m);
	CASE_EXPECT(c, case_status(c, 2)->commit == 1);
}

/*
 * A vote request with an invalid term or sender does not change the term (pitfall 56 in
 * pitfalls.rst).
 */
static inline void case_invalid_vote_requests(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_msg bad = { 0 };

	bad.m.type = RAFT_MSG_VOTE;
	/* Without this flag, node 2 would ignore any vote request, because it has a leader. */
	bad.m.flags = RAFT_MSG_TRANSFER;
	bad.m.to = 2;
	bad.m.from_inc = 1000;
	bad.m.seq = 1000;
	bad.m.term = RAFT_MAX_TERM + 1;
	bad.m.from = 3;
	case_deliver(c, &bad);
	CASE_EXPECT(c, case_status(c, 2)->term == 1);
	/* Requests from a non-member, or from the receiver's own id, are ignored. */
	bad.m.term = 50;
	bad.m.from = 9;
	case_deliver(c, &bad);
	bad.m.from = 2;
	case_deliver(c, &bad);
	CASE_EXPECT(c, case_status(c, 2)->term == 1);
	CASE_EXPECT(c, !c->nodes[1].up.n_msgs);
}

/* After a disk error, a node keeps its log, but refuses proposals and sends no messages. */
static inline void case_disk_failure(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_DISK_FAILED };

	ev.error = -EIO;
	case_step(c, &c->nodes[0], &ev);
	CASE_EXPECT(c, c->nodes[0].up.flags & RAFT_UP_FAILED);
	CASE_EXPECT(c, c->nodes[0].up.deadline == U64_MAX);
	CASE_EXPECT(c, case_status(c, 1)->failed == RAFT_FAIL_DISK);
	CASE_EXPECT(c, case_status(c, 1)->error == -EIO);
	CASE_EXPECT(c, case_status(c, 1)->last == 1);
	CASE_EXPECT(c, !case_propose(c, 1, 10));
	CASE_EXPECT(c, c->nodes[0].up.refused == -EIO);
	case_drop_all(c);
	ev.type = RAFT_EV_TICK;
	c->now += 1000 * CASE_MS;
	case_step(c, &c->nodes[0], &ev);
	CASE_EXPECT(c, !c->nodes[0].up.n_msgs);
}

/* A leader has at most max_inflight unacknowledged APPENDs per follower. */
static inline void case_inflight_is_bounded(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_peer_status peer;
	u32 i;

	for (i = 0; i < 100; i++)
		CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	peer = case_status(c, 1)->peers[0];
	CASE_EXPECT(c, peer.state == RAFT_REPLICATE);
	CASE_EXPECT(c, peer.inflight == 4);
	CASE_EXPECT(c, peer.next == 6);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->commit == 101);
	CASE_EXPECT(c, case_status(c, 1)->peers[0].inflight == 0);
}

/* Deliver the next message.  If the receiver is node 3, pretend that its log is full. */
static inline void case_deliver_without_room(struct case_cluster *c)
{
	struct case_msg m = c->ring[c->head];
	struct raft_event ev = { .type = RAFT_EV_MESSAGE, .msg = &m.m };
	struct case_node *n = &c->nodes[2];

	c->head = (c->head + 1) % CASE_MSGS;
	c->count--;
	if (m.m.to != 3) {
		case_deliver(c, &m);
		return;
	}
	m.m.entries = m.entries;
	ev.now = c->now;
	raft_step(n->r, &ev, &n->up);
	case_take_update(c, n);
}

/* A leader does not keep resending entries to a follower whose log is full. */
static inline void case_full_peer_is_not_flooded(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_TICK };
	u32 i, rounds = 0;

	for (i = 0; i < CASE_ENTRIES + 4; i++)
		CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
	while (c->count && rounds++ < 1000) {
		case_deliver_without_room(c);
		for (i = 0; i < CASE_NODES; i++)
			case_persist(c, &c->nodes[i]);
	}
	CASE_EXPECT(c, !c->count);
	CASE_EXPECT(c, case_status(c, 1)->commit == CASE_ENTRIES + 5);
	CASE_EXPECT(c, case_status(c, 3)->last == 1);
	/* The leader's status shows the follower as full only after repeated refusals. */
	CASE_EXPECT(c, !case_status(c, 1)->peers[1].full);
	for (rounds = 0; rounds < 3; rounds++) {
		c->now += 10 * CASE_MS;
		case_step(c, &c->nodes[0], &ev);
		while (c->count)
			case_deliver_without_room(c);
	}
	CASE_EXPECT(c, case_status(c, 1)->peers[1].full);
	CASE_EXPECT(c, !c->status.peers[0].full);
	/* Once the follower has room, one heartbeat restarts replication. */
	c->now += 10 * CASE_MS;
	case_step(c, &c->nodes[0], &ev);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 3)->durable == CASE_ENTRIES + 5);
	CASE_EXPECT(c, !case_status(c, 1)->peers[1].full);
}

/* Deliver an APPEND to node 3.  It has @n no-op entries of term @entry_term after index @prev. */
static inline void case_append_to_3(struct case_cluster *c, u32 from, u64 term,
				    u64 prev, u32 n, u64 entry_term)
{
	struct case_msg m = { .m = {
		.type = RAFT_MSG_APPEND, .from = from, .to = 3, .term = term,
		.seq = 1000 + c->sent[0]++, .from_inc = 100 + from, .to_inc = 103,
		.prev_index = prev, .prev_term = prev ? 1 : 0, .n_entries = n,
	} };
	u32 i;

	for (i = 0; i < n; i++)
		m.entries[i] = (struct raft_entry) {
			.type = RAFT_ENTRY_NOOP, .term = entry_term,
		};
	case_deliver(c, &m);
}

static inline void case_written(struct case_cluster *c, u64 seq, u64 index,
				u64 term)
{
	struct raft_event ev = { .type = RAFT_EV_PERSISTED };

	ev.persisted.seq = seq;
	ev.persisted.index = index;
	ev.persisted.term = term;
	case_step(c, &c->nodes[2], &ev);
}

/*
 * If an entry is truncated while it is being written, the completion of that write does not make
 * the entry durable (pitfall 17 in pitfalls.rst).
 *
 * Entry 2 is written three times: with term 1, with term 2, and with term 1 again.  When the first
 * write completes, its index and term match the log in memory, but the second write is about to
 * overwrite the entry on disk.
 */
static inline void case_persisted_after_truncation(struct raft_case_env *env)
{
	struct case_cluster *c = case_cluster_new(env);

	case_append_to_3(c, 1, 1, 0, 2, 1);
	case_append_to_3(c, 2, 2, 1, 1, 2);
	case_append_to_3(c, 1, 3, 1, 0, 0);
	case_append_to_3(c, 1, 3, 1, 1, 1);
	CASE_EXPECT(c, c->nodes[2].up.persist.seq == 4);
	case_written(c, 1, 2, 1);
	CASE_EXPECT(c, case_status(c, 3)->durable < 2);
	case_written(c, 3, 2, 2);
	CASE_EXPECT(c, case_status(c, 3)->durable < 2);
	case_written(c, 4, 2, 1);
	CASE_EXPECT(c, case_status(c, 3)->durable == 2);
}

#endif /* _RAFT_CORE_BASIC_CASES_H */
