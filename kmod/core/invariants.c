// SPDX-License-Identifier: GPL-2.0
/*
 * invariants.c - consistency checks on the state of one node.
 *
 * Test builds and the simulator run these checks after every step, and the production module runs
 * them periodically, so they must be cheap.
 *
 * Invariants that span several nodes are checked by the simulator.
 */
#include "raft_env.h"
#include "internal.h"

static const char *check_peer(const struct raft *r, const struct raft_peer *p)
{
	if (p->match > r->log.last)
		return "match index above the last index";
	if (p->state == RAFT_SNAPSHOT && p->match >= r->log.base)
		return "sends a snapshot to a peer that needs none";
	if (p != r->self && p->next <= p->match)
		return "next index not above the match index";
	/* Do not check cfg.max_inflight, which can be lowered while messages are in flight. */
	if (p->inflight.count > RAFT_MAX_INFLIGHT)
		return "more messages in flight than the ring holds";
	return NULL;
}

static const char *check_leader(const struct raft *r)
{
	const struct raft_peer *p;
	const char *why = NULL;

	/* A leader that is being removed stays leader until its removal is applied. */
	if (!raft_peer_votes(r->self) && r->members.conf.index <= r->applied)
		return "leader is not a voter";
	if (r->first_bare)
		return "leader lacks commands";
	if (raft_snapshot_lost(r))
		return "leader lacks its snapshot";
	if (r->vote != r->cfg.id)
		return "leader did not vote for itself";
	if (r->leader != r->cfg.id)
		return "leader names another leader";
	raft_for_each_peer(r, p)
		if (!why)
			why = check_peer(r, p);
	return why;
}

static const char *check_membership(const struct raft *r)
{
	const struct raft_entry *e = raft_log_entry(&r->log, r->members.conf.index);
	const struct raft_peer *p;
	u32 i, n = 0;

	if (r->members.conf.index > r->log.last)
		return "configuration comes from a truncated entry";
	if (e ? e->type != RAFT_ENTRY_CONFIG : r->members.conf.index > r->log.evicted)
		return "configuration index names no configuration entry";
	if (r->members.applied.index > r->applied)
		return "applied configuration is not applied";
	raft_for_each_peer(r, p)
		n += p->member;
	if (n != r->members.conf.n)
		return "members and their slots differ";
	for (i = 1; i < r->members.conf.n; i++)
		if (r->members.conf.m[i].id <= r->members.conf.m[i - 1].id)
			return "members are not in order";
	return NULL;
}

static const char *check_window(const struct raft *r)
{
	const struct raft_log *log = &r->log;

	if (log->evicted < log->base)
		return "eviction index below the base of the log";
	if (log->evicted > (r->role == RAFT_FOLLOWER ? r->commit : r->applied) ||
	    (log->evicted > r->durable && log->evicted > log->base))
		return "evicted an entry before it was applied and durable";
	if (log->evicted == log->last && log->bytes)
		return "bytes are accounted although no entry is in memory";
	if (min(log->evicted, r->applied) > r->snap.image.index && !raft_snapshot_lost(r))
		return "evicted an entry beyond the snapshot metadata";
	if (log->terms.n ? raft_terms_last(&log->terms) > log->evicted :
	    log->evicted > log->base)
		return "evicted entries and their terms differ";
	if (r->lead.fetch.n && !r->lead.fetch.to_apply && r->role != RAFT_LEADER)
		return "keeps entries for peers and does not lead";
	return NULL;
}

/* Return a description of the first violated invariant, or NULL. Call this between steps. */
const char *raft_check(const struct raft *r)
{
	if (r->applied > r->commit)
		return "applied index above the commit index";
	if (r->applied < r->log.base)
		return "compacted an entry before it was applied";
	if (r->snap.image.index < r->snap.latest.index)
		return "snapshot metadata is older than the snapshot";
	if (raft_snapshot_lost(r) && (r->snap.latest.index || r->applied > r->log.base))
		return "applied entries although the snapshot is lost";
	if (r->snap.latest.index && raft_snapshot_is_bare(&r->snap.latest) && !r->first_bare)
		return "a full node has a metadata-only snapshot";
	if (r->commit > r->log.last)
		return "commit index above the last index";
	if (r->durable > r->log.last)
		return "durable index above the last index";
	if (r->reach == RAFT_REACH_NEW && r->log.last)
		return "a new log has entries before its readmission";
	if (r->follower.verified > r->log.last)
		return "verified index above the last index";
	if (raft_log_term(&r->log, r->log.last) > r->term)
		return "last term above the current term";
	if (r->log.last > r->log.base + 1 &&
	    raft_log_term(&r->log, r->log.last) <
	    raft_log_term(&r->log, r->log.last - 1))
		return "terms fall along the log";
	if (r->follower.reorder.last && r->role == RAFT_LEADER)
		return "leader has entries in its reorder buffer";
	if (r->disk.persisted_seq > r->disk.submitted_seq)
		return "more batches durable than written";
	if (r->disk.hs.term != r->term || r->disk.hs.vote != r->vote)
		return "hard state was not handed to the log";
	if (r->role == RAFT_CANDIDATE && r->vote != r->cfg.id)
		return "candidate did not vote for itself";
	if (r->role != RAFT_LEADER && r->leader == r->cfg.id)
		return "names itself as leader in another role";
	if (check_window(r))
		return check_window(r);
	if (r->role == RAFT_LEADER && check_leader(r))
		return check_leader(r);
	return check_membership(r);
}
