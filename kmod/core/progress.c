// SPDX-License-Identifier: GPL-2.0
/*
 * progress.c - what a leader knows of one peer's log.
 *
 *   PROBE      one append at a time, until the peer acknowledges one.  An answer to a
 *              heartbeat allows the next one (traps 45, 46), also to a peer without room
 *   REPLICATE  many at a time; the ring of appends on their way limits them
 *   SNAPSHOT   the peer lacks entries that were dropped: it gets a snapshot first
 *
 * match only grows within a term, and next is always above it (trap 14).  Knows nothing
 * of messages: leader.c decides what to send.
 *
 * Runs in the thread that steps the core, unless a function says otherwise.
 */
#include "raft_env.h"
#include "internal.h"

static void inflight_clear(struct raft *r, struct raft_peer *p)
{
	p->inflight.start = 0;
	p->inflight.count = 0;
	p->inflight.bytes = 0;
	if (!p->inflight.ring)
		return;
	raft_extent_put(&r->log, p->inflight.ring);
	p->inflight.ring = NULL;
	r->lead.n_rings--;
}

/**
 * raft_progress_reset() - a new leader knows nothing yet (Raft 5.3, figure 2)
 * @r: the core
 * @p: the peer
 * @next: last index of the leader plus one
 */
void raft_progress_reset(struct raft *r, struct raft_peer *p, u64 next)
{
	p->match = 0;
	p->probe.no_room = 0;
	p->commit_sent = 0;
	p->active = false;
	p->loss.reported = false;
	p->joint.ready = false;
	p->wanted_index = 0;
	p->loss.noop_index = 0;
	p->heartbeat.acked_round = 0;
	p->heartbeat.asked_round = 0;
	p->heartbeat.streak = 0;
	p->heartbeat.lease_until = 0;
	p->read.waiting = 0;
	p->read.in_flight = 0;
	raft_progress_probe(r, p, next);
}

/**
 * raft_progress_probe() - find the match again
 * @r: the core
 * @p: the peer
 * @next: where to try; raised above match
 */
void raft_progress_probe(struct raft *r, struct raft_peer *p, u64 next)
{
	p->state = RAFT_PROBE;
	p->next = max(next, p->match + 1);
	p->probe.sent = false;
	p->probe.last = 0;
	memset(&p->snap, 0, sizeof(p->snap));
	inflight_clear(r, p);
}

/**
 * raft_progress_drop() - forget messages in flight, because this node no longer leads
 * @r: the core
 */
void raft_progress_drop(struct raft *r)
{
	struct raft_peer *p;

	if (!r->lead.n_rings)
		return;
	raft_for_each_peer(r, p)
		inflight_clear(r, p);
}

/**
 * raft_progress_ack() - everything up to an index is durable at the peer
 * @r: the core
 * @p: the peer
 * @match: the index, not above the leader's last index
 *
 * Return: true if match grew.
 */
bool raft_progress_ack(struct raft *r, struct raft_peer *p, u64 match)
{
	bool grew = match > p->match;

	if (grew)
		p->match = match;
	if (grew)
		p->probe.no_room = 0;
	p->next = max(p->next, p->match + 1);
	while (p->inflight.count && p->inflight.ring->inflight[p->inflight.start].last <= match) {
		p->inflight.bytes -= p->inflight.ring->inflight[p->inflight.start].bytes;
		p->inflight.start = (p->inflight.start + 1) % RAFT_MAX_INFLIGHT;
		p->inflight.count--;
	}
	if (!p->inflight.count)
		inflight_clear(r, p);
	return grew;
}

/**
 * raft_progress_full() - must the peer answer before it gets more entries?
 * @r: the core
 * @p: the peer
 *
 * Without memory to note what is on its way nothing is sent either; the next
 * heartbeat is the time to look again.
 *
 * Return: true if so.
 */
bool raft_progress_full(const struct raft *r, const struct raft_peer *p)
{
	if (p->state == RAFT_PROBE)
		return p->probe.sent;
	if (!p->inflight.ring && !r->log.spare->n)
		return true;
	return p->inflight.count >= r->cfg.max_inflight ||
	       (p->inflight.count && p->inflight.bytes >= r->cfg.max_inflight_bytes);
}

/**
 * raft_progress_sent() - an append with entries left
 * @r: the core
 * @p: the peer
 * @last: last index in it
 * @bytes: bytes of commands in it
 *
 * Context: owner thread, raft_progress_full() is false.
 */
void raft_progress_sent(struct raft *r, struct raft_peer *p, u64 last,
			u32 bytes)
{
	u32 slot;

	if (p->state == RAFT_PROBE) {
		p->probe.sent = true;
		p->probe.last = last;
		return;
	}
	if (!p->inflight.ring) {
		p->inflight.ring = raft_extent_get(&r->log);
		r->lead.n_rings++;
	}
	slot = (p->inflight.start + p->inflight.count) % RAFT_MAX_INFLIGHT;
	p->inflight.ring->inflight[slot].last = last;
	p->inflight.ring->inflight[slot].bytes = bytes;
	p->inflight.count++;
	p->inflight.bytes += bytes;
	p->next = last + 1;
}
