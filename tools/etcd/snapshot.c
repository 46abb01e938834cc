// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot.c - the state as bytes: a row of messages, each after its length.
 *
 * Pure.  The same state is the same bytes on every node.  Must never write anything that only
 * this node knows.
 */
#include <string.h>

#include "store.h"

static void item_write(struct buffer *b, const struct saved *item)
{
	struct buffer inner = {};
	uint32_t len;

	proto_write(&inner, &saved_message, item);
	len = __builtin_bswap32(inner.end);
	buffer_add(b, &len, sizeof(len));
	buffer_add(b, inner.data, inner.end);
	buffer_free(&inner);
}

static void version_save(struct buffer *b, const struct version *v)
{
	struct saved item = { .kv = (struct key_value *)&v->kv, .deleted = v->deleted };

	item_write(b, &item);
}

void store_save(const struct store *s, struct buffer *b)
{
	struct saved head = {
		.revision = s->revision,
		.compacted = s->compacted,
		.clock = s->clock,
		.term = s->term,
		.format = s->format,
		.format_index = s->format_index,
	};
	const struct saved end = { .end = true };
	const struct version *v;
	const struct lease *l;
	const struct key *k;
	size_t i;

	item_write(b, &head);
	TAILQ_FOREACH(l, &s->leases, next) {
		struct lease_request lease = { .id = l->id, .ttl = l->ttl };
		struct saved item = { .lease = &lease, .seen = l->seen };

		item_write(b, &item);
	}
	for (i = 0; i < s->members.n; i++) {
		struct saved item = { .member = s->members.at[i] };

		item_write(b, &item);
	}
	/* First what is older than the history, in the order of the keys. */
	TAILQ_FOREACH(k, &s->keys, next) {
		for (v = k->newest; v->older;)
			v = v->older;
		if (v->kv.mod_revision < s->compacted)
			version_save(b, v);
	}
	for (i = s->first; i < s->last; i++)
		version_save(b, s->history[i]);
	item_write(b, &end);
}

static void item_load(struct store *s, const struct saved *item)
{
	struct version *v;

	if (item->lease)
		lease_add(s, item->lease->id, item->lease->ttl, item->seen);
	if (item->member)
		member_set(s, item->member);
	if (!item->kv)
		return;
	v = key_write(s, item->kv->key, item->kv, item->deleted);
	/* That of an old version may be gone.  The newest one comes last. */
	lease_attach(v->key, lease_find(s, item->kv->lease));
	if (v->kv.mod_revision < s->compacted)
		s->first = s->last;
}

/* Fills @s, which is empty.  Returns NULL, or what is wrong with @data. */
const char *store_load(struct store *s, struct bytes data)
{
	bool end = false;
	uint32_t len;

	while (!end) {
		struct arena a = {};
		struct saved *item;

		if (data.len < sizeof(len))
			return "its end is missing";
		memcpy(&len, data.data, sizeof(len));
		len = __builtin_bswap32(len);
		data.data += sizeof(len);
		data.len -= sizeof(len);
		if (data.len < len)
			return "its end is missing";
		item = proto_read(&a, &saved_message, (struct bytes){ data.data, len });
		if (!item)
			return "it is not one of raft-etcd";
		data.data += len;
		data.len -= len;
		if (item->revision) {
			s->revision = item->revision;
			s->compacted = item->compacted;
			s->clock = item->clock;
			s->term = item->term;
			s->format = item->format;
			s->format_index = item->format_index;
		}
		item_load(s, item);
		end = item->end;
		arena_free(&a);
	}
	return data.len ? "there is more after its end" : NULL;
}
