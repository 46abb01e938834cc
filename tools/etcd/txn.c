// SPDX-License-Identifier: GPL-2.0
/*
 * txn.c - operations on keys: whether they make sense, and what they do.
 *
 * Pure.  A transaction has three passes: all comparisons, on the state before it; everything
 * that can fail, in the branches that are taken; and only then the writes.  So it must never
 * fail in the third one.
 */
#include "store.h"

/* A write of a transaction, to find keys that are written twice. */
struct target_range {
	struct bytes key, end;
	bool is_put;
	bool hidden;			/* in the other branch of a transaction */
};

#define WRITES_MAX	2048

static const struct failure *range_valid(const struct range *r)
{
	return r->key.len ? NULL : &no_key;
}

static const struct failure *put_valid(const struct put *p)
{
	if (!p->key.len)
		return &no_key;
	if (p->ignore_value && p->value.len)
		return &value_provided;
	return p->ignore_lease && p->lease ? &lease_provided : NULL;
}

static bool is_in(struct bytes name, const struct target_range *t)
{
	return bytes_compare(name, t->key) >= 0 && key_before(name, t->key, t->end);
}

/* Remembers a write of @key, unless another one that counts has the key, too. */
static const struct failure *write_add(struct list *writes, struct bytes key, struct bytes end,
				       bool is_put, struct arena *a)
{
	struct target_range *t = arena_get(a, sizeof(*t));
	size_t i;

	*t = (struct target_range){ key, end, is_put, false };
	for (i = 0; i < writes->n; i++) {
		const struct target_range *other = writes->at[i];

		if (other->hidden)
			continue;
		if ((is_put && is_in(key, other)) || (other->is_put && is_in(other->key, t)))
			return &duplicate_key;
	}
	if (writes->n == WRITES_MAX)
		return &too_many_ops;
	list_add(writes, a, t);
	return NULL;
}

static const struct failure *ops_valid(const struct list *ops, struct list *writes,
				       struct arena *a);

static const struct failure *txn_valid(const struct txn *t, struct list *writes, struct arena *a)
{
	const struct failure *f;
	size_t i, before, middle;

	if (t->compare.n > LIMIT_OPS || t->success.n > LIMIT_OPS || t->failure.n > LIMIT_OPS)
		return &too_many_ops;
	for (i = 0; i < t->compare.n; i++)
		if (!((struct compare *)t->compare.at[i])->key.len)
			return &no_key;
	before = writes->n;
	f = ops_valid(&t->success, writes, a);
	if (f)
		return f;
	middle = writes->n;
	for (i = before; i < middle; i++)
		((struct target_range *)writes->at[i])->hidden = true;
	f = ops_valid(&t->failure, writes, a);
	for (i = before; i < middle; i++)
		((struct target_range *)writes->at[i])->hidden = false;
	return f;
}

static const struct failure *op_valid(const struct op *op, struct list *writes, struct arena *a)
{
	const struct failure *f = &key_not_found;	/* etcd says so of an empty operation */

	/* The later passes rely on that. */
	if (!!op->range + !!op->put + !!op->delete + !!op->txn > 1)
		return &two_requests;
	if (op->range)
		return range_valid(op->range);
	if (op->put) {
		f = put_valid(op->put);
		return f ? f : write_add(writes, op->put->key, (struct bytes){}, true, a);
	}
	if (op->delete) {
		if (!op->delete->key.len)
			return &no_key;
		return write_add(writes, op->delete->key, op->delete->range_end, false, a);
	}
	return op->txn ? txn_valid(op->txn, writes, a) : f;
}

static const struct failure *ops_valid(const struct list *ops, struct list *writes, struct arena *a)
{
	const struct failure *f = NULL;
	size_t i;

	for (i = 0; !f && i < ops->n; i++)
		f = op_valid(ops->at[i], writes, a);
	return f;
}

/* Whether it makes sense at all; to be asked before it is proposed. */
const struct failure *op_check(const struct op *op, struct arena *a)
{
	struct list writes = {};

	return op_valid(op, &writes, a);
}

/* Whether it could change anything. */
bool op_writes(const struct op *op)
{
	size_t i;

	if (op->put || op->delete)
		return true;
	for (i = 0; op->txn && i < op->txn->success.n; i++)
		if (op_writes(op->txn->success.at[i]))
			return true;
	for (i = 0; op->txn && i < op->txn->failure.n; i++)
		if (op_writes(op->txn->failure.at[i]))
			return true;
	return false;
}

static int order(int64_t a, int64_t b)
{
	return (a > b) - (a < b);
}

static bool kv_is(const struct compare *c, const struct key_value *kv)
{
	int diff = 0;

	switch (c->target) {
	case TARGET_VERSION:
		diff = order(kv->version, c->version);
		break;
	case TARGET_CREATE:
		diff = order(kv->create_revision, c->create_revision);
		break;
	case TARGET_MOD:
		diff = order(kv->mod_revision, c->mod_revision);
		break;
	case TARGET_VALUE:
		diff = bytes_compare(kv->value, c->value);
		break;
	case TARGET_LEASE:
		diff = order(kv->lease, c->lease);
	}
	switch (c->result) {
	case IS_EQUAL:
		return !diff;
	case IS_GREATER:
		return diff > 0;
	case IS_LESS:
		return diff < 0;
	default:
		return diff;
	}
}

/* For all keys of the range; of a key that is not there everything is 0, but it has no value. */
static bool compare_holds(const struct store *s, const struct compare *c)
{
	const struct key_value nothing = {};
	struct key *k = key_from(s, c->key);
	bool found = false;

	for (; k && key_before(k->name, c->key, c->range_end); k = TAILQ_NEXT(k, next)) {
		struct version *v = version_at(k, s->revision);

		if (!v)
			continue;
		found = true;
		if (!kv_is(c, &v->kv))
			return false;
	}
	return found || (c->target != TARGET_VALUE && kv_is(c, &nothing));
}

static void branches_choose(const struct store *s, struct txn *t)
{
	const struct list *ops;
	size_t i;

	t->succeeded = true;
	for (i = 0; t->succeeded && i < t->compare.n; i++)
		t->succeeded = compare_holds(s, t->compare.at[i]);
	ops = t->succeeded ? &t->success : &t->failure;
	for (i = 0; i < ops->n; i++) {
		struct op *op = ops->at[i];

		if (op->txn)
			branches_choose(s, op->txn);
	}
}

static const struct list *branch(const struct txn *t)
{
	return t->succeeded ? &t->success : &t->failure;
}

/* What only the state can tell. */
static const struct failure *op_possible(const struct store *s, const struct op *op)
{
	const struct failure *f = NULL;
	struct key *k;
	size_t i;

	if (op->range)
		return range_check(s, op->range);
	if (op->put && op->put->lease && !lease_find(s, op->put->lease))
		return &no_lease;
	if (op->put && (op->put->ignore_value || op->put->ignore_lease)) {
		k = key_from(s, op->put->key);
		if (!k || bytes_compare(k->name, op->put->key) || !version_at(k, s->revision))
			return &key_not_found;
	}
	for (i = 0; op->txn && !f && i < branch(op->txn)->n; i++)
		f = op_possible(s, branch(op->txn)->at[i]);
	return f;
}

static struct header *header_at(struct arena *a, int64_t revision)
{
	struct header *h = arena_get(a, sizeof(*h));

	h->revision = revision;
	return h;
}

static struct put_answer *put_run(struct store *s, const struct put *p, struct arena *a)
{
	struct put_answer *answer = arena_get(a, sizeof(*answer));
	struct key *k = key_from(s, p->key);
	struct key_value kv = {
		.value = p->value,
		.lease = p->lease,
		.create_revision = s->revision + 1,
		.mod_revision = s->revision + 1,
		.version = 1,
	};
	struct version *was = NULL;

	if (k && !bytes_compare(k->name, p->key))
		was = version_at(k, INT64_MAX);
	if (was) {
		kv.create_revision = was->kv.create_revision;
		kv.version = was->kv.version + 1;
		if (p->ignore_value)
			kv.value = was->kv.value;
		if (p->ignore_lease)
			kv.lease = was->kv.lease;
		if (p->prev_kv)
			answer->prev_kv = &was->kv;
	}
	k = key_write(s, p->key, &kv, false)->key;
	lease_attach(k, kv.lease ? lease_find(s, kv.lease) : NULL);
	answer->header = header_at(a, s->revision + 1);
	return answer;
}

static struct delete_answer *delete_run(struct store *s, const struct delete_range *d,
					struct arena *a)
{
	struct delete_answer *answer = arena_get(a, sizeof(*answer));
	struct key *k = key_from(s, d->key);

	for (; k && key_before(k->name, d->key, d->range_end); k = TAILQ_NEXT(k, next)) {
		struct key_value kv = { .mod_revision = s->revision + 1 };
		struct version *was = version_at(k, INT64_MAX);

		if (!was)
			continue;
		if (d->prev_kv)
			list_add(&answer->prev_kvs, a, &was->kv);
		lease_attach(k, NULL);
		key_write(s, k->name, &kv, true);
		answer->deleted++;
	}
	return answer;
}

/* Whether the entry that is being applied has written yet. */
static bool has_written(const struct store *s)
{
	return s->last > s->first && s->history[s->last - 1]->kv.mod_revision > s->revision;
}

static void op_do(struct store *s, const struct op *op, struct arena *a, struct op_answer *answer)
{
	size_t i;

	if (op->range) {
		answer->range = range_get(s, op->range, INT64_MAX, a);
		answer->range->header = header_at(a, s->revision + has_written(s));
	} else if (op->put) {
		answer->put = put_run(s, op->put, a);
	} else if (op->delete) {
		answer->delete = delete_run(s, op->delete, a);
		answer->delete->header = header_at(a, s->revision + has_written(s));
	} else {
		answer->txn = arena_get(a, sizeof(*answer->txn));
		answer->txn->succeeded = op->txn->succeeded;
		for (i = 0; i < branch(op->txn)->n; i++) {
			struct op_answer *inner = arena_get(a, sizeof(*inner));

			op_do(s, branch(op->txn)->at[i], a, inner);
			list_add(&answer->txn->responses, a, inner);
		}
		answer->txn->header = header_at(a, 0);
	}
}

/* Runs @op, which op_check() has accepted: all of it at one revision, or nothing. */
const struct failure *op_run(struct store *s, const struct op *op, struct arena *a,
			     struct op_answer *answer)
{
	const struct failure *f;

	if (op->txn)
		branches_choose(s, op->txn);
	f = op_possible(s, op);
	if (f)
		return f;
	op_do(s, op, a, answer);
	s->revision += has_written(s);
	if (op->txn)
		answer->txn->header->revision = s->revision;
	return NULL;
}
