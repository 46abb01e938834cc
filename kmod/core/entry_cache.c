// SPDX-License-Identifier: GPL-2.0
/*
 * entry_cache.c - a log that is longer than the memory: eviction, and reading back.
 *
 * Owns which entries may leave the memory, and the few that a leader has had read back
 * for peers that lack them.  An entry that leaves is applied, and durable here.  So it
 * is committed, never changes, and only a slow peer needs it.  The image goes on first
 * (image.c): no snapshot can end among entries that left.
 *
 * A boot must see each entry once, for what is applied follows from them.  They pass
 * through the memory and leave it again.  The hard state on disk tells how far they are
 * committed.  make_batch() writes it anew when it is behind the evicted entries, else a
 * boot would need more memory than the life before.
 *
 * Reading back is slow, and may hang, fail, or come too late.  So the core asks for it
 * by an update, and gets it by an event.  Peers have their turn, one range at a time,
 * and nothing else waits for it.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

/**
 * raft_evict() - let entries leave the memory; they stay in the log
 * @r: the core
 * @index: last one that shall leave; nothing happens if it has
 *
 * Then raft_entry_at() has them no more, as after a compaction, raft_extent_reclaim()
 * gives memory back, and the log on disk must be readable: RAFT_UP_FETCH.
 *
 * Context: between steps; before the first one, too.
 * Return: 0; -EAGAIN: that is a long way, of which this call has gone a part: ask
 * again, after what else there is to do; -EINVAL: @index is not applied, or not
 * durable here; -ENOSPC: the log has RAFT_LOG_TERMS terms on disk, or more, and not
 * all up to @index left; -ENOMEM: the same for want of memory, see raft_extent_needed().
 */
int raft_evict(struct raft *r, u64 index)
{
	u64 limit = min(r->applied, r->durable);
	u64 to = min(index, r->log.evicted + RAFT_STEP_APPLY);

	if (index > limit)
		return -EINVAL;
	if (index <= r->log.evicted)
		return 0;
	raft_image_advance(r, to);
	if (raft_log_evict(&r->log, to) != to)
		return r->log.terms.n == RAFT_LOG_TERMS ? -ENOSPC : -ENOMEM;
	return to < index ? -EAGAIN : 0;
}

/**
 * raft_log_pass() - entries that were loaded are applied, before raft_start()
 * @r: the core
 * @hs: what was on disk, as for raft_start()
 * @index: the last one that shall be; up to the snapshot all are
 *
 * RAFT_ENTRY_APPLIED and _DROPPED are set in them, as by a step; raft_evict()
 * may follow.  The first RAFT_UP_APPLIED begins behind @index.
 *
 * Context: as raft_init().
 * Return: 0; -EINVAL: @index is not loaded, or not known to be committed, or the
 * log is not that of the snapshot, or that is gone.
 */
int raft_log_pass(struct raft *r, const struct raft_hard_state *hs, u64 index)
{
	const struct raft_entry *e;

	if (index <= r->applied)
		return 0;
	if (index > r->log.last || index > hs->commit ||
	    raft_snapshot_lost(r) ||
	    raft_log_term(&r->log, r->snap.latest.index) != r->snap.latest.term)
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

/**
 * raft_entry_cache_get() - look up an entry in memory, or among those read back
 * @r: the core
 * @index: of the entry
 *
 * Return: the entry, NULL if it is not there.
 */
const struct raft_entry *raft_entry_cache_get(const struct raft *r, u64 index)
{
	const struct raft_fetch_state *fetch = &r->lead.fetch;

	if (index > r->log.evicted)
		return raft_log_entry(&r->log, index);
	if (index < fetch->first || index - fetch->first >= fetch->n)
		return NULL;
	return &fetch->mem->entries[index - fetch->first];
}

/**
 * raft_entry_cache_can_fetch() - may entries be asked for?
 * @r: the core, a leader
 *
 * Return: false if some are under way, or could not be read a moment ago.
 */
bool raft_entry_cache_can_fetch(const struct raft *r)
{
	return !r->lead.fetch.asked && r->now >= r->lead.fetch.retry_at;
}

/**
 * raft_entry_cache_fetch() - ask for entries that are only on disk
 * @r: the core, a leader; raft_entry_cache_can_fetch()
 * @first: first entry
 * @last: last one that can be of use, on disk only, too
 *
 * Context: at the end of a step.
 */
void raft_entry_cache_fetch(struct raft *r, u64 first, u64 last)
{
	struct raft_fetch_state *fetch = &r->lead.fetch;

	fetch->asked = first;
	fetch->n_asked = (u32)min_t(u64, last - first + 1, RAFT_MAX_BATCH);
	r->up->flags |= RAFT_UP_FETCH;
	r->up->fetch.id = ++fetch->id;
	r->up->fetch.first = first;
	r->up->fetch.n = fetch->n_asked;
	r->up->fetch.bytes = r->cfg.max_batch_bytes;
}

/**
 * raft_entry_cache_drop_fetched() - what was read back is not needed any more
 * @r: the core
 */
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
	fetch->failing_since = 0;
}

/*
 * Evicted entries never change, but they may have been compacted since; and disks and
 * shells err.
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
 * Nothing could be read.  If that lasts, a node whose disk still has the entries should
 * lead instead.
 */
static void fetch_failed(struct raft *r, u64 index)
{
	struct raft_fetch_state *fetch = &r->lead.fetch;

	fetch->retry_at = r->now + r->cfg.heartbeat;
	if (index <= r->log.base)
		return;
	if (!fetch->failing_since)
		fetch->failing_since = r->now;
	if (r->now - fetch->failing_since < 2 * r->cfg.election_timeout)
		return;
	fetch->failing_since = r->now;
	raft_transfer_fetch_failed(r);
}

/**
 * raft_entry_cache_fetched() - a RAFT_EV_FETCHED
 * @r: the core
 * @ev: the event
 *
 * What fails is asked for again after a heartbeat, for whoever needs it then.
 */
void raft_entry_cache_fetched(struct raft *r, const struct raft_event *ev)
{
	struct raft_fetch_state *fetch = &r->lead.fetch;
	u64 asked = fetch->asked;
	struct raft_entry *e;
	u32 i;

	if (!asked || ev->fetched.id != fetch->id)
		return;
	fetch->asked = 0;
	if (r->role != RAFT_LEADER)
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
