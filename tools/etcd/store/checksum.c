// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * checksum.c - the checksums by which the store notices damage in its own memory.
 *
 * A version or a lease gets its checksum when a command writes it, and is verified before anything
 * depends on it.  No checksum is stored, but the sum of the checksums is the digest that the
 * replicas compare.  So raise STORE_DIGEST_VERSION with any change of version_share() or
 * lease_share(). Such a change also alters the answers of Hash and HashKV.
 *
 * A check must never fail on a sound store: it would end all daemons, and again at each replay.
 */
#include <endian.h>

#include "store.h"

#define SUMMARY_PRIME	65521		/* the largest that fits 16 bits */
#define RECENT		1024		/* covers the events of a full watch response */

/*
 * The versions that were written or verified in the current iteration of the event loop. So an
 * event is verified once, however many watchers get it.
 */
static struct recent {
	const struct version *version;
	uint32_t iteration;
	bool has_value;
} recent[RECENT];

/* A round of xxHash64. A change of either argument alone always changes the result. */
static uint64_t mix(uint64_t hash, uint64_t word)
{
	hash += word * 0xc2b2ae3d27d4eb4f;
	return (hash << 31 | hash >> 33) * 0x9e3779b185ebca87;
}

static uint64_t word_at(const char *data)
{
	uint64_t word;

	memcpy(&word, data, sizeof(word));
	return le64toh(word);
}

static uint64_t mix_bytes(uint64_t hash, struct bytes b)
{
	const char *at = b.data, *end = at + b.len;
	uint64_t rest = 0;

	hash = mix(hash, b.len);
	if (b.len >= 32) {
		/* The CPU works on four independent lanes at once. */
		uint64_t second = 2, third = 3, fourth = 4;

		for (; end - at >= 32; at += 32) {
			hash = mix(hash, word_at(at));
			second = mix(second, word_at(at + 8));
			third = mix(third, word_at(at + 16));
			fourth = mix(fourth, word_at(at + 24));
		}
		hash = mix(mix(mix(hash, second), third), fourth);
	}
	for (; end - at >= 8; at += 8)
		hash = mix(hash, word_at(at));
	while (at < end)
		rest = rest << 8 | (unsigned char)*at++;
	return mix(hash, rest);
}

/* --- Versions and keys ---------------------------------------------------- */

static uint32_t value_checksum(const struct version *v)
{
	return mix_bytes(1, v->kv.value) >> 32;
}

static uint32_t version_checksum(const struct version *v)
{
	const struct key_value *kv = &v->kv;
	uint64_t hash = mix(mix(v->value_checksum, kv->create_revision), kv->mod_revision);

	hash = mix(mix(mix(mix(hash, kv->version), kv->lease), kv->value.len), v->deleted);
	return mix_bytes(hash, kv->key) >> 32;
}

/* @v must have its serial. */
void version_update_checksum(struct version *v)
{
	v->value_checksum = value_checksum(v);
	v->checksum = version_checksum(v);
	recent[v->serial % RECENT] = (struct recent){ v, iteration_number, true };
}

/* What @v adds to the store's sum. */
uint64_t version_share(const struct version *v)
{
	return (uint64_t)v->checksum << 32 | v->value_checksum;
}

static struct recent *verify_head(const struct version *v)
{
	struct recent *r = &recent[v->serial % RECENT];

	if (r->version == v && r->iteration == iteration_number)
		return r;
	damage_check(v->checksum == version_checksum(v), "a key");
	*r = (struct recent){ v, iteration_number };
	return r;
}

/* Verifies all but the bytes of the value, and returns @v, which may be NULL. */
struct version *version_verify(struct version *v)
{
	if (v)
		verify_head(v);
	return v;
}

/* Verifies @v with its value. */
struct key_value *version_kv(struct version *v)
{
	struct recent *r = verify_head(v);

	damage_check(r->has_value || v->value_checksum == value_checksum(v), "a value");
	r->has_value = true;
	return &v->kv;
}

/* Verifies only the link. */
struct version *version_older(const struct version *v)
{
	damage_check(v->older ? v->older->newer == v : v->is_oldest, "a link between versions");
	return v->older;
}

/* Verifies the name of @k and its newest version.  Returns that, or NULL if @k is NULL. */
struct version *key_newest(const struct key *k)
{
	struct version *v;

	if (!k)
		return NULL;
	v = k->newest;
	damage_check(v && !v->newer && version_key(v) == k && k->name.data == v->kv.key.data &&
		     k->name.len == v->kv.key.len, "a link to a version");
	return version_verify(v);
}

/* Is never 0, and changes with any single bit. */
uint16_t summary_checksum(const struct key *k)
{
	return (uint64_t)(k->live ^ k->changed ^ k->written ^ k->created) % SUMMARY_PRIME + 1;
}

void summary_verify(const struct key *k)
{
	damage_check(k->node.checksum == (k->node.is_stale ? 0 : summary_checksum(k)), "a summary");
}

uint64_t page_count_checksum(const struct page_count *page)
{
	return mix_bytes(mix_bytes(mix(page->revision, page->count), page->key), page->end);
}

/* --- Leases --------------------------------------------------------------- */

/* What @l adds to the store's sum.  A renewal does not change it. */
uint64_t lease_share(const struct lease *l)
{
	return mix(mix(1, l->id), l->ttl);
}

static uint32_t lease_checksum(const struct lease *l)
{
	return mix(mix(mix(lease_share(l), l->until), l->seen), l->date) >> 32;
}

void lease_update_checksum(struct lease *l)
{
	l->checksum = lease_checksum(l);
}

/* Returns @l, which may be NULL. */
struct lease *lease_verify(struct lease *l)
{
	damage_check(!l || l->checksum == lease_checksum(l), "a lease");
	return l;
}

/* --- The store ------------------------------------------------------------ */

/* Each response verifies this, so it is a plain sum.  That notices any change of one field. */
static uint64_t store_checksum(const struct store *s)
{
	return s->term + s->revision + s->compacted + s->clock + s->format + s->format_index +
	       s->resumable + s->first + s->last + s->room + s->swept + s->used + s->sum +
	       s->n_alarms + s->n_erased + s->members.n + s->count.keys + s->count.leases +
	       (uintptr_t)s->history + (uintptr_t)s->staged + (uintptr_t)s->keys.root +
	       (uintptr_t)s->lease_ids.root + (uintptr_t)s->deadlines.root +
	       (uintptr_t)s->leases.tqh_last;
}

void store_update_checksum(struct store *s)
{
	s->checksum = store_checksum(s);
	s->has_checksum = true;
}

void store_verify(const struct store *s)
{
	damage_check(!s->has_checksum || s->checksum == store_checksum(s), "the head of the store");
}

/* Call this before a change, and store_update_checksum() after it.  Returns whether @s had one. */
bool store_drop_checksum(struct store *s)
{
	bool had_checksum = s->has_checksum;

	store_verify(s);
	s->has_checksum = false;
	return had_checksum;
}

/* Describes what the commands have written, whatever has become of it.  @s must be swept. */
uint64_t store_digest(const struct store *s)
{
	store_verify(s);
	return mix(mix(mix(1, s->revision), s->compacted), s->sum);
}

/* Adds the share of a version or a lease to a hash that, unlike the sum, depends on their order. */
uint64_t share_mix(uint64_t hash, uint64_t share)
{
	return mix(hash, share);
}
