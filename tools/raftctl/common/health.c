// SPDX-License-Identifier: GPL-2.0
/*
 * health.c - the diagnosis of each member, as far as this node can tell.
 *
 * top, status, wait-leader, the metrics and the recorded page all take their diagnosis from here.
 * The leader knows most.  Lag shows only over several looks; all durations are lower bounds, so a
 * late look raises no alarm.
 */
#include "common.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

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
		/* The time that a member was away says nothing about its disk. */
		if (k == n || !ctl_heard(snap, p)) {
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
		"its disk has not completed a write after %s" :
		"its disk took %s for the last write", took);
	return true;
}

static bool follows(const struct raft_ioc_status *st)
{
	return st->leader && st->role != RAFT_ROLE_LEADER;
}

/* @p is NULL for this node. */
static bool is_disk_full(const struct ctl_snapshot *snap, const struct raft_ioc_peer *p)
{
	if (p)
		return p->flags & RAFT_PEER_DISK_FULL;
	return snap->st.snapshot_flags & RAFT_SNAPSHOT_NO_SPACE;
}

/* Return the remedy for the full log of @p, or of this node if @p is NULL. */
const char *ctl_full_remedy(const struct ctl_snapshot *snap, const struct raft_ioc_peer *p)
{
	if (is_disk_full(snap, p))
		return "free space on its file system, for a snapshot";
	if (!p && !(snap->st.snapshot_flags & RAFT_SNAPSHOT_FILES))
		return CTL_NO_SNAPSHOT_FILES;
	/* Without a file that has the state, raftctl snapshot can only erase it. */
	if (snap->st.snapshot_flags & RAFT_SNAPSHOT_STATE_MACHINE)
		return "start its state machine for a snapshot, or use raftctl resize";
	if (snap->st.retain_entries || snap->st.retain_bytes)
		return p ? "raftctl resize there makes room" : "raftctl resize makes room";
	return p ? "raftctl resize there makes room, or RetainEntries if no state machine exists" :
		   "raftctl resize makes room, or RetainEntries if no state machine exists";
}

/* Return a sentence if too many other logs are full, or NULL.  A leader names them instead. */
const char *ctl_quorum_full_note(const struct ctl_snapshot *snap)
{
	if (!(snap->st.state & RAFT_STATUS_QUORUM_FULL) || snap->st.state & RAFT_STATUS_FULL ||
	    snap->st.role == RAFT_ROLE_LEADER)
		return NULL;
	return "the leader's log or too many others are full: see raftctl status on each node";
}

/* A node that has used up even its reserve cannot store a vote, and falls silent. */
static bool logs_are_full(const struct ctl_snapshot *snap)
{
	return snap->st.state & (RAFT_STATUS_FULL | RAFT_STATUS_QUORUM_FULL);
}

static void disk_full(struct ctl_health *h)
{
	h->is_cause = true;
	trouble(h, "DISK FULL",
		"its last snapshot failed with no space left on device: free space there");
}

static void stalled(const struct ctl_snapshot *snap, struct ctl_health *h)
{
	h->is_cause = true;
	trouble(h, "LAGS", "it replies, but stores nothing, so it is no part of a quorum: %s",
		logs_are_full(snap) ? "its log may be full, see raftctl status there" :
				      "check its disk, and that large packets reach it");
}

/* Halfway through a key rotation, a member may reject this node's key, but not vice versa. */
static bool is_deaf(const struct raft_ioc_status *st, const struct raft_ioc_peer *p)
{
	return p->cause == RAFT_CAUSE_DEAF && p->key == st->keys[0];
}

static bool mute(const struct ctl_snapshot *snap, struct ctl_health *h)
{
	const struct raft_ioc_peer *leader = ctl_peer(snap, snap->st.leader);

	if (!leader || !is_deaf(&snap->st, leader))
		return false;
	h->is_cause = true;
	trouble(h, "MUTE",
		"it hears the leader, but its replies are lost: may it send to UDP port %u of node %u?",
		leader->port, leader->id);
	return true;
}

/* A node of a working group is not to blame for a conflict with another member. */
static bool has_own_alarm(const struct ctl_snapshot *snap)
{
	const struct raft_ioc_peer *other = ctl_peer(snap, snap->st.alarm_node);

	return snap->st.alarm && !(snap->st.leader && other && other->alarm);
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
	else if (has_own_alarm(snap))
		trouble(h, "ALARM", "node %u %s: see raftctl status", st->alarm_node,
			ctl_alarm_cause(st->alarm));
	else if (st->dup_id_seen)
		trouble(h, "ALARM", "another machine uses its node id: stop one of them");
	else if (is_disk_full(snap, NULL))
		disk_full(h);
	else if (st->state & RAFT_STATUS_FULL)
		trouble(h, "LOG FULL", "its log is full: %s", ctl_full_remedy(snap, NULL));
	else if (disk_slow(st, h) || mute(snap, h))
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
	else if (!st->leader && ctl_has_moved(snap))
		trouble(h, "MOVED", "it is not at its address in the log: see raftctl status");
	else if (!st->leader && ctl_quorum(snap, voters, sizeof(voters)))
		trouble(h, "NO LEADER", "it knows no leader: %s", voters);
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
	/* A member that has just fallen silent also lags, but its disk is not to blame. */
	if (late <= slow_ns(&w->snap.st) || p->heard_ns > slow_ns(&w->snap.st))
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

static void other_key(const struct raft_ioc_status *st, uint32_t key, struct ctl_health *h)
{
	char its[RAFT_KEY_WORD], ours[RAFT_KEY_WORD];

	trouble(h, "OTHER KEY", "its key is %s, ours is %s: use the same key file on all nodes",
		raft_key_word(key, its), raft_key_word(st->keys[0], ours));
}

static void other_address(const struct raft_ioc_peer *p, struct ctl_health *h)
{
	char source[RAFT_ADDR_STRLEN], addr[RAFT_ADDR_STRLEN];
	const struct raft_ioc_member *m = &p->source;

	raft_addr_format(m->family, m->addr, m->scope_id, m->port, source, sizeof(source));
	raft_addr_format(p->family, p->addr, p->scope_id, p->port, addr, sizeof(addr));
	trouble(h, "OTHER ADDRESS",
		"it sends from %s, but is configured as %s: unless it is a copy, use raftctl renumber on each machine",
		source, addr);
}

/* A follower ignores a node with the wrong key or Id, so only the leader's datagrams show it. */
static const char *silence_guess(const struct ctl_snapshot *snap)
{
	const struct raft_ioc_peer *p;

	if (logs_are_full(snap))
		return "it is down or unreachable, or its log is full: see raftctl status there";
	if (snap->st.role == RAFT_ROLE_LEADER)
		return "it is down or unreachable, or its disk hangs; try raftctl top there";
	for (p = snap->peers; p < snap->peers + snap->st.n_peers; p++) {
		if (p->cause == RAFT_CAUSE_KEY)
			return "it is down, or it also has another key";
		if (p->other_group)
			return "it is down, or it also has another Id";
	}
	return "it is down, or a firewall or a wrong address is in the way";
}

static void unreachable(const struct ctl_snapshot *snap, const struct raft_ioc_peer *p,
			struct ctl_health *h)
{
	const struct raft_ioc_status *st = &snap->st;
	char time[32];

	h->is_cause = true;
	raft_duration_format(p->heard_ns, time, sizeof(time));
	if (p->cause == RAFT_CAUSE_KEY)
		other_key(st, p->other_key, h);
	else if (p->cause == RAFT_CAUSE_ADDRESS)
		other_address(p, h);
	else if (p->cause == RAFT_CAUSE_DEAF && !is_deaf(st, p))
		other_key(st, p->key, h);
	else if (p->cause == RAFT_CAUSE_DEAF)
		trouble(h, "DEAF",
			"it sends, but receives nothing from node %u: is UDP port %u open there?",
			st->node_id, p->port);
	else if (p->other_group)
		trouble(h, "OTHER ID",
			"its Id is %llu (%#llx), ours is %llu (%#llx): use the same Id on all nodes",
			(ull)p->other_group, (ull)p->other_group, (ull)st->group_id,
			(ull)st->group_id);
	else if (p->heard_ns == UINT64_MAX)
		trouble(h, "SILENT", "never heard: %s", silence_guess(snap));
	else
		trouble(h, "SILENT", "not heard for %s: %s", time, silence_guess(snap));
}

static void no_path(const struct ctl_snapshot *snap, const struct raft_ioc_peer *p,
		    struct ctl_health *h)
{
	char ids[RAFT_NODES_MAX * sizeof(", 4294967295")] = "";
	unsigned int i, n = 0, len = 0;

	for (i = 0; i < snap->st.n_peers; i++)
		if (p->no_path_from & 1U << i)
			len += sprintf(ids + len, "%s%u", n++ ? ", " : "", snap->peers[i].id);
	h->is_cause = true;
	trouble(h, "NO PATH",
		"it receives nothing from node%s %s, which matters once the leader fails: open its UDP port %u to all members",
		n > 1 ? "s" : "", ids, p->port);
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
	h->is_cause = false;
	if (p->flags & RAFT_PEER_SELF)
		self_health(&w->snap, h);
	else if (p->alarm == RAFT_ALARM_HISTORY)
		trouble(h, "OTHER HISTORY", "it has another history: see raftctl status");
	else if (p->alarm)
		trouble(h, "ALARM", "it %s: see raftctl status", ctl_alarm_cause(p->alarm));
	else if ((follows(st) || st->state & RAFT_STATUS_REMOVED) &&
		 st->role != RAFT_ROLE_LEADER && p->id != st->leader)
		h->word = "-";
	else if (follows(st) && (ctl_heard(&w->snap, p) || is_deaf(st, p)))
		return;
	else if (p->flags & RAFT_PEER_LOST && !p->cause)
		trouble(h, "LOST LOG", "its log is new, and it has not been admitted yet");
	else if (!ctl_heard(&w->snap, p))
		unreachable(&w->snap, p, h);
	else if (is_disk_full(&w->snap, p))
		disk_full(h);
	else if (p->flags & RAFT_PEER_FULL)
		trouble(h, "LOG FULL", "its log is full: %s", ctl_full_remedy(&w->snap, p));
	else if (p->log_size_needed)
		trouble(h, "LAGS",
			"to catch up, it needs LogSize = %lluM on the leader: raftctl resize",
			(ull)p->log_size_needed >> 20);
	else if (p->flags & RAFT_PEER_STALLED)
		stalled(&w->snap, h);
	else if (p->flags & RAFT_PEER_SNAPSHOT)
		trouble(h, "LAGS", "it is far behind, and is receiving a snapshot");
	else if (i < w->n_marks)
		lag_health(w, i, h);
	if (p->no_path_from && !*h->why)
		no_path(&w->snap, p, h);
}

/* As ctl_health(), from a single look, which cannot show lag. */
void ctl_health_now(const struct ctl_snapshot *snap, unsigned int i, struct ctl_health *h)
{
	const struct ctl_watch once = { .snap = *snap };

	ctl_health(&once, i, h);
}

/* Print the alarms, and why members cannot take part, as lines of the status. */
void ctl_causes_print(FILE *out, const struct ctl_snapshot *snap)
{
	struct ctl_health h;
	unsigned int i;

	for (i = 0; i < snap->st.n_peers; i++) {
		ctl_health_now(snap, i, &h);
		if (h.is_cause)
			fprintf(out, "  %-7s  node %u: %s\n", h.word, snap->peers[i].id, h.why);
	}
	ctl_moves_print(out, snap);
	ctl_alarms_print(out, snap);
}

/**
 * ctl_why() - say why a group may have been slow to commit, if that is known here
 * @group: its name, or NULL
 */
void ctl_why(const char *group)
{
	const struct raft_ioc_status *st;
	char text[CTL_VOTERS_LEN];
	struct ctl_snapshot snap;
	int fd = raft_ioc_open(O_RDONLY), ret;
	unsigned int i;

	if (fd < 0)
		return;
	ret = raft_ioc_attach(fd, group);
	if (!ret)
		ret = raft_ioc_status(fd, &snap.st, snap.peers);
	close(fd);
	if (ret)
		return;
	st = &snap.st;
	if (st->state & RAFT_STATUS_FULL)
		ctl_warn("%s: the log of node %u, this one, is full: %s",
			 st->name, st->node_id, ctl_full_remedy(&snap, NULL));
	for (i = 0; i < st->n_peers; i++)
		if (snap.peers[i].flags & RAFT_PEER_FULL)
			ctl_warn("%s: the log of node %u is full: %s", st->name, snap.peers[i].id,
				 ctl_full_remedy(&snap, &snap.peers[i]));
	if (ctl_quorum_full_note(&snap))
		ctl_warn("%s: %s", st->name, ctl_quorum_full_note(&snap));
	if (!st->leader && ctl_quorum(&snap, text, sizeof(text)))
		ctl_warn("%s: no leader is known: %s", st->name, text);
	else if (st->leader && st->leader != st->node_id)
		ctl_warn("%s: raftctl status at node %u, the leader, may say more",
			 st->name, st->leader);
	ctl_causes_print(stderr, &snap);
}
