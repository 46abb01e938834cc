// SPDX-License-Identifier: GPL-2.0
/*
 * payload.c - the simulator's implementation of the core's payload handles.
 *
 * Payloads are reference-counted, and ASan detects a leak or a double put. Only a command's text is
 * stored, although its nominal size may be larger.
 */
#include <stdlib.h>

#include "state.h"

/**
 * sim_hash() - mix two numbers
 * @a: first number
 * @b: second number
 *
 * Return: a 64-bit hash. The simulator assumes that there are no collisions.
 */
u64 sim_hash(u64 a, u64 b)
{
	u64 z = a * 0x9e3779b97f4a7c15ULL + b + 0x632be59bd9b4e019ULL;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return z ^ (z >> 31);
}

/**
 * sim_hash_bytes() - hash a buffer
 * @bytes: the buffer
 * @len: its size
 *
 * Words are hashed independently, so the CPU can overlap the work. Speed matters because long runs
 * have large snapshots.
 *
 * Return: a 64-bit hash. The simulator assumes that there are no collisions.
 */
u64 sim_hash_bytes(const void *bytes, u64 len)
{
	u64 word, sum = 0, i;

	for (i = 0; i + sizeof(word) <= len; i += sizeof(word)) {
		memcpy(&word, (const u8 *)bytes + i, sizeof(word));
		sum += sim_hash(i, word);
	}
	word = 0;
	memcpy(&word, (const u8 *)bytes + i, len - i);
	return sim_hash(sim_hash(len, sum), word);
}

/**
 * sim_payload_new() - make a command
 * @text: the command
 * @size: nominal size in bytes; raised to the length of @text if smaller
 * @id: identifies the content
 *
 * Return: a payload with one reference, the caller's.
 */
struct sim_payload *sim_payload_new(const char *text, u64 size, u64 id)
{
	size_t len = strlen(text);
	struct sim_payload *p = sim_alloc(sizeof(*p) + len + 1);

	p->refs = 1;
	p->len = (u32)max_t(u64, len, size);
	p->id = id;
	memcpy(p->text, text, len + 1);
	return p;
}

/**
 * sim_payload_config() - allocate a payload for a configuration or a membership change
 *
 * Return: a payload with one reference, the caller's.
 */
struct sim_payload *sim_payload_config(void)
{
	struct sim_payload *p = sim_alloc(sizeof(*p) + RAFT_CONFIG_BYTES);

	p->refs = 1;
	p->len = RAFT_CONFIG_BYTES;
	return p;
}

/**
 * sim_payload_id() - the id of a payload's content
 * @p: payload; if it has no id yet, the core must already have filled it
 *
 * Return: the id. Equal contents have equal ids.
 */
u64 sim_payload_id(struct sim_payload *p)
{
	if (!p->id)
		p->id = sim_hash_bytes(p->text, RAFT_CONFIG_BYTES);
	return p->id;
}

/**
 * raft_payload_bytes() - where the core writes a configuration
 * @payload: handle
 *
 * Return: the bytes.
 */
void *raft_payload_bytes(void *payload)
{
	struct sim_payload *p = payload;

	return p->text;
}

bool raft_payload_equal(void *a, void *b, u32 len)
{
	(void)len;
	return sim_payload_id(a) == sim_payload_id(b);
}

/* In a scenario, the command "urgent" stands for the module's service records. */
bool raft_payload_may_use_reserve(void *payload, u32 len)
{
	(void)len;
	return !strcmp(raft_payload_bytes(payload), "urgent");
}

/**
 * raft_payload_get() - the core takes a reference
 * @payload: handle
 */
void raft_payload_get(void *payload)
{
	struct sim_payload *p = payload;

	p->refs++;
}

/**
 * raft_payload_put() - the core drops a reference
 * @payload: handle
 */
void raft_payload_put(void *payload)
{
	struct sim_payload *p = payload;

	if (!--p->refs)
		free(p);
}
