// SPDX-License-Identifier: GPL-2.0
/*
 * member.c - what the daemons say of themselves.  Pure.  Must never be asked who is a
 * member: that is the module's.
 */
#include "store.h"

static struct member *member_copy(struct arena *a, const struct member *m)
{
	struct buffer b = {};
	struct bytes copy;

	proto_write(&b, &member_message, m);
	copy = arena_copy(a, b.data, b.end);
	buffer_free(&b);
	return proto_read(a, &member_message, copy);
}

struct member *member_find(const struct store *s, uint64_t id)
{
	size_t i;

	for (i = 0; i < s->members.n; i++) {
		struct member *m = s->members.at[i];

		if (m->id == id)
			return m;
	}
	return NULL;
}

/* In the order of their ids, whoever comes first. */
void member_set(struct store *s, const struct member *m)
{
	struct arena a = {};
	struct list all = {};
	bool placed = false;
	size_t i;

	for (i = 0; i < s->members.n; i++) {
		const struct member *other = s->members.at[i];

		if (!placed && other->id >= m->id) {
			list_add(&all, &a, member_copy(&a, m));
			placed = true;
		}
		if (other->id != m->id)
			list_add(&all, &a, member_copy(&a, other));
	}
	if (!placed)
		list_add(&all, &a, member_copy(&a, m));
	arena_free(&s->member_memory);
	s->member_memory = a;
	s->members = all;
}
