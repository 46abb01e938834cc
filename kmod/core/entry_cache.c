// SPDX-License-Identifier: GPL-2.0
/*
 * entry_cache.c - evicting log entries from memory, and fetching them back from disk.
 *
 * Only entries that are applied and locally durable can be evicted. They never change, and only a
 * lagging peer still needs them. Before entries are evicted, they are applied to the metadata for
 * the next snapshot (image.c), which is possible only while they are in memory.
 *
 * The exception is a node that has lost its snapshot, and so can apply nothing. It evicts committed
 * entries unapplied. Once it has a snapshot again, it fetches them back to apply them.
 *
 * At startup, every entry is loaded once to rebuild the applied state. Entries up to the commit
 * index in the hard state can be evicted again during loading. make_batch() in step.c keeps that
 * stored commit index ahead of the evicted entries, so that a restart needs no more memory than the
 * running node did.
 *
 * A fetch is slow and may hang or fail, so it is asynchronous: the core requests it with
 * RAFT_UP_FETCH and gets the result as RAFT_EV_FETCHED. Lagging peers take turns, one range of
 * entries at a time. No other work waits for a fetch.
 */
#include "raft_env.h"
#include "internal.h"

/* Return the last entry that raft_evict() accepts. */
u64 raft_evictable(const struct raft *r)
{
	/* While the log is being loaded, the commit index may still be below the applied index. */
	return min(raft_evicts_unapplied(r) ? max(r->commit, r->applied) : r->applied,
		   r->durable);
}

/* A truncation may have to return to the last configuration among the entries up to @to. */
static void keep_configuration(struct raft *r, u64 to)
{
	for (u64 i = r->log.evicted + 1; i <= to; i++)
		raft_membership_read(&r->members.evicted, raft_log_entry(&r->log, i), i);
}

/**
 * raft_evict() - drop entries from memory but keep them in the log
 * @r: the core
 * @index: the last entry to evict; it may be evicted already
 *
 * raft_entry_at() no longer finds the entries, and raft_extent_reclaim() returns their memory. A
 * caller that evicts entries must be able to serve RAFT_UP_FETCH.
 *
 * Context: between steps, or before the first step.
 * Return: 0 on success, or
 * * -EAGAIN if only part of the work was done; call again after other pending work
 * * -EINVAL if @index is above raft_evictable()
 * * -ENOSPC if eviction stopped because the evicted entries span RAFT_LOG_TERMS terms
 * * -ENOMEM if eviction stopped for lack of memory; see raft_extent_needed()
 */
int raft_evict(struct raft *r, u64 index)
{
	u64 limit = raft_evictable(r);
	u64 to = min(index, r->log.evicted + RAFT_STEP_APPLY);

	if (index > limit)
		return -EINVAL;
	if (index <= r->log.evicted)
		return 0;
	if (raft_evicts_unapplied(r))
		keep_configuration(r, to);
	else
		raft_image_advance(r, to);
	if (raft_log_evict(&r->log, to) != to)
		return r->log.terms.n == RAFT_LOG_TERMS ? -ENOSPC : -ENOMEM;
	return to < index ? -EAGAIN : 0;
}

/**
 * raft_log_pass() - apply loaded entries during startup, so that they can be evicted
 * @r: the core
 * @hs: the stored hard state, as for raft_start()
 * @index: the last entry to apply; entries covered by the snapshot already count as applied
 *
 * Marks proposals RAFT_ENTRY_APPLIED or RAFT_ENTRY_DROPPED, as a step would. The first
 * RAFT_UP_APPLIED will start after @index. Without its snapshot, the core only notes that the
 * entries are committed.
 *
 * Context: between raft_init() and raft_start().
 * Return: 0, or -EINVAL if @index is not loaded or not known to be committed, or if the snapshot
 * does not match the log.
 */
int raft_log_pass(struct raft *r, const struct raft_hard_state *hs, u64 index)
{
	const struct raft_entry *e;

	if (index <= r->applied)
		return 0;
	if (index > r->log.last || index > hs->commit)
		return -EINVAL;
	if (raft_snapshot_lost(r)) {
		r->commit = max(r->commit, index);
		return 0;
	}
	if (raft_log_term(&r->log, r->snap.latest.index) != r->snap.latest.term)
		return -EINVAL;
	while (r->applied < index) {
		raft_image_advance(r, ++r->applied);
		e = raft_log_entry(&r->log, r->applied);
		if (e->type == RAFT_ENTRY_CONFIG)
			raft_membership_applied(r, e, r->applied);
	}
	r->tables = r->snap.image.tables;
	return 0;
}

/* Look up an entry in the in-memory log or among the fetched entries. Returns NULL if absent. */
struct raft_entry *raft_entry_cache_get(const struct raft *r, u64 index)
{
	const struct raft_fetch_state *fetch = &r->lead.fetch;

	if (index > r->log.evicted)
		return raft_log_entry(&r->log, index);
	if (index < fetch->first || index - fetch->first >= fetch->n)
		return NULL;
	return &fetch->mem->entries[index - fetch->first];
}

/* Return an entry of the last step's RAFT_UP_APPLIED, even if it is evicted. */
const struct raft_entry *raft_applied_entry(const struct raft *r, u64 index)
{
	return raft_entry_cache_get(r, index);
}

/* A fetch may start unless another is in progress or one has just failed. */
bool raft_entry_cache_can_fetch(const struct raft *r)
{
	return !r->lead.fetch.asked && r->now >= r->lead.fetch.retry_at;
}

/*
 * Request the evicted entries @first to @last with RAFT_UP_FETCH, up to one message's worth. Call
 * this only if raft_entry_cache_can_fetch() is true.
 */
void raft_entry_cache_fetch(struct raft *r, u64 first, u64 last)
{
	struct raft_fetch_state *fetch = &r->lead.fetch;

	fetch->asked = first;
	fetch->n_asked = (u32)min_t(u64, last - first + 1, RAFT_MAX_BATCH);
	r->up->flags |= RAFT_UP_FETCH;
	r->up->fetch.id = ++fetch->id;
	r->up->fetch.first = first;
	r->up->fetch.stream = fetch->slot;
	r->up->fetch.n = fetch->n_asked;
	r->up->fetch.bytes = r->cfg.max_batch_bytes;
}

/* Fetch the next entries to apply, which were evicted unapplied. */
void raft_entry_cache_fetch_unapplied(struct raft *r)
{
	if (raft_entry_cache_can_fetch(r))
		raft_entry_cache_fetch(r, r->applied + 1, r->log.evicted);
	else if (!r->lead.fetch.asked)
		raft_wake_at(r, r->lead.fetch.retry_at);
}

/* Release the fetched entries. */
void raft_entry_cache_drop_fetched(struct raft *r)
{
	struct raft_fetch_state *fetch = &r->lead.fetch;
	u32 i;

	for (i = 0; i < fetch->n; i++)
		if (fetch->mem->entries[i].payload)
			raft_payload_put(fetch->mem->entries[i].payload);
	fetch->n = 0;
	if (fetch->mem)
		raft_extent_put(&r->log, fetch->mem);
	fetch->mem = NULL;
	fetch->to_apply = false;
	fetch->failing_since = 0;
}

/*
 * Validate the result of a fetch. The entries may have been compacted in the meantime, or the disk
 * or the core's caller may have returned the wrong data.
 */
static bool fetched_valid(const struct raft *r, const struct raft_event *ev, u64 index)
{
	u32 i;

	if (!ev->fetched.n || ev->fetched.n > r->lead.fetch.n_asked || index <= r->log.base)
		return false;
	for (i = 0; i < ev->fetched.n; i++, index++)
		if (index > r->log.evicted ||
		    ev->fetched.entries[i].term != raft_log_term(&r->log, index))
			return false;
	return true;
}

/*
 * Schedule a retry. If fetches keep failing for two election timeouts, offer leadership to another
 * node, whose copy of the entries may be readable.
 */
static void fetch_failed(struct raft *r, u64 index)
{
	struct raft_fetch_state *fetch = &r->lead.fetch;

	fetch->retry_at = r->now + r->cfg.heartbeat;
	if (index <= r->log.base || r->role != RAFT_LEADER)
		return;
	if (!fetch->failing_since)
		fetch->failing_since = r->now;
	if (r->now - fetch->failing_since < 2 * r->cfg.election_timeout)
		return;
	fetch->failing_since = r->now;
	raft_transfer_fetch_failed(r);
}

/* Handle RAFT_EV_FETCHED. After a failure, fetching pauses for one heartbeat interval. */
void raft_entry_cache_fetched(struct raft *r, const struct raft_event *ev)
{
	struct raft_fetch_state *fetch = &r->lead.fetch;
	u64 asked = fetch->asked;
	struct raft_entry *e;
	u32 i;

	if (!asked || ev->fetched.id != fetch->id)
		return;
	fetch->asked = 0;
	if (r->role != RAFT_LEADER && asked != r->applied + 1)
		return;
	if (!fetched_valid(r, ev, asked)) {
		fetch_failed(r, asked);
		return;
	}
	raft_entry_cache_drop_fetched(r);
	fetch->mem = raft_extent_get(&r->log);
	if (!fetch->mem) {
		fetch->retry_at = r->now + r->cfg.heartbeat;
		return;
	}
	fetch->to_apply = r->role != RAFT_LEADER;
	fetch->first = asked;
	fetch->n = ev->fetched.n;
	for (i = 0; i < fetch->n; i++) {
		e = &fetch->mem->entries[i];
		*e = ev->fetched.entries[i];
		e->flags = 0;
		if (e->payload)
			raft_payload_get(e->payload);
	}
}
