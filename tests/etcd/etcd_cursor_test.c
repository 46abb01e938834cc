// SPDX-License-Identifier: GPL-2.0
/*
 * etcd_cursor_test.c - the ranges in which an import reads etcd. They must yield each key once, and
 * cost linear work. A sorted array stands in for etcd, which walks a whole range for each page.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "import/cursor.h"
#include "tap.h"

#define KEYS_MAX	200000
#define KEYS_PER_CALL	500

static struct key_value kvs[KEYS_MAX];
static void *page_kvs[KEYS_MAX];
static struct arena memory;
static size_t n_kvs;

static struct bytes numbered(size_t i)
{
	return bytes_of(arena_print(&memory, "%032zu", i));
}

static struct bytes kubernetes(size_t i)
{
	static const char *const kinds[] = { "configmaps", "events", "pods", "secrets" };

	return bytes_of(arena_print(&memory, "/registry/%s/team-%ld/app-%lx-%zx", kinds[i % 4],
				    random() % 40, random() % 30 * 977777, i));
}

/* Short keys of the bytes at which a prefix overflows or is padded. */
static struct bytes binary(size_t i)
{
	char key[12];

	for (size_t k = 0; k < sizeof(key); k++)
		key[k] = "\x00\x01\x7f\x80\xfe\xff"[random() % 6];
	return arena_copy(&memory, key, 1 + i % sizeof(key));
}

static struct bytes long_prefixes(size_t i)
{
	return bytes_of(arena_print(&memory, "/%zu/%0300d%zu", i / 5000, 0, i));
}

static int kv_compare(const void *a, const void *b)
{
	return bytes_compare(((struct key_value *)a)->key, ((struct key_value *)b)->key);
}

static void fill(struct bytes (*key_of)(size_t), size_t n)
{
	arena_free(&memory);
	for (size_t i = 0; i < n; i++)
		kvs[i].key = key_of(i);
	qsort(kvs, n, sizeof(*kvs), kv_compare);
	n_kvs = 0;
	for (size_t i = 0; i < n; i++) {
		if (!n_kvs || kv_compare(&kvs[n_kvs - 1], &kvs[i]))
			kvs[n_kvs++] = kvs[i];
	}
}

static size_t keys_below(struct bytes key)
{
	size_t low = 0, high = n_kvs;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (bytes_compare(kvs[middle].key, key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Returns the cost of a scan in walked keys, or -1 if it misses or repeats a key. */
static int64_t scan(int64_t limit)
{
	struct range page = { key_nul, key_nul, limit };
	struct range_answer answer = { .kvs.at = page_kvs };
	struct cursor cursor = { .keys_left = n_kvs };
	bool is_exact = true;
	int64_t cost = 0;
	size_t next = 0;

	do {
		size_t end = range_is_open(page.range_end) ? n_kvs : keys_below(page.range_end);

		is_exact = keys_below(page.key) == next && end >= next;
		answer.count = is_exact ? end - next : 0;
		answer.more = answer.count > limit;
		for (answer.kvs.n = 0; (int64_t)answer.kvs.n < MIN(answer.count, limit);)
			page_kvs[answer.kvs.n++] = &kvs[next++];
		cost += answer.count + KEYS_PER_CALL;
	} while (is_exact && cursor_advance(&cursor, &page, &answer));
	cursor_free(&cursor);
	return is_exact && next == n_kvs ? cost : -1;
}

/* The cost of a scan whose ranges have no end. */
static int64_t open_cost(int64_t limit)
{
	int64_t cost = 0;

	for (int64_t left = n_kvs; left > 0; left -= limit)
		cost += left + KEYS_PER_CALL;
	return cost;
}

static void check(const char *name, struct bytes (*key_of)(size_t), int least_gain)
{
	int64_t cost;

	fill(key_of, KEYS_MAX / 10);
	ok(scan(1) > 0 && scan(7) > 0 && scan(2000) > 0,
	   arena_print(&memory, "%s: each key is read once", name));
	ok(scan(2000) < 2 * open_cost(2000),
	   arena_print(&memory, "%s: a small store costs no more than twice", name));
	fill(key_of, KEYS_MAX);
	cost = scan(400);
	ok(cost > 0 && cost * least_gain < open_cost(400),
	   arena_print(&memory, "%s: a key costs %jd, and not %jd", name, (intmax_t)(cost / n_kvs),
		       (intmax_t)(open_cost(400) / n_kvs)));
}

int main(void)
{
	ok(scan(16) == KEYS_PER_CALL, "an empty store takes one call");
	fill(numbered, 5000);
	ok(scan(2000) == open_cost(2000), "a few pages need no end");
	check("numbered keys", numbered, 10);
	check("keys of Kubernetes", kubernetes, 10);
	check("binary keys", binary, 10);
	check("long prefixes", long_prefixes, 2);
	arena_free(&memory);
	return tap_done();
}
