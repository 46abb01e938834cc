// SPDX-License-Identifier: GPL-2.0
/*
 * etcd_fuzz.c - fuzzes raft-etcd's store with client transactions and raw log commands.
 *
 * The store must not crash, and its state must survive a snapshot round trip unchanged.
 */
#include <stdlib.h>
#include <string.h>

#include "../etcd/snapshot_bytes.h"

int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size);

static struct store s;
static struct arena a;
static uint64_t at;

static void apply(struct bytes command)
{
	struct record r = { .index = ++at, .term = 1 };
	struct buffer b = {};
	struct outcome o;

	buffer_add(&b, STORE_MAGIC "\3", 3);
	buffer_add(&b, command.data, command.len);
	r.data = (struct bytes){ b.data, b.end };
	store_apply(&s, &r, &a, &o);
	if (o.answer.txn) {
		struct buffer answer = {};

		json_write(&answer, &txn_answer_message, o.answer.txn);
		buffer_free(&answer);
	}
	buffer_free(&b);
}

/* A transaction as a client sends it. */
static void request(struct bytes text)
{
	struct op op = {};
	struct command c = { .term = 1, .op = &op };
	struct buffer b = {};

	if (json_read(&a, &txn_message, text, (void **)&op.txn) || op_check(&op, FORMAT_MAX))
		return;
	proto_write(&b, &command_message, &c);
	apply((struct bytes){ b.data, b.end });
	buffer_free(&b);
}

int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size)
{
	struct buffer one = {}, two = {};
	struct store other;

	if (!size)
		return 0;
	store_init(&s);
	s.format = FORMAT_MAX;
	at = 0;
	if (*data == 'i')
		import_set(&s, &(struct import){ IMPORT_BEGIN, 1, LIMIT_REVISION });
	if (*data == '{')
		request((struct bytes){ (const char *)data, size });
	else
		apply((struct bytes){ (const char *)data + 1, size - 1 });
	save_bytes(&s, &one);
	store_init(&other);
	if (load_bytes(&other, (struct bytes){ one.data, one.end }))
		abort();
	save_bytes(&other, &two);
	if (one.end != two.end || memcmp(one.data, two.data, one.end))
		abort();
	store_free(&s);
	store_free(&other);
	arena_free(&a);
	buffer_free(&one);
	buffer_free(&two);
	return 0;
}
