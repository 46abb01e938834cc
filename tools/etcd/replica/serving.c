// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * serving.c - whether this node can serve.  Calls, watches, health checks and metrics all ask here.
 *
 * Hearing a leader is not enough.  A follower with a full or hung disk hears its leader, applies
 * nothing, and cannot see that it misses entries.  So a barrier asks the leader once a second.
 *
 * A node is stuck if it has waited for that barrier, for a commit or for room in its log, and has
 * made no progress for several election timeouts.  It then sends its clients to other nodes, until
 * all three waits have ended.  A node that applies entries or advances a snapshot is only slow.
 */
#include <err.h>
#include <sys/param.h>

#include "replica.h"

#define BARRIER_MS	1000
#define STUCK_TIMEOUTS	3		/* election timeouts, each counted as at least 1 s */
/* Most waiting time that one update adds, so that a pause of this process barely counts. */
#define STEP_MAX_MS	500
/* Wait this many times longer during a snapshot, because flushing it shows no progress. */
#define SNAPSHOT_FACTOR	10

const struct failure cannot_apply = {
	"this node cannot apply the log: use another node, and see raftctl status", GRPC_UNAVAILABLE
};

const struct failure catching_up = {
	"this node has not caught up with a quorum yet: use another node", GRPC_UNAVAILABLE
};

static int64_t behind_since;		/* start of the oldest unanswered barrier, or 0 */
static bool barrier_in_flight, is_stuck;

static bool is_behind(void)
{
	return behind_since && now_ms - behind_since >= BARRIER_MS;
}

static bool writes_wait(void)
{
	return etcd.stalled || etcd.log_is_full;
}

/* Returns why this node cannot meet @need now, or NULL. */
const struct failure *serving_refusal(enum need need)
{
	static const struct failure removed = {
		"this node was removed from the group: use another node", GRPC_UNAVAILABLE
	};
	static const struct failure low_revision = {
		"the revision has not been raised yet", GRPC_UNAVAILABLE
	};

	if (need == NEED_NOTHING)
		return NULL;
	if (need >= NEED_LEADER && !etcd.log.leader)
		return &no_leader;
	if (etcd.log.flags & RAFTKO_REMOVED)
		return &removed;
	if (etcd.catching_up)
		return &catching_up;
	/*
	 * As in etcd, a missing leader is an error only for clients that ask to require a leader.
	 */
	if (need == NEED_STORE || !etcd.log.leader)
		return NULL;
	if (is_stuck && is_behind())
		return &cannot_apply;
	/*
	 * Commits are stuck, but the store is current, so reads still work. If the log is only
	 * nearly full, small writes work too.
	 */
	if (is_stuck && need >= (etcd.stalled ? NEED_WRITES : NEED_EVENTS))
		return &commits_stalled;
	if (need < NEED_HEALTH)
		return NULL;
	if (store_is_importing(&etcd.store))
		return &import_unfinished;
	if (revision_is_behind())
		return &low_revision;
	return writes_wait() ? &commits_stalled : NULL;
}

static void barrier_done(struct call *c, const struct outcome *o)
{
	(void)c;
	barrier_in_flight = false;
	if (!o->failure)
		behind_since = 0;
}

static void barrier_start(void)
{
	static int64_t next;

	if (barrier_in_flight || now_ms < next)
		return;
	/* Skip this barrier if a client's has just succeeded: it would only delay the next read. */
	if (!behind_since && now_ms < etcd.confirmed_at + BARRIER_MS)
		return;
	next = now_ms + BARRIER_MS;
	barrier_in_flight = true;
	behind_since = behind_since ?: now_ms;
	call_read(call_new(barrier_done));
}

static bool record_beat(uint64_t *record, uint64_t value)
{
	bool is_higher = value > *record;

	*record = MAX(*record, value);
	return is_higher;
}

/*
 * Whether this node has applied entries, or has written or received more of a snapshot. A failed
 * snapshot starts over, so it counts as progress only once it gets further than earlier attempts.
 */
static bool has_progressed(const struct raft_ioc_status *status)
{
	static uint64_t indices, saved, stored;
	bool progressed = record_beat(&indices, etcd.log.applied + etcd.log.snapshot);

	if (progressed) {
		saved = 0;
		stored = 0;
	}
	progressed |= record_beat(&saved, replica_saved_bytes());
	progressed |= record_beat(&stored, status->coming_bytes);
	return progressed;
}

/*
 * Whether a snapshot in progress may explain why this node is waiting. If the only symptom is
 * stalled commits, assume so: this node cannot see whether another node is taking a snapshot.
 */
static bool may_await_snapshot(const struct raft_ioc_status *status)
{
	if (!is_behind() && !etcd.log_is_full)
		return true;
	return (replica_is_saving() || status->coming) &&
	       !(status->snapshot_flags & RAFT_SNAPSHOT_NO_SPACE);
}

/* Call several times a second, with the module's current status. */
void serving_update(const struct raft_ioc_status *status)
{
	int64_t patience = STUCK_TIMEOUTS * (int64_t)MAX(etcd.log.election_timeout_ms, 1000);
	static int64_t updated, waited;
	int64_t step = MIN(now_ms - updated, STEP_MAX_MS);
	bool waits;

	updated = now_ms;
	if (!etcd.log.leader) {
		waited = 0;
		return;
	}
	waits = behind_since || writes_wait();
	if (has_progressed(status) || !waits)
		waited = 0;
	else
		waited += may_await_snapshot(status) ? howmany(step, SNAPSHOT_FACTOR) : step;
	if (!is_stuck && waited >= patience) {
		is_stuck = true;
		warnx("ending all watches: %s", serving_refusal(NEED_EVENTS)->text);
	} else if (is_stuck && !waits) {
		is_stuck = false;
		warnx("this node serves again");
	}
	barrier_start();
}
