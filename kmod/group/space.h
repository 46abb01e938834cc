/* SPDX-License-Identifier: GPL-2.0 */
/*
 * space.h - handles a lack of log space, in the owner thread.
 */
#ifndef _RAFT_GROUP_SPACE_H
#define _RAFT_GROUP_SPACE_H

#include <linux/types.h>

struct raft_group_priv;
struct raft_wal_stat;

int raft_space_refusal(struct raft_group_priv *p, u32 len, u32 reserve);
void raft_space_pass(struct raft_group_priv *p, const struct raft_wal_stat *wal);

#endif /* _RAFT_GROUP_SPACE_H */
