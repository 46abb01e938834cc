/* SPDX-License-Identifier: GPL-2.0 */
/*
 * badinput.h - helpers shared by the badinput tests: TAP output, a valid START, log files.
 */
#ifndef _BADINPUT_H
#define _BADINPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "../../../uapi/linux/raft.h"

#define DEV		"/dev/raft"
#define LOG_BYTES	(8 << 20)

/* A START argument, followed by its array of members. */
struct start {
	struct raft_ioc_start s;
	struct raft_ioc_member m[RAFT_NODES_MAX + 1];
};

/* A test case: set one field of a structure to @value, and expect the result @want. */
struct field_case {
	const char *what;
	size_t offset;
	size_t size;
	uint64_t value;
	int want;
};

#define FIELD(type, field, val, err) \
	{ #field " = " #val, offsetof(type, field), \
	  sizeof(((type *)0)->field), (val), (err) }

#define PROPOSE(field, val, err) \
	FIELD(struct raft_ioc_propose, field, val, err)

void field_set(void *base, const struct field_case *c);

/* Convert a system call's return value to a nonnegative result or -errno. */
int res(long ret);
/* Print one TAP line. */
void check(bool ok, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void expect(int got, int want, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void die(const char *what) __attribute__((noreturn));

int dev_open(int flags);
int do_ioctl(int fd, unsigned long cmd, const void *arg);
int log_new(const char *name, int flags, long bytes);
void start_init(struct start *st, const char *name, uint64_t id, int log);
int group_start(int dev, const char *name, uint64_t id, const char *log);
int group_stop(int dev, const char *name);
int wait_leader(int dev);
/* Fill in a valid PROPOSE. */
void propose_init(struct raft_ioc_propose *p);
/* Start the single-node group "io", and wait for its election.  Returns an attached file. */
int fresh_group(int flags);
const char *log_path(const char *name);

/* The tests, which main() runs in turn. */
void test_generic(void);
void test_start(void);
void test_logs(void);
void test_names(void);
void test_propose(void);
void test_wait(void);
void test_status(void);
void test_members(void);
void test_override(void);
void test_transfer(void);
void test_barrier(void);
void test_join(void);
void test_set(void);
void test_keys(void);
void test_session(void);
void test_applied(void);
void test_batch(void);
void test_snapshot(void);
void test_read(void);
void test_seek_poll(void);
void test_others(void);

#endif /* _BADINPUT_H */
