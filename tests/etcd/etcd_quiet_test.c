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
static unsigned int wrong, unequal, merged;

/* Watches that could resume across a compaction, and those of them that did. */
static struct tally {
	unsigned int possible, resumed;
} quiet, after_put;

/* A few recent writes, at which watches like to start. */
static struct write {
	char key[2 * ERASED_BYTES];
	int64_t revision;
} recent[64];

/**
 * struct events - what a watch has received
 * @compacted: its events up to the compacted revision
 * @first_put: the revision of the first put
 */
struct events {
	bool canceled;
	unsigned int compacted;
	int64_t first_put;
	uint64_t digest;
};

/* A watch that stays open during the writes. */
static struct {
	struct watch_create request;
	struct watch cursor;
	struct events got;
} follower;

static void events_read(struct events *all, const struct store *s, struct watch *w, int64_t budget)
{
	struct watch_answer *answer = watch_next(s, w, &memory, &budget);

	all->canceled = answer && answer->canceled;
	for (size_t i = 0; answer && i < answer->events.n; i++) {
		const struct event *e = answer->events.at[i];
		bool is_compacted = e->kv->mod_revision <= lazy.compacted;

		all->compacted += is_compacted;
		if (e->type == EVENT_PUT && !all->first_put)
			all->first_put = e->kv->mod_revision;
		all->digest = all->digest * 31 + e->kv->mod_revision;
		all->digest = all->digest * 31 + e->kv->version + e->kv->key.len;
		/* As in etcd, an event at the compacted revision has no prev_kv. */
		if (e->prev_kv && !is_compacted)
			all->digest += e->prev_kv->mod_revision;
	}
}

static void follower_note(void)
{
	static int64_t noted;
	struct watch *w = &follower.cursor;
	size_t first = history_from(&lazy, lazy.revision);

	for (size_t i = first; lazy.revision != noted && i < lazy.last; i++)
		if (range_contains(w->key, w->range_end, lazy.history[i]->kv.key))
			watch_note(w, lazy.history[i], i - first);
	noted = lazy.revision;
}

/* Most keys are in a few busy folders.  Some are prefixes of others, and some are very long. */
static struct bytes random_key(void)
{
	int folder = random() % 8 ? random() % 3 : random() % 300;
	int width = folder % 7 == 1 ? ERASED_BYTES - 4 + random() % 4 : 0;

	return bytes_of(arena_print(&memory, "%d/%*s%ld", folder, width, "",
				    random() % (folder < 3 ? 400 : 3)));
}

static void op_add(struct txn *t, struct op op)
{
	list_add(&t->success, &memory, (void *)arena_copy(&memory, &op, sizeof(op)).data);
}

static void put_add(struct txn *t, struct bytes key)
{
	struct put *put = arena_get(&memory, sizeof(*put));

	*put = (struct put){ key, bytes_of(arena_print(&memory, "%ld", random())) };
	op_add(t, (struct op){ .put = put });
}

static void delete_add(struct txn *t, struct bytes key)
{
	struct delete_range *delete = arena_get(&memory, sizeof(*delete));

	delete->key = key;
	op_add(t, (struct op){ .delete = delete });
}

static void txn_run(struct txn *t)
{
	struct store *const stores[] = { &whole, &lazy, &eager };

	for (int i = 0; i < 3; i++)
		op_run(stores[i], &(struct op){ .txn = t }, &memory, &(struct op_answer){});
	follower_note();
}

/* A revision may put two keys, or delete a key before or after its put. */
static void write_randomly(void)
{
	struct write *noted = &recent[random() % ARRAY_SIZE(recent)];
	struct bytes key = random_key();
	struct txn first = {}, second = {};
	int dice = random() % 16;

	if (dice < 2)
		delete_add(&first, key);
	put_add(&first, key);
	if (dice == 2)
		delete_add(&first, key);
	if (dice == 3)
		put_add(&first, arena_append(&memory, key, "1"));
	txn_run(&first);
	if (!(random() % 8)) {
		snprintf(noted->key, sizeof(noted->key), "%s", key.data);
		noted->revision = whole.revision;
	}
	if (dice < 7)
		return;
	if (dice == 7)
		put_add(&second, key);
	else
		delete_add(&second, key);
	txn_run(&second);
}

static void compact(void)
{
	int64_t revision = whole.revision - random() % 100;
	int dice = random() % 150;

	if (!dice) {
		watch_rescan(&follower.cursor, whole.revision);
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
	/* This test changes its stores without store_apply(), which would renew the checksum. */
	store_drop_checksum(&eager);
	for (size_t i = 0; i < eager.n_erased; i++)
		merged += eager.erased[i].is_prefix && eager.erased[i].len < ERASED_BYTES;
	buffer_free(&a);
	buffer_free(&b);
}

static struct events events_of(struct store *s, const struct watch_create *c)
{
	struct events all = {};
	struct watch w;

	watch_init(&w, s, c);
	while (w.backlog && !all.canceled)
		events_read(&all, s, &w, 5000);
	return all;
}

static struct watch_create random_watch(void)
{
	static int64_t filters[] = { 0, 1 };
	const struct write *noted = &recent[random() % ARRAY_SIZE(recent)];
	struct watch_create c = { .key = random_key(), .prev_kv = !(random() % 8) };
	int folder = random() % 300;

	c.start_revision = 1 + random() % whole.revision;
	if (noted->revision && random() % 2) {
		c.key = bytes_of(noted->key);
		c.start_revision = noted->revision - !(random() % 8);
		folder = atoi(noted->key);
	}
	/* A busy folder has thousands of events, which take long to compare. */
	if (!(random() % (folder < 3 ? 64 : 2))) {
		c.range_end = bytes_of(arena_print(&memory, "%d0", folder));
		c.key = bytes_of(arena_print(&memory, "%d/", folder));
	} else if (!(random() % 4)) {
		c.range_end = arena_append(&memory, c.key, "5");
	}
	if (!(random() % 8))
		list_add(&c.filters, &memory, &filters[random() % 2]);
	return c;
}

static void tally_add(struct tally *t, const struct events *got)
{
	t->possible++;
	t->resumed += !got->canceled;
}

static void watch_compare(void)
{
	struct watch_create c = random_watch();
	struct events expected = events_of(&whole, &c);
	struct events got = events_of(random() % 2 ? &lazy : &eager, &c);
	bool is_first_put = expected.compacted == 1 && expected.first_put == c.start_revision;

	if (c.start_revision >= lazy.compacted) {
		wrong += got.canceled || got.digest != expected.digest;
	} else if (c.start_revision < barrier ||
		   (expected.compacted && (!is_first_put || c.prev_kv))) {
		wrong += !got.canceled;
	} else {
		wrong += !got.canceled && got.digest != expected.digest;
		if (!expected.compacted)
			tally_add(&quiet, &got);
		/* A full table may cancel any watch, except that of an existing key. */
		else if (!c.range_end.len && !c.filters.n &&
			 version_at(key_find(&whole, c.key), c.start_revision - 1))
			tally_add(&after_put, &got);
	}
}

static void follower_start(void)
{
	static struct arena keys;
	struct watch_create c = random_watch();

	arena_free(&keys);
	follower.request = (struct watch_create){
		.key = arena_copy(&keys, c.key.data, c.key.len),
		.range_end = arena_copy(&keys, c.range_end.data, c.range_end.len),
		.start_revision = lazy.revision + 1,
	};
	follower.got = (struct events){};
	watch_init(&follower.cursor, &lazy, &follower.request);
}

/* The follower reads rarely and little, so compactions overtake its cursor. */
static void follower_step(void)
{
	bool ends = !(random() % 300);

	if (follower.cursor.backlog && !(random() % 100))
		events_read(&follower.got, &lazy, &follower.cursor, 1 + random() % 20);
	while (ends && follower.cursor.backlog && !follower.got.canceled)
		events_read(&follower.got, &lazy, &follower.cursor, 5000);
	if (ends && !follower.got.canceled)
		wrong += follower.got.digest != events_of(&whole, &follower.request).digest;
	if (ends || follower.got.canceled)
		follower_start();
}

static void run(unsigned int seed)
{
	struct store *const stores[] = { &whole, &lazy, &eager };

	srandom(seed);
	barrier = 0;
	for (int i = 0; i < 3; i++)
		store_init(stores[i]);
	memset(recent, 0, sizeof(recent));
	follower_start();
	for (int step = 1; step <= STEPS; step++) {
		write_randomly();
		/* A rare compaction drops more than it sweeps at once. */
		if (!(random() % (seed % 2 ? 40 : 1000)))
			compact();
		store_sweep(&lazy, 1);
		if (!(step % 1000))
			reload();
		watch_compare();
		follower_step();
		arena_free(&memory);
	}
	for (int i = 0; i < 3; i++)
		store_free(stores[i]);
}

int main(void)
{
	for (unsigned int seed = 1; seed <= SEEDS; seed++)
		run(seed);
	printf("# %u of %u quiet watches have resumed, and %u of %u that begin with a put\n",
	       quiet.resumed, quiet.possible, after_put.resumed, after_put.possible);
	ok(!wrong, "a watch gets every event, or is canceled for a compaction");
	ok(quiet.resumed > quiet.possible / 2, "most quiet watches resume");
	ok(after_put.possible && after_put.resumed == after_put.possible,
	   "the watch of a key resumes if its only event is an update at the start revision");
	ok(merged && !unequal, "replicas save the same bytes, also with a full table");
	return tap_done();
}
