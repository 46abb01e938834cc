/* SPDX-License-Identifier: GPL-2.0 */
/*
 * trigger.h - callbacks for changes in a key range, for watches and locks.
 */
#ifndef _RAFT_ETCD_TRIGGER_H
#define _RAFT_ETCD_TRIGGER_H

#include "store.h"

/**
 * struct trigger - a key range with a callback
 * @furthest: the armed trigger in its subtree whose range ends last, or NULL
 * @fire: is called for each new version in the range, with its position in its revision.  It must
 *	not add or remove a trigger
 * @reset: a snapshot has replaced the store, which was at @revision
 */
struct trigger {
	struct node node;
	const struct trigger *furthest;
	struct bytes key, end;
	bool is_armed;
	void (*fire)(struct trigger *t, const struct version *v, size_t position);
	void (*reset)(struct trigger *t, int64_t revision);
};

void trigger_add(struct trigger *t);
void trigger_remove(struct trigger *t);
void trigger_arm(struct trigger *t, bool armed);
void triggers_fire(const struct store *s, int64_t after_revision);
void triggers_reset(int64_t revision);

#endif /* _RAFT_ETCD_TRIGGER_H */
