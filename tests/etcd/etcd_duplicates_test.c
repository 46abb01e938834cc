// SPDX-License-Identifier: GPL-2.0
/*
 * etcd_duplicates_test.c [SEEDS] - the check for duplicate keys, compared on random transactions
 * with a model that tries each pair of writes.  Replicas of all releases must reach these verdicts.
 */
#include "new.h"
#include "tap.h"

#define WRITES_MAX	2048

/* A write is @hidden while the opposite branch is being checked. */
static struct write {
	struct bytes key, end;
	bool is_put, hidden;
} writes[WRITES_MAX];

static size_t n_writes;
static uint8_t format;
static long n_keys;
static unsigned int wrong, accepted, duplicates, formats_differ;

static const struct failure *model_txn(const struct txn *t);

static bool conflicts(const struct write *earlier, const struct write *w)
{
	if (w->is_put && range_contains(earlier->key, earlier->end, w->key))
		return format == FORMAT_FIRST || !range_is_open(earlier->end);
	return format == FORMAT_FIRST && earlier->is_put &&
	       range_contains(w->key, w->end, earlier->key);
}

static const struct failure *model_write(struct write w)
{
	for (size_t i = 0; i < n_writes; i++)
		if (!writes[i].hidden && conflicts(&writes[i], &w))
			return &duplicate_key;
	if (n_writes == WRITES_MAX)
		return &too_many_ops;
	writes[n_writes++] = w;
	return NULL;
}

static const struct failure *model_branch(const struct list *branch)
{
	struct op **ops = (struct op **)branch->at;
	const struct failure *f = NULL;

	for (size_t i = 0; !f && i < branch->n; i++) {
		const struct delete_range *d = ops[i]->delete;

		f = d ? model_write((struct write){ d->key, d->range_end }) : NULL;
	}
	for (size_t i = 0; !f && i < branch->n; i++)
		f = ops[i]->txn ? model_txn(ops[i]->txn) : NULL;
	for (size_t i = 0; !f && i < branch->n; i++)
		f = ops[i]->put ? model_write((struct write){ ops[i]->put->key, {}, true }) : NULL;
	return f;
}

static const struct failure *model_txn(const struct txn *t)
{
	size_t from = n_writes, to;
	const struct failure *f = model_branch(&t->success);

	to = n_writes;
	for (size_t i = from; i < to; i++)
		writes[i].hidden = true;
	f = f ?: model_branch(&t->failure);
	for (size_t i = from; i < to; i++)
		writes[i].hidden = false;
	return f;
}

static const struct failure *compare(struct txn *t, uint8_t in_format)
{
	const struct failure *f = op_check(&(struct op){ .txn = t }, in_format);

	n_writes = 0;
	format = in_format;
	wrong += f != model_txn(t);
	accepted += !f;
	duplicates += f == &duplicate_key;
	return f;
}

/* Of different lengths, so that some keys are prefixes of others. */
static struct bytes key_of(long n)
{
	return bytes_of(arena_print(&memory, "%ld", n));
}

static struct op *put(long n)
{
	return NEW(op, .put = NEW(put, key_of(n)));
}

static struct op *random_delete(void)
{
	long n = random() % n_keys;
	struct bytes ends[] = {
		{}, {}, key_nul, key_of(n), key_of(n + 1 + random() % 3), key_of(random() % n_keys)
	};

	return NEW(op, .delete = NEW(delete_range, key_of(n), ends[random() % ARRAY_SIZE(ends)]));
}

static struct txn *random_txn(int depth, int width)
{
	struct txn *t = arena_get(&memory, sizeof(*t));

	for (int n = random() % (width + 1); n > 0; n--) {
		struct list *branch = random() % 2 ? &t->success : &t->failure;

		if (depth && random() % 2)
			list_add(branch, &memory, NEW(op, .txn = random_txn(depth - 1, width)));
		else
			list_add(branch, &memory, random() % 3 ? put(random() % n_keys) :
								 random_delete());
	}
	return t;
}

static void random_txns(int seeds)
{
	for (int seed = 1; seed <= seeds; seed++) {
		struct txn *t;

		srandom(seed);
		n_keys = 2L << random() % 10;
		t = random_txn(seed % 6, 2 + random() % 8);
		formats_differ += compare(t, FORMAT_FIRST) != compare(t, FORMAT_LIBRARY);
		compare(t, FORMAT_MAX);
		arena_free(&memory);
	}
	printf("# %u accepted, %u refused, and %u transactions depend on the format\n", accepted,
	       duplicates, formats_differ);
	ok(accepted && duplicates && formats_differ, "random transactions get each verdict");
	ok(!wrong, "each verdict is that of the model, in each format");
}

/* @n puts, 64 in each nested transaction.  The put number @repeat has the key of the first. */
static const struct failure *many_puts(int n, int repeat)
{
	struct txn t = {}, *nested = NULL;
	const struct failure *f;

	for (int i = 0; i < n; i++) {
		if (!(i % 64)) {
			nested = arena_get(&memory, sizeof(*nested));
			list_add(&t.success, &memory, NEW(op, .txn = nested));
		}
		list_add(&nested->success, &memory, put(i + 1 == repeat ? 0 : i));
	}
	f = compare(&t, FORMAT_MAX);
	arena_free(&memory);
	return f;
}

static void limit(void)
{
	wrong = 0;
	ok(!many_puts(WRITES_MAX, 0), "2,048 writes are accepted");
	ok(many_puts(WRITES_MAX + 1, 0) == &too_many_ops, "2,049 are too many");
	ok(many_puts(3000, WRITES_MAX + 1) == &duplicate_key, "the 2,049th can be a duplicate");
	ok(many_puts(3000, WRITES_MAX + 2) == &too_many_ops, "a later one is not checked");
	ok(!wrong, "the model has the same limit");
}

int main(int argc, char **argv)
{
	random_txns(argc > 1 ? atoi(argv[1]) : 10000);
	limit();
	return tap_done();
}
