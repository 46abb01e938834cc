// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * validate.c - the checks of an operation that do not depend on the store.
 *
 * Every replica repeats these checks when it applies a command, and all must agree. So changing
 * which operations are valid needs a new storage format.
 */
#include "store.h"

static const struct failure *op_valid(const struct op *op);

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

/* Returns why @op is invalid by the rules of @format, or NULL. */
const struct failure *op_check(const struct op *op, uint8_t format)
{
	const struct failure *f = op_valid(op);

	return f || !op->txn ? f : duplicates_check(op->txn, format);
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
