// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * validate.c - the checks of an operation that do not depend on the store.
 *
 * Every replica repeats these checks when it applies a command, and all must agree. So changing
 * which operations are valid needs a new storage format.
 */
#include "store.h"

#define WRITES_MAX	2048

/*
 * A put or a delete in a transaction. @hidden is set while the opposite branch is being checked:
 * only one branch runs, so writes in opposite branches cannot conflict.
 */
struct write {
	struct bytes key, end;
	bool is_put, hidden;
};

struct write_set {
	struct list writes;
	struct arena *memory;
	uint8_t format;
};

static const struct failure *op_valid(const struct op *op);
static const struct failure *txn_add(struct write_set *set, const struct txn *t);

static const struct failure *put_valid(const struct put *p)
{
	if (!p->key.len)
		return &no_key;
	if (p->ignore_value && p->value.len)
		return &value_provided;
	return p->ignore_lease && p->lease ? &lease_provided : NULL;
}

static const struct failure *txn_valid(const struct txn *t)
{
	const struct failure *f = NULL;

	if (t->compare.n > LIMIT_OPS || t->success.n > LIMIT_OPS || t->failure.n > LIMIT_OPS)
		return &too_many_ops;
	for (size_t i = 0; i < t->compare.n; i++)
		if (!((struct compare *)t->compare.at[i])->key.len)
			return &no_key;
	for (size_t i = 0; !f && i < t->success.n; i++)
		f = op_valid(t->success.at[i]);
	for (size_t i = 0; !f && i < t->failure.n; i++)
		f = op_valid(t->failure.at[i]);
	return f;
}

static const struct failure *op_valid(const struct op *op)
{
	if (!!op->range + !!op->put + !!op->delete + !!op->txn > 1)
		return &two_requests;
	if (op->range)
		return op->range->key.len ? NULL : &no_key;
	if (op->put)
		return put_valid(op->put);
	if (op->delete)
		return op->delete->key.len ? NULL : &no_key;
	/* This is etcd's error for an empty operation. */
	return op->txn ? txn_valid(op->txn) : &key_not_found;
}

/*
 * Whether two writes of one transaction cause a "duplicate key" error. In FORMAT_FIRST, any write
 * that overlaps a put does. Later formats follow etcd, which allows two overlaps: a delete without
 * an upper bound, and a nested delete that follows a nested put.
 */
static bool conflicts(const struct write *earlier, const struct write *w, uint8_t format)
{
	if (w->is_put && range_contains(earlier->key, earlier->end, w->key))
		return format == FORMAT_FIRST || !range_is_open(earlier->end);
	return format == FORMAT_FIRST && earlier->is_put &&
	       range_contains(w->key, w->end, earlier->key);
}

static const struct failure *write_add(struct write_set *set, const struct op *op)
{
	struct write *w = arena_get(set->memory, sizeof(*w));

	if (op->put)
		*w = (struct write){ .key = op->put->key, .is_put = true };
	else
		*w = (struct write){ .key = op->delete->key, .end = op->delete->range_end };
	for (size_t i = 0; i < set->writes.n; i++) {
		const struct write *earlier = set->writes.at[i];

		if (!earlier->hidden && conflicts(earlier, w, set->format))
			return &duplicate_key;
	}
	if (set->writes.n == WRITES_MAX)
		return &too_many_ops;
	list_add(&set->writes, set->memory, w);
	return NULL;
}

/* Checks a branch for duplicate keys in etcd's order: deletes, nested transactions, puts. */
static const struct failure *branch_add(struct write_set *set, const struct list *branch)
{
	struct op **ops = (struct op **)branch->at;
	const struct failure *f = NULL;

	for (size_t i = 0; !f && i < branch->n; i++)
		f = ops[i]->delete ? write_add(set, ops[i]) : NULL;
	for (size_t i = 0; !f && i < branch->n; i++)
		f = ops[i]->txn ? txn_add(set, ops[i]->txn) : NULL;
	for (size_t i = 0; !f && i < branch->n; i++)
		f = ops[i]->put ? write_add(set, ops[i]) : NULL;
	return f;
}

static void writes_hide(struct write_set *set, size_t from, size_t to, bool hidden)
{
	for (size_t i = from; i < to; i++)
		((struct write *)set->writes.at[i])->hidden = hidden;
}

static const struct failure *txn_add(struct write_set *set, const struct txn *t)
{
	size_t from = set->writes.n, to;
	const struct failure *f = branch_add(set, &t->success);

	if (f)
		return f;
	to = set->writes.n;
	writes_hide(set, from, to, true);
	f = branch_add(set, &t->failure);
	writes_hide(set, from, to, false);
	return f;
}

/* Returns why @op is invalid by the rules of @format, or NULL. */
const struct failure *op_check(const struct op *op, uint8_t format, struct arena *a)
{
	struct write_set set = { .memory = a, .format = format };
	const struct failure *f = op_valid(op);

	return f || !op->txn ? f : txn_add(&set, op->txn);
}

/* Returns OP_PUTS and OP_DELETES if any branch has such an operation. */
unsigned int op_writes(const struct op *op)
{
	unsigned int writes = (op->put ? OP_PUTS : 0) | (op->delete ? OP_DELETES : 0);

	for (size_t i = 0; op->txn && i < op->txn->success.n; i++)
		writes |= op_writes(op->txn->success.at[i]);
	for (size_t i = 0; op->txn && i < op->txn->failure.n; i++)
		writes |= op_writes(op->txn->failure.at[i]);
	return writes;
}

/* Whether a full store refuses @c. */
bool command_needs_space(const struct command *c)
{
	return c->grant || (c->op && op_writes(c->op) & OP_PUTS);
}
