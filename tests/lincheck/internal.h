/* SPDX-License-Identifier: GPL-2.0 */
/*
 * internal.h - private declarations of the linearizability checker.
 *
 * history.c collects operations and splits them by key.  model.c defines the register and the list.
 * search.c looks for a linearization ("the order"), and explain.c reports why there is none.
 * text.c needs only the allocation helpers from here.
 */
#ifndef _LINCHECK_INTERNAL_H
#define _LINCHECK_INTERNAL_H

#include "lincheck.h"

#define LIN_NONE	UINT32_MAX

/**
 * struct lin_state - the object's state at one point of the linearization
 * @at: register: position of its value in lin_key.values; list: its length
 * @hash: hash of the list
 * @index: the last index that an append reported
 * @ranks: number of appends so far that reported an index
 */
struct lin_state {
	uint32_t at;
	uint64_t hash;
	uint64_t index;
	uint32_t ranks;
};

/**
 * struct lin_list - the elements that a read returned
 * @key: key of the list
 * @n: number of elements
 * @elements: the elements
 */
struct lin_list {
	uint64_t key;
	uint64_t n;
	uint64_t *elements;
};

/**
 * struct lin_node - an operation on the key that is being checked
 * @op: the operation
 * @sees: the state that the operation observed, or LIN_NONE
 * @makes: the state that it writes, or LIN_NONE.  Always LIN_NONE for a list,
 *	which never returns to an earlier length
 * @expect: cas: position of the expected value in lin_key.values
 * @rank: position among the appends that reported an index, from 1; otherwise 0
 * @pure: the operation does not change the state
 * @known: the operation returned, so it must be linearized
 * @done: the operation has been linearized
 */
struct lin_node {
	const struct lin_op *op;
	uint32_t sees;
	uint32_t makes;
	uint32_t expect;
	uint32_t rank;
	bool pure;
	bool known;
	bool done;
};

/**
 * struct lin_key - one object and all its operations
 * @model: type of the object
 * @nodes: the operations
 * @n: number of operations
 * @state: the state after the operations linearized so far
 * @values: register: all distinct values, including LIN_NIL, in ascending order
 * @states: number of possible register values or list lengths
 * @left: by state: number of remaining operations that observe it
 * @sources: by state: number of remaining operations that write it
 * @near: by state: how many of @left are candidates to come next; see search.c
 * @cas: register: at least one operation is a compare-and-swap
 * @list: list: the longest list whose elements a read reported
 * @list_n: list: number of elements in @list
 * @list_op: list: the read that returned @list
 * @reach: list: the greatest length that was read and that the appends can produce
 * @want: list: by length: the hash that reads of this length reported
 * @seen: list: by length: whether any read had this length
 */
struct lin_key {
	enum lin_model model;
	struct lin_node *nodes;
	uint32_t n;
	struct lin_state state;
	uint64_t *values;
	uint32_t states;
	uint32_t *left;
	uint32_t *sources;
	uint32_t *near;
	bool cas;
	const uint64_t *list;
	uint64_t list_n;
	const struct lin_op *list_op;
	uint32_t reach;
	uint64_t *want;
	bool *seen;
};

/**
 * struct lin_entry - a call or a return, in a linked list sorted by time
 * @prev: previous entry
 * @next: next entry
 * @node: index of the operation
 * @call: true for a call, false for a return
 */
struct lin_entry {
	uint32_t prev;
	uint32_t next;
	uint32_t node;
	bool call;
};

/**
 * struct lin_step - a linearized operation
 * @node: index of the operation
 * @choice: this step is a backtracking point
 * @state: the object's state before the operation
 */
struct lin_step {
	uint32_t node;
	bool choice;
	struct lin_state state;
};

/**
 * struct lin_search - the search for a linearization
 * @k: the object
 * @entries: calls and returns of the remaining operations; entry 0 is the list head
 * @call_at: by node: entry of the call
 * @ret_at: by node: entry of the return, 0 if the outcome is unknown
 * @order: the linearization so far
 * @depth: length of @order
 * @required: number of operations that returned and are not yet linearized
 * @overlap: maximum number of operations in flight at once
 * @steps: number of steps taken so far
 * @limit: limit on @steps
 * @print: 128-bit fingerprint of the set of linearized operations
 * @visited: open-addressing table of fingerprints of the (set, state) pairs already tried
 * @visits: number of used slots in @visited
 * @cap: size of @visited, a power of two
 * @dead: number of dead ends so far
 * @best: the dead end at which the search got furthest
 * @best_at: entry of the return that blocked the search there
 */
struct lin_search {
	struct lin_key *k;
	struct lin_entry *entries;
	uint32_t *call_at;
	uint32_t *ret_at;
	struct lin_step *order;
	uint32_t depth;
	uint32_t required;
	uint32_t overlap;
	uint64_t steps;
	uint64_t limit;
	uint64_t print[2];
	uint64_t (*visited)[2];
	uint64_t visits;
	uint64_t cap;
	uint64_t dead;
	uint64_t best;
	uint32_t best_at;
};

void *lin_alloc(size_t n, size_t size);
void *lin_grow(void *p, size_t n, size_t size);

bool lin_key_init(struct lin_key *k, enum lin_model model,
		  const struct lin_op *ops, uint32_t n,
		  const struct lin_list *list, FILE *why);
void lin_key_free(struct lin_key *k);
const char *lin_key_refuse(const struct lin_key *k, const struct lin_node *node);
bool lin_key_harmless(const struct lin_key *k, const struct lin_node *node);
void lin_key_apply(struct lin_key *k, struct lin_node *node);
void lin_key_undo(struct lin_key *k, struct lin_node *node,
		  const struct lin_state *state);

void lin_search_init(struct lin_search *s, struct lin_key *k, uint64_t limit);
void lin_search_free(struct lin_search *s);
enum lin_verdict lin_search_run(struct lin_search *s, uint64_t stop);

void lin_explain(const struct lin_search *s, FILE *out);

#endif /* _LINCHECK_INTERNAL_H */
