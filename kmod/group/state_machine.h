/* SPDX-License-Identifier: GPL-2.0 */
/*
 * state_machine.h - whether a state machine depends on this node's log.
 */
#ifndef _RAFT_GROUP_STATE_MACHINE_H
#define _RAFT_GROUP_STATE_MACHINE_H

#include <linux/types.h>

struct raft_group;
struct raft_group_priv;

/**
 * struct raft_state_machine - protected by the group's pub_lock
 * @known: a state machine depends on the log, running or not; also read with READ_ONCE()
 * @files: open files that were attached with RAFT_ATTACH_STATE_MACHINE
 */
struct raft_state_machine {
	bool known;
	u32 files;
};

/* The signs of a state machine that has not declared itself. */
#define RAFT_SIGN_POLLS		0x1	/* waits for POLLPRI */
#define RAFT_SIGN_APPLIES	0x2	/* calls RAFT_IOC_APPLIED */

int raft_state_machine_attach(struct raft_group *g, bool *attached);
void raft_state_machine_detach(struct raft_group *g);
void raft_state_machine_infer(struct raft_group *g, u32 signs);
void raft_state_machine_forget(struct raft_group *g);
void raft_state_machine_pass(struct raft_group_priv *p);

#endif /* _RAFT_GROUP_STATE_MACHINE_H */
