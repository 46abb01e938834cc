// SPDX-License-Identifier: GPL-2.0
/*
 * etcd_twins_test.c [SEEDS [FIRST-SEED]] - sound stores pass all checks, and have one digest.
 *
 * Both stores get the same random commands of all kinds and formats.  One is swept at once.  The
 * other is swept late, reloaded, scrubbed, read and watched, and its versions are held.
 */
#include <raftko.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "new.h"
#include "snapshot_bytes.h"
#include "tap.h"

#define COMMANDS	600
#define LEASES		4

static struct store plain, busy;
static struct arena watch_memory;
static struct watch watches[4];
static struct version *held[8];
static uint64_t at, term;
static unsigned int running;
static unsigned int imports, jumps, downgrades, comparisons, in_format[FORMAT_MAX + 1];

static int64_t below(int64_t n)
{
	return random() % n;
}

static struct bytes any_key(struct arena *a)
{
	if (!below(40))
		return (struct bytes){ "", below(2) };
	return bytes_of(arena_print(a, "%c%.*s", (int)('a' + below(12)), (int)below(3), "/x"));
}

static struct bytes any_end(struct arena *a)
{
	return below(2) ? (struct bytes){} : below(3) ? any_key(a) : (struct bytes){ "", 1 };
}

static struct bytes any_value(void)
{
	return (struct bytes){ &"0123456789abcdefghijklmnopqrstuvwxyz0123456789"[below(4)],
			       below(40) };
}

static int64_t any_lease(void)
{
	return below(2) ? 0 : below(LEASES) - 1;
}

static int64_t any_revision(void)
{
	return plain.revision - below(below(2) ? 3 : 60);
}

static struct op *any_range(void)
{
	return NEW(op, .range = NEW(range, any_key(&memory), any_end(&memory), below(4),
				    below(2) ? 0 : any_revision(), below(3), below(5),
				    .keys_only = !below(4)));
}

static struct op *any_op(int depth)
{
	int kind = below(depth < 3 ? 10 : 8);
	struct txn *t;

	if (kind < 5 && !below(8))
		return NEW(op, .put = NEW(put, any_key(&memory), .ignore_value = true,
					  .ignore_lease = below(2)));
	if (kind < 5)
		return NEW(op, .put = NEW(put, any_key(&memory), any_value(), any_lease(),
					  below(2)));
	if (kind < 7)
		return NEW(op, .delete = NEW(delete_range, any_key(&memory),
					     below(3) ? (struct bytes){} : any_end(&memory),
					     below(2)));
	if (kind < 8)
		return any_range();
	t = NEW(txn, .succeeded = false);
	for (int n = below(2); n--;)
		list_add(&t->compare, &memory,
			 NEW(compare, below(4), below(5), any_key(&memory), any_end(&memory)));
	for (int n = below(6); n--;)
		list_add(below(3) ? &t->success : &t->failure, &memory, any_op(depth + 1));
	return NEW(op, .txn = t);
}

static struct import *any_import(void)
{
	struct import *i = NEW(import, IMPORT_BEGIN, 1 + at, 50);

	if (!plain.staged)
		return i;
	i->id = plain.import.id;
	i->step = below(4) ? IMPORT_ADD : below(4) ? IMPORT_FINISH : IMPORT_CANCEL;
	for (int n = below(3); n--;)
		list_add(&i->leases, &memory,
			 NEW(lease_answer, NULL, any_lease(), below(9), below(4) * 8));
	for (int n = below(6); n--;)
		list_add(&i->kvs, &memory,
			 NEW(key_value, any_key(&memory), any_value(), 1 + below(50),
			     1 + below(50), 1 + below(9), any_lease()));
	return i;
}

static struct command any_command(void)
{
	struct lease *l = lease_find(&plain, any_lease());
	struct command c = { .term = term, .time = at, .date = at, .bumps = true };
	int kind = below(100);

	if (!below(plain.staged ? 2 : plain.count.keys || plain.count.leases ? 200 : 4))
		c.import = any_import();
	else if (kind < 64)
		c.op = any_op(0);
	else if (kind < 74)
		c.compaction = NEW(compaction, any_revision());
	else if (kind < 80)
		c.grant = NEW(lease_request, any_lease(), 1 + below(9));
	else if (kind < 86)
		c.revoke = NEW(lease_request, any_lease());
	else if (kind < 90)
		list_add(&c.renew, &memory, NEW(lease_request, any_lease()));
	else if (kind < 94 && l)
		list_add(&c.expire, &memory, NEW(lease_end, l->id, l->seen));
	else if (kind < 97)
		c.format = below(2) ? FORMAT_MAX : 1 + below(FORMAT_MAX);
	else if (kind < 99)
		c.alarm = NEW(alarm, below(4) ? ALARM_DEACTIVATE : ALARM_ACTIVATE, ALARM_NOSPACE);
	else
		c.lowest_revision = any_revision() + 20;
	c.automatic = c.compaction && below(4);
	return c;
}

static void watch_poll(struct watch *w)
{
	const struct watch_answer *answer = watch_next(&busy, w, &memory, &(int64_t){ below(60) });

	if (answer && !answer->canceled)
		return;
	if (answer || !below(8))
		watch_init(w, &busy,
			   NEW(watch_create, any_key(&watch_memory), any_end(&watch_memory),
			       any_revision(), .prev_kv = below(2)));
}

static void before_compaction(int64_t revision)
{
	watch_poll(&watches[revision & 3]);
}

static void apply_bytes(struct bytes data)
{
	const struct record r = { ++at, term, data };
	int64_t revision = busy.revision;
	uint64_t format = store_format(&plain);
	bool was_importing = store_is_importing(&plain);
	struct outcome o;

	busy.before_compaction = before_compaction;
	busy.now += below(1000);
	iteration_number++;
	store_apply(&busy, &r, &memory, &o);
	answer_verify(&o.answer);
	iteration_number++;
	store_apply(&plain, &r, &memory, &o);
	store_sweep(&plain, SIZE_MAX);
	in_format[format]++;
	imports += o.jumped && was_importing && !store_is_importing(&plain);
	jumps += o.jumped;
	downgrades += store_format(&plain) < format;
	for (size_t i = 0; i < ARRAY_SIZE(watches); i++)
		watch_rescan(&watches[i], revision);
}

static struct bytes encode(const struct command *c)
{
	return command_bytes(c, store_format(&plain));
}

static void reload(void)
{
	struct buffer saved = {};

	save_bytes(&busy, &saved);
	store_free(&busy);
	store_init(&busy);
	load_bytes(&busy, buffer_bytes(&saved));
	buffer_free(&saved);
}

static void read_leases(void)
{
	const struct lease *l = NULL;

	while ((l = lease_next_due(&busy, l)))
		lease_keys(l, &memory);
}

static void release(struct version **v)
{
	if (*v) {
		version_kv(*v);
		version_release(*v);
	}
	*v = NULL;
}

static void disturb(void)
{
	struct version **v = &held[below(ARRAY_SIZE(held))];
	struct op_answer answer = {};

	iteration_number++;
	release(v);
	*v = keys_oldest(&busy, any_key(&memory), any_end(&memory));
	if (*v)
		version_hold(*v);
	op_run(&busy, any_range(), &memory, &answer);
	answer_verify(&answer);
	read_leases();
	watch_poll(&watches[below(ARRAY_SIZE(watches))]);
	store_scrub(&busy);
	store_sweep(&busy, below(4));
	if (!below(40))
		reload();
}

static void apply_any(void)
{
	struct command c = any_command(), piece = { c.term, c.time };
	struct bytes whole = encode(&c);
	size_t half = whole.len / 2;

	if (below(20) || store_format(&plain) < FORMAT_LIBRARY) {
		apply_bytes(whole);
		return;
	}
	piece.part = NEW(part, at, 0, { whole.data, half });
	apply_bytes(encode(&piece));
	disturb();
	piece.part = NEW(part, piece.part->id, half, { whole.data + half, whole.len - half }, true);
	apply_bytes(encode(&piece));
}

/* Makes the sweep after a compaction last longer than the command. */
static void churn(void)
{
	struct command c = { term, at, .automatic = true };

	for (int i = 0; i < 1500; i++)
		apply_bytes(encode(&(struct command){ term, at, .op = any_op(3) }));
	c.time = at;
	c.compaction = NEW(compaction, any_revision());
	apply_bytes(encode(&c));
}

static bool run(unsigned int seed)
{
	bool is_equal = true;

	srandom(seed);
	running = seed;
	at = 0;
	term = 1;
	store_init(&plain);
	store_init(&busy);
	memset(watches, 0, sizeof(watches));
	for (int i = 0; i < COMMANDS; i++) {
		term += below(100) ? 0 : below(2) ? 1 : RAFTKO_RESTORE_TERMS;
		if (!below(COMMANDS))
			churn();
		apply_any();
		disturb();
		if (store_is_swept(&busy)) {
			is_equal &= store_digest(&busy) == store_digest(&plain);
			comparisons++;
		}
		arena_free(&memory);
	}
	is_equal &= store_hash(&busy, INT64_MAX, true) == store_hash(&plain, INT64_MAX, true);
	store_free(&plain);
	store_free(&busy);
	for (size_t i = 0; i < ARRAY_SIZE(held); i++)
		release(&held[i]);
	arena_free(&watch_memory);
	return is_equal && !plain.sum && !busy.sum && !versions_held_bytes();
}

static void name_seed(void)
{
	dprintf(STDOUT_FILENO, "not ok - a check fails on a sound store, with seed %u\n", running);
}

int main(int argc, char **argv)
{
	unsigned int n = argc > 1 ? atoi(argv[1]) : 20, first = argc > 2 ? atoi(argv[2]) : 1;
	unsigned int seed = first, formats = 0;

	damage_catch(name_seed);
	while (seed < first + n && run(seed))
		seed++;
	printf("# up to seed %u: %u imports, %u jumps, %u downgrades, %u comparisons\n", running,
	       imports, jumps, downgrades, comparisons);
	ok(seed == first + n, "sound stores pass all checks, and have one digest");
	for (int format = FORMAT_FIRST; format <= FORMAT_MAX; format++)
		formats += in_format[format] > 0;
	ok(imports && jumps && downgrades && formats == FORMAT_MAX,
	   "the commands were of all kinds and formats");
	return tap_done();
}
