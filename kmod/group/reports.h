/* SPDX-License-Identifier: GPL-2.0 */
/*
 * reports.h - passes completion reports from the write-ahead log to the owner thread.
 */
#ifndef _RAFT_GROUP_REPORTS_H
#define _RAFT_GROUP_REPORTS_H

#include <linux/spinlock.h>
#include <linux/types.h>

#define RAFT_REPORTS_MAX	32	/* size of the ring, a power of two */

/**
 * struct raft_report - a completion report from the write-ahead log
 * @seq: batches up to this one are durable
 * @index: index of the last entry in those batches, 0 if none
 * @term: term of the entry at @index
 * @error: 0, or a negative errno if the log has failed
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
 * @head: [lock] free-running count of reports added
 * @tail: [lock] free-running count of reports removed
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
