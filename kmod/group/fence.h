/* SPDX-License-Identifier: GPL-2.0 */
/*
 * fence.h - restarts the machine if a leader-only service outlives the node's leadership.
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
 * @mutex: serializes arming, disarming and closing; taken before pub_lock
 * @closed: [mutex] the group is stopping, so the fence can no longer be armed
 * @token: [mutex and pub_lock] identifies the caller that armed the fence; 0 if disarmed
 * @term: the service may run while this node leads in this term
 * @lease_ns: maximum time that the service may keep running after the lease is given up
 * @stop_ns: time after @until within which the service must stop
 * @lock: protects @until; a leaf lock, taken in hard interrupts
 * @until: raft_clock_ns() at which the service's right to run ends; U64_MAX for the only voter
 * @timer: checks periodically whether the service is overdue
 * @sleep: notifier that vetoes suspend and hibernation
 *
 * @term, @lease_ns and @stop_ns are constant while the fence is armed.
 */
struct raft_fence {
	struct mutex mutex;	/* serializes arming, disarming and closing */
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
