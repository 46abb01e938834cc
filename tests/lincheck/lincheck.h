/* SPDX-License-Identifier: GPL-2.0 */
/*
 * lincheck.h - is a history of concurrent operations linearizable?
 *
 * A history is linearizable (Herlihy and Wing 1990) if its operations have a sequential order that
 * explains every result, and that puts A before B whenever A returned before B was called.
 *
 * Add the operations in any order, then check them:
 *
 *	h = lin_new(LIN_REGISTER);
 *	lin_add(h, &op);
 *	if (lin_judge(h, LIN_LIMIT) != LIN_GOOD)
 *		fputs(lin_why(h), stderr);
 *	lin_free(h);
 *
 * The checker uses no clocks, threads or random numbers, so a history always gets the same verdict.
 * If memory runs out, it exits with LIN_UNDECIDED: an undecided history must never pass.
 */
#ifndef _LINCHECK_H
#define _LINCHECK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define LIN_NIL		UINT64_MAX		/* initial value of a register */
#define LIN_EMPTY	0xcbf29ce484222325ull	/* hash of the empty list */
#define LIN_LIMIT	10000000ull		/* search steps; needs about 512 MiB */

enum lin_model {
	LIN_REGISTER = 1,	/* write, read, cas */
	LIN_LIST,		/* append, read; no element twice */
};

enum lin_kind {
	LIN_WRITE = 1,
	LIN_READ,
	LIN_CAS,
	LIN_APPEND,
};

enum lin_outcome {
	LIN_DONE = 1,
	LIN_NO,			/* cas: the comparison failed */
	LIN_UNKNOWN,		/* may take effect at any time, or never */
	LIN_FAILED,		/* certainly had no effect */
};

/* The verdict is also the exit code of lincheck. */
enum lin_verdict {
	LIN_GOOD = 0,
	LIN_BROKEN = 1,		/* not linearizable */
	LIN_BAD = 2,		/* malformed history */
	LIN_UNDECIDED = 3,	/* the limit was reached */
};

/**
 * struct lin_op - an operation
 * @kind: type of the operation
 * @outcome: how it ended
 * @client: client id, for output only; the timestamps alone determine the order
 * @line: line number or other label, for output only
 * @key: the object; each object is checked separately
 * @call: when it was called, ns
 * @ret: when it returned, ns; not before @call; unused if unknown or failed
 * @value: the value written, appended, or read from a register
 * @expect: cas: the expected value
 * @index: append: a number that grows along the list, such as the index in a
 *	log; 0 if not reported
 * @count: read of a list: number of elements
 * @hash: read of a list: lin_list_hash() of the elements
 * @elements: read of a list: the elements, copied, instead of @hash; or NULL
 */
struct lin_op {
	enum lin_kind kind;
	enum lin_outcome outcome;
	uint32_t client;
	uint32_t line;
	uint64_t key;
	uint64_t call;
	uint64_t ret;
	uint64_t value;
	uint64_t expect;
	uint64_t index;
	uint64_t count;
	uint64_t hash;
	const uint64_t *elements;
};

/**
 * struct lin_stats - statistics of a history
 * @ops: number of operations
 * @unknown: operations of unknown outcome
 * @failed: operations that certainly had no effect
 * @keys: number of objects
 * @clients: number of clients
 * @overlap: maximum number of operations in flight at once
 * @steps: search steps needed to reach the verdict
 */
struct lin_stats {
	uint64_t ops;
	uint64_t unknown;
	uint64_t failed;
	uint64_t keys;
	uint64_t clients;
	uint64_t overlap;
	uint64_t steps;
};

struct lin_history;

struct lin_history *lin_new(enum lin_model model);
void lin_free(struct lin_history *h);
const char *lin_add(struct lin_history *h, const struct lin_op *op);
enum lin_verdict lin_judge(struct lin_history *h, uint64_t limit);
const char *lin_why(const struct lin_history *h);
void lin_stats(const struct lin_history *h, struct lin_stats *stats);

uint64_t lin_list_hash(uint64_t hash, uint64_t value);
void lin_op_print(enum lin_model model, const struct lin_op *op, FILE *out);
enum lin_verdict lin_file(FILE *in, const char *name, uint64_t limit, FILE *out);

#endif /* _LINCHECK_H */
