/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_snapshot_cases.h - tests snapshots and log compaction.  Part of core_cases.h.
 *
 * These snapshots have no state machine data.  They consist of the image, which is Raft's own
 * metadata: the members, the sessions and each node's last proposal.
 */
#ifndef _RAFT_CORE_SNAPSHOT_CASES_H
#define _RAFT_CORE_SNAPSHOT_CASES_H

static inline u8 *case_image(struct case_cluster *c, u32 id, u64 index,
			     struct raft_snapshot *s)
{
	u8 *meta = c->env->alloc(c->env, RAFT_SNAPSHOT_META);
	u32 len;

	CASE_EXPECT(c, !raft_snapshot_encode(c->nodes[id - 1].r, index, meta, &len, &s->term));
	s->index = index;
	s->id = 7;
	s->total = len;
	return meta;
}

static inline u8 *case_snapshot(struct case_cluster *c, u32 id, u64 index,
				struct raft_snapshot *s)
{
	struct raft_event ev = { .type = RAFT_EV_SNAPSHOT };
	u8 *meta = case_image(c, id, index, s);

	ev.snapshot = *s;
	case_step(c, &c->nodes[id - 1], &ev);
	CASE_EXPECT(c, case_status(c, id)->snapshot == index);
	return meta;
}

static inline int case_compact(struct case_cluster *c, u32 id, u64 index)
{
	struct raft_event ev = { .type = RAFT_EV_COMPACT, .index = index };

	case_step(c, &c->nodes[id - 1], &ev);
	return c->nodes[id - 1].up.refused;
}

/* Return a group of one node, whose log can use up to @extents blocks of memory. */
static inline struct case_cluster *case_alone(struct raft_case_env *env,
					      u32 extents)
{
	struct case_cluster *c = case_cluster_alloc(env);
	struct raft_config cfg = case_config(1);
	struct raft_hard_state hs = { 0 };
	struct case_node *n = &c->nodes[0];

	cfg.n_members = 1;
	c->now = CASE_MS;
	n->r = env->alloc(env, raft_size());
	CASE_EXPECT(c, !raft_init(n->r, &cfg, c->now, 1, n->table, extents));
	CASE_EXPECT(c, !raft_start(n->r, &hs));
	case_campaign(c, 1);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 1)->commit == 1);
	return c;
}

static inline void case_grow(struct case_cluster *c, u64 to)
{
	while (case_status(c, 1)->last < to) {
		CASE_EXPECT(c, case_propose(c, 1, 10) == 1);
		case_settle(c);
	}
	CASE_EXPECT(c, case_status(c, 1)->applied == to);
}

/*
 * Compaction drops exactly the requested entries, even at the boundary between two of the memory
 * blocks (extents) that hold the log.
 */
static inline void case_compact_at_extent_boundaries(struct raft_case_env *env)
{
	static const u64 at[] = { 1, 2, 255, 256, 257, 511, 512, 513, 1024 };
	struct case_cluster *c = case_alone(env, CASE_EXTENTS);
	struct raft *r = c->nodes[0].r;
	struct raft_snapshot s;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(at); i++) {
		case_grow(c, at[i] + 1);
		case_snapshot(c, 1, at[i], &s);
		CASE_EXPECT(c, s.term == 1);
		CASE_EXPECT(c, case_compact(c, 1, at[i] + 1) == -EINVAL);
		CASE_EXPECT(c, !(c->nodes[0].up.flags & RAFT_UP_PERSIST));
		CASE_EXPECT(c, !case_compact(c, 1, at[i]));
		CASE_EXPECT(c, c->nodes[0].up.persist.what == RAFT_PERSIST_BASE);
		CASE_EXPECT(c, c->nodes[0].up.persist.base == at[i]);
		case_settle(c);
		CASE_EXPECT(c, !case_compact(c, 1, at[i] - 1));
		CASE_EXPECT(c, case_status(c, 1)->first == at[i] + 1);
		CASE_EXPECT(c, !raft_entry_at(r, at[i]));
		CASE_EXPECT(c, raft_entry_at(r, at[i] + 1)->serial == at[i]);
		CASE_EXPECT(c, !raft_entry_at(r, at[i] + 2));
	}
	CASE_EXPECT(c, raft_extent_reclaim(r));
}

/*
 * A log that is compacted regularly keeps accepting entries, even if its table of memory blocks
 * (extents) has only two slots.
 */
static inline void case_extent_table_wraps(struct raft_case_env *env)
{
	struct case_cluster *c = case_alone(env, 2);
	struct raft_snapshot s;
	u64 index;

	for (index = 100; index < 3000; index += 200) {
		case_grow(c, index);
		case_snapshot(c, 1, index - 50, &s);
		CASE_EXPECT(c, !case_compact(c, 1, index - 60));
		case_settle(c);
		CASE_EXPECT(c, !raft_entry_at(c->nodes[0].r, index - 60));
		CASE_EXPECT(c, raft_entry_at(c->nodes[0].r, index - 59)->serial == index - 60);
		while (raft_extent_reclaim(c->nodes[0].r))
			;
	}
}

/* A fully compacted log keeps its last index and term, and accepts new entries. */
static inline void case_compact_whole_log(struct raft_case_env *env)
{
	struct case_cluster *c = case_alone(env, CASE_EXTENTS);
	struct raft_snapshot s;

	case_grow(c, 256);
	case_snapshot(c, 1, 256, &s);
	CASE_EXPECT(c, !case_compact(c, 1, 256));
	CASE_EXPECT(c, case_status(c, 1)->last == 256);
	CASE_EXPECT(c, case_status(c, 1)->last_term == 1);
	CASE_EXPECT(c, case_status(c, 1)->first == 257);
	case_settle(c);
	case_grow(c, 258);
}

/*
 * A snapshot's Raft metadata (its "image") is rejected if it is truncated or corrupt, or has the
 * wrong index or term.
 */
static inline void case_image_is_checked(struct raft_case_env *env)
{
	struct case_cluster *c = case_alone(env, CASE_EXTENTS);
	struct raft_snapshot s, other;
	u64 i;
	u8 *meta;

	case_grow(c, 5);
	meta = case_image(c, 1, 4, &s);
	CASE_EXPECT(c, !raft_snapshot_check(meta, s.total, &s));
	CASE_EXPECT(c, !raft_snapshot_check(meta, RAFT_SNAPSHOT_META, &s));
	other = s;
	other.index++;
	CASE_EXPECT(c, raft_snapshot_check(meta, s.total, &other) == -EINVAL);
	other = s;
	other.term++;
	CASE_EXPECT(c, raft_snapshot_check(meta, s.total, &other) == -EINVAL);
	for (i = 0; i < s.total; i++) {
		CASE_EXPECT(c, raft_snapshot_check(meta, i, &s) == -EINVAL);
		meta[i] ^= 1 << (i & 7);
		CASE_EXPECT(c, raft_snapshot_check(meta, s.total, &s) == -EINVAL);
		meta[i] ^= 1 << (i & 7);
	}
}

static inline void case_boot(struct case_cluster *c, struct case_node *n,
			     const struct raft_snapshot *s, const u8 *meta)
{
	struct raft_config cfg = case_config(1);

	n->r = c->env->alloc(c->env, raft_size());
	memset(n->table, 0, sizeof(n->table));
	CASE_EXPECT(c, !raft_init(n->r, &cfg, c->now, 1, n->table, CASE_EXTENTS));
	raft_extent_refill(n->r, c->env->alloc(c->env, raft_extent_size()));
	CASE_EXPECT(c, !raft_snapshot_load(n->r, s, meta, s->total));
}

/* At startup, a node keeps its log only if the log matches the snapshot's last entry. */
static inline void case_boot_from_snapshot(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_entry e = { .term = 1, .type = RAFT_ENTRY_NOOP };
	struct raft_hard_state hs = { .term = 3 };
	struct raft_snapshot s;
	u8 *meta;
	u32 i;

	for (i = 0; i < 3; i++)
		case_propose(c, 1, 10);
	case_settle(c);
	meta = case_image(c, 1, 3, &s);

	case_boot(c, &c->nodes[0], &s, meta);
	for (i = 0; i < 4; i++)
		CASE_EXPECT(c, !raft_log_load(c->nodes[0].r, &e));
	CASE_EXPECT(c, !raft_start(c->nodes[0].r, &hs));
	CASE_EXPECT(c, case_status(c, 1)->first == 1);
	CASE_EXPECT(c, case_status(c, 1)->last == 4);
	CASE_EXPECT(c, case_status(c, 1)->applied == 3);

	case_boot(c, &c->nodes[0], &s, meta);
	CASE_EXPECT(c, !raft_log_begin(c->nodes[0].r, 3, 1));
	CASE_EXPECT(c, !raft_log_load(c->nodes[0].r, &e));
	CASE_EXPECT(c, !raft_start(c->nodes[0].r, &hs));
	CASE_EXPECT(c, case_status(c, 1)->first == 4);
	CASE_EXPECT(c, case_status(c, 1)->last == 4);

	/* The log is discarded if it ends before the snapshot's last entry. */
	case_boot(c, &c->nodes[0], &s, meta);
	CASE_EXPECT(c, !raft_log_load(c->nodes[0].r, &e));
	CASE_EXPECT(c, !raft_start(c->nodes[0].r, &hs));
	CASE_EXPECT(c, case_status(c, 1)->first == 4 && c->status.last == 3);

	/* The log is discarded if entry 3 has a different term than in the snapshot. */
	case_boot(c, &c->nodes[0], &s, meta);
	CASE_EXPECT(c, !raft_log_load(c->nodes[0].r, &e));
	e.term = 2;
	CASE_EXPECT(c, !raft_log_load(c->nodes[0].r, &e));
	CASE_EXPECT(c, !raft_log_load(c->nodes[0].r, &e));
	CASE_EXPECT(c, !raft_log_load(c->nodes[0].r, &e));
	CASE_EXPECT(c, !raft_start(c->nodes[0].r, &hs));
	CASE_EXPECT(c, case_status(c, 1)->first == 4);
	CASE_EXPECT(c, case_status(c, 1)->last == 3);
	CASE_EXPECT(c, case_status(c, 1)->last_term == 1);

	case_boot(c, &c->nodes[0], &s, meta);
	CASE_EXPECT(c, raft_log_begin(c->nodes[0].r, 4, 1) == -EINVAL);
}

/*
 * raft_snapshot_encode() processes a limited number of entries per call, and returns -EAGAIN until
 * it has reached the snapshot's index.
 */
static inline void case_image_in_steps(struct raft_case_env *env)
{
	struct case_cluster *c = case_alone(env, CASE_EXTENTS);
	struct raft *r = c->nodes[0].r;
	u8 *meta = env->alloc(env, RAFT_SNAPSHOT_META);
	u64 term, index = 2000;
	u32 len, calls = 1;

	case_grow(c, index);
	while (raft_snapshot_encode(r, index, meta, &len, &term) == -EAGAIN)
		calls++;
	CASE_EXPECT(c, calls == 2);
	CASE_EXPECT(c, !raft_snapshot_encode(r, index, meta, &len, &term));
	CASE_EXPECT(c, raft_snapshot_encode(r, index - 1, meta, &len, &term) == -ESTALE);
}

/*
 * After a snapshot at index 3 has begun, a snapshot at index 2 requires replaying entries from
 * disk.  raft_snapshot_encode() returns -EBUSY until those entries are durable, and then -ESTALE,
 * which tells the caller to replay them.
 */
static inline void case_replay_waits_for_disk(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u8 *meta = env->alloc(env, RAFT_SNAPSHOT_META);
	struct case_node *n = &c->nodes[0];
	u64 term;
	u32 len;

	n->disk_stalls = true;
	case_propose(c, 1, 10);
	case_propose(c, 1, 10);
	case_settle(c);
	CASE_EXPECT(c, !raft_snapshot_encode(n->r, 3, meta, &len, &term));
	CASE_EXPECT(c, raft_snapshot_encode(n->r, 2, meta, &len, &term) == -EBUSY);
	case_persist(c, n);
	CASE_EXPECT(c, raft_snapshot_encode(n->r, 2, meta, &len, &term) == -ESTALE);
}

/*
 * A "bare" snapshot has Raft's metadata but no state machine data.  A witness (a voter that stores
 * no commands) can take only bare snapshots.  An ordinary voter cannot take them.
 */
static inline void case_bare_snapshot(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_node *n = &c->nodes[2];
	struct raft_event ev = { .type = RAFT_EV_SNAPSHOT };
	struct raft_config cfg = case_config(3);
	u8 *meta = env->alloc(env, RAFT_SNAPSHOT_META);
	struct raft_hard_state hs = { .term = 1, .commit = 2 };
	struct raft_entry e = { .term = 1, .type = RAFT_ENTRY_NOOP };
	struct raft_snapshot s;
	u64 term;
	u32 len;

	CASE_EXPECT(c, raft_snapshot_encode_bare(c->nodes[0].r, meta, &s) == -EOPNOTSUPP);
	cfg.members[2].flags = RAFT_MEMBER_WITNESS;
	n->r = env->alloc(env, raft_size());
	CASE_EXPECT(c, !raft_init(n->r, &cfg, c->now, 1, n->table, CASE_EXTENTS));
	raft_extent_refill(n->r, env->alloc(env, raft_extent_size()));
	CASE_EXPECT(c, !raft_log_load(n->r, &e));
	e.type = RAFT_ENTRY_COMMAND;
	CASE_EXPECT(c, !raft_log_load(n->r, &e));
	CASE_EXPECT(c, !raft_start(n->r, &hs));
	case_campaign(c, 3);
	CASE_EXPECT(c, case_status(c, 3)->applied == 2);
	CASE_EXPECT(c, case_status(c, 3)->bare == 2);
	CASE_EXPECT(c, raft_snapshot_encode(n->r, 2, meta, &len, &term) == -EOPNOTSUPP);
	CASE_EXPECT(c, !raft_snapshot_encode_bare(n->r, meta, &s));
	CASE_EXPECT(c, s.index == 2 && s.term == 1 && !s.id);
	CASE_EXPECT(c, !raft_snapshot_check(meta, s.total, &s));
	s.total++;
	CASE_EXPECT(c, raft_snapshot_check(meta, s.total, &s) == -EINVAL);
	s.total -= 2;
	CASE_EXPECT(c, raft_snapshot_check(meta, s.total, &s) == -EINVAL);
	s.total++;
	ev.snapshot = s;
	case_step(c, n, &ev);
	CASE_EXPECT(c, case_status(c, 3)->snapshot == 2);
	CASE_EXPECT(c, case_status(c, 3)->bare == 1);
	CASE_EXPECT(c, !case_compact(c, 3, 2));
	CASE_EXPECT(c, raft_snapshot_encode_bare(n->r, meta, &s) == -EEXIST);
}

/*
 * A node that is being added as a witness receives entries without their commands.  Once it has
 * applied such an entry, it may take a "bare" snapshot, which has no state machine data.
 *
 * The node may have to compact its log to fit the configuration entry that makes it a witness.
 */
static inline void case_bare_before_witness(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct case_node *n = &c->nodes[2];
	struct raft_config cfg = case_config(3);
	u8 *meta = env->alloc(env, RAFT_SNAPSHOT_META);
	struct raft_hard_state hs = { .term = 1, .commit = 1 };
	struct raft_entry e = { .term = 1, .type = RAFT_ENTRY_COMMAND };
	struct raft_snapshot s;

	cfg.n_members = 2;
	n->r = env->alloc(env, raft_size());
	CASE_EXPECT(c, !raft_init(n->r, &cfg, c->now, 1, n->table, CASE_EXTENTS));
	raft_extent_refill(n->r, env->alloc(env, raft_extent_size()));
	CASE_EXPECT(c, !raft_log_load(n->r, &e));
	CASE_EXPECT(c, !raft_start(n->r, &hs));
	CASE_EXPECT(c, raft_snapshot_encode_bare(n->r, meta, &s) == -EOPNOTSUPP);
	case_campaign(c, 3);
	CASE_EXPECT(c, case_status(c, 3)->applied == 1);
	CASE_EXPECT(c, !raft_snapshot_encode_bare(n->r, meta, &s));
	CASE_EXPECT(c, s.index == 1 && !s.id);
}

/* Deliver @len bytes of snapshot @s, starting at @offset, from node 2 to node 1. */
static inline void case_chunk(struct case_cluster *c, u64 seq, u64 offset,
			      u32 len, const struct raft_snapshot *s)
{
	struct case_msg m = {
		.m = {
			.type = RAFT_MSG_SNAPSHOT, .from = 2, .to = 1,
			.from_inc = 102, .to_inc = 101, .seq = seq, .term = 5,
			.snapshot_index = s->index, .snapshot_term = s->term,
			.snapshot_id = s->id, .n_entries = 1,
		},
	};

	m.entries[0].type = RAFT_ENTRY_CHUNK;
	m.entries[0].snapshot_bytes = s->total;
	m.entries[0].chunk_offset = offset;
	m.entries[0].len = len;
	case_deliver(c, &m);
}

/*
 * A node takes no snapshot of its own while it is receiving one, unless the sender is no longer the
 * leader.
 *
 * The next leader may send entries instead of a snapshot.  If they fill the log, the node needs its
 * own snapshot in order to compact the log.
 */
static inline void case_transfer_blocks_local_snapshot(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_snapshot s = { .index = 9, .term = 4, .id = 7, .total = 1000 };
	struct case_msg m = { .m = {
		.type = RAFT_MSG_APPEND, .from = 3, .to = 1, .from_inc = 103,
		.to_inc = 101, .seq = 1, .term = 6, .prev_index = 1, .prev_term = 1,
	} };
	u8 *meta = env->alloc(env, RAFT_SNAPSHOT_META);
	struct raft *r = c->nodes[0].r;
	u64 term;
	u32 len;

	case_chunk(c, 1, 0, 600, &s);
	CASE_EXPECT(c, c->nodes[0].up.flags & RAFT_UP_CHUNK);
	case_persist(c, &c->nodes[0]);
	CASE_EXPECT(c, raft_snapshot_encode(r, 1, meta, &len, &term) == -EBUSY);
	case_deliver(c, &m);
	case_persist(c, &c->nodes[0]);
	CASE_EXPECT(c, case_status(c, 1)->leader == 3);
	CASE_EXPECT(c, !raft_snapshot_encode(r, 1, meta, &len, &term));
	/* The new leader resumes the same transfer, which blocks local snapshots again. */
	m.m.type = RAFT_MSG_SNAPSHOT;
	m.m.seq = 2;
	m.m.snapshot_index = s.index;
	m.m.snapshot_term = s.term;
	m.m.snapshot_id = s.id;
	m.m.n_entries = 1;
	m.entries[0].type = RAFT_ENTRY_CHUNK;
	m.entries[0].snapshot_bytes = s.total;
	case_deliver(c, &m);
	CASE_EXPECT(c, raft_snapshot_encode(r, 1, meta, &len, &term) == -EBUSY);
}

/*
 * A follower accepts the chunks of one snapshot in order, and uses the snapshot only once it is
 * installed (pitfalls 48 to 50 in pitfalls.rst).
 */
static inline void case_chunks_in_order(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env), *d = case_cluster_new(env);
	struct raft_event stored = { .type = RAFT_EV_STORED };
	struct raft_event installed = { .type = RAFT_EV_INSTALLED };
	struct raft_update *up = &d->nodes[0].up;
	struct raft_snapshot s, other;
	u32 i;
	u8 *meta;

	for (i = 0; i < 3; i++)
		case_propose(c, 2, 10);
	case_settle(c);
	meta = case_image(c, 1, 4, &s);
	other = s;
	other.index = 3;
	case_chunk(d, 1, 100, 100, &s);
	CASE_EXPECT(d, !(up->flags & RAFT_UP_CHUNK));
	case_chunk(d, 2, 0, 100, &s);
	CASE_EXPECT(d, up->flags & RAFT_UP_CHUNK && !up->chunk.offset);
	case_chunk(d, 3, 0, 100, &s);
	CASE_EXPECT(d, !(up->flags & RAFT_UP_CHUNK));
	case_chunk(d, 4, 0, 100, &other);
	CASE_EXPECT(d, !(up->flags & RAFT_UP_CHUNK));
	CASE_EXPECT(d, !(up->flags & RAFT_UP_INSTALL));
	case_chunk(d, 5, 100, (u32)s.total - 100, &s);
	CASE_EXPECT(d, up->flags & RAFT_UP_CHUNK && up->chunk.offset == 100);
	CASE_EXPECT(d, up->flags & RAFT_UP_INSTALL);
	stored.stored.of = s;
	stored.stored.bytes = s.total;
	case_step(d, &d->nodes[0], &stored);
	CASE_EXPECT(d, !(up->flags & RAFT_UP_INSTALL));
	CASE_EXPECT(d, !case_status(d, 1)->commit);
	installed.installed.of = s;
	installed.installed.meta = meta;
	installed.installed.len = s.total;
	case_step(d, &d->nodes[0], &installed);
	CASE_EXPECT(d, up->flags & RAFT_UP_SNAPSHOT);
	CASE_EXPECT(d, up->persist.what & RAFT_PERSIST_BASE);
	CASE_EXPECT(d, case_status(d, 1)->applied == 4);
	CASE_EXPECT(d, case_status(d, 1)->first == 5);
	case_chunk(d, 6, 0, 100, &s);
	CASE_EXPECT(d, !(up->flags & RAFT_UP_CHUNK));
}

/* If a follower fails to store a snapshot's last chunk, it accepts a resend from offset 0. */
static inline void case_last_chunk_lost(struct raft_case_env *env)
{
	struct raft_snapshot s = { .index = 4, .term = 1, .id = 7, .total = 400 };
	struct raft_event stored = { .type = RAFT_EV_STORED };
	struct case_cluster *d = case_cluster_new(env);
	struct raft_update *up = &d->nodes[0].up;
	u64 at;

	for (at = 0; at < s.total; at += 100)
		case_chunk(d, 1 + at, at, 100, &s);
	CASE_EXPECT(d, up->flags & RAFT_UP_CHUNK && up->chunk.offset == 300);
	CASE_EXPECT(d, up->flags & RAFT_UP_INSTALL);
	stored.stored.of = s;
	stored.stored.bytes = 300;
	case_step(d, &d->nodes[0], &stored);
	CASE_EXPECT(d, !(up->flags & RAFT_UP_INSTALL));
	stored.type = RAFT_EV_STORED;
	stored.stored.bytes = 0;
	case_step(d, &d->nodes[0], &stored);
	case_chunk(d, 500, 0, 100, &s);
	CASE_EXPECT(d, up->flags & RAFT_UP_CHUNK && !up->chunk.offset);
}

/* A restarted follower reports how much of a snapshot it has stored, and continues from there. */
static inline void case_transfer_resumes_after_restart(struct raft_case_env *env)
{
	struct raft_snapshot s = { .index = 4, .term = 1, .id = 7, .total = 1000 };
	struct case_cluster *d = case_cluster_new(env);
	struct raft_config cfg = case_config(1);
	struct raft_hard_state hs = { 0 };
	struct case_node *n = &d->nodes[0];
	const struct raft_msg *m = n->up.msgs;

	n->r = env->alloc(env, raft_size());
	CASE_EXPECT(d, !raft_init(n->r, &cfg, d->now, 1, n->table, CASE_EXTENTS));
	raft_snapshot_resume(n->r, &s, 600);
	CASE_EXPECT(d, !raft_start(n->r, &hs));
	case_chunk(d, 1, 0, 0, &s);
	case_persist(d, n);
	CASE_EXPECT(d, n->up.n_msgs == 1 && m->type == RAFT_MSG_SNAPSHOT_RESP);
	CASE_EXPECT(d, m->ack_seq == 1 && m->bytes_stored == 600);
	CASE_EXPECT(d, m->bytes_received == 600);
	case_chunk(d, 2, 600, 400, &s);
	CASE_EXPECT(d, n->up.flags & RAFT_UP_CHUNK && n->up.chunk.offset == 600);
}

/*
 * Report node 3's progress with snapshot @s to the leader.  Return the number of chunks that the
 * leader then sends, and store the offset of the first in @first.
 */
static inline u32 case_snapshot_resp(struct case_cluster *c, u64 ack_seq,
				     u64 received, u64 stored, u64 *first,
				     const struct raft_snapshot *s)
{
	struct case_msg m = { .m = {
		.type = RAFT_MSG_SNAPSHOT_RESP, .from = 3, .to = 1, .term = 1,
		.seq = 1000 + c->sent[0]++, .from_inc = 103, .to_inc = 101,
		.ack_seq = ack_seq, .snapshot_index = s->index, .snapshot_term = s->term,
		.snapshot_id = s->id, .bytes_stored = stored, .bytes_received = received,
	} };
	const struct raft_update *up = &c->nodes[0].up;
	u32 i, n = 0;

	case_deliver(c, &m);
	for (i = 0; i < up->n_msgs; i++) {
		if (up->msgs[i].type != RAFT_MSG_SNAPSHOT || up->msgs[i].to != 3 ||
		    !up->msgs[i].chunk.len)
			continue;
		if (!n++)
			*first = up->msgs[i].chunk.offset;
	}
	return n;
}

/*
 * A leader sends only the snapshot chunks that the follower lacks.  A send window limits how far
 * the leader may run ahead of the bytes that the follower has stored on disk.
 */
static inline void case_chunks_in_flight(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	u64 part = 4096, first = 0, question = 0;
	struct raft_config cfg = case_config(1);
	struct raft_event ev = { .type = RAFT_EV_SNAPSHOT };
	struct raft_update *up = &c->nodes[0].up;
	struct raft_snapshot s;
	u32 i;

	cfg.max_chunk = part;
	CASE_EXPECT(c, !raft_reconfigure(c->nodes[0].r, &cfg));
	for (i = 0; i < 3; i++)
		case_propose(c, 1, 10);
	case_settle_without_3(c);
	case_image(c, 1, 4, &s);
	s.total = 20 * part;
	ev.snapshot = s;
	case_step(c, &c->nodes[0], &ev);
	CASE_EXPECT(c, !case_compact(c, 1, 4));
	case_settle_without_3(c);
	/* A heartbeat round shows that node 3 needs entry 2, which has been compacted. */
	c->now += 10 * CASE_MS;
	ev.type = RAFT_EV_TICK;
	case_step(c, &c->nodes[0], &ev);
	case_settle(c);
	for (i = 0; i < 10 && !question; i++) {
		c->now += 10 * CASE_MS;
		case_step(c, &c->nodes[0], &ev);
		if (up->n_msgs && up->msgs[up->n_msgs - 1].type == RAFT_MSG_SNAPSHOT)
			question = up->msgs[up->n_msgs - 1].seq;
	}
	CASE_EXPECT(c, question);
	/*
	 * The initial send window is eight chunks.  One chunk that the follower has received but
	 * not yet stored counts against the window, so the leader sends seven.
	 */
	CASE_EXPECT(c, case_snapshot_resp(c, question, 3 * part, 2 * part, &first, &s) == 7);
	CASE_EXPECT(c, first == 3 * part);
	/* The window advances when chunks are stored, not when they are received. */
	CASE_EXPECT(c, !case_snapshot_resp(c, 0, 5 * part, 2 * part, &first, &s));
	CASE_EXPECT(c, case_snapshot_resp(c, 0, 6 * part, 3 * part, &first, &s) == 1);
	CASE_EXPECT(c, first == 10 * part);
	CASE_EXPECT(c, !case_snapshot_resp(c, 0, 21 * part, 5 * part, &first, &s));
}

static inline void case_install(struct case_cluster *c, u8 *meta,
				const struct raft_snapshot *s)
{
	struct raft_event ev = { .type = RAFT_EV_INSTALLED };

	ev.installed.of = *s;
	ev.installed.meta = meta;
	ev.installed.len = s->total;
	case_step(c, &c->nodes[0], &ev);
}

/* Run an election until node 1 leads, and then drop the undelivered messages. */
static inline void case_until_1_leads(struct case_cluster *c)
{
	u32 i, rounds = 0;

	case_campaign(c, 1);
	while (case_status(c, 1)->role != RAFT_LEADER) {
		CASE_EXPECT(c, rounds++ < 100);
		if (c->count) {
			struct case_msg *m = &c->ring[c->head];

			c->head = (c->head + 1) % CASE_MSGS;
			c->count--;
			case_deliver(c, m);
		}
		for (i = 0; i < CASE_NODES; i++)
			case_persist(c, &c->nodes[i]);
	}
	case_drop_all(c);
}

/*
 * If a node becomes leader while it installs a snapshot, the installation commits the entries that
 * the snapshot covers.
 */
static inline void case_installed_at_leader(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env), *d = case_cluster_new(env);
	struct raft_event stored = { .type = RAFT_EV_STORED };
	struct case_msg *m = env->alloc(env, sizeof(*m));
	struct raft_snapshot s;
	u32 i;
	u8 *meta;

	m->m = (struct raft_msg) {
		.type = RAFT_MSG_APPEND, .from = 2, .to = 1,
		.from_inc = 102, .to_inc = 101, .seq = 9, .term = 5,
		.n_entries = 4,
	};

	for (i = 0; i < 3; i++)
		case_propose(c, 2, 10);
	case_settle(c);
	meta = case_image(c, 1, 4, &s);
	case_chunk(d, 1, 0, (u32)s.total, &s);
	CASE_EXPECT(d, d->nodes[0].up.flags & RAFT_UP_INSTALL);
	stored.stored.of = s;
	stored.stored.bytes = s.total;
	case_step(d, &d->nodes[0], &stored);
	for (i = 0; i < 4; i++)
		m->entries[i] = *raft_entry_at(c->nodes[0].r, i + 1);
	case_deliver(d, m);
	CASE_EXPECT(d, case_status(d, 1)->last == 4);
	case_until_1_leads(d);
	CASE_EXPECT(d, !case_status(d, 1)->commit);
	CASE_EXPECT(d, case_status(d, 1)->uncommitted_bytes == 30);
	case_install(d, meta, &s);
	CASE_EXPECT(d, case_status(d, 1)->commit == 4);
	CASE_EXPECT(d, !case_status(d, 1)->uncommitted_bytes);
}

/* Replace the cluster's first node by node @id, which knows only the snapshot @s. */
static inline void case_start_from_image(struct case_cluster *c, u32 id,
					 const struct raft_snapshot *s, const u8 *meta)
{
	struct raft_config *cfg = c->env->alloc(c->env, sizeof(*cfg));
	struct case_node *n = &c->nodes[0];
	struct raft_hard_state hs = { .term = 1 };

	n->r = c->env->alloc(c->env, raft_size());
	memset(n->table, 0, sizeof(n->table));
	*cfg = case_config(id);
	cfg->n_members = 0;
	CASE_EXPECT(c, !raft_init(n->r, cfg, c->now, 1, n->table, CASE_EXTENTS));
	CASE_EXPECT(c, !raft_snapshot_load(n->r, s, meta, s->total));
	CASE_EXPECT(c, !raft_start(n->r, &hs));
}

/* A node that starts from a snapshot knows which member was removed for failing to catch up. */
static inline void case_image_keeps_removed_members(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_snapshot s;
	u32 id;
	u8 *meta;

	case_change(c, 1, RAFT_OP_ADD_VOTER, 9, false);
	case_settle(c);
	case_heartbeats(c, 520);
	CASE_EXPECT(c, case_status(c, 1)->given_up == 9);
	meta = case_image(c, 1, 3, &s);
	for (id = 8; id <= 9; id++) {
		case_start_from_image(c, id, &s, meta);
		CASE_EXPECT(c, case_status(c, 1)->removed == (id == 9));
		CASE_EXPECT(c, case_status(c, 1)->given_up == 9);
		CASE_EXPECT(c, c->status.given_up_index == 3);
		CASE_EXPECT(c, c->status.given_up_why == RAFT_CHANGE_GIVEN_UP);
	}
}

/* A snapshot remembers a removed node through later changes, so that its id is not given again. */
static inline void case_image_keeps_highest_id(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_snapshot s;
	u8 *meta;

	case_change(c, 1, RAFT_OP_REMOVE, 3, false);
	case_settle(c);
	case_change(c, 1, RAFT_OP_DEMOTE, 2, false);
	case_settle(c);
	case_change(c, 1, RAFT_OP_REMOVE, 2, false);
	case_settle(c);
	case_change(c, 1, RAFT_OP_ADD_LEARNER, 2, false);
	case_settle(c);
	meta = case_image(c, 1, 5, &s);
	case_start_from_image(c, 1, &s, meta);
	CASE_EXPECT(c, raft_highest_id(c->nodes[0].r) == 3);
}

#endif /* _RAFT_CORE_SNAPSHOT_CASES_H */
