// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * kv.c - the KV service, and the hashes of the Maintenance service.
 */
#include "api.h"

/*
 * Limits on the keys that a transaction may read. The limit is lower if the transaction also
 * writes, because every replica then executes the reads and serves nothing else meanwhile.
 */
#define WRITE_COST_MAX	2000000
#define READ_COST_MAX	20000000
#define RESPONSE_MAX	(1 << 30)

static const struct failure write_too_costly = {
	"a transaction that writes may read 2000000 keys or sort 200000: read them separately", 8
};

static const struct failure read_too_costly = {
	"a transaction may read 20000000 keys or sort 2000000: split it", 8
};

static const struct failure response_dropped = {
	"the request was applied, but its response would exceed 1 GiB", 8
};

static const struct failure response_too_large = {
	"the response would exceed 1 GiB: read the keys in pages, with a limit", 8
};

/* Estimates the encoded size. */
static uint64_t answer_bytes(const struct op_answer *o)
{
	const struct list *kvs = o->range ? &o->range->kvs : NULL;
	uint64_t bytes = 0;

	if (o->delete)
		kvs = &o->delete->prev_kvs;
	for (size_t i = 0; kvs && i < kvs->n; i++) {
		const struct key_value *kv = kvs->at[i];

		bytes += sizeof(*kv) + kv->key.len + kv->value.len;
	}
	for (size_t i = 0; o->txn && i < o->txn->responses.n; i++)
		bytes += answer_bytes(o->txn->responses.at[i]);
	return bytes;
}

static struct response op_response(const struct op_answer *o, const struct failure *if_too_large)
{
	struct response r = { &txn_answer_message, o->txn };

	if (o->range)
		r = (struct response){ &range_answer_message, o->range };
	else if (o->put)
		r = (struct response){ &put_answer_message, o->put };
	else if (o->delete)
		r = (struct response){ &delete_answer_message, o->delete };
	r.unverified = *o;
	r.bytes = answer_bytes(o);
	r.failure = r.bytes > RESPONSE_MAX ? if_too_large : NULL;
	return r;
}

static int64_t read_cost(struct call *c)
{
	return op_cost(&etcd.store, c->command.op);
}

static struct response read_run(struct call *c)
{
	const struct op *op = c->command.op;
	const struct failure *f = &corrupt;
	struct op_answer answer = {};
	struct response r;

	if (!store_has_alarm(&etcd.store, ALARM_CORRUPT))
		f = op_run(&etcd.store, op, &c->memory, &answer);
	if (f)
		return (struct response){ .failure = f };
	r = op_response(&answer, &response_too_large);
	/* With keys_only, the answer has copies instead of the store's versions. */
	if (op->range && !op->range->keys_only)
		r.list_revision = op->range->revision > 0 ? op->range->revision :
							    etcd.store.revision;
	return r;
}

static const struct query read_query = { read_cost, read_run };

static void op_written(struct call *c, const struct outcome *o)
{
	if (o->failure)
		stream_end(c->stream, o->failure);
	else
		query_respond(c, op_response(&o->answer, &response_dropped));
}

/* Proposes the command of @c if it is valid and the store has room for it. */
void api_write(struct call *c)
{
	const struct op *op = c->command.op;
	const struct failure *f = op ? op_check(op, FORMAT_FIRST) : NULL;

	if (f == &duplicate_key) {
		c->unsupported = f;
		f = op_check(op, FORMAT_LIBRARY);
	}
	if (!f && store_is_full() && command_needs_space(&c->command))
		f = &no_space;
	if (!f && op && op_cost(&etcd.store, op) > WRITE_COST_MAX)
		f = &write_too_costly;
	if (f)
		call_refuse(c, f);
	else
		call_write(c);
}

static bool branch_is_serializable(const struct list *branch)
{
	for (size_t i = 0; i < branch->n; i++) {
		const struct op *op = branch->at[i];

		if (!op->range || !op->range->serializable)
			return false;
	}
	return true;
}

/*
 * Whether @op allows a stale read. Only range requests have the "serializable" flag, so a
 * transaction with nothing but comparisons is linearizable.
 */
static bool is_serializable(const struct op *op)
{
	const struct txn *t = op->txn;

	if (!t)
		return op->range && op->range->serializable;
	return (t->success.n || t->failure.n) && branch_is_serializable(&t->success) &&
	       branch_is_serializable(&t->failure);
}

static void serve_op(struct call *c, struct op op)
{
	const struct failure *f;

	c->command.op = arena_get(&c->memory, sizeof(op));
	*c->command.op = op;
	if (op_writes(&op)) {
		c->done = op_written;
		api_write(c);
		return;
	}
	f = op_check(&op, FORMAT_MAX);
	if (!f && op.txn && read_cost(c) > READ_COST_MAX)
		f = &read_too_costly;
	if (f)
		call_refuse(c, f);
	else
		query_begin(c, &read_query, is_serializable(&op));
}

/*
 * Whether this read looks like that of "etcdctl endpoint health", which reads the key "health".
 * Before version 3.5, etcdctl checks nothing else.
 */
static bool is_health_check(const struct call *c)
{
	const struct range *r = c->request;

	return bytes_are(r->key, "health") && !r->range_end.len && !r->serializable &&
	       c->stream->by == &by_grpc && etcd.log.leader && !key_find(&etcd.store, r->key);
}

static void health_checked(struct call *c, const struct outcome *o)
{
	if (o->failure)
		stream_end(c->stream, o->failure);
	else
		query_begin(c, &read_query, false);
}

void serve_range(struct call *c)
{
	if (!is_health_check(c)) {
		serve_op(c, (struct op){ .range = c->request });
		return;
	}
	c->command.op = arena_get(&c->memory, sizeof(struct op));
	c->command.op->range = c->request;
	c->done = health_checked;
	health_check(c);
}

void serve_put(struct call *c)
{
	serve_op(c, (struct op){ .put = c->request });
}

void serve_delete(struct call *c)
{
	serve_op(c, (struct op){ .delete = c->request });
}

void serve_txn(struct call *c)
{
	serve_op(c, (struct op){ .txn = c->request });
}

/* Responds only after the compacted versions are freed, so that the client's next put has room. */
static void compaction_done(struct call *c, const struct outcome *o)
{
	if (o->failure || store_is_swept(&etcd.store))
		call_acknowledge(c, o);
	else
		call_after_sweep(c);
}

void serve_compaction(struct call *c)
{
	c->command.compaction = c->request;
	c->done = compaction_done;
	call_write(c);
}

static int64_t hash_cost(struct call *c)
{
	(void)c;
	return etcd.store.used / BYTES_PER_COST;
}

/*
 * Serves two calls. HashKV hashes the keys up to the requested revision. Hash takes no arguments,
 * and hashes all keys and the leases.
 */
static struct response hash_run(struct call *c)
{
	bool is_kv = c->stream->route->request == &hash_request_message;
	struct range at = { .revision = is_kv ? ((struct compaction *)c->request)->revision : 0 };
	struct hash_answer *a = arena_get(&c->memory, sizeof(*a));
	const struct failure *f = range_check(&etcd.store, &at);

	if (!f)
		a->hash = store_hash(&etcd.store, at.revision ?: INT64_MAX, !is_kv);
	a->compact_revision = is_kv ? etcd.store.compacted : 0;
	if (is_kv && takes_newer_fields(c->stream))
		a->hash_revision = at.revision > 0 ? at.revision : etcd.store.revision;
	return (struct response){ &hash_answer_message, a, f };
}

void serve_hash(struct call *c)
{
	static const struct query hash = { hash_cost, hash_run };

	query_begin(c, &hash, false);
}
