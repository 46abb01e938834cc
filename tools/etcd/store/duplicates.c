// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * duplicates.c - the check for "duplicate keys" in a transaction, in O(n log n) for n writes.
 *
 * The writes are checked in etcd's order: the success branch before the failure branch, and in each
 * branch first the deletes, then the nested transactions, then the puts. A put conflicts with an
 * earlier put or delete of its key, unless that delete has no upper bound. FORMAT_FIRST lacks this
 * exception, and there a delete also conflicts with an earlier put.
 *
 * Writes in opposite branches never conflict, because only one of them runs. A write's rank is its
 * position if each failure branch came before its success branch instead. So a write can run
 * together with an earlier one exactly if that has a lower rank, and it suffices to remember the
 * lowest rank for each key. A segment tree over the sorted keys does that for ranges too.
 *
 * As in validate.c, changing a verdict needs a new storage format.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "store.h"

#define WRITES_MAX	2048
/* The first write beyond the limit is checked too, and "duplicate key" takes precedence. */
#define CHECKED_MAX	(WRITES_MAX + 1)

/**
 * struct write - a put or a delete
 * @next: the write with the next rank
 * @leaf: the number of writes with a lower key
 */
struct write {
	struct bytes key, end;
	struct write *next;
	uint16_t rank, leaf;
	bool is_put;
};

/**
 * struct segment - a node of the segment tree; each rank is UINT16_MAX if there is none
 * @put: the lowest rank of a put of any key in the segment
 * @delete: the lowest rank of a delete that covers the segment, and was not noted further up
 */
struct segment {
	uint16_t put, delete;
};

/**
 * struct write_set - the writes of a transaction
 * @writes: in etcd's order
 * @by_rank: the head of the list of @writes by rank
 * @link: where the next write enters that list
 * @tree: node i has the children 2i and 2i + 1, and the leaves begin at @n
 */
struct write_set {
	size_t n;
	struct write writes[CHECKED_MAX], *by_key[CHECKED_MAX];
	struct write *by_rank, **link;
	struct segment tree[2 * CHECKED_MAX];
};

static void txn_add(struct write_set *set, const struct txn *t);

static void write_add(struct write_set *set, struct bytes key, struct bytes end, bool is_put)
{
	struct write *w = set->writes + set->n;

	if (set->n == CHECKED_MAX)
		return;
	*w = (struct write){ key, end, .next = *set->link, .is_put = is_put };
	*set->link = w;
	set->link = &w->next;
	set->by_key[set->n++] = w;
}

static void branch_add(struct write_set *set, const struct list *branch)
{
	struct op **ops = (struct op **)branch->at;

	for (size_t i = 0; i < branch->n; i++)
		if (ops[i]->delete)
			write_add(set, ops[i]->delete->key, ops[i]->delete->range_end, false);
	for (size_t i = 0; i < branch->n; i++)
		if (ops[i]->txn)
			txn_add(set, ops[i]->txn);
	for (size_t i = 0; i < branch->n; i++)
		if (ops[i]->put)
			write_add(set, ops[i]->put->key, (struct bytes){}, true);
}

static void txn_add(struct write_set *set, const struct txn *t)
{
	struct write **before_success = set->link, **after_success;

	branch_add(set, &t->success);
	after_success = set->link;
	set->link = before_success;
	branch_add(set, &t->failure);
	if (after_success != before_success)
		set->link = after_success;
}

static int write_compare(const void *a, const void *b)
{
	const struct write *x = *(void *const *)a, *y = *(void *const *)b;

	return bytes_compare(x->key, y->key);
}

/* Gives each write its rank and its leaf. */
static void writes_number(struct write_set *set)
{
	struct write **sorted = set->by_key;
	uint16_t rank = 0;

	for (struct write *w = set->by_rank; w; w = w->next)
		w->rank = rank++;
	qsort(sorted, set->n, sizeof(*sorted), write_compare);
	for (struct write **w = sorted + 1; w < sorted + set->n; w++)
		w[0]->leaf = write_compare(w - 1, w) ? w - sorted : w[-1]->leaf;
}

/* Returns the first leaf after the keys of the delete @w. */
static size_t leaf_after(const struct write_set *set, const struct write *w)
{
	size_t low = w->leaf, high = set->n;

	if (!w->end.len)
		return low + 1;
	if (range_is_open(w->end))
		return high;
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (bytes_compare(set->by_key[middle]->key, w->end) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Notes the put @w.  Returns whether it conflicts with an earlier write. */
static bool put_note(struct write_set *set, const struct write *w)
{
	size_t i = set->n + w->leaf;
	bool conflicts = set->tree[i].put < w->rank;

	for (; i; i /= 2) {
		conflicts |= set->tree[i].delete < w->rank;
		set->tree[i].put = MIN(set->tree[i].put, w->rank);
	}
	return conflicts;
}

static bool segment_delete(struct segment *s, const struct write *w)
{
	s->delete = MIN(s->delete, w->rank);
	return s->put < w->rank;
}

/* Notes the delete @w.  Returns whether it covers an earlier put that can run together with it. */
static bool delete_note(struct write_set *set, const struct write *w)
{
	size_t low = set->n + w->leaf, high = set->n + leaf_after(set, w);
	bool covers = false;

	for (; low < high; low /= 2, high /= 2) {
		if (low % 2)
			covers |= segment_delete(&set->tree[low++], w);
		if (high % 2)
			covers |= segment_delete(&set->tree[--high], w);
	}
	return covers;
}

static bool write_conflicts(struct write_set *set, const struct write *w, uint8_t format)
{
	if (w->is_put)
		return put_note(set, w);
	if (format == FORMAT_FIRST)
		return delete_note(set, w);
	if (!range_is_open(w->end))
		delete_note(set, w);
	return false;
}

/* Returns why the writes of @t are invalid by the rules of @format, or NULL. */
const struct failure *duplicates_check(const struct txn *t, uint8_t format)
{
	/* This is too large to allocate or clear for each transaction. */
	static struct write_set set;

	set.n = 0;
	set.by_rank = NULL;
	set.link = &set.by_rank;
	txn_add(&set, t);
	if (set.n < 2)
		return NULL;
	writes_number(&set);
	memset(set.tree, 0xff, 2 * set.n * sizeof(*set.tree));
	for (size_t i = 0; i < set.n; i++)
		if (write_conflicts(&set, &set.writes[i], format))
			return &duplicate_key;
	return set.n > WRITES_MAX ? &too_many_ops : NULL;
}
