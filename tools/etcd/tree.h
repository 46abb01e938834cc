/* SPDX-License-Identifier: GPL-2.0 */
/*
 * tree.h - an intrusive search tree whose nodes can cache a summary of their subtree.
 *
 * tsearch() offers neither summaries nor iteration.  A change only marks the summaries above it as
 * stale.  The tree's user recomputes them when a query needs them, children first.
 */
#ifndef _RAFT_ETCD_TREE_H
#define _RAFT_ETCD_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum side { LEFT, RIGHT };

/* Must be the first member of its item. */
struct node {
	struct node *child[2], *parent;
	uint32_t priority;
	bool is_stale;
};

struct tree {
	struct node *root;
};

/* Returns the first item that is not less than @key, or NULL. */
static inline void *tree_seek(const struct tree *t, const void *key,
			      bool (*is_less)(const void *item, const void *key))
{
	struct node *n = t->root, *found = NULL;

	while (n) {
		bool less = is_less(n, key);

		found = less ? found : n;
		n = n->child[less];
	}
	return found;
}

void *tree_first(const struct tree *t);
void *tree_next(const void *item);
void tree_insert(struct tree *t, void *item, void *successor);
void tree_remove(struct tree *t, void *item);
void tree_invalidate(void *item);

#endif /* _RAFT_ETCD_TREE_H */
