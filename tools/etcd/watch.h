/* SPDX-License-Identifier: GPL-2.0 */
/*
 * watch.h - a client that follows a range of keys.
 */
#ifndef _RAFT_ETCD_WATCH_H
#define _RAFT_ETCD_WATCH_H

#include "store.h"

/**
 * struct watch - a cursor into the history
 * @next: among the watches of a stream
 * @id: names it in its stream
 * @told: when its client last heard something, by @now of struct daemon
 * @key: first key, in @memory
 * @range_end: as in a range, in @memory
 * @revision: the first one that was not told as a whole
 * @passed: how many versions of @revision were
 * @puts: whether they are told
 * @deletes: whether they are told
 * @prev_kv: whether the value before comes along
 * @fragment: whether a large revision may come in several messages
 * @progress: whether the client wants to hear now and then that nothing has happened
 */
struct watch {
	TAILQ_ENTRY(watch) next;
	int64_t id, told;
	struct arena memory;
	struct bytes key, range_end;
	int64_t revision;
	size_t passed;
	bool puts, deletes, prev_kv, fragment, progress;
};

bool watch_is_empty(const struct watch_create *c);
struct watch *watch_new(const struct store *s, const struct watch_create *c);
void watch_free(struct watch *w);
struct watch_answer *watch_next(const struct store *s, struct watch *w, struct arena *a);

#endif /* _RAFT_ETCD_WATCH_H */
