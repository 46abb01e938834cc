/* SPDX-License-Identifier: GPL-2.0 */
/*
 * reports.h - what the write-ahead log says to the owner thread.
 */
#ifndef _RAFT_GROUP_REPORTS_H
#define _RAFT_GROUP_REPORTS_H

#include <linux/spinlock.h>
#include <linux/types.h>

#define RAFT_REPORTS_MAX	32	/* reports that wait, a power of two */

/**
 * struct raft_report - what the write-ahead log said
 * @seq: batches up to this one are durable
 * @index: last entry in them, 0 if none
 * @term: of that entry
 * @error: 0, or negative: the log failed
 */
struct raft_report {
	u64 seq;
	u64 index;
	u64 term;
	int error;
};

/**
 * struct raft_reports - reports for one group
 * @lock: protects the rest; taken in interrupts
 * @head: [lock] reports ever put
 * @tail: [lock] reports ever taken
 * @quiet_seq: [lock] reports up to this batch need no wakeup; only the owner writes it
 * @ring: [lock] the reports from @tail to @head
 */
struct raft_reports {
	spinlock_t lock;	/* protects all below */
	u32 head;
	u32 tail;
	u64 quiet_seq;
	struct raft_report ring[RAFT_REPORTS_MAX];
};

void raft_reports_init(struct raft_reports *r);
bool raft_reports_quiet(struct raft_reports *r, u64 seq);
bool raft_reports_put(struct raft_reports *r, const struct raft_report *report);
bool raft_reports_take(struct raft_reports *r, struct raft_report *report);

#endif /* _RAFT_GROUP_REPORTS_H */
