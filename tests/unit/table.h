/* SPDX-License-Identifier: GPL-2.0 */
/*
 * table.h - tables of cases for a validator.
 *
 * Each row starts from a valid input, and changes it with an expression. A row should break only
 * one check, and each limit should have a row on either side.
 */
#ifndef _RAFT_TABLE_H
#define _RAFT_TABLE_H

#include "tap.h"

static struct {
	const char *name;
	void (*make_valid)(void);
	bool (*accepts)(void);
	int wrong;
} table;

#define ACCEPTS(...)	(table.make_valid(), __VA_ARGS__, table_row(true, #__VA_ARGS__))
#define REFUSES(...)	(table.make_valid(), __VA_ARGS__, table_row(false, #__VA_ARGS__))

static inline void table_row(bool valid, const char *change)
{
	if (table.accepts() == valid)
		return;
	printf("# %s: wrongly %s: %s\n", table.name, valid ? "refused" : "accepted", change);
	table.wrong++;
}

static inline void table_begin(const char *name, void (*make_valid)(void), bool (*accepts)(void))
{
	table.name = name;
	table.make_valid = make_valid;
	table.accepts = accepts;
	table.wrong = 0;
	make_valid();
	table_row(true, "the valid input");
}

static inline void table_end(void)
{
	ok(!table.wrong, table.name);
}

#endif /* _RAFT_TABLE_H */
