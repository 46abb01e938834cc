/* SPDX-License-Identifier: GPL-2.0 */
/*
 * compare.h - what this node's replicas have found by comparing themselves with the others.
 */
#ifndef _RAFT_GROUP_COMPARE_H
#define _RAFT_GROUP_COMPARE_H

#include <linux/list.h>
#include <linux/types.h>

struct raft_group;
struct raft_ioc_compare;
struct raft_ioc_status;

/**
 * struct raft_verdict - the last RAFT_IOC_COMPARE of an open file; protected by pub_lock
 * @node: in raft_comparison.verdicts; unhashed if the file has never called
 * @state: bits of RAFT_STATUS_VERDICTS
 * @peer: a member whose replica differs, or 0
 * @first: the difference was found from this index
 * @last: up to this index
 * @release: the program's release, or 0
 * @uncompared: the replica waits for its first comparison
 */
struct raft_verdict {
	struct hlist_node node;
	u32 state;
	u32 peer;
	u64 first;
	u64 last;
	u32 release;
	bool uncompared;
};

/**
 * struct raft_comparison - protected by pub_lock; all zero at first.  Times are ktime ns
 * @verdicts: struct raft_verdict.node
 * @speaker: the file whose notes are sent, or NULL
 * @spoke_at: the last call of a speaker, or 0 if no program here compares itself
 * @flags: RAFT_COMPARE_* of that call
 * @results_at: when the results were last compared with a majority, or 0
 * @state_at: the same for the state
 * @stops: how often a replica has been outvoted, or has reported its stop
 * @suspect: a replica has drifted, and none has been found equal since
 * @left_outvoted: an outvoted replica has ended, and no other has taken its place yet
 */
struct raft_comparison {
	struct hlist_head verdicts;
	const struct raft_verdict *speaker;
	u64 spoke_at;
	u32 flags;
	u64 results_at;
	u64 state_at;
	u64 stops;
	bool suspect;
	bool left_outvoted;
};

void raft_compare_exchange(struct raft_group *g, struct raft_verdict *v,
			   struct raft_ioc_compare *call);
void raft_compare_count_stop(struct raft_group *g);
void raft_compare_withdraw(struct raft_group *g, struct raft_verdict *v);
void raft_compare_note_fit(struct raft_group *g, const struct raft_verdict *v);
u32 raft_compare_program_release(struct raft_group *g, u32 node);
bool raft_compare_lacks_replica(struct raft_group *g, u32 node);
void raft_compare_status(struct raft_group *g, struct raft_ioc_status *s);

#endif /* _RAFT_GROUP_COMPARE_H */
