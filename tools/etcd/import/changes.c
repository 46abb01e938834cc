// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * changes.c - aborting the import if clients are still using the source etcd.
 *
 * The importer detects a client by its writes or its lease renewals. Both may be rare, so the
 * importer observes etcd for a minimum time, even if the copy finishes sooner.
 *
 * Two kinds of change happen without any client, and do not abort the import. First, leases expire,
 * and the importer then drops them from the copy too. After Kubernetes has stopped, about one lease
 * expires per minute for an hour. Second, a newly elected etcd leader renews all leases.
 */
#include <err.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "import.h"

#define POLL_MS		1000
#define EXTENSIONS_MAX	2		/* how often elections may extend the observation */
#define SKEW_MS		250		/* allowed clock skew, plus 0.1% of the elapsed time */

/*
 * Minimum time to observe the source etcd for active clients. It exceeds the 20 seconds after which
 * etcd's Go client renews the default lease of a session.
 */
int64_t observation_ms = 25000;

/* --- Leases --------------------------------------------------------------- */

/*
 * Lists etcd's leases. etcd answers from its local state, which may be stale, so the caller must do
 * a linearizable read first.
 */
static struct list leases_list(struct source *s, struct arena *a)
{
	static const struct rpc rpc = {
		"/etcdserverpb.Lease/LeaseLeases", &nothing_message, &leases_answer_message
	};

	return ((struct leases_answer *)remote_call(s->remote, &rpc, NULL, a))->leases;
}

/*
 * Returns etcd's current revision, and checks for a new term. A new etcd leader renews all leases,
 * which hides any renewals by clients. So the observation of the leases must then start again.
 */
static int64_t header_read(struct source *s)
{
	struct header now = remote_header(s->remote);

	if (now.raft_term == s->term)
		return now.revision;
	for (struct source_lease *l = s->leases; l < s->leases + s->n_leases; l++)
		l->latest_ms = INT64_MAX;
	s->term = now.raft_term;
	s->is_new_term = true;
	return now.revision;
}

/*
 * Exits if a client has renewed the lease. @left is the remaining time that etcd reports, rounded
 * down to seconds. It exceeds the granted TTL only after an etcd election.
 */
static void renewal_check(struct source *s, struct source_lease *l, int64_t left)
{
	int64_t skew = SKEW_MS + (clock_ms() - s->began_ms) / 1000;

	if (left < 0 || left > MIN(l->ttl, LIMIT_TTL))
		return;
	if (left && l->deadline_ms - skew > l->latest_ms) {
		header_read(s);
		if (l->latest_ms != INT64_MAX)
			errx(1, "the lease %016jx was renewed " STOP_CLIENTS, (uintmax_t)l->id);
		return;
	}
	l->latest_ms = MIN(l->latest_ms, clock_ms() + (left + 1) * 1000);
}

static void lease_refresh(struct source *s, struct source_lease *l)
{
	static const struct rpc rpc = {
		"/etcdserverpb.Lease/LeaseTimeToLive", &lease_request_message, &lease_answer_message
	};
	const struct lease_answer *answer;
	int64_t asked = clock_ms();
	struct arena a = {};

	answer = remote_call(s->remote, &rpc, &(struct lease_request){ l->id }, &a);
	if (answer->granted_ttl ? l->deadline_ms && answer->granted_ttl != l->ttl :
				  clock_ms() < l->deadline_ms)
		errx(1, "the lease %016jx was revoked " STOP_CLIENTS, (uintmax_t)l->id);
	l->ttl = answer->granted_ttl;
	l->deadline_ms = asked + MAX(MIN(answer->ttl, MIN(l->ttl, LIMIT_TTL)), 0) * 1000;
	renewal_check(s, l, answer->ttl);
	arena_free(&a);
}

static void leases_refresh(struct source *s)
{
	for (struct source_lease *l = s->leases; l < s->leases + s->n_leases; l++) {
		if (l->ttl || !l->deadline_ms)
			lease_refresh(s, l);
		if (l->ttl && l->has_lost_keys)
			errx(1, "a key of the lease %016jx was deleted " STOP_CLIENTS,
			     (uintmax_t)l->id);
	}
	if (s->is_new_term && s->extensions++ < EXTENSIONS_MAX)
		s->until_ms = clock_ms() + observation_ms;
	s->is_new_term = false;
}

static void grants_check(struct source *s)
{
	struct arena a = {};
	struct list now = leases_list(s, &a);

	for (size_t i = 0; i < now.n; i++) {
		int64_t id = ((struct lease_request *)now.at[i])->id;
		const struct source_lease *l = source_lease(s, id);

		if (!l || !l->ttl)
			errx(1, "the lease %016jx was granted " STOP_CLIENTS, (uintmax_t)id);
	}
	arena_free(&a);
}

/* --- Keys ----------------------------------------------------------------- */

/* Fails unless the event deletes a key whose lease was due to expire. */
static void event_check(struct source *s, const struct event *e)
{
	struct source_lease *l = e->prev_kv ? source_lease(s, e->prev_kv->lease) : NULL;

	if (e->type != EVENT_DELETE || !l || clock_ms() < l->deadline_ms)
		key_fail(e->kv->key, "was changed " STOP_CLIENTS);
	l->has_lost_keys = true;
	s->checked = e->kv->mod_revision;
}

/*
 * Exits if a client has changed a key in any revision up to @newest. Returns false if etcd has
 * compacted a revision before it could be checked.
 */
bool changes_check(struct source *s, int64_t newest)
{
	static const struct rpc rpc = {
		"/etcdserverpb.Watch/Watch", &watch_request_message, &watch_answer_message, true
	};
	struct watch_create all = { key_nul, key_nul, s->checked + 1, .prev_kv = true };
	const struct watch_answer *answer;
	struct arena a = {};

	if (newest <= s->checked)
		return true;
	/* A watch that starts at the compacted revision would miss its deletes, and hang. */
	if (source_is_compacted(s, s->checked))
		return false;
	answer = remote_call(s->remote, &rpc, &(struct watch_request){ &all }, &a);
	while (answer) {
		bool is_whole = !answer->canceled;

		for (size_t i = 0; is_whole && i < answer->events.n; i++) {
			const struct event *e = answer->events.at[i];

			if (!e->kv)
				errx(1, "the source has sent an event without a key");
			is_whole = e->type != EVENT_DELETE || e->prev_kv;
			if (is_whole)
				event_check(s, e);
		}
		arena_free(&a);
		if (!is_whole || s->checked >= newest)
			return is_whole;
		answer = channel_next(&s->remote->channel, &rpc, &a);
	}
	warnx("the source has changed during the import, and the changes cannot be read");
	remote_fail(s->remote);
}

/* --- The observation ------------------------------------------------------ */

/*
 * Starts observing etcd. List the leases first, and then choose the revision to copy. In the
 * opposite order, a lease could expire in between, and the copy would have keys without a lease.
 */
void changes_begin(struct source *s)
{
	struct arena a = {};
	struct list leases;

	s->began_ms = clock_ms();
	s->term = remote_header(s->remote).raft_term;
	leases = leases_list(s, &a);
	source_set_leases(s, &leases);
	arena_free(&a);
	leases_refresh(s);
	s->until_ms = clock_ms() + observation_ms;
	source_pin(s);
	s->origin = s->revision;
}

/*
 * Moves on to etcd's current revision after etcd has compacted its history. The unchecked revisions
 * can no longer be read, so count them instead. Each expiry of a lease with keys takes one
 * revision; any further revision must be a client's write. The next scan of the keys also detects
 * any put in the unchecked revisions.
 */
void changes_resume(struct source *s)
{
	int64_t checked = s->checked, newest, expiries;
	struct source_lease *l;

	do {
		newest = header_read(s);
		leases_refresh(s);
		expiries = 0;
		for (l = s->leases; l < s->leases + s->n_leases; l++)
			expiries += !l->ttl && !l->has_lost_keys && (l->has_keys || !s->is_scanned);
		if (newest - checked > expiries)
			errx(1, "the source was changed and compacted " STOP_CLIENTS);
		source_pin(s);
	} while (s->revision != newest);
	for (l = s->leases; l < s->leases + s->n_leases; l++)
		l->has_lost_keys = !l->ttl;
}

/*
 * Checks etcd until it has been observed for long enough, and at least once.  The leases are then
 * current.  Returns false if etcd has compacted revisions before they were checked.
 */
bool changes_observe(struct source *s)
{
	int64_t announced = 0;

	for (;;) {
		int64_t began = clock_ms();

		if (!changes_check(s, header_read(s)))
			return false;
		grants_check(s);
		leases_refresh(s);
		if (began >= s->until_ms)
			return true;
		if (announced != s->until_ms)
			fprintf(stderr, "Watching the source for clients, for another %jd s\n",
				(intmax_t)howmany(s->until_ms - began, 1000));
		announced = s->until_ms;
		usleep(MAX(MIN(s->until_ms - clock_ms(), POLL_MS), 0) * 1000);
	}
}
