/* SPDX-License-Identifier: GPL-2.0 */
/*
 * health.h - which member of a group is in trouble, by what this node has seen.
 */
#ifndef _RAFT_HEALTH_H
#define _RAFT_HEALTH_H

#include "ctl.h"

#define CTL_WHY_LEN	224

/**
 * struct ctl_mark - how long entries take until they are on a member's disk
 * @id: the member
 * @index: where the leader's log ended when the mark was set
 * @match: what the member had on its disk then
 * @since: when that was
 * @lacked: when the member was last seen to lack @index; @since if it never did
 * @took: how long the mark before this one was lacked
 */
struct ctl_mark {
	uint32_t id;
	uint64_t index;
	uint64_t match;
	uint64_t since;
	uint64_t lacked;
	uint64_t took;
};

/**
 * struct ctl_watch - a group that is looked at again and again
 * @snap: the last look
 * @marks: of @snap.peers, in their order
 * @n_marks: how many there are; 0 unless this node leads
 */
struct ctl_watch {
	struct ctl_snapshot snap;
	struct ctl_mark marks[RAFT_NODES_MAX];
	unsigned int n_marks;
};

/* One member: a word for a column, and a sentence if something is wrong. */
struct ctl_health {
	const char *word;
	char why[CTL_WHY_LEN];
	bool is_cause;		/* ctl_causes_print() lists it; others have their own status line */
};

void ctl_watch_look(struct ctl_watch *w, const struct ctl_snapshot *snap, uint64_t now);
void ctl_health(const struct ctl_watch *w, unsigned int i, struct ctl_health *h);
void ctl_health_now(const struct ctl_snapshot *snap, unsigned int i, struct ctl_health *h);
void ctl_causes_print(FILE *out, const struct ctl_snapshot *snap);
const char *ctl_full_remedy(const struct ctl_snapshot *snap, const struct raft_ioc_peer *p);

/* voters.c */
bool ctl_quorum(const struct ctl_snapshot *snap, char *buf, size_t size);

#endif /* _RAFT_HEALTH_H */
