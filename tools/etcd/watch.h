/* SPDX-License-Identifier: GPL-2.0 */
/*
 * watch.h - a cursor that reads the events of a key range from the history.
 */
#ifndef _RAFT_ETCD_WATCH_H
#define _RAFT_ETCD_WATCH_H

#include "store.h"

#define BACKLOG_UNKNOWN	16

/**
 * struct watch - the cursor
 * @revision: the first one that was not sent completely.  It does not advance without a backlog
 * @passed: versions of @revision that are behind the cursor
 * @backlog: events to send.  With BACKLOG_UNKNOWN, the history must be scanned to its end
 * @fragment: a large revision may be split into several responses
 * @is_split: the last response was a fragment, and the rest of @revision must follow
 */
struct watch {
	struct bytes key, range_end;
	int64_t revision;
	size_t passed;
	unsigned int backlog;
	bool puts, deletes, prev_kv, fragment, is_split;
};

void watch_init(struct watch *w, const struct store *s, const struct watch_create *c);
void watch_note(struct watch *w, const struct version *v, size_t position);
void watch_rescan(struct watch *w, int64_t noted);
struct watch_answer *watch_next(const struct store *s, struct watch *w, struct arena *a,
				int64_t *budget);

#endif /* _RAFT_ETCD_WATCH_H */
