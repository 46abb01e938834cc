// SPDX-License-Identifier: GPL-2.0
/*
 * implausible_test.c - a running core ignores messages and events that cannot be true. TAP.
 *
 * The simulator's nodes send no such input. Node 1 leads term 1, and entry 1 is committed.
 */
#include "core/internal.h"
#include "core_env.h"
#include "table.h"

static struct case_cluster *c;
static struct raft_entry e[RAFT_MAX_BATCH + 1];
static struct raft_event ev;
static struct raft_msg m;
static struct case_node *node;

static void begin(u8 type, u32 from, u32 to)
{
	c = case_led_by_1(core_env("implausible"));
	node = &c->nodes[to - 1];
	memset(e, 0, sizeof(e));
	m = (struct raft_msg) {
		.type = type, .from = from, .to = to, .from_inc = 100 + from, .to_inc = 100 + to,
		.term = 1, .seq = 1000, .entries = e,
	};
	ev = (struct raft_event) { .type = RAFT_EV_MESSAGE, .msg = &m };
}

static struct raft *step(void)
{
	case_step(c, node, &ev);
	return node->r;
}

static bool is_answered(void)
{
	return step()->outbox.n_held || node->up.n_msgs;
}

static void valid_prevote(void)
{
	begin(RAFT_MSG_PREVOTE, 3, 2);
	m.last_index = 1;
	m.last_term = 1;
}

static void test_header(void)
{
	table_begin("any message", valid_prevote, is_answered);
	REFUSES(m.from = 0);
	REFUSES(m.from = 2);
	REFUSES(m.term = 0);
	ACCEPTS(m.term = RAFT_MAX_TERM);
	REFUSES(m.term = RAFT_MAX_TERM + 1);
	ACCEPTS(m.n_entries = RAFT_MAX_BATCH);
	REFUSES(m.n_entries = RAFT_MAX_BATCH + 1);
	REFUSES(m.from = 1, m.from_inc = 100);
	ACCEPTS(m.from = 9);
	REFUSES(m.from = 9, m.last_term = 0);
	table_end();
}

static void valid_vote(void)
{
	valid_prevote();
	m.type = RAFT_MSG_VOTE;
	m.flags = RAFT_MSG_TRANSFER;
	m.term = 3;
	m.commit = 1;
	m.commit_term = 1;
}

/* A sender that gets past the first checks has its sequence number noted. */
static bool is_heard(void)
{
	return raft_peer_find(step(), m.from)->recv_seq == m.seq;
}

static void test_ballot(void)
{
	table_begin("a candidate's committed entry", valid_vote, is_heard);
	REFUSES(m.commit_term = 2);
	REFUSES(m.commit_term = 2, m.type = RAFT_MSG_PREVOTE);
	ACCEPTS(m.commit_term = 2, m.commit = 2);
	ACCEPTS(m.commit_term = 0);
	table_end();
}

static void test_alarm_table(void)
{
	struct raft_raised_alarm a = { .alarm = { .kind = RAFT_ALARM_HISTORY, .node = 10 } };
	bool repeated;

	valid_vote();
	m.commit_term = 2;
	for (m.from = 10; m.from < 10 + 2 * RAFT_MAX_NODES; m.from++)
		step();
	m.from--;
	ok(node->r->alarms.n == RAFT_MAX_NODES && raft_alarm_of(node->r, 10) &&
	   raft_alarm_of(node->r, m.from), "a full table of alarms keeps the oldest and newest");
	step();
	repeated = node->up.flags & RAFT_UP_STATE;
	raft_alarm_raise(node->r, &a);
	ok(!repeated && node->r->step.state_changed, "only a changed alarm is announced again");
	raft_alarm_end(node->r, raft_alarm_of(node->r, 10));
	ok(!raft_alarm_of(node->r, 10) && raft_alarm_of(node->r, 11) &&
	   raft_alarm_of(node->r, m.from), "the end of an alarm leaves the others");
}

static void valid_append(void)
{
	begin(RAFT_MSG_APPEND, 1, 2);
	m.term = 3;
	m.prev_index = 1;
	m.prev_term = 1;
	m.n_entries = 2;
	e[0] = (struct raft_entry) { .type = RAFT_ENTRY_NOOP, .term = 2 };
	e[1] = e[0];
}

static void test_append(void)
{
	table_begin("an APPEND", valid_append, is_answered);
	ACCEPTS(m.prev_index = RAFT_MAX_INDEX - RAFT_MAX_BATCH);
	REFUSES(m.prev_index = RAFT_MAX_INDEX - RAFT_MAX_BATCH + 1);
	ACCEPTS(m.n_entries = 0, m.prev_index = 0, m.prev_term = 0);
	REFUSES(m.n_entries = 0, m.prev_index = 0);
	ACCEPTS(m.commit_term = 3);
	REFUSES(m.commit_term = 4);
	ACCEPTS(e[1].term = 3);
	REFUSES(e[1].term = 4);
	REFUSES(e[1].term = 1);
	REFUSES(m.prev_term = 0, e[0].term = 0);
	REFUSES(e[0].type = RAFT_ENTRY_CONFIG);
	/* An entry without its command is only for the incarnation that is a witness. */
	ACCEPTS(m.to_inc = 0);
	ACCEPTS(e[0].type = RAFT_ENTRY_COMMAND);
	REFUSES(e[0].type = RAFT_ENTRY_COMMAND, m.to_inc = 0);
	table_end();
}

static void valid_early_append(void)
{
	valid_append();
	m.term = 1;
	e[0].term = 1;
	m.n_entries = 1;
	m.prev_index = RAFT_REORDER_EXTENTS * RAFT_EXTENT_ENTRIES - 1;
}

static bool is_buffered(void)
{
	return step()->follower.reorder.last;
}

static void test_early_append(void)
{
	table_begin("an APPEND after a gap", valid_early_append, is_buffered);
	REFUSES(m.prev_index++);
	ACCEPTS(m.prev_index = 2);
	REFUSES(m.n_entries = 0);
	REFUSES(m.term++);
	table_end();
}

static void valid_chunk(void)
{
	begin(RAFT_MSG_SNAPSHOT, 1, 2);
	m.snapshot_index = 9;
	m.snapshot_term = 1;
	m.snapshot_id = 7;
	m.commit_term = 1;
	m.n_entries = 1;
	e[0] = (struct raft_entry) { .type = RAFT_ENTRY_CHUNK, .len = 9, .snapshot_bytes = 99999 };
}

static bool chunk_accepted(void)
{
	return is_answered() || node->up.flags & RAFT_UP_CHUNK;
}

static void test_chunk(void)
{
	table_begin("a SNAPSHOT", valid_chunk, chunk_accepted);
	REFUSES(m.n_entries = 0);
	REFUSES(m.n_entries = 2);
	REFUSES(e->type = RAFT_ENTRY_COMMAND);
	REFUSES(m.snapshot_index = 0);
	ACCEPTS(m.snapshot_index = RAFT_MAX_INDEX);
	REFUSES(m.snapshot_index = RAFT_MAX_INDEX + 1);
	REFUSES(m.snapshot_term = 0);
	REFUSES(m.snapshot_term = 2);
	REFUSES(m.commit_term = 2);
	ACCEPTS(e->len = RAFT_MAX_CHUNK);
	REFUSES(e->len = RAFT_MAX_CHUNK + 1);
	REFUSES(e->len = 0, e->snapshot_bytes = 0);
	ACCEPTS(e->len = 0, e->chunk_offset = 99999);
	REFUSES(e->len = 0, e->chunk_offset = 100000);
	ACCEPTS(e->chunk_offset = 99990);
	REFUSES(e->chunk_offset = 99991);
	ACCEPTS(m.to_inc = 0);
	ACCEPTS(m.snapshot_id = 0);
	REFUSES(m.snapshot_id = 0, m.to_inc = 0);
	table_end();
}

static void valid_next_chunk(void)
{
	valid_chunk();
	step();
	e->chunk_offset = e->len;
}

static bool chunk_stored(void)
{
	step();
	return node->up.flags & RAFT_UP_CHUNK;
}

static void test_chunk_order(void)
{
	table_begin("the next chunk", valid_next_chunk, chunk_stored);
	REFUSES(e->chunk_offset--);
	REFUSES(e->chunk_offset++);
	REFUSES(e->len = 0);
	REFUSES(e->snapshot_bytes++);
	REFUSES(m.snapshot_id++);
	REFUSES(m.snapshot_index++);
	REFUSES(m.term++, m.snapshot_term++);
	ACCEPTS(e->chunk_offset = 0, m.snapshot_id++);
	REFUSES(e->chunk_offset = 0, m.snapshot_index--);
	ACCEPTS(e->chunk_offset = 0, m.snapshot_index--, m.term++);
	table_end();
}

/* An installation marks the log as durable before the disk has replaced it. */
static void test_held_ack(void)
{
	static u8 image[RAFT_SNAPSHOT_META];
	static struct raft_image img = { .index = 9, .term = 1 };

	valid_chunk();
	node->disk_stalls = true;
	case_propose(c, 1, 10);
	case_settle(c);
	img.conf = *raft_membership(node->r);
	e->len = raft_image_encode(&img, image);
	e->snapshot_bytes = e->len;
	CASE_EXPECT(c, step()->outbox.n_held);
	ev = (struct raft_event) {
		.type = RAFT_EV_INSTALLED, .installed = { node->up.snapshot, image, e->len },
	};
	ok(step()->log.base == 9 && !node->up.n_msgs,
	   "an installed snapshot is no proof that an earlier entry is on disk");
}

static void valid_heartbeat_reply(void)
{
	begin(RAFT_MSG_HEARTBEAT_RESP, 2, 1);
	m.verified_index = 1;
	m.durable_index = 1;
	m.round = node->r->lead.round;
	m.priority = 5;
	m.vote_lease_ns = 5;
}

static bool priority_noted(void)
{
	return raft_peer_find(step(), 2)->priority == 5;
}

static bool timeout_noted(void)
{
	return raft_peer_find(step(), 2)->election_timeout == 5;
}

static void test_heartbeat_reply(void)
{
	table_begin("a heartbeat's reply", valid_heartbeat_reply, priority_noted);
	REFUSES(m.verified_index++);
	REFUSES(m.verified_index--);
	REFUSES(m.round++);
	REFUSES(m.to_inc--);
	REFUSES(m.flags = RAFT_MSG_REJECT);
	table_end();

	table_begin("a follower's timeout", valid_heartbeat_reply, timeout_noted);
	REFUSES(m.seq = 1);
	ACCEPTS(step(), m.seq++, m.vote_lease_ns = 0);
	table_end();
}

static void valid_ack(void)
{
	begin(RAFT_MSG_APPEND_RESP, 2, 1);
	case_propose(c, 1, 10);
	m.match_index = 2;
}

static bool match_grows(void)
{
	return raft_peer_find(step(), 2)->match > 1;
}

static void test_ack(void)
{
	table_begin("an acknowledgment", valid_ack, match_grows);
	REFUSES(m.match_index++);
	REFUSES(m.flags = RAFT_MSG_BARE);
	REFUSES(m.flags = RAFT_MSG_LOST);
	table_end();
}

static void valid_forward(void)
{
	begin(RAFT_MSG_FORWARD, 2, 1);
	m.serial = 1;
	m.n_entries = 1;
	e[0] = (struct raft_entry) {
		.type = RAFT_ENTRY_COMMAND, .len = 1, .origin = 2, .incarnation = 102, .serial = 1,
	};
}

static bool log_grows(void)
{
	return step()->log.last > 1;
}

static void test_forward(void)
{
	table_begin("a FORWARD", valid_forward, log_grows);
	REFUSES(e->type = RAFT_ENTRY_NOOP);
	REFUSES(e->origin++);
	REFUSES(e->incarnation++);
	REFUSES(m.serial++);
	REFUSES(m.serial++, e->serial++);
	REFUSES(m.to_inc--);
	table_end();
}

static void valid_proposal(void)
{
	valid_forward();
	ev = (struct raft_event) { .type = RAFT_EV_PROPOSE, .propose = { .entries = e, .n = 1 } };
}

static void test_proposal(void)
{
	table_begin("a proposal", valid_proposal, log_grows);
	REFUSES(e->len = 0);
	REFUSES(e->client = 1);
	REFUSES(e->client_serial = 1);
	ACCEPTS(e->client = 1, e->client_serial = 1);
	REFUSES(e->type = RAFT_ENTRY_OPEN);
	ACCEPTS(e->type = RAFT_ENTRY_OPEN, e->len = 0);
	REFUSES(e->type = RAFT_ENTRY_OPEN, e->len = 0, e->client = 1, e->client_serial = 1);
	table_end();
}

static void valid_snapshot_report(void)
{
	static u8 image[RAFT_SNAPSHOT_META];
	u32 len;

	begin(0, 0, 1);
	ev = (struct raft_event) { .type = RAFT_EV_SNAPSHOT, .snapshot = { .index = 1, .id = 7 } };
	CASE_EXPECT(c, !raft_snapshot_encode(node->r, 1, image, &len, &ev.snapshot.term));
	ev.snapshot.total = len;
}

static bool has_snapshot(void)
{
	return step()->snap.latest.index;
}

static void valid_damage_report(void)
{
	valid_snapshot_report();
	step();
	ev.type = RAFT_EV_SNAPSHOT_DAMAGED;
}

static bool is_damaged(void)
{
	return step()->snap.damaged;
}

static void test_snapshot_reports(void)
{
	table_begin("the report of a new snapshot", valid_snapshot_report, has_snapshot);
	REFUSES(ev.snapshot.index++);
	REFUSES(ev.snapshot.term++);
	table_end();

	table_begin("the report of a damaged snapshot", valid_damage_report, is_damaged);
	REFUSES(ev.snapshot.index++);
	REFUSES(ev.snapshot.term++);
	REFUSES(ev.snapshot.id++);
	REFUSES(node = &c->nodes[1], ev.snapshot = node->r->snap.latest);
	table_end();
}

/* Node 2 has lost its log, and the leader has asked how much of the snapshot it has. */
static void valid_snapshot_reply(void)
{
	valid_snapshot_report();
	m = (struct raft_msg) {
		.type = RAFT_MSG_SNAPSHOT_RESP, .from = 2, .to = 1, .from_inc = 102, .to_inc = 101,
		.term = 1, .seq = 1000, .snapshot_index = 1, .snapshot_term = 1, .snapshot_id = 7,
		.bytes_stored = 1, .bytes_received = ev.snapshot.total,
	};
	raft_progress_reset(node->r, raft_peer_find(step(), 2), 1);
	ev = (struct raft_event) { .type = RAFT_EV_COMPACT, .index = 1 };
	step();
	ev = (struct raft_event) { .type = RAFT_EV_MESSAGE, .msg = &m };
}

static bool transfer_advances(void)
{
	return raft_peer_find(step(), 2)->snap.acked;
}

static void test_snapshot_reply(void)
{
	table_begin("a snapshot's reply", valid_snapshot_reply, transfer_advances);
	REFUSES(m.snapshot_index++);
	REFUSES(m.snapshot_term++);
	REFUSES(m.snapshot_id++);
	REFUSES(m.bytes_received++);
	ACCEPTS(m.bytes_received = 1);
	REFUSES(m.bytes_received = 0);
	table_end();
}

/* Node 2 boots with a new log, and a candidate claims to have an entry. */
static void valid_veto(void)
{
	const struct raft_hard_state hs = { };
	struct raft_config cfg = case_config(2);

	valid_prevote();
	cfg.unproven = true;
	raft_init(node->r, &cfg, c->now, 1, node->table, CASE_EXTENTS);
	raft_start(node->r, &hs);
}

static bool is_veto(void)
{
	return raft_bootstrap_result(node->r, raft_peer_find(step(), 3)) == RAFT_POLL_VETO;
}

static void test_veto(void)
{
	table_begin("a veto against a new group", valid_veto, is_veto);
	REFUSES(m.last_index = 0);
	REFUSES(m.last_index = 0, m.to_inc = 0);
	REFUSES(m.last_index = 0, step(), m.last_index = 1);
	table_end();
}

static void valid_write_report(void)
{
	valid_ack();
	ev = (struct raft_event) { .type = RAFT_EV_PERSISTED, .persisted = { node->seq, 2, 1 } };
}

static bool durable_grows(void)
{
	return raft_durable(step()) > 1;
}

static void test_write_report(void)
{
	table_begin("the report of a write", valid_write_report, durable_grows);
	REFUSES(ev.persisted.seq--);
	REFUSES(ev.persisted.seq++);
	REFUSES(ev.persisted.term++);
	REFUSES(ev.persisted.index++, ev.persisted.term = 0);
	table_end();
}

int main(void)
{
	test_header();
	test_ballot();
	test_alarm_table();
	test_append();
	test_early_append();
	test_chunk();
	test_chunk_order();
	test_held_ack();
	test_heartbeat_reply();
	test_ack();
	test_forward();
	test_proposal();
	test_snapshot_reports();
	test_snapshot_reply();
	test_veto();
	test_write_report();
	return tap_done();
}
