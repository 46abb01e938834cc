/* SPDX-License-Identifier: GPL-2.0 */
/*
 * boot.h - recovers the log on disk and builds the group's core from it.
 */
#ifndef _RAFT_GROUP_BOOT_H
#define _RAFT_GROUP_BOOT_H

struct raft_group_params;
struct raft_group_priv;

int raft_boot(struct raft_group_priv *p, const struct raft_group_params *files);
void raft_boot_free(struct raft_group_priv *p);

#endif /* _RAFT_GROUP_BOOT_H */
