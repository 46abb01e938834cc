// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * hash.c - the answer to Hash and HashKV.
 */
#include "store.h"

/*
 * Hashes all key versions up to @revision. Members get the same hash if they were last compacted at
 * the same revision. A verified checksum stands for its version, so each byte is read only once.
 */
uint32_t store_hash(struct store *s, int64_t revision, bool with_leases)
{
	const struct lease *l = NULL;
	uint64_t hash = 1;

	store_sweep(s, SIZE_MAX);
	for (const struct key *k = tree_first(&s->keys); k; k = tree_next(k)) {
		for (struct version *v = key_newest(k); v; v = version_verify(version_older(v))) {
			if (v->kv.mod_revision > revision)
				continue;
			version_kv(v);
			hash = share_mix(hash, version_share(v));
		}
	}
	while (with_leases && (l = lease_next_granted(s, l)))
		hash = share_mix(hash, lease_share(l));
	/* A reply omits a field that is 0, as the hash of an empty store would be. */
	return hash >> 32 ?: 1;
}
