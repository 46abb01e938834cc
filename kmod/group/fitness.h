/* SPDX-License-Identifier: GPL-2.0 */
/*
 * fitness.h - combines the fitness reports of open files into the fitness of the node.
 */
#ifndef _RAFT_GROUP_FITNESS_H
#define _RAFT_GROUP_FITNESS_H

#include <linux/list.h>
#include <linux/types.h>

struct raft_event;
struct raft_group;

/**
 * struct raft_fit_report - the last RAFT_IOC_FIT of an open file; protected by pub_lock
 * @node: in raft_fit_reports.list; unhashed if the file has never reported
 * @flags: RAFT_FIT_*
 * @of_replica: the file belongs to a state machine
 * @until: when the report expires, in ktime ns; U64_MAX for never
 */
struct raft_fit_report {
	struct hlist_node node;
	u32 flags;
	bool of_replica;
	u64 until;
};

/**
 * struct raft_fit_reports - the reports of a group; all zero at first
 * @list: [pub_lock] struct raft_fit_report.node
 * @changed: [pub_lock; the owner peeks without it] a report has changed
 * @fitness: [owner] the enum raft_fitness that the core was last given
 * @expires: [owner] when the next report expires, in ktime ns; 0 for never
 */
struct raft_fit_reports {
	struct hlist_head list;
	bool changed;
	u8 fitness;
	u64 expires;
};

void raft_fit_set(struct raft_group *g, struct raft_fit_report *report, u32 flags, u32 valid_ms,
		  bool of_replica);
bool raft_fit_has_keeper(struct raft_group *g);
void raft_fit_withdraw(struct raft_group *g, struct raft_fit_report *report);
bool raft_fit_next(struct raft_group *g, struct raft_event *ev);

#endif /* _RAFT_GROUP_FITNESS_H */
