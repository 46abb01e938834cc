// SPDX-License-Identifier: GPL-2.0
/*
 * machine.c - the state machine of a simulated node: a list that only grows, and registers.
 *
 * The state machine does not deduplicate: if the core applies a command twice, so does it. It keeps
 * all versions of its objects, so that a reader sees them as of its read index. Reading the newest
 * version would hide a read index that is too low.
 *
 * Nothing survives a crash: a boot applies the log again.
 */
#include <stdlib.h>

#include "../../../tests/lincheck/lincheck.h"
#include "world.h"

/**
 * machine_reset() - empty all objects
 * @m: state machine
 */
void machine_reset(struct sim_machine *m)
{
	m->n = 0;
}

/**
 * machine_free() - free the memory of a state machine
 * @m: state machine
 */
void machine_free(struct sim_machine *m)
{
	free(m->v);
}

/* The first version after @index. */
static u32 after(const struct sim_machine *m, u64 index)
{
	u32 low = 0, high = m->n, mid;

	while (low < high) {
		mid = (low + high) / 2;
		if (m->v[mid].index <= index)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

/**
 * machine_at() - an object as of an index
 * @m: state machine
 * @object: object id
 * @index: log index
 *
 * Return: the object's version, which reflects only commands that the node has applied.
 */
struct sim_version machine_at(const struct sim_machine *m, u64 object, u64 index)
{
	u32 i = after(m, index);

	while (i--)
		if (m->v[i].object == object)
			return m->v[i];
	return (struct sim_version) {
		.object = object,
		.value = LIN_NIL,
		.hash = LIN_EMPTY,
	};
}

/**
 * machine_result() - the result of a command
 * @m: state machine
 * @index: index of the command
 *
 * Return: the version that it made, NULL if the node did not apply it.
 */
const struct sim_version *machine_result(const struct sim_machine *m, u64 index)
{
	u32 i = after(m, index);

	return i && m->v[i - 1].index == index ? &m->v[i - 1] : NULL;
}

/**
 * machine_list() - the elements of the list as of an index
 * @m: state machine
 * @index: log index
 * @elements: output array, sized by the count from machine_at()
 */
void machine_list(const struct sim_machine *m, u64 index, u64 *elements)
{
	u32 i, n = 0;

	for (i = 0; i < after(m, index); i++)
		if (m->v[i].object == SIM_LIST)
			elements[n++] = m->v[i].value;
}

/**
 * machine_apply() - apply a command
 * @m: state machine
 * @index: index of the command, larger than all before
 * @c: the command; ignored if it is not for the state machine
 */
void machine_apply(struct sim_machine *m, u64 index, const struct sim_command *c)
{
	struct sim_version v;

	if (!c->kind)
		return;
	v = machine_at(m, c->object, index);
	v.index = index;
	v.done = c->kind != LIN_CAS || v.value == c->expect;
	if (v.done)
		v.value = c->value;
	if (c->kind == LIN_APPEND) {
		v.count++;
		v.hash = lin_list_hash(v.hash, c->value);
	}
	if (m->n == m->cap) {
		m->cap = m->cap ? 2 * m->cap : 32;
		m->v = sim_grow(m->v, m->cap * sizeof(*m->v));
	}
	m->v[m->n++] = v;
}
