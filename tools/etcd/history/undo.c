// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * undo.c - "raft-etcd undo": gives keys the values that they had before a range of revisions.
 *
 * Each write depends on a comparison of its key's revision, so it replaces no later write, and may
 * be repeated.  The preview sends the same comparisons without the writes.
 *
 * A key with a lease is never touched: it may be a lock, which its owner holds or has released.
 */
#include <err.h>

#include "history.h"

#define BATCH_BYTES	(256 << 10)
#define ITEM_BYTES	64		/* in a request at most, besides the keys and the value */

#define NEW(a, type, ...) \
	((void *)arena_copy(a, &(struct type){ __VA_ARGS__ }, sizeof(struct type)).data)

enum verdict { PUT, PUT_UNCERTAIN, DELETE, UNDONE, LATER, LEASED, LARGE, VERDICTS };

static const char *const verdict_texts[] = {
	[PUT] = "put back",
	[PUT_UNCERTAIN] = "put back (uncertain)",
	[DELETE] = "delete",
	[UNDONE] = "skip (already undone)",
	[LATER] = "skip (changed later)",
	[LEASED] = "skip (has a lease)",
	[LARGE] = "skip (too large)",
};

static const struct undo *undo;
static const struct plan *plan;
static size_t counts[VERDICTS];

static bool existed(const struct item *item)
{
	return item->before.version;
}

/* Returns what happens to @item if its key is as the revisions have left it. */
static enum verdict intent_of(const struct item *item)
{
	const struct key_value *kv = &item->before;

	if (kv->lease || item->lease)
		return LEASED;
	/* The largest puts leave no room for a comparison in the same request. */
	if (ITEM_BYTES + 2 * kv->key.len + kv->value.len > LIMIT_REQUEST)
		return LARGE;
	if (item->revision == CHANGED_LATER)
		return LATER;
	if (!existed(item))
		return item->revision ? DELETE : UNDONE;
	return !item->revision && plan->unknown_first ? PUT_UNCERTAIN : PUT;
}

/* If the key is as the revisions have left it, write it. */
static struct txn *write_of(const struct item *item, struct arena *a)
{
	const struct key_value *kv = &item->before;
	struct txn *t = arena_get(a, sizeof(*t));

	list_add(&t->compare, a,
		 NEW(a, compare, IS_EQUAL, TARGET_MOD, kv->key, .mod_revision = item->revision));
	if (undo->writes && existed(item))
		list_add(&t->success, a, NEW(a, op, .put = NEW(a, put, kv->key, kv->value)));
	else if (undo->writes)
		list_add(&t->success, a, NEW(a, op, .delete = NEW(a, delete_range, kv->key)));
	return t;
}

/* Is the key as it was before the revisions?  A missing key has the revision 0. */
static struct txn *test_of(const struct item *item, struct arena *a)
{
	enum target target = existed(item) ? TARGET_VALUE : TARGET_MOD;
	const struct key_value *kv = &item->before;
	struct txn *t = arena_get(a, sizeof(*t));

	list_add(&t->compare, a, NEW(a, compare, IS_EQUAL, target, kv->key, .value = kv->value));
	return t;
}

/* Runs the transactions @inner as one.  Sets @succeeded for each that is not NULL. */
static void batch_send(struct txn *const *inner, size_t n, bool *succeeded, struct arena *a)
{
	static const struct rpc rpc = { "/etcdserverpb.KV/Txn", &txn_message, &txn_answer_message };
	const struct txn_answer *answer;
	struct txn batch = {};

	for (size_t i = 0; i < n; i++)
		if (inner[i])
			list_add(&batch.success, a, NEW(a, op, .txn = inner[i]));
	if (!batch.success.n)
		return;
	answer = remote_try(undo->store, &rpc, &batch, a);
	if (!answer && undo->writes)
		warnx("some keys may not be written: mend the cause below, and repeat the command");
	if (!answer)
		remote_fail(undo->store);
	for (size_t i = 0, at = 0; i < n; i++) {
		const struct op_answer *one;

		if (!inner[i])
			continue;
		one = at < answer->responses.n ? answer->responses.at[at++] : NULL;
		if (!one || !one->txn)
			errx(1, "the store's response is not that of a transaction");
		succeeded[i] = one->txn->succeeded;
	}
}

static void batch_run(struct item *const *items, size_t n)
{
	bool is_untouched[LIMIT_OPS] = {}, is_undone[LIMIT_OPS] = {};
	enum verdict verdicts[LIMIT_OPS];
	struct txn *txns[LIMIT_OPS] = {};
	struct arena a = {};

	for (size_t i = 0; i < n; i++) {
		verdicts[i] = intent_of(items[i]);
		txns[i] = verdicts[i] <= DELETE ? write_of(items[i], &a) : NULL;
	}
	batch_send(txns, n, is_untouched, &a);
	/* The later change may be an earlier undo, or this batch itself, if it was sent twice. */
	for (size_t i = 0; i < n; i++)
		txns[i] = verdicts[i] <= LATER && !is_untouched[i] ? test_of(items[i], &a) : NULL;
	batch_send(txns, n, is_undone, &a);
	for (size_t i = 0; i < n; i++) {
		if (txns[i])
			verdicts[i] = is_undone[i] ? UNDONE : LATER;
		counts[verdicts[i]]++;
		printf("%-21s ", verdict_texts[verdicts[i]]);
		key_print(&items[i]->before, undo->shows_values && existed(items[i]));
	}
	if (fflush(stdout))
		err(1, "stdout");
	arena_free(&a);
}

/* Returns how many of the @n @items fit into one transaction; at least one. */
static size_t batch_length(struct item *const *items, size_t n)
{
	size_t bytes = 0, i;

	for (i = 0; i < n && i < LIMIT_OPS; i++) {
		bytes += ITEM_BYTES + 2 * items[i]->before.key.len + items[i]->before.value.len;
		if (i && bytes > BATCH_BYTES)
			break;
	}
	return i;
}

/* Returns the exit code. */
int undo_run(const char *path, char **patterns, const struct undo *u)
{
	size_t put;

	undo = u;
	plan = plan_make(path, patterns, u);
	for (size_t i = 0, n; i < plan->items.n; i += n) {
		struct item *const *rest = (struct item *const *)plan->items.at + i;

		n = batch_length(rest, plan->items.n - i);
		batch_run(rest, n);
	}
	if (counts[PUT_UNCERTAIN])
		warnx("warning: changes in the revisions %jd..%jd are unknown, so %s",
		      (intmax_t)plan->unknown_first, (intmax_t)plan->unknown_last,
		      "each uncertain key may have been created and deleted again on purpose");
	put = counts[PUT] + counts[PUT_UNCERTAIN];
	printf("%s: %zu put back, %zu deleted, %zu skipped.%s\n", u->writes ? "Done" : "Preview",
	       put, counts[DELETE], plan->items.n - put - counts[DELETE],
	       u->writes ? "" : " Nothing is written without --write.");
	if (fflush(stdout))
		err(1, "stdout");
	return 0;
}
