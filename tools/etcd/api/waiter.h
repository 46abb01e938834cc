/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * waiter.h - streams that wait for a lock or observe an election.
 */
#ifndef _RAFT_ETCD_WAITER_H
#define _RAFT_ETCD_WAITER_H

#include "api.h"

#define OBSERVER	0

/**
 * struct waiter - a stream to wake when its key becomes the owner or is deleted
 * @created: create_revision of its key.  An OBSERVER is woken whenever the owner's key changes
 */
struct waiter {
	struct node node;
	struct wait_queue *queue;
	struct stream *stream;
	int64_t created;
	bool is_woken;
};

struct version *lock_owner(struct bytes name);
void waiter_add(struct waiter *w, struct stream *s, struct bytes name, int64_t created);
void waiter_remove(struct waiter *w);

#endif /* _RAFT_ETCD_WAITER_H */
