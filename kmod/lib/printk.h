/* SPDX-License-Identifier: GPL-2.0 */
/*
 * printk.h - deferred printk() for the owner thread.
 *
 * printk() may flush the whole console backlog, including unrelated messages.  A serial console
 * takes 90 ms per kilobyte, during which no heartbeat would be sent.  So the owner queues its lines
 * here, and a worker prints them.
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
 * struct raft_printk - the queued kernel log lines of a group or an endpoint
 * @work: prints the lines
 * @queued: number of lines queued so far; written by the owner with release semantics
 * @printed: number of lines printed so far; written by the worker with release semantics
 * @lost: lines dropped because the ring was full; the owner increments it, the worker resets it
 * @line: ring buffer of lines, each with its log level
 * @topic: one rate limit for each format string; owner thread only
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
