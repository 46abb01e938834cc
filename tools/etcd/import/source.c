// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * source.c - reading etcd at one revision, and failing if a client changes it.
 *
 * Leases expire even when all clients are stopped; in Kubernetes, about one a minute for an hour.
 * So an expiry that was due is no change.  The copy drops that lease as well.
 */
#include <err.h>
#include <stdlib.h>
#include <sys/param.h>

#include "import.h"
#include "text.h"

#define PAGE_BYTES	(2 << 20)	/* aimed at; etcd limits only the number of keys */
#define PAGE_KEYS_FIRST	16
#define PAGE_KEYS_MAX	2000
#define STOP_CLIENTS	"during the import: stop all clients of the source"

static const struct rpc range_rpc = {
	"/etcdserverpb.KV/Range", &range_message, &range_answer_message
};

/* As a key it is the first one, and as the end of a range it is no limit. */
static const struct bytes nul = { "", 1 };

int64_t clock_ms(void)
{
	return raft_clock_ns() / RAFT_NS_PER_MS;
}

static _Noreturn void key_fail(struct bytes key, const char *problem)
{
	fputs("raft-etcd: the key ", stderr);
	raft_text_write(stderr, key.data, MIN(key.len, 500));
	fprintf(stderr, " %s\n", problem);
	exit(1);
}

/* --- Leases --------------------------------------------------------------- */

static int lease_compare(const void *a, const void *b)
{
	const struct source_lease *x = a, *y = b;

	return int_compare(x->id, y->id);
}

static struct source_lease *lease_by_id(const struct source *s, int64_t id)
{
	return bsearch(&(struct source_lease){ id }, s->leases, s->n_leases, sizeof(*s->leases),
		       lease_compare);
}

/* etcd answers from its local state, so a linearizable read must come first. */
static struct list leases_list(struct source *s, struct arena *a)
{
	static const struct rpc rpc = {
		"/etcdserverpb.Lease/LeaseLeases", &nothing_message, &leases_answer_message
	};

	return ((struct leases_answer *)remote_call(s->remote, &rpc, NULL, a))->leases;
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
	arena_free(&a);
}

void source_refresh_leases(struct source *s)
{
	for (size_t i = 0; i < s->n_leases; i++)
		lease_refresh(s, &s->leases[i]);
}

/* --- Changes -------------------------------------------------------------- */

static _Noreturn void compaction_fail(void)
{
	errx(1, "the source was changed and compacted " STOP_CLIENTS);
}

/* Fails unless the event deletes a key whose lease was due to expire. */
static void event_check(struct source *s, const struct event *e)
{
	struct source_lease *l = e->prev_kv ? lease_by_id(s, e->prev_kv->lease) : NULL;

	if (!e->kv)
		errx(1, "the source has sent an event without a key");
	if (e->type != EVENT_DELETE || !l || clock_ms() < l->deadline_ms)
		key_fail(e->kv->key, "was changed " STOP_CLIENTS);
	l->has_lost_keys = true;
	s->checked = e->kv->mod_revision;
}

static void revisions_check(struct source *s, int64_t newest)
{
	static const struct rpc rpc = {
		"/etcdserverpb.Watch/Watch", &watch_request_message, &watch_answer_message, true
	};
	struct watch_create all = { nul, nul, s->checked + 1, .prev_kv = true };
	const struct watch_answer *answer;
	struct arena a = {};

	if (newest <= s->checked)
		return;
	answer = remote_call(s->remote, &rpc, &(struct watch_request){ &all }, &a);
	while (answer) {
		if (answer->canceled)
			compaction_fail();
		for (size_t i = 0; i < answer->events.n; i++)
			event_check(s, answer->events.at[i]);
		arena_free(&a);
		if (s->checked >= newest)
			return;
		answer = channel_next(&s->remote->channel, &rpc, &a);
	}
	warnx("the source has changed during the import, and the changes cannot be read");
	remote_fail(s->remote);
}

static const struct range_answer *keys_count_now(struct source *s, struct arena *a)
{
	struct range all = { nul, nul, .count_only = true };

	return remote_call(s->remote, &range_rpc, &all, a);
}

/* Fails if a client has changed a key, or has granted or revoked a lease, since source_open(). */
void source_check(struct source *s)
{
	struct arena a = {};
	struct list now;

	revisions_check(s, keys_count_now(s, &a)->header->revision);
	now = leases_list(s, &a);
	for (size_t i = 0; i < now.n; i++) {
		int64_t id = ((struct lease_request *)now.at[i])->id;
		struct source_lease *l = lease_by_id(s, id);

		if (!l)
			errx(1, "the lease %016jx was granted " STOP_CLIENTS, (uintmax_t)id);
		l->is_listed = true;
	}
	for (struct source_lease *l = s->leases; l < s->leases + s->n_leases; l++) {
		if (l->ttl && (!l->is_listed || l->has_lost_keys))
			lease_refresh(s, l);
		if (l->ttl && l->has_lost_keys)
			errx(1, "a key of the lease %016jx was deleted " STOP_CLIENTS,
			     (uintmax_t)l->id);
	}
	arena_free(&a);
}

/* --- Reading -------------------------------------------------------------- */

/* The leases come before the revision, so that a lease that expires in between leaves no keys. */
void source_open(struct source *s, struct remote *r)
{
	const struct range_answer *all;
	struct arena a = {};
	struct list leases;

	s->remote = r;
	keys_count_now(s, &a);
	leases = leases_list(s, &a);
	s->n_leases = leases.n;
	s->leases = memory_need(leases.n * sizeof(*s->leases));
	for (size_t i = 0; i < leases.n; i++)
		s->leases[i].id = ((struct lease_request *)leases.at[i])->id;
	qsort(s->leases, s->n_leases, sizeof(*s->leases), lease_compare);
	source_refresh_leases(s);
	all = keys_count_now(s, &a);
	s->revision = all->header->revision;
	s->checked = s->revision;
	s->n_keys = all->count;
	arena_free(&a);
}

static const struct range_answer *page_read(struct source *s, struct range *page, struct arena *a)
{
	const struct channel *c = &s->remote->channel;
	const struct range_answer *answer;

	while (!(answer = remote_try(s->remote, &range_rpc, page, a))) {
		if (bytes_are(bytes_of(c->error), compacted.text))
			compaction_fail();
		if (c->code != GRPC_RESOURCE_EXHAUSTED || page->limit == 1)
			remote_fail(s->remote);
		page->limit = howmany(page->limit, 8);
	}
	revisions_check(s, answer->header->revision);
	return answer;
}

static void key_check(const struct source *s, const struct key_value *kv)
{
	const struct source_lease *l = lease_by_id(s, kv->lease);

	if (kv->key.len + kv->value.len > LIMIT_REQUEST)
		key_fail(kv->key, "exceeds raft-etcd's limit of 1.5 MiB: shrink or delete it");
	if (kv->lease && (!l || !l->ttl))
		key_fail(kv->key,
			 "has an unknown lease: stop all clients; if this recurs, put the key again");
}

/* Passes all keys to @visit, in order and in pages. */
void source_scan(struct source *s, void (*visit)(const struct list *kvs))
{
	struct range page = { nul, nul, PAGE_KEYS_FIRST, s->revision };
	struct buffer next = {};

	for (bool more = true; more;) {
		struct arena a = {};
		const struct range_answer *answer = page_read(s, &page, &a);
		const struct key_value *kv = NULL;
		int64_t bytes = 0;

		for (size_t i = 0; i < answer->kvs.n; i++) {
			kv = answer->kvs.at[i];
			key_check(s, kv);
			bytes += key_quota_bytes(kv);
		}
		visit(&answer->kvs);
		buffer_free(&next);
		more = answer->more && kv;
		if (more) {
			buffer_add(&next, kv->key.data, kv->key.len);
			buffer_add(&next, nul.data, nul.len);
			page.key = buffer_bytes(&next);
			page.limit = MIN(page.limit * PAGE_BYTES / bytes + 1, 2 * page.limit);
			page.limit = MIN(page.limit, PAGE_KEYS_MAX);
		}
		arena_free(&a);
	}
}
