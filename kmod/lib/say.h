/* SPDX-License-Identifier: GPL-2.0 */
/*
 * say.h - what the owner thread has to say to the operator.
 *
 * printk() writes out all that waits, of others, too.  On a serial console a kilobyte takes
 * 90 ms, in which no heartbeat would leave.  So the owner leaves lines here, and a worker
 * prints them.
 */
#ifndef _RAFT_LIB_SAY_H
#define _RAFT_LIB_SAY_H

#include <linux/compiler_attributes.h>
#include <linux/kern_levels.h>
#include <linux/ratelimit_types.h>
#include <linux/types.h>
#include <linux/workqueue.h>

#define RAFT_SAY_LINES	16
#define RAFT_SAY_TOPICS	16

/**
 * struct raft_say - lines of a group, or of an endpoint, that are to be printed
 * @work: prints them
 * @said: lines so far; the owner's, with release
 * @printed: of those; the worker's, with release
 * @lost: lines for which there was no room; the owner adds, the worker takes
 * @line: the last ones, each with its level
 * @topic: sentences that are not repeated without end, and their limits; the owner's
 */
struct raft_say {
	struct work_struct work;
	u32 said;
	u32 printed;
	atomic_t lost;
	struct {
		int level;
		char text[252];
	} line[RAFT_SAY_LINES];
	struct {
		const char *fmt;
		struct ratelimit_state limit;
	} topic[RAFT_SAY_TOPICS];
};

void raft_say_init(struct raft_say *s);
void raft_say_end(struct raft_say *s);
__printf(3, 4) void raft_say(struct raft_say *s, int level, const char *fmt, ...);
__printf(3, 4) bool raft_say_seldom(struct raft_say *s, int level,
				    const char *fmt, ...);

#endif /* _RAFT_LIB_SAY_H */
