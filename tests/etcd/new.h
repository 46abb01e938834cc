/* SPDX-License-Identifier: GPL-2.0 */
/*
 * new.h - requests for the tests of the store, which last until @memory is freed.
 */
#ifndef _RAFT_ETCD_NEW_H
#define _RAFT_ETCD_NEW_H

#include "store/store.h"

static struct arena memory;

/* Returns a new struct @type with these initializers. */
#define NEW(type, ...) \
	((struct type *)memcpy(arena_get(&memory, sizeof(struct type)), \
			       &(struct type){ __VA_ARGS__ }, sizeof(struct type)))

static inline struct bytes command_bytes(const struct command *c, uint8_t format)
{
	struct buffer b = {};
	struct bytes data;

	command_encode(&b, c, format);
	data = arena_copy(&memory, b.data, b.end);
	buffer_free(&b);
	return data;
}

#endif /* _RAFT_ETCD_NEW_H */
