// SPDX-License-Identifier: GPL-2.0
/*
 * payload_plain.c - payloads without reference counts, for programs that use the core.
 */
#include "core/raft_core.h"

/**
 * raft_payload_get() - take a reference; a no-op here
 * @payload: a plain buffer
 */
void raft_payload_get(void *payload)
{
	(void)payload;
}

/**
 * raft_payload_put() - drop a reference; a no-op here
 * @payload: a plain buffer
 */
void raft_payload_put(void *payload)
{
	(void)payload;
}

/**
 * raft_payload_bytes() - get the buffer into which the core writes a configuration
 * @payload: the payload
 *
 * Return: @payload, which is a plain buffer.
 */
void *raft_payload_bytes(void *payload)
{
	return payload;
}

bool raft_payload_equal(void *a, void *b, u32 len)
{
	return !memcmp(a, b, len);
}

bool raft_payload_may_use_reserve(void *payload, u32 len)
{
	(void)payload;
	(void)len;
	return false;
}
