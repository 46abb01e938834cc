/* SPDX-License-Identifier: GPL-2.0 */
/*
 * printk.h - deferred printk() for the owner thread.
 *
 * printk() writes out all that waits, of others, too.  On a serial console a kilobyte takes
 * 90 ms, in which no heartbeat would leave.  So the owner leaves lines here, and a worker
 * prints them.
 */
#ifndef _RAFT_LIB_PRINTK_H
#define _RAFT_LIB_PRINTK_H

#include <linux/compiler_attributes.h>
#include <linux/kern_levels.h>
#include <linux/ratelimit_types.h>
#include <linux/types.h>
#include <linux/workqueue.h>

#define RAFT_PRINTK_LINES	16
#define RAFT_PRINTK_TOPICS	16

/**
 * struct raft_printk - lines of a group, or of an endpoint, that are to be printed
 * @work: prints them
 * @queued: lines queued so far; the owner's, with release
 * @printed: lines printed so far; the worker's, with release
 * @lost: lines for which there was no room; the owner adds, the worker takes
 * @line: the last ones, each with its level
 * @topic: one rate limit for each format string; the owner's
 */
struct raft_printk {
	struct work_struct work;
	u32 queued;
	u32 printed;
	atomic_t lost;
	struct {
		int level;
		char text[252];
	} line[RAFT_PRINTK_LINES];
	struct {
		const char *fmt;
		struct ratelimit_state limit;
	} topic[RAFT_PRINTK_TOPICS];
};

void raft_printk_init(struct raft_printk *s);
void raft_printk_flush(struct raft_printk *s);
__printf(3, 4) void raft_printk(struct raft_printk *s, int level, const char *fmt, ...);
__printf(3, 4) bool raft_printk_ratelimited(struct raft_printk *s, int level,
					    const char *fmt, ...);

#endif /* _RAFT_LIB_PRINTK_H */
