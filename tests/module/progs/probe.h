/* SPDX-License-Identifier: GPL-2.0 */
/*
 * probe.h - what the parts of module-probe share.
 */
#ifndef _PROBE_H
#define _PROBE_H

#include <stdbool.h>

#define CHECK(cond) check(cond, #cond, __LINE__)

/* Ends the program with 1 if it is not so. */
void check(bool ok, const char *what, int line);
/* An open /dev/raft that speaks to @group. */
int attach(const char *group, int flags);

int probe_fence(char **argv);
int probe_fit(char **argv);
int probe_gate(char **argv);
int probe_slow_clock(char **argv);

#endif /* _PROBE_H */
