/* SPDX-License-Identifier: GPL-2.0 */
/*
 * log_path.h - detects that the log file is no longer at its path.
 */
#ifndef _RAFT_GROUP_LOG_PATH_H
#define _RAFT_GROUP_LOG_PATH_H

#include <linux/types.h>

struct file;

/**
 * struct raft_log_path - where the log was when its node started
 * @names: hash of the path within the log's file system
 * @mounts: hash of the path within the mount namespace, and of the mounts that cover it
 * @on_host: the log was mounted, and the node was started in the initial mount namespace
 */
struct raft_log_path {
	u32 names;
	u32 mounts;
	bool on_host;
};

void raft_log_path_init(struct raft_log_path *at, const struct file *log);

#endif /* _RAFT_GROUP_LOG_PATH_H */
