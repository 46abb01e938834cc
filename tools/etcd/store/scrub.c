// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * scrub.c - verifying the store in small steps, so that damage is also found in what nobody reads.
 */
#include <sys/param.h>

#include "store.h"

#define STEPS		60		/* in a pass over the store, unless STEP_MAX slows it */
#define STEP_MAX	(1 << 20)	/* bytes */

/*
 * The next two functions follow links that no read needs, but a snapshot or a later write does.  A
 * damaged link usually crashes the daemon, so --ignore-damage leaves them alone.
 */
static void key_links_scrub(const struct key *k)
{
	if (damage_is_ignored)
		return;
	version_older(k->newest);
	key_lease_verify(k);
}

static void lease_links_scrub(const struct store *s, const struct lease *l)
{
	if (damage_is_ignored)
		return;
	lease_next_granted(s, l);
	lease_next_due(s, l);
	if (l)
		lease_first_key_verify(l);
}

static void keys_scrub(struct store *s, int64_t bytes)
{
	struct key *k = key_from(s, buffer_bytes(&s->scrub.key));

	for (; key_newest(k) && bytes > 0; k = tree_next(k)) {
		summary_verify(k);
		key_links_scrub(k);
		bytes -= key_quota_bytes(version_kv(k->newest));
	}
	buffer_free(&s->scrub.key);
	if (k)
		buffer_add(&s->scrub.key, k->name.data, k->name.len);
}

/* Each version but the newest of its key is the predecessor of one in the history. */
static void history_scrub(struct store *s, int64_t bytes)
{
	size_t i = MAX(s->scrub.position, s->first);

	for (; i < s->last && bytes > 0; i++) {
		struct version *older = version_older(history_at(s, i));

		/* A version from before the last compaction is not in the history itself. */
		if (older && !damage_is_ignored)
			version_older(older);
		bytes -= older ? key_quota_bytes(version_kv(older)) : sizeof(*older);
	}
	s->scrub.position = i < s->last ? i : 0;
}

static void leases_scrub(struct store *s, int64_t bytes)
{
	struct lease *l = lease_from(s, s->scrub.lease);

	lease_links_scrub(s, NULL);
	for (; l && bytes > 0; l = lease_next_by_id(l)) {
		lease_links_scrub(s, l);
		bytes -= LEASE_BYTES;
	}
	s->scrub.lease = l ? l->id : INT64_MIN;
}

/* Verifies the next part of the keys, of the history and of the leases.  Call it once a second. */
void store_scrub(struct store *s)
{
	int64_t bytes = MIN(s->used / STEPS + 1, STEP_MAX);

	store_verify(s);
	keys_scrub(s, bytes);
	history_scrub(s, bytes);
	leases_scrub(s, bytes);
}
