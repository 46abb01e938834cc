/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cursor.h - the range of each page of an import.
 */
#ifndef _RAFT_ETCD_CURSOR_H
#define _RAFT_ETCD_CURSOR_H

#include "../store/store.h"

/**
 * struct cursor - the position of a scan
 * @key: the start of the current range
 * @end: memory for the end of that range
 * @prefix_bits: the keys of the range share so many bits with @key
 * @keys_left: the keys that the scan has not read yet; only a hint
 * @sparse_pages: pages in a row that were at most half full
 */
struct cursor {
	struct buffer key, end;
	size_t prefix_bits;
	int64_t keys_left, sparse_pages;
};

bool cursor_advance(struct cursor *c, struct range *page, const struct range_answer *answer);
void cursor_free(struct cursor *c);

#endif /* _RAFT_ETCD_CURSOR_H */
