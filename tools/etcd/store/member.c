// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * member.c - the name, URLs and memory limit that each daemon publishes, and the alarms.
 *
 * The store keeps a daemon's description after its node has left the group, because only the kernel
 * module knows the current membership.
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

/* Adds or replaces a description.  The list is sorted by id. */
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

bool store_has_alarm(const struct store *s, enum alarm_type type)
{
	for (size_t i = 0; i < s->n_alarms; i++)
		if (s->alarms[i].type == type)
			return true;
	return false;
}

/* Raises or disarms an alarm.  Returns false if there is no room for it, or none to disarm. */
bool alarm_apply(struct store *s, const struct alarm *request)
{
	struct alarm *a = s->alarms, *end = a + s->n_alarms;

	while (a < end && (a->member != request->member || a->type != request->type))
		a++;
	if (a < end && request->action == ALARM_DEACTIVATE)
		*a = s->alarms[--s->n_alarms];
	if (a < end)
		return true;
	if (request->action != ALARM_ACTIVATE || s->n_alarms == ALARMS_MAX)
		return false;
	s->alarms[s->n_alarms++] = *request;
	return true;
}
