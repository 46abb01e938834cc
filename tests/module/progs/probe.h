/* SPDX-License-Identifier: GPL-2.0 */
/*
 * probe.h - declarations shared by the files of module-probe.
 */
#ifndef _PROBE_H
#define _PROBE_H

#include <stdbool.h>

#define CHECK(cond) check(cond, #cond, __LINE__)

/* Print a message and exit with 1 unless @ok. */
void check(bool ok, const char *what, int line);
/* Open /dev/raft and attach it to @group, or exit. */
int attach(const char *group, int flags);

int probe_fence(char **argv);
int probe_fit(char **argv);
int probe_gate(char **argv);
int probe_one_gate(char **argv);
int probe_slow_clock(char **argv);
int probe_survivors(char **argv);
int probe_disks(char **argv);

#endif /* _PROBE_H */
