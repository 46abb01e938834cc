/* SPDX-License-Identifier: GPL-2.0 */
/*
 * snapshot_bytes.h - snapshots of the store in memory, for tests.
 */
#ifndef _RAFT_ETCD_SNAPSHOT_BYTES_H
#define _RAFT_ETCD_SNAPSHOT_BYTES_H

#include "store/store.h"

/* Replaces the contents of @b. */
static inline void save_bytes(struct store *s, struct buffer *b)
{
	FILE *out;

	buffer_free(b);
	out = open_memstream(&b->data, &b->end);
	store_save(s, out);
	fclose(out);
	b->room = b->end;
}

static inline const char *load_bytes(struct store *s, struct bytes data)
{
	FILE *in = fmemopen((void *)data.data, data.len, "r");
	const char *error = store_load(s, in);

	fclose(in);
	return error;
}

#endif /* _RAFT_ETCD_SNAPSHOT_BYTES_H */
