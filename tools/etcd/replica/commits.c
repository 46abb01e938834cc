// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * commits.c - detecting whether the group can commit.
 *
 * A successful read proves nothing, because a leader with a full log still confirms reads. The
 * status "full" proves nothing either, because small commands may still fit. So the daemon tests by
 * proposing an empty command, called a probe.
 */
#include <err.h>

#include "replica.h"

/* Commits count as stalled after waiting this long while a leader is known. */
#define STALL_MS	2000
/* Minimum interval between probes. Any client can cause one: health checks need no password. */
#define PROBE_MS	100

const struct failure commits_stalled = {
	"writes are not being committed: see raftctl status", GRPC_UNAVAILABLE
};

static CALL_LIST(waiting);		/* calls that wait for the next probe */
static CALL_LIST(probing);		/* calls that wait for the probe in flight */
static bool probe_wanted, probe_in_flight;
static int64_t waiting_since;		/* when the wait for a commit began, or 0 */

/* A command or a snapshot has been applied. */
void commits_note(void)
{
	if (etcd.stalled)
		warnx("writes are committed again");
	etcd.stalled = false;
	etcd.committed_at = etcd.store.now;
	waiting_since = 0;
}

/* Requests an empty test command. If @c is not NULL, it completes with that command's outcome. */
void commits_probe(struct call *c)
{
	probe_wanted = true;
	if (c)
		call_move(c, &waiting);
}

static void probe_done(struct call *c, const struct outcome *o)
{
	/* Check again: entries applied meanwhile may have started an import, for example. */
	const struct outcome result = { .failure = serving_refusal(NEED_HEALTH) ?: o->failure };

	(void)c;
	probe_in_flight = false;
	calls_end(&probing, &result);
}

static void probe_start(void)
{
	static int64_t next;

	if (!probe_wanted || probe_in_flight || now_ms < next)
		return;
	next = now_ms + PROBE_MS;
	probe_wanted = false;
	probe_in_flight = true;
	while (!TAILQ_EMPTY(&waiting))
		call_move(TAILQ_FIRST(&waiting), &probing);
	call_write(call_new(probe_done));
}

/* Call after replica_poll(), so that a pause of this process does not look like a stall. */
void commits_poll(void)
{
	const struct outcome failed = { .failure = serving_refusal(NEED_HEALTH) };

	if (failed.failure) {
		calls_end(&waiting, &failed);
		calls_end(&probing, &failed);
	}
	if (!etcd.log.leader) {
		waiting_since = 0;
		return;
	}
	if (etcd.count.proposals_pending)
		waiting_since = waiting_since ?: now_ms;
	else if (waiting_since || etcd.stalled)
		probe_wanted = true;
	if (!etcd.stalled && waiting_since && now_ms - waiting_since >= STALL_MS) {
		warnx("%s", commits_stalled.text);
		etcd.stalled = true;
	}
	probe_start();
}
