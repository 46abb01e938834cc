// SPDX-License-Identifier: GPL-2.0
/*
 * health.c - which member of a group is in trouble, by what this node has seen.
 *
 * Owns the words for it.  The leader knows most: what each member has on its disk, and when
 * it was heard.  How long a member lags shows only when one looks again and again.  All
 * durations are lower bounds, so a look that comes late raises no alarm.  Must not print.
 */
#include "health.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

typedef unsigned long long ull;

/* The kernel warns from here on, too: a leader steps down at four times as much. */
static uint64_t slow_ns(const struct raft_ioc_status *st)
{
	return st->election_timeout_ms * RAFT_NS_PER_MS / 4;
}

static void mark_set(struct ctl_mark *m, const struct raft_ioc_peer *p, uint64_t last,
		     uint64_t now)
{
	m->id = p->id;
	m->index = last;
	m->match = p->match;
	m->since = now;
	m->lacked = now;
}

/**
 * ctl_watch_look() - take another look at a group
 * @w: all zero before the first one
 * @snap: the group
 * @now: raft_clock_ns()
 */
void ctl_watch_look(struct ctl_watch *w, const struct ctl_snapshot *snap, uint64_t now)
{
	const struct raft_ioc_status *st = &snap->st;
	struct ctl_mark old[RAFT_NODES_MAX], *m;
	unsigned int i, k, n = w->n_marks;

	/* Another term may have another log. */
	if (st->term != w->snap.st.term)
		n = 0;
	memcpy(old, w->marks, sizeof(old));
	w->snap = *snap;
	w->n_marks = st->role == RAFT_ROLE_LEADER ? st->n_peers : 0;
	for (i = 0; i < w->n_marks; i++) {
		const struct raft_ioc_peer *p = &snap->peers[i];

		m = &w->marks[i];
		for (k = 0; k < n && old[k].id != p->id;)
			k++;
		if (k == n) {
			m->took = 0;
			mark_set(m, p, st->last, now);
			continue;
		}
		*m = old[k];
		if (p->match < m->index) {
			m->lacked = now;
			continue;
		}
		m->took = m->lacked - m->since;
		mark_set(m, p, st->last, now);
	}
}

__attribute__((format(printf, 3, 4)))
static void trouble(struct ctl_health *h, const char *word, const char *fmt, ...)
{
	va_list ap;

	h->word = word;
	va_start(ap, fmt);
	vsnprintf(h->why, sizeof(h->why), fmt, ap);
	va_end(ap);
}

/* The disk of this node, which it times itself. */
static bool disk_slow(const struct raft_ioc_status *st, struct ctl_health *h)
{
	uint64_t ns = st->disk_busy_ns > slow_ns(st) ? st->disk_busy_ns : st->disk_last_ns;
	char took[32];

	if (ns <= slow_ns(st))
		return false;
	raft_duration_format(ns, took, sizeof(took));
	trouble(h, "SLOW DISK", ns == st->disk_busy_ns ?
		"its disk has not ended a write after %s" :
		"its disk took %s for the last write", took);
	return true;
}

/* This node: it knows itself. */
static void self_health(const struct ctl_snapshot *snap, struct ctl_health *h)
{
	const struct raft_ioc_status *st = &snap->st;
	char voters[CTL_VOTERS_LEN] = "";

	if (st->failed)
		trouble(h, "FAILED", "it has stopped (%s%s%s) and keeps its data",
			raft_failed_name(st->failed), st->error ? ": " : "",
			st->error ? strerror(st->error) : "");
	else if (st->alarm)
		trouble(h, "ALARM", "node %u %s: see raftctl status", st->alarm_node,
			ctl_alarm_cause(st->alarm));
	else if (st->dup_id_seen)
		trouble(h, "ALARM", "raftctl status there says what is wrong");
	else if (st->state & RAFT_STATUS_FULL)
		trouble(h, "LOG FULL", "its log takes no more: raftctl snapshot there makes room");
	else if (disk_slow(st, h))
		return;
	else if (st->state & RAFT_STATUS_LOST)
		trouble(h, "LOST LOG", "it lost its log, or its vote, and waits for a leader");
	else if (st->state & RAFT_STATUS_UNPROVEN)
		trouble(h, "NEW LOG", "its log is new, and it waits for a leader");
	else if (st->snapshot_flags & RAFT_SNAPSHOT_REFUSED)
		trouble(h, "REFUSED",
			"the leader's snapshot is empty: let a node with a state machine lead");
	else if (st->reach)
		trouble(h, "LACKS", "it lost entries up to %llu, and waits for a leader",
			(ull)st->reach);
	else if (st->snapshot_flags & RAFT_SNAPSHOT_DAMAGED)
		trouble(h, "DAMAGED", "its snapshot is damaged, and it waits for another one");
	else if (!st->leader && ctl_voters(snap, voters, sizeof(voters)))
		trouble(h, "NO LEADER", "it knows no leader; voters: %s", voters);
}

/* What a leader can tell of a member that it hears. */
static void lag_health(const struct ctl_watch *w, unsigned int i, struct ctl_health *h)
{
	const struct raft_ioc_peer *p = &w->snap.peers[i];
	const struct ctl_mark *m = &w->marks[i];
	uint64_t late = m->lacked - m->since;
	bool sent;
	char time[32];

	if (late < m->took)
		late = m->took;
	if (late <= slow_ns(&w->snap.st))
		return;
	raft_duration_format(late, time, sizeof(time));
	/* It got them, or it takes no more before the first ones are written. */
	sent = p->flags & RAFT_PEER_REPLICATE &&
	       (p->next > m->index || (p->inflight && p->match == m->match));
	if (sent)
		trouble(h, "SLOW DISK", "it gets entries, but its disk takes %s or more for them",
			time);
	else
		trouble(h, "LAGS", "it lacks %llu entries, and lags by %s or more",
			(ull)(w->snap.st.last - p->match), time);
}

static void silence(const struct raft_ioc_peer *p, struct ctl_health *h)
{
	char time[32];

	if (p->other_group) {
		trouble(h, "OTHER ID", "it speaks of another group, 0x%016llx: same Id?",
			(ull)p->other_group);
	} else if (p->heard_ns == UINT64_MAX) {
		trouble(h, "SILENT", "never heard: it is off, or cut off, or its disk hangs");
	} else {
		raft_duration_format(p->heard_ns, time, sizeof(time));
		trouble(h, "SILENT", "not heard for %s: it is off, or cut off, or its disk hangs",
			time);
	}
}

/**
 * ctl_health() - how a member is
 * @w: the group
 * @i: which of @w->snap.peers
 * @h: a word in capital letters and a sentence if something is wrong, else "ok" and an
 *	empty one; "-" if this node cannot tell (out)
 */
void ctl_health(const struct ctl_watch *w, unsigned int i, struct ctl_health *h)
{
	const struct raft_ioc_status *st = &w->snap.st;
	const struct raft_ioc_peer *p = &w->snap.peers[i];

	h->word = "ok";
	h->why[0] = 0;
	if (p->flags & RAFT_PEER_SELF)
		self_health(&w->snap, h);
	else if (p->alarm)
		trouble(h, "ALARM", "it %s: see raftctl status", ctl_alarm_cause(p->alarm));
	else if (st->leader && st->role != RAFT_ROLE_LEADER)
		h->word = p->id == st->leader ? "ok" : "-";
	else if (p->flags & RAFT_PEER_LOST)
		trouble(h, "LOST LOG", "its log is new, and it is not let in yet");
	else if (!ctl_heard(&w->snap, p))
		silence(p, h);
	else if (p->flags & RAFT_PEER_FULL)
		trouble(h, "LOG FULL", "its log takes no more: raftctl snapshot there makes room");
	else if (p->log_size_needed)
		trouble(h, "LAGS", "to catch up, it needs LogSize = %lluM on the leader",
			(ull)p->log_size_needed >> 20);
	else if (p->flags & RAFT_PEER_SNAPSHOT)
		trouble(h, "LAGS", "it lags so much that it gets a snapshot");
	else if (i < w->n_marks)
		lag_health(w, i, h);
}
