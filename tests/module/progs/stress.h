/* SPDX-License-Identifier: GPL-2.0 */
/*
 * stress.h - shared by the files of module-stress.
 */
#ifndef STRESS_H
#define STRESS_H

#include <stdbool.h>
#include <stdint.h>
#include <linux/raft.h>

#define STRESS_FILES	4
#define STRESS_BUFFER	(2 * RAFT_COMMAND_MAX)

extern const char *group;
extern int files[STRESS_FILES];

/* stress.c */
uint32_t below(uint32_t limit);
bool one_in(uint32_t n);
void *some_buffer(void);
uint32_t some_length(void);
long note(const char *call, long result);

/* stress_ioctl.c */
void call_ioctl(int fd);

/* stress_uring.c */
void call_uring(int fd);

#endif
