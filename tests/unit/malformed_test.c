// SPDX-License-Identifier: GPL-2.0
/*
 * malformed_test.c - the checks of settings and of stored data whose checksum is right. TAP.
 */
#include "core/internal.h"
#include "format/disk.h"
#include "format/snapshot_head.h"
#include "core_env.h"
#include "table.h"

#define LEARNER	RAFT_MEMBER_LEARNER
#define WITNESS	RAFT_MEMBER_WITNESS
#define PROMOTE	RAFT_MEMBER_PROMOTE
#define KEEP	RAFT_MEMBER_KEEP
#define GONE	RAFT_MEMBER_GONE
#define OLD	RAFT_MEMBER_OLD

static struct raft_config cfg;
static struct raft_membership conf;
static struct raft_change change;
static struct raft_image img;
static struct raft_snapshot_head head;
static struct raft_hard_state hs;
static struct raft_entry entry;
static u8 buf[RAFT_SNAPSHOT_META];
static u64 file_size, base_term;
static int flipped, state_bytes;
static bool bare;

static void valid_config(void)
{
	u32 i;

	cfg = case_config(1);
	for (i = 0; i < RAFT_MAX_NODES; i++)
		cfg.members[i].id = i + 1;
}

static bool config_accepted(void)
{
	return !raft_config_check(&cfg);
}

static void test_config(void)
{
	table_begin("settings", valid_config, config_accepted);
	REFUSES(cfg.id = 0);
	REFUSES(cfg.incarnation = 0);
	ACCEPTS(cfg.n_members = RAFT_MAX_NODES);
	REFUSES(cfg.n_members = RAFT_MAX_NODES + 1);
	REFUSES(cfg.heartbeat = 0);
	ACCEPTS(cfg.heartbeat = cfg.election_timeout - 1);
	REFUSES(cfg.heartbeat = cfg.election_timeout);
	ACCEPTS(cfg.lease_drift = 999999);
	REFUSES(cfg.lease_drift = 1000000);
	REFUSES(cfg.max_inflight = 0);
	ACCEPTS(cfg.max_inflight = RAFT_MAX_INFLIGHT);
	REFUSES(cfg.max_inflight = RAFT_MAX_INFLIGHT + 1);
	REFUSES(cfg.max_batch = 0);
	ACCEPTS(cfg.max_batch = RAFT_MAX_BATCH);
	REFUSES(cfg.max_batch = RAFT_MAX_BATCH + 1);
	REFUSES(cfg.max_chunk = 0);
	ACCEPTS(cfg.max_chunk = RAFT_MAX_CHUNK);
	REFUSES(cfg.max_chunk = RAFT_MAX_CHUNK + 1);
	REFUSES(cfg.max_inflight_bytes = 0);
	REFUSES(cfg.max_batch_bytes = 0);
	REFUSES(cfg.max_uncommitted = 0);
	REFUSES(cfg.members[0].id = 0);
	REFUSES(cfg.members[2].id = 1);
	REFUSES(cfg.members[2].flags = OLD);
	REFUSES(cfg.members[2].flags = LEARNER | WITNESS);
	ACCEPTS(cfg.members[1].flags = LEARNER, cfg.members[2].flags = WITNESS);
	REFUSES(cfg.members[1].flags = WITNESS, cfg.members[2].flags = WITNESS);
	table_end();
}

static void test_member_order(void)
{
	static const u32 orders[][4] = { { 4, 3, 2, 1 }, { 2, 3, 4, 1 }, { 3, 1, 4, 2 } };
	bool sorted = true;
	u32 i, k;

	cfg.n_members = 4;
	for (k = 0; k < ARRAY_SIZE(orders); k++) {
		for (i = 0; i < cfg.n_members; i++) {
			cfg.members[i].id = orders[k][i];
			cfg.members[i].addr[0] = orders[k][i];
		}
		raft_membership_initial(&cfg, &conf);
		for (i = 0; i < cfg.n_members; i++)
			sorted &= conf.m[i].id == i + 1 && conf.m[i].addr[0] == i + 1;
	}
	ok(sorted, "the initial members are sorted, and keep their addresses");
}

static void valid_membership(void)
{
	valid_config();
	conf = (struct raft_membership) { .n = 3 };
	memcpy(conf.m, cfg.members, sizeof(conf.m));
}

static bool membership_accepted(void)
{
	raft_membership_encode(&conf, buf);
	return !raft_membership_decode(&conf, buf, RAFT_CONFIG_BYTES);
}

static void test_membership(void)
{
	table_begin("a configuration", valid_membership, membership_accepted);
	REFUSES(conf.n = 0);
	ACCEPTS(conf.n = RAFT_MAX_NODES);
	ACCEPTS(conf.result = RAFT_CHANGE_TOO_SLOW);
	REFUSES(conf.result = RAFT_CHANGE_TOO_SLOW + 1);
	REFUSES(conf.m[0].id = 0);
	REFUSES(conf.m[1].id = 3);
	REFUSES(conf.m[1].id = 4);
	REFUSES(conf.n = 1, conf.m[0].flags = LEARNER);
	REFUSES(conf.n = 1, conf.m[0].flags = GONE | OLD);
	REFUSES(conf.m[0].flags = GONE);
	ACCEPTS(conf.m[0].flags = GONE | OLD);
	ACCEPTS(conf.m[0].flags = GONE | LEARNER);
	REFUSES(conf.m[0].flags = GONE | LEARNER | OLD);
	REFUSES(conf.m[0].flags = PROMOTE);
	ACCEPTS(conf.m[0].flags = PROMOTE | LEARNER | KEEP);
	REFUSES(conf.m[0].flags = PROMOTE | LEARNER | OLD);
	REFUSES(conf.m[0].flags = PROMOTE | LEARNER | GONE);
	REFUSES(conf.m[0].flags = LEARNER | KEEP);
	REFUSES(conf.m[0].flags = WITNESS | LEARNER);
	ACCEPTS(conf.m[0].flags = WITNESS | LEARNER | PROMOTE);
	REFUSES(conf.m[0].flags = WITNESS | LEARNER | PROMOTE | KEEP);
	REFUSES(conf.m[0].flags = WITNESS, conf.m[1].flags = WITNESS);
	REFUSES(conf.m[0].flags = WITNESS | OLD);
	ACCEPTS(conf.m[0].flags = WITNESS | OLD, conf.m[1].flags = OLD);
	table_end();
}

static void valid_change(void)
{
	u32 i;

	change = (struct raft_change) { .n = 1 };
	for (i = 0; i < RAFT_MAX_NODES; i++) {
		change.item[i].op = RAFT_OP_ADD_LEARNER;
		change.item[i].m.id = i + 1;
	}
}

static bool change_accepted(void)
{
	return !raft_change_check(&change);
}

static void test_change(void)
{
	struct raft_change_item *item = change.item;

	table_begin("a membership change", valid_change, change_accepted);
	REFUSES(change.n = 2);
	REFUSES(change.joint = true, change.n = 0);
	ACCEPTS(change.joint = true, change.n = RAFT_MAX_NODES);
	REFUSES(change.joint = true, change.n = RAFT_MAX_NODES + 1);
	REFUSES(change.joint = true, change.n = 2, item[1].m.id = 1);
	REFUSES(change.joint = true, item->op = RAFT_OP_ADDRESS);
	REFUSES(change.joint = true, item->op = RAFT_OP_ABORT);
	REFUSES(change.joint = true, item->op = RAFT_OP_JOIN);
	REFUSES(item->op = 0);
	ACCEPTS(item->op = RAFT_OP_JOIN);
	REFUSES(item->op = RAFT_OP_JOIN + 1);
	REFUSES(item->m.id = 0);
	ACCEPTS(item->m.id = 0, item->op = RAFT_OP_ABORT);
	table_end();
}

/* Each index is at its limit. */
static void valid_image(void)
{
	u32 i;

	valid_membership();
	conf.index = 5000;
	img = (struct raft_image) {
		.index = 5000, .term = 2, .conf = conf,
		.given_up = { .index = 5000, .subject = 9, .result = RAFT_CHANGE_GIVEN_UP },
		.tables.n_clients = RAFT_MAX_CLIENTS,
	};
	for (i = 0; i < RAFT_MAX_ORIGINS; i++)
		img.tables.origins[i] = (struct raft_dedup_record) { i + 1, .index = 5000 };
	for (i = 0; i < RAFT_MAX_CLIENTS; i++)
		img.tables.clients[i] = (struct raft_client) { i + 1, .index = 5000, .used = 5000 };
	flipped = -1;
	state_bytes = 0;
	bare = false;
}

static bool image_accepted(void)
{
	u32 len = raft_image_encode(&img, buf);
	const struct raft_snapshot s = { img.index, img.term, !bare, len + state_bytes };

	if (flipped >= 0) {
		buf[flipped] ^= 1;
		/* This also renews the checksum. */
		raft_image_mark_dropped(buf);
	}
	return !raft_snapshot_check(buf, len, &s);
}

static void test_image(void)
{
	/* The magic, version, reserved bytes, length, both counts, and the first origin's id. */
	static const int fixed[] = { 0, 4, 5, 6, 7, 77, 78, 79, 84, 8, 12, 16, 680 };
	struct raft_dedup_record *origin = img.tables.origins;
	struct raft_client *client = img.tables.clients;
	u32 i;

	table_begin("a snapshot's image", valid_image, image_accepted);
	ACCEPTS(flipped = 20);
	for (i = 0; i < ARRAY_SIZE(fixed); i++)
		REFUSES(flipped = fixed[i]);
	REFUSES(state_bytes = -1);
	ACCEPTS(state_bytes = 1);
	ACCEPTS(bare = true);
	REFUSES(bare = true, state_bytes = 1);
	ACCEPTS(img.index = RAFT_MAX_INDEX, img.term = RAFT_MAX_TERM);
	REFUSES(img.index = RAFT_MAX_INDEX + 1);
	REFUSES(img.term = RAFT_MAX_TERM + 1);
	REFUSES(img.term = 0);
	REFUSES(img.conf.n = 0);
	REFUSES(img.conf.index++);
	REFUSES(img.given_up.index++);
	ACCEPTS(img.given_up.result = RAFT_CHANGE_TOO_SLOW);
	REFUSES(img.given_up.result = RAFT_CHANGE_ABORTED);
	REFUSES(img.given_up.subject = 0, img.given_up.index = 0);
	REFUSES(img.given_up.subject = 0, img.given_up.result = 0);
	REFUSES(origin[0].index++);
	REFUSES(origin[RAFT_MAX_ORIGINS - 1].origin = 1);
	REFUSES(client[0].id = 0);
	REFUSES(client[1].id = 1);
	REFUSES(client[0].index++);
	REFUSES(client[0].used++);
	ACCEPTS(client[RAFT_MAX_CLIENTS - 1].id = 5000);
	REFUSES(client[1].used = 1);
	ACCEPTS(client[0].term = RAFT_MAX_TERM);
	REFUSES(client[0].term = RAFT_MAX_TERM + 1);
	table_end();
}

static void test_dropped_mark(void)
{
	bool before;

	valid_image();
	raft_image_encode(&img, buf);
	before = raft_image_dropped(buf);
	raft_image_mark_dropped(buf);
	ok(!before && raft_image_dropped(buf), "only a marked image has dropped commands");
}

static void valid_head(void)
{
	head = (struct raft_snapshot_head) {
		.state = RAFT_SLOT_PARTIAL, .group_id = 1, .node_id = 1,
		.of = { .index = 1, .term = 1, .total = 100000 },
	};
	file_size = RAFT_SNAPSHOT_HEAD_BYTES + head.of.total;
}

static bool head_accepted(void)
{
	raft_snapshot_head_encode(&head, buf);
	return !raft_snapshot_head_decode(&head, buf, file_size);
}

static void test_head(void)
{
	table_begin("a snapshot file's header", valid_head, head_accepted);
	ACCEPTS(head.of.index = RAFT_MAX_INDEX, head.of.term = RAFT_MAX_TERM);
	REFUSES(head.of.index = RAFT_MAX_INDEX + 1);
	REFUSES(head.of.index = 0);
	REFUSES(head.of.term = RAFT_MAX_TERM + 1);
	REFUSES(head.of.term = 0);
	ACCEPTS(head.of.total = RAFT_SNAPSHOT_TOTAL_MAX);
	REFUSES(head.of.total = RAFT_SNAPSHOT_TOTAL_MAX + 1);
	REFUSES(head.of.total = 0);
	REFUSES(head.group_id = 0);
	REFUSES(head.node_id = 0);
	ACCEPTS(head.image = RAFT_SNAPSHOT_META);
	REFUSES(head.image = RAFT_SNAPSHOT_META + 1);
	ACCEPTS(head.of.total = 9, head.image = 9);
	REFUSES(head.of.total = 9, head.image = 10);
	REFUSES(head.of.total = 9, head.stored = 10);
	ACCEPTS(file_size = RAFT_SNAPSHOT_HEAD_BYTES);
	REFUSES(file_size = RAFT_SNAPSHOT_HEAD_BYTES - 1);
	REFUSES(file_size--, head.stored = 100000);
	ACCEPTS(head.state = RAFT_SLOT_COMPLETE, head.stored = 100000, head.image = 1);
	REFUSES(head.state = RAFT_SLOT_COMPLETE, head.stored = 99999, head.image = 1);
	REFUSES(head.state = RAFT_SLOT_COMPLETE, head.stored = 100000);
	REFUSES(head.state = 99);
	table_end();
}

static void valid_log(void)
{
	valid_membership();
	base_term = 2;
	hs = (struct raft_hard_state) { .term = 2 };
	entry = (struct raft_entry) {
		.type = RAFT_ENTRY_CONFIG, .term = 2, .payload = buf, .len = RAFT_CONFIG_BYTES,
	};
}

static struct raft *boot(void)
{
	struct case_node *n = case_cluster_new(core_env("boot"))->nodes;

	raft_membership_encode(&conf, buf);
	raft_init(n->r, &cfg, 1, 1, n->table, CASE_EXTENTS);
	raft_extent_refill(n->r, core_env_alloc(NULL, raft_extent_size()));
	if (raft_log_begin(n->r, !!base_term, base_term) || raft_log_load(n->r, &entry) ||
	    raft_start(n->r, &hs))
		return NULL;
	return n->r;
}

static bool log_accepted(void)
{
	return boot();
}

static void test_log(void)
{
	table_begin("a log at boot", valid_log, log_accepted);
	ACCEPTS(base_term = RAFT_MAX_TERM, entry.term = RAFT_MAX_TERM, hs.term = RAFT_MAX_TERM);
	REFUSES(hs.term = RAFT_MAX_TERM + 1);
	REFUSES(entry.term = RAFT_MAX_TERM + 1);
	REFUSES(entry.term = 1);
	REFUSES(base_term = 0, entry.term = 0);
	REFUSES(entry.payload = NULL);
	REFUSES(entry.len--);
	table_end();
}

static struct raft_disk_scan scan;

/* The log is damaged after entry 3, and went on to entry 9. All of it is of the stored term. */
static void damaged_log(void)
{
	scan = (struct raft_disk_scan) {
		.state = { .term = 5, .vote = 2 }, .tail = { .index = 3, .term = 5 },
		.mends = true, .reach = 9, .reach_term = 5,
	};
}

static struct raft_disk_state state_at_boot(void)
{
	struct raft_disk_state st;

	raft_disk_boot(&scan, 1000, &st);
	return st;
}

static bool vote_kept(void)
{
	return state_at_boot().vote == 2;
}

static bool reach_taken(void)
{
	return state_at_boot().reach == 9;
}

static void test_damaged_log(void)
{
	table_begin("the vote beside a damaged log", damaged_log, vote_kept);
	REFUSES(scan.reach_term++);
	REFUSES(scan.tail.term++);
	table_end();

	table_begin("the reach of a damaged log", damaged_log, reach_taken);
	ACCEPTS(scan.state.reach = 8, scan.state.reach_term = 5);
	REFUSES(scan.state.reach = 10, scan.state.reach_term = 5);
	ACCEPTS(scan.state.reach = 10, scan.state.reach_term = 4);
	REFUSES(scan.state.reach = 8, scan.state.reach_term = 6);
	REFUSES(scan.state.reach = RAFT_REACH_NEW);
	table_end();
}

static bool boots_as_removed(u32 id)
{
	struct raft_status st;

	valid_log();
	cfg.id = id;
	conf.n = 2;
	raft_status(boot(), &st);
	return st.removed;
}

static bool table_accepted(u32 size)
{
	struct case_node *n = case_cluster_new(core_env("table"))->nodes;

	cfg = case_config(1);
	return !raft_init(n->r, &cfg, 1, 1, n->table, size);
}

int main(void)
{
	test_config();
	test_member_order();
	test_membership();
	test_change();
	test_image();
	test_dropped_mark();
	test_head();
	test_log();
	test_damaged_log();
	ok(!boots_as_removed(2) && boots_as_removed(3) && !boots_as_removed(4),
	   "at boot, only a former member counts as removed");
	ok(table_accepted(4) && !table_accepted(3) && !table_accepted(0),
	   "the size of the extent table must be a power of two");
	return tap_done();
}
