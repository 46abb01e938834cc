/* SPDX-License-Identifier: GPL-2.0 */
/*
 * tap.h - the TAP output of the tests on the host.
 */
#ifndef _RAFT_TAP_H
#define _RAFT_TAP_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

static int n_tests, n_failures;

static inline void ok(bool good, const char *name)
{
	printf("%sok %d - %s\n", good ? "" : "not ", ++n_tests, name);
	/* Flush now, because the test may crash after a failed check. */
	fflush(stdout);
	n_failures += !good;
}

/* Print the plan, and return the exit code. */
static inline int tap_done(void)
{
	printf("1..%d\n", n_tests);
	return !!n_failures;
}

#endif /* _RAFT_TAP_H */
