/* SPDX-License-Identifier: GPL-2.0 */
/*
 * file_guard.h - keeps cleaners, defragmenters and offline tools away from a running node's files.
 */
#ifndef _RAFT_GROUP_FILE_GUARD_H
#define _RAFT_GROUP_FILE_GUARD_H

struct file;
struct raft_group;

void raft_file_guard_lock(struct raft_group *g, struct file *log);
void raft_file_guard_touch(struct raft_group *g, struct file *log);

#endif /* _RAFT_GROUP_FILE_GUARD_H */
