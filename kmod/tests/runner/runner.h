/* SPDX-License-Identifier: GPL-2.0 */
/*
 * runner.h - the start of the list of suites.
 */
#ifndef _RAFT_TESTS_RUNNER_H
#define _RAFT_TESTS_RUNNER_H

#include <linux/compiler.h>

extern struct kunit_suite *raft_suites_start;

#endif /* _RAFT_TESTS_RUNNER_H */
