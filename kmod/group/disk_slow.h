/* SPDX-License-Identifier: GPL-2.0 */
/*
 * disk_slow.h - detects a disk that stays slow.
 */
#ifndef _RAFT_GROUP_DISK_SLOW_H
#define _RAFT_GROUP_DISK_SLOW_H

#include <linux/types.h>

struct raft_group_priv;
struct raft_wal_stat;

/**
 * struct raft_disk_slow - the recent slow writes of a log
 * @counted_write: [owner] the number of the last slow write in @slow_until
 * @slow_until: [owner writes] ktime ns at which the bucket of slow writes is empty; READ_ONCE()
 */
struct raft_disk_slow {
	u64 counted_write;
	u64 slow_until;
};

void raft_disk_slow_pass(struct raft_group_priv *p, const struct raft_wal_stat *wal);

#endif /* _RAFT_GROUP_DISK_SLOW_H */
