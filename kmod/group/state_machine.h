/* SPDX-License-Identifier: GPL-2.0 */
/*
 * state_machine.h - whether a state machine depends on this node's log.
 */
#ifndef _RAFT_GROUP_STATE_MACHINE_H
#define _RAFT_GROUP_STATE_MACHINE_H

#include <linux/atomic.h>
#include <linux/list.h>
#include <linux/types.h>

struct raft_group;
struct raft_group_priv;

/**
 * struct raft_state_machine - protected by the group's pub_lock
 * @known: a state machine depends on the log, running or not; also read with READ_ONCE()
 * @replicas: the open files that were attached with RAFT_ATTACH_STATE_MACHINE
 * @reported: the highest index that any other file has reported, since the first of them attached
 */
struct raft_state_machine {
	bool known;
	struct hlist_head replicas;
	atomic64_t reported;
};

/**
 * struct raft_replica - an open file as a state machine; protected by the group's pub_lock
 * @node: in raft_state_machine.replicas, once the file was attached as a state machine
 * @id: identifies the program, or 0
 * @reported: the highest index that the file has reported; needs no lock
 */
struct raft_replica {
	struct hlist_node node;
	u64 id;
	atomic64_t reported;
};

static inline bool raft_replica_is_attached(const struct raft_replica *me)
{
	return !hlist_unhashed_lockless(&me->node);
}

/* The signs of a state machine that has not declared itself. */
#define RAFT_SIGN_POLLS		0x1	/* waits for POLLPRI */
#define RAFT_SIGN_APPLIES	0x2	/* calls RAFT_IOC_APPLIED */
#define RAFT_SIGN_BOTH		(RAFT_SIGN_POLLS | RAFT_SIGN_APPLIES)

int raft_state_machine_attach(struct raft_group *g, struct raft_replica *me, u64 id);
void raft_state_machine_detach(struct raft_group *g, struct raft_replica *me);
void raft_state_machine_report(struct raft_group *g, struct raft_replica *me, u64 index);
bool raft_state_machine_forbids(struct raft_group *g, bool is_empty);
void raft_state_machine_infer(struct raft_group *g, u32 signs);
void raft_state_machine_forget(struct raft_group *g);
void raft_state_machine_pass(struct raft_group_priv *p);

#endif /* _RAFT_GROUP_STATE_MACHINE_H */
