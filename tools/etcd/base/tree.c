// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * tree.c - a treap.  Its shape differs between replicas, but the order of its items does not.
 */
#include "base.h"

static struct node *outermost(struct node *n, enum side side)
{
	while (n && n->child[side])
		n = n->child[side];
	return n;
}

static enum side side_of(const struct node *n)
{
	return n->parent->child[RIGHT] == n ? RIGHT : LEFT;
}

void *tree_first(const struct tree *t)
{
	return outermost(t->root, LEFT);
}

void *tree_next(const void *item)
{
	const struct node *n = item;

	if (n->child[RIGHT])
		return outermost(n->child[RIGHT], LEFT);
	while (n->parent && side_of(n) == RIGHT)
		n = n->parent;
	return n->parent;
}

/*
 * Marks the cached subtree summaries of @item and its ancestors as stale. The loop can stop at a
 * stale node, because the ancestors of that node are already stale.
 */
void tree_invalidate(void *item)
{
	for (struct node *n = item; n && !n->is_stale; n = n->parent)
		n->is_stale = true;
}

static void attach(struct node *parent, enum side side, struct node *child)
{
	parent->child[side] = child;
	if (child)
		child->parent = parent;
}

static void replace(struct tree *t, struct node *old, struct node *new)
{
	if (old->parent)
		old->parent->child[side_of(old)] = new;
	else
		t->root = new;
	if (new)
		new->parent = old->parent;
}

static void rotate_up(struct tree *t, struct node *n)
{
	struct node *parent = n->parent;
	enum side side = side_of(n);

	tree_invalidate(n);
	replace(t, parent, n);
	attach(parent, side, n->child[!side]);
	attach(n, !side, parent);
}

/* Addresses are mixed in, so that clients cannot predict priorities and unbalance the tree. */
static uint32_t random_priority(const struct node *n)
{
	static uint64_t state;

	state = (state ^ state >> 29 ^ (uintptr_t)n) * 0x9e3779b97f4a7c15;
	return state >> 32;
}

/* Inserts @item directly before @successor, or at the end if that is NULL. */
void tree_insert(struct tree *t, void *item, void *successor)
{
	struct node *n = item, *next = successor;
	struct node *previous = outermost(next ? next->child[LEFT] : t->root, RIGHT);

	*n = (struct node){ .priority = random_priority(n) };
	if (previous)
		attach(previous, RIGHT, n);
	else if (next)
		attach(next, LEFT, n);
	else
		t->root = n;
	tree_invalidate(n);
	while (n->parent && n->parent->priority < n->priority)
		rotate_up(t, n);
}

void tree_remove(struct tree *t, void *item)
{
	struct node *n = item;

	tree_invalidate(n);
	while (n->child[LEFT] && n->child[RIGHT])
		rotate_up(t, n->child[n->child[RIGHT]->priority > n->child[LEFT]->priority]);
	replace(t, n, n->child[LEFT] ?: n->child[RIGHT]);
}
