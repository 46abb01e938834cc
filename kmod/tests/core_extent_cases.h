/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_extent_cases.h - tests how a struct raft uses memory.  Part of core_cases.h.
 *
 * The protocol code never allocates memory.  Its caller supplies fixed-size blocks, called extents.
 */
#ifndef _RAFT_CORE_EXTENT_CASES_H
#define _RAFT_CORE_EXTENT_CASES_H

/* Take away all spare memory blocks (extents) from @r, and attach @r to the empty pool @none. */
static inline void case_no_extents(struct raft *r, struct raft_extent_pool *none)
{
	none->first = NULL;
	none->n = 0;
	raft_extent_share(r, none);
	while (raft_extent_pool_take(none))
		;
}

/* Like case_step(), but do not refill the node's pool of spare memory first. */
static inline void case_step_no_refill(struct case_cluster *c, struct case_node *n,
				       struct raft_event *ev)
{
	ev->now = c->now;
	ev->boot_now = c->now;
	ev->log_room = 1 << 20;
	raft_step(n->r, ev, &n->up);
	case_take_update(c, n);
}

/* Proposals keep their order when the ring of pending proposals fills up and wraps around. */
static inline void case_pending_ring_wraps(struct raft_case_env *env)
{
	static const u32 burst[] = { 700, RAFT_MAX_PENDING, 3, 1020, 257 };
	struct case_cluster *c = case_alone(env, CASE_EXTENTS);
	struct case_node *n = &c->nodes[0];
	u64 serial = 0;
	u32 i, k;

	for (i = 0; i < ARRAY_SIZE(burst); i++) {
		n->disk_stalls = true;
		for (k = 0; k < burst[i]; k++) {
			CASE_EXPECT(c, case_propose(c, 1, 4) == 1);
			CASE_EXPECT(c, n->up.first_serial == ++serial);
		}
		if (burst[i] == RAFT_MAX_PENDING) {
			CASE_EXPECT(c, !case_propose(c, 1, 4));
			CASE_EXPECT(c, n->up.refused == -EAGAIN);
		}
		n->disk_stalls = false;
		case_settle(c);
		while (n->up.flags & RAFT_UP_AGAIN) {
			struct raft_event ev = { .type = RAFT_EV_TICK };

			case_step(c, n, &ev);
		}
		case_settle(c);
		CASE_EXPECT(c, raft_applied_serial(n->r) == serial);
		CASE_EXPECT(c, !case_status(c, 1)->pending);
	}
	CASE_EXPECT(c, case_status(c, 1)->last == serial + 1);
	for (i = 2; i <= serial + 1; i++)
		CASE_EXPECT(c, raft_entry_at(n->r, i)->serial == i - 1);
}

/*
 * A proposal fails with -ENOMEM while the node has no spare memory, and succeeds once the node has
 * been given more.
 */
static inline void case_propose_without_memory(struct raft_case_env *env)
{
	struct case_cluster *c = case_alone(env, CASE_EXTENTS);
	struct raft_event ev = { .type = RAFT_EV_PROPOSE };
	struct case_node *n = &c->nodes[0];
	struct raft_entry e = { .len = 4 };
	struct raft_extent_pool none;

	ev.propose.entries = &e;
	ev.propose.n = 1;
	case_no_extents(n->r, &none);
	case_step_no_refill(c, n, &ev);
	CASE_EXPECT(c, !n->up.accepted && n->up.refused == -ENOMEM);
	CASE_EXPECT(c, case_propose(c, 1, 4) == 1);
	case_settle(c);
	CASE_EXPECT(c, raft_applied_serial(n->r) == 1);
	/* The pool still has enough spare memory for another proposal. */
	CASE_EXPECT(c, none.n);
	case_step_no_refill(c, n, &ev);
	CASE_EXPECT(c, n->up.accepted == 1);
	case_settle(c);
	CASE_EXPECT(c, raft_applied_serial(n->r) == 2);
}

/* If a leader lacks the memory to track APPENDs in flight, it sends none until it gets memory. */
static inline void case_send_without_memory(struct raft_case_env *env)
{
	struct case_cluster *c = case_led_by_1(env);
	struct raft_event ev = { .type = RAFT_EV_PROPOSE };
	struct case_node *n = &c->nodes[0];
	struct raft_entry e = { .len = 4 };
	struct raft_extent_pool none;
	u32 sent;

	case_propose(c, 1, 4);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->last == 2);
	/* Supply one memory block.  The proposal uses it up, so none is left to track APPENDs. */
	case_no_extents(n->r, &none);
	raft_extent_refill(n->r, c->env->alloc(c->env, raft_extent_size()));
	ev.propose.entries = &e;
	ev.propose.n = 1;
	sent = c->sent[RAFT_MSG_APPEND];
	case_step_no_refill(c, n, &ev);
	CASE_EXPECT(c, n->up.accepted == 1);
	CASE_EXPECT(c, c->sent[RAFT_MSG_APPEND] == sent);
	case_settle(c);
	CASE_EXPECT(c, case_status(c, 2)->last == 3);
	CASE_EXPECT(c, case_status(c, 1)->commit == 3);
}

/*
 * A node must remember the terms of the entries that it evicts from memory.  If it has no spare
 * memory for those terms, raft_evict() fails and the entries stay.
 */
static inline void case_evict_without_memory(struct raft_case_env *env)
{
	struct case_cluster *c = case_alone(env, CASE_EXTENTS);
	struct raft *r = c->nodes[0].r;
	struct raft_extent_pool none;

	case_grow(c, 20);
	case_no_extents(r, &none);
	CASE_EXPECT(c, raft_evict(r, 10) == -ENOMEM);
	CASE_EXPECT(c, raft_entry_at(r, 10) && raft_entry_at(r, 1));
	raft_extent_refill(r, c->env->alloc(c->env, raft_extent_size()));
	CASE_EXPECT(c, !raft_evict(r, 10));
	CASE_EXPECT(c, !none.n);
	CASE_EXPECT(c, !raft_entry_at(r, 10) && raft_term_at(r, 10) == 1);
	case_grow(c, 30);
}

/*
 * Raft instances that share a pool reuse each other's freed memory blocks (extents).  An instance
 * that leaves the pool takes none of the spare blocks with it.
 */
static inline void case_extents_shared(struct raft_case_env *env)
{
	struct case_cluster *c = case_alone(env, CASE_EXTENTS);
	struct case_cluster *d = case_alone(env, CASE_EXTENTS);
	struct raft_extent_pool both = { 0 };
	struct raft_snapshot s;
	u32 n;

	raft_extent_share(c->nodes[0].r, &both);
	n = both.n;
	raft_extent_share(d->nodes[0].r, &both);
	CASE_EXPECT(c, n && both.n == 2 * n);
	case_grow(c, 1000);
	case_snapshot(c, 1, 1000, &s);
	CASE_EXPECT(c, !case_compact(c, 1, 1000));
	n = both.n;
	case_grow(d, 1000);
	CASE_EXPECT(d, n - both.n == 3);
	for (n = 0; raft_extent_reclaim(d->nodes[0].r); n++)
		;
	CASE_EXPECT(d, n && !raft_extent_needed(d->nodes[0].r));
	n = both.n;
	raft_extent_share(c->nodes[0].r, NULL);
	CASE_EXPECT(c, both.n == n && raft_extent_needed(c->nodes[0].r));
	case_grow(c, 1010);
	case_grow(d, 1010);
	CASE_EXPECT(d, raft_entry_at(d->nodes[0].r, 1)->term == 1);
}

#endif /* _RAFT_CORE_EXTENT_CASES_H */
