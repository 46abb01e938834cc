/* SPDX-License-Identifier: GPL-2.0 */
/*
 * expect.h - the assertion macro for the *_cases.h files, which works in KUnit and in user space.
 */
#ifndef _RAFT_TESTS_EXPECT_H
#define _RAFT_TESTS_EXPECT_H

/*
 * Fail and end the running case unless @cond holds.  In the kernel, @env->ctx is the struct kunit.
 * In user space, @env->ctx is the name of the case, and a failure ends the program.
 */
#define CASE_EXPECT(env, cond) case_expect((env)->ctx, (cond), #cond, __FILE__, __LINE__)

#ifdef __KERNEL__
#include <kunit/test.h>

static void case_expect(struct kunit *test, bool ok, const char *what, const char *file, int line)
{
	KUNIT_ASSERT_TRUE_MSG(test, ok, "%s:%d: %s", file, line, what);
}
#else
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

static void case_expect(const char *name, bool ok, const char *what, const char *file, int line)
{
	if (ok)
		return;
	printf("not ok - %s: %s:%d: %s\n", name, file, line, what);
	/* libFuzzer's exit handler would discard buffered output. */
	fflush(stdout);
	exit(1);
}
#endif

#endif /* _RAFT_TESTS_EXPECT_H */
