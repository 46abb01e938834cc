// SPDX-License-Identifier: GPL-2.0
/*
 * payload.c - payloads of the core, in the simulator.
 *
 * Owns the reference counts.  ASan finds a leak or a double put.  The state machine gets the text,
 * and the size may be larger than the text.
 */
#include <stdlib.h>

#include "state.h"

/**
 * sim_hash() - mix two numbers
 * @a: one
 * @b: other
 *
 * Return: a number that differs, for all purposes here, for different pairs.
 */
u64 sim_hash(u64 a, u64 b)
{
	u64 z = a * 0x9e3779b97f4a7c15ULL + b + 0x632be59bd9b4e019ULL;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return z ^ (z >> 31);
}

/**
 * sim_hash_bytes() - name a content
 * @bytes: the content
 * @len: its size
 *
 * No word waits for the one before it.  That matters, because snapshots of a long life are large.
 *
 * Return: a number that differs, for all purposes here, for different contents.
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
 * @size: bytes, at least those of @text
 * @id: names its content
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
 * sim_payload_config() - room for a configuration or a change of it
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
 * sim_payload_id() - the number that names a content
 * @p: payload; if it has no number yet, the core has filled it by now
 *
 * Return: the number, the same for equal contents.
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
 * raft_payload_put() - the core gives a reference back
 * @payload: handle
 */
void raft_payload_put(void *payload)
{
	struct sim_payload *p = payload;

	if (!--p->refs)
		free(p);
}
