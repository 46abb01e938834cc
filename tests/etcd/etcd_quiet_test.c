// SPDX-License-Identifier: GPL-2.0
/*
 * etcd_quiet_test.c - compares random watches on a compacted store with a store that never
 * compacts.  A replica that sweeps at another pace, and reloads itself, must save the same bytes.
 */
#include <string.h>

#include "snapshot_bytes.h"
#include "tap.h"

#define SEEDS	12
#define STEPS	6000

static struct store whole, lazy, eager;
static struct arena memory;
static int64_t barrier;		/* of the last compaction that must cancel all older watches */
static unsigned int wrong, unequal, quiet, resumed, merged;

/* Most keys are in a few busy folders.  Some are prefixes of others, and some are very long. */
static struct bytes random_key(void)
{
	int folder = random() % 8 ? random() % 3 : random() % 300;
	int width = folder % 7 == 1 ? ERASED_BYTES - 4 + random() % 4 : 0;

	return bytes_of(arena_print(&memory, "%d/%*s%ld", folder, width, "",
				    random() % (folder < 3 ? 400 : 3)));
}

static void key_change(struct store *s, struct bytes name, bool deletes)
{
	struct key *k = key_need(s, name);

	key_write(s, k, &(struct key_value){ .mod_revision = ++s->revision }, false);
	if (deletes) {
		key_delete(s, k);
		s->revision++;
	}
}

static void compact(void)
{
	int64_t revision = whole.revision - random() % 100;
	int dice = random() % 150;

	if (!dice) {
		barrier = whole.revision + 10;
		whole.revision = barrier;
		revision_raise(&lazy, barrier);
		revision_raise(&eager, barrier);
	} else if (revision > 0 && !store_compact(&lazy, revision, dice > 1)) {
		store_compact(&eager, revision, dice > 1);
		barrier = dice > 1 ? barrier : revision;
	}
	store_sweep(&eager, SIZE_MAX);
}

static void reload(void)
{
	struct buffer a = {}, b = {};

	save_bytes(&lazy, &a);
	save_bytes(&eager, &b);
	unequal += !!bytes_compare(buffer_bytes(&a), buffer_bytes(&b));
	store_free(&eager);
	store_init(&eager);
	unequal += !!load_bytes(&eager, buffer_bytes(&b));
	for (size_t i = 0; i < eager.n_erased; i++)
		merged += eager.erased[i].is_prefix && eager.erased[i].len < ERASED_BYTES;
	buffer_free(&a);
	buffer_free(&b);
}

struct events {
	bool canceled;
	int64_t first;
	uint64_t digest;
};

/* Each revision has one event, so the revisions identify the events. */
static struct events events_of(struct store *s, const struct watch_create *c)
{
	struct events all = {};
	struct watch w;

	watch_init(&w, s, c);
	while (w.backlog && !all.canceled) {
		struct watch_answer *answer = watch_next(s, &w, &memory, &(int64_t){ 5000 });

		all.canceled = answer && answer->canceled;
		for (size_t i = 0; answer && i < answer->events.n; i++) {
			const struct event *e = answer->events.at[i];

			all.first = all.first ?: e->kv->mod_revision;
			all.digest = all.digest * 31 + e->kv->mod_revision;
		}
	}
	return all;
}

static void watch_compare(void)
{
	struct watch_create c = { .key = random_key() };
	struct events expected, got;
	int folder = random() % 300;

	c.start_revision = 1 + random() % whole.revision;
	if (random() % 2) {
		c.key = bytes_of(arena_print(&memory, "%d/", folder));
		c.range_end = bytes_of(arena_print(&memory, "%d0", folder));
	} else if (!(random() % 4)) {
		c.range_end = bytes_of(arena_print(&memory, "%s5", c.key.data));
	}
	expected = events_of(&whole, &c);
	got = events_of(random() % 2 ? &lazy : &eager, &c);
	if (got.canceled)
		wrong += c.start_revision >= lazy.compacted;
	else
		wrong += got.digest != expected.digest || c.start_revision < barrier;
	if (c.start_revision >= barrier && c.start_revision < lazy.compacted &&
	    (!expected.first || expected.first > lazy.compacted)) {
		quiet++;
		resumed += !got.canceled;
	}
}

static void run(unsigned int seed)
{
	struct store *const stores[] = { &whole, &lazy, &eager };

	srandom(seed);
	barrier = 0;
	for (int i = 0; i < 3; i++)
		store_init(stores[i]);
	for (int step = 1; step <= STEPS; step++) {
		struct bytes key = random_key();
		bool deletes = random() % 2;

		for (int i = 0; i < 3; i++)
			key_change(stores[i], key, deletes);
		/* A rare compaction drops more than it sweeps at once. */
		if (!(random() % (seed % 2 ? 40 : 1000)))
			compact();
		store_sweep(&lazy, 1);
		if (!(step % 1000))
			reload();
		watch_compare();
		arena_free(&memory);
	}
	for (int i = 0; i < 3; i++)
		store_free(stores[i]);
}

int main(void)
{
	for (unsigned int seed = 1; seed <= SEEDS; seed++)
		run(seed);
	printf("# %u of %u quiet watches have resumed\n", resumed, quiet);
	ok(!wrong, "a watch gets every event, or is canceled for a compaction");
	ok(resumed > quiet / 2, "most quiet watches resume");
	ok(merged && !unequal, "replicas save the same bytes, also with a full table");
	return tap_done();
}
