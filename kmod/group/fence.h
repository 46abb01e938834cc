/* SPDX-License-Identifier: GPL-2.0 */
/*
 * fence.h - restarts the machine if a leader-only service outlives the lead.
 */
#ifndef _RAFT_GROUP_FENCE_H
#define _RAFT_GROUP_FENCE_H

#include <linux/hrtimer.h>
#include <linux/mutex.h>
#include <linux/notifier.h>
#include <linux/spinlock.h>
#include <linux/types.h>

struct raft_group;
struct raft_membership;
struct raft_ioc_fence;

/**
 * struct raft_fence - the fence of a group
 * @mutex: one process at a time arms, disarms or closes it; taken before pub_lock
 * @closed: [mutex] the group stops, so the fence cannot be armed any more
 * @token: [mutex and pub_lock] of the caller that armed it, 0 if it is not armed
 * @term: the service may run while this node leads in this term
 * @lease_ns: the right ends at most so long after the lease was given up
 * @stop_ns: the service has so long to stop after that
 * @lock: protects @until; a leaf, taken in hard interrupts
 * @until: the end of the right, by raft_clock_ns(); U64_MAX if no other node can be elected
 * @timer: looks at @until
 * @sleep: refuses suspend and hibernation
 *
 * @term, @lease_ns and @stop_ns are constant while the fence is armed.
 */
struct raft_fence {
	struct mutex mutex;	/* see above */
	bool closed;
	u64 token;
	u64 term;
	u64 lease_ns;
	u64 stop_ns;
	raw_spinlock_t lock;
	u64 until;
	struct hrtimer timer;
	struct notifier_block sleep;
};

bool raft_votes_alone(const struct raft_group *g, const struct raft_membership *c);
u64 raft_lease_end(const struct raft_group *g, u64 term);
void raft_fence_init(struct raft_group *g);
void raft_fence_follow(struct raft_group *g);
int raft_fence_arm(struct raft_group *g, const struct raft_ioc_fence *ioc);
void raft_fence_disarm(struct raft_group *g, u64 token);
u64 raft_fence_token(struct raft_group *g);
int raft_fence_close(struct raft_group *g);

#endif /* _RAFT_GROUP_FENCE_H */
