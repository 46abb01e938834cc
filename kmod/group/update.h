/* SPDX-License-Identifier: GPL-2.0 */
/*
 * update.h - carries out the update of a core's step.
 */
#ifndef _RAFT_GROUP_UPDATE_H
#define _RAFT_GROUP_UPDATE_H

#include <linux/types.h>

struct raft_group_priv;
struct raft_update;

void raft_update_execute(struct raft_group_priv *p, const struct raft_update *up);

#endif /* _RAFT_GROUP_UPDATE_H */
