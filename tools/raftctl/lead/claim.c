// SPDX-License-Identifier: GPL-2.0
/*
 * claim.c - the keeper waits until its node leads and may claim the service.
 */
#include "keeper.h"

#include <poll.h>
#include <sys/param.h>

/*
 * How long to wait before acting on a leader that cannot run the service, because it has no keeper,
 * has no lease or is unfit.
 */
#define PATIENCE_MS	3000
#define PATIENCE_MS_MAX	300000

/*
 * Does raftctl lead run on the leader?  If compaction has dropped its log entries, take the
 * leader's fitness report as evidence.  Do not do so in a group with a state machine, because the
 * report could come from the state machine.
 */
static bool leader_has_keeper(const struct lead *l)
{
	const struct raft_ioc_status *st = &l->node.snap.st;
	const struct raft_ioc_peer *leader = ctl_peer(&l->node.snap, st->leader);

	if (lead_log_term_compacted(l) && !(st->snapshot_flags & RAFT_SNAPSHOT_STATE_MACHINE))
		return leader && leader->flags & (RAFT_PEER_FIT | RAFT_PEER_UNFIT);
	return lead_log_leader_attended(l);
}

/*
 * May this follower request the leadership from a leader that seems to have no keeper?  It may not
 * if the log is full and the leader reports itself unfit.  That leader may have a keeper whose
 * entry did not fit into the log, and an election would use up more space.
 */
static bool may_ask_for_lead(const struct lead *l)
{
	const struct raft_ioc_status *st = &l->node.snap.st;
	const struct raft_ioc_peer *leader = ctl_peer(&l->node.snap, st->leader);

	if (l->obstacle || lead_room_is_spent(l) || leader_has_keeper(l))
		return false;
	return !(st->state & RAFT_STATUS_FULL && leader && leader->flags & RAFT_PEER_UNFIT);
}

/*
 * The kernel moves the leadership only to a node with a higher rank.  So a follower also
 * asks a leader that has no keeper to hand over.  A leader that has no lease, as after a failed
 * transfer, hands over to any node.
 */
static void request_transfer(struct lead *l, struct lead_claimant *t)
{
	const struct raft_ioc_status *st = &l->node.snap.st;
	bool leads = st->role == RAFT_ROLE_LEADER;
	uint32_t timeout_ms = 2 * st->election_timeout_ms;
	struct raft_ioc_transfer result;
	uint64_t now = raft_clock_ns();

	if (!st->leader || (!leads && !may_ask_for_lead(l))) {
		t->idle_since = 0;
		t->patience_ms = 0;
		return;
	}
	t->patience_ms = t->patience_ms ?: PATIENCE_MS;
	if (!t->idle_since)
		t->idle_since = now;
	if (now - t->idle_since < t->patience_ms * RAFT_NS_PER_MS ||
	    (!leads && st->role != RAFT_ROLE_FOLLOWER))
		return;
	if (!leads)
		lead_tell("node %u leads without a raftctl lead: this one asks for the lead",
			  st->leader);
	lead_fit_report(l, timeout_ms);
	raft_ioc_transfer(l->node.fd, leads ? 0 : st->node_id, timeout_ms, &result);
	t->idle_since = raft_clock_ns();
	t->patience_ms = MIN(2 * t->patience_ms, PATIENCE_MS_MAX);
}

static void waiting_tell(struct lead *l)
{
	const struct raft_ioc_status *st = &l->node.snap.st;

	if (!st->leader)
		lead_state(l, "waits: no leader is known");
	else if (st->role == RAFT_ROLE_LEADER)
		lead_state(l, "waits: this node leads, but a majority has not confirmed it");
	else
		lead_state(l, "waits: node %u leads", st->leader);
}

/*
 * Could @p run the service better than this node?  The node that last ran the service counts even
 * if it has the lowest rank: it reports that rank until its command has stopped, and may then be
 * fit.
 */
static bool may_be_fitter(const struct lead *l, const struct raft_ioc_peer *p)
{
	uint32_t rank = p->flags >> RAFT_PEER_RANK_SHIFT;

	if (p->flags & RAFT_PEER_FIT || rank > l->rank)
		return true;
	return l->command && p->id == l->log.node &&
	       p->flags & RAFT_PEER_UNFIT && rank == LEAD_LAST;
}

/* An unfit leader waits for the kernel to hand over, but not for ever: the transfer may fail. */
static bool awaits_transfer(const struct lead *l, const struct lead_claimant *t)
{
	uint64_t patience_ms = PATIENCE_MS + 2 * l->node.snap.st.election_timeout_ms;
	const struct raft_ioc_peer *p;

	if (!*l->unfit || raft_clock_ns() - t->here_at > patience_ms * RAFT_NS_PER_MS)
		return false;
	for (p = l->node.snap.peers; p < l->node.snap.peers + l->node.snap.st.n_peers; p++)
		if (may_be_fitter(l, p) && !(p->flags & (RAFT_PEER_SELF | RAFT_MEMBER_LEARNER)))
			return true;
	return false;
}

/* Return 0 if the service of the last claim counts as stopped, else the ms to wait. */
static uint32_t stop_delay(struct lead *l, const struct lead_claimant *t)
{
	uint64_t spent = (raft_clock_ns() - l->log.superseded_at) / RAFT_NS_PER_MS;
	uint32_t wait = lead_log_wait(l), stopping;

	if (spent < wait) {
		if (l->log.claim)
			lead_state(l,
				   "leads, and waits %u ms: the service may still run on node %u",
				   wait, l->log.node);
		else
			lead_state(l, "leads, and waits %u ms: the service may still run elsewhere",
				   wait);
		return MIN(wait - spent, (uint64_t)lead_tick(&l->node));
	}
	stopping = lead_predecessor_awaited(l, t);
	if (!stopping)
		return wait && lead_predecessor_may_report(l, t) ? lead_tick(&l->node) : 0;
	lead_state(l, "leads, and waits: " LEAD_STILL_STOPPING, stopping);
	return lead_tick(&l->node);
}

/* On a leader with a lease: return 0 if it may claim the service, else the ms to wait. */
static uint32_t claim_delay(struct lead *l, struct lead_claimant *t)
{
	if (l->obstacle) {
		lead_state(l, "leads, but cannot start the service");
		return lead_tick(&l->node);
	}
	if (t->term != l->node.snap.st.term) {
		if (!lead_log_here(l))
			return lead_tick(&l->node);
		t->term = l->node.snap.st.term;
		t->here_at = raft_clock_ns();
		lead_log_note_leader(l);
	}
	if (awaits_transfer(l, t)) {
		lead_state(l, "waits: this node leads, and hands over to a fitter node");
		return lead_tick(&l->node);
	}
	if (lead_standby_is_pending(l)) {
		lead_state(l, "leads, and waits for --standby");
		return lead_tick(&l->node);
	}
	if (!lead_fit_may_start(l)) {
		lead_state(l, "leads, and waits to restart the service");
		return lead_tick(&l->node);
	}
	/*
	 * If the log has a claim from a later term than the last status shows, the failover wait
	 * has not begun.  Try again with a fresh status.
	 */
	if (!l->log.superseded_at)
		return lead_tick(&l->node);
	return stop_delay(l, t);
}

/*
 * Claim and start the service if this node may do so now.  Otherwise sleep, but wake up on a new
 * log entry, because the previous holder may have released the service.
 */
static void try_claim(struct lead *l, struct lead_claimant *t)
{
	struct pollfd p = { .fd = l->log.fd, .events = POLLIN };
	int delay = claim_delay(l, t);
	uint64_t token = delay ? 0 : lead_log_claim(l, !lead_report_is_needed(l));

	t->idle_since = 0;
	if (!token) {
		poll(&p, 1, delay ?: lead_tick(&l->node));
		return;
	}
	*t = (struct lead_claimant) { };
	lead_service_start(l, token);
}

/* Returns CTL_OK, or an exit code if the group has ended. */
static int await_lease(struct lead *l, struct lead_claimant *t)
{
	const struct raft_ioc_status *st = &l->node.snap.st;
	int ret, ms = lead_tick(&l->node);

	/*
	 * Poll faster: no event signals the lease that a new leader gets from its first heartbeat.
	 */
	if (st->role == RAFT_ROLE_LEADER)
		ms = MIN(ms, (int)st->heartbeat_ms / 4 + 1);
	else
		l->node.lease->line = 0;
	waiting_tell(l);
	request_transfer(l, t);
	ret = lead_sleep(&l->node, ms);
	return ret ? ctl_fail(RAFT_OP_WAIT, ret, l->node.name, NULL) : CTL_OK;
}

static const char *find_obstacle(const struct lead *l, int read_error)
{
	if (read_error)
		return "the log cannot be read";
	if (lead_lease_is_off(&l->node.snap))
		return LEAD_NO_CHECK_QUORUM;
	return l->node.guard.pid ? NULL : "no guard can be started";
}

/*
 * Run one iteration of the keeper's loop while this node is a standby.  Returns the keeper's exit
 * code, or LEAD_AGAIN to continue.
 */
int lead_claim_step(struct lead *l, struct lead_claimant *t)
{
	bool leased, changed;
	int read_error;

	if (lead_exit_signal)
		return LEAD_KILLED + lead_exit_signal;
	lead_address_watch(l, false);
	lead_standby_poll(l);
	if (!l->command)
		lead_check_poll(l);
	leased = lead_look(&l->node);
	read_error = lead_log_read(l);
	l->obstacle = find_obstacle(l, read_error);
	lead_log_note_leader(l);
	lead_predecessor_observe(l);
	if (!read_error)
		lead_predecessor_release(l);
	lead_contact_observe_leader(l);
	lead_fit_update(l);
	changed = lead_traits_compare(l);
	changed |= lead_conflict_note(l, lead_log_current(l));
	if (changed)
		lead_notify(l);
	if (!leased || read_error)
		return await_lease(l, t) ?: LEAD_AGAIN;
	try_claim(l, t);
	return LEAD_AGAIN;
}
