/* SPDX-License-Identifier: GPL-2.0 */
/*
 * fixture.h - three replicas of a sum on a group in memory, for the unit tests of libraftko.
 */
#ifndef _RAFTKO_FIXTURE_H
#define _RAFTKO_FIXTURE_H

#include "test.h"

#define CHECK(condition)	check(condition, #condition, __FILE__, __LINE__)
#define RUN(test)		run(test, #test)
#define REQUEST(...)	(&(struct raftko_request){ sizeof(struct raftko_request), __VA_ARGS__ })

/* A command adds its number, and its result is the sum.  "long N" has a result of N bytes. */
struct sum {
	struct raftko *r;
	long sum, view, applies, loads, warnings, leader;
	size_t last_len;
	struct raftko_position position;
	FILE *out;
};

struct answer {
	int calls;
	struct raftko_reply reply;
	long result;
};

extern struct raftko_test *group;
extern struct raftko_machine machine;
extern struct sum nodes[4];

void check(bool good, const char *text, const char *file, int line);
void run(void (*test)(void), const char *name);
struct raftko *start(int node);
int settle(struct raftko *r);
void inject(int node, enum raftko_test_event event);
void record_answer(void *answer, const struct raftko_reply *reply);
void propose(struct raftko *r, const char *command, struct answer *answer);
long call(struct raftko *r, const char *command, uint64_t session, uint64_t number);
uint64_t open_session(struct raftko *r);
void take_snapshot(struct raftko *r);
bool is(const struct raftko_reply *reply, enum raftko_outcome outcome, int error);

void test_barriers(void);
void test_batches(void);
void test_hold(void);
void test_startup(void);
void test_drift(void);
void test_owner(void);
void test_requests(void);
void test_storage(void);

#endif /* _RAFTKO_FIXTURE_H */
