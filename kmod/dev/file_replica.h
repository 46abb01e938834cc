/* SPDX-License-Identifier: GPL-2.0 */
/*
 * file_replica.h - the part of file.c that tracks an open file as a state machine.
 */
#ifndef _RAFT_DEV_FILE_REPLICA_H
#define _RAFT_DEV_FILE_REPLICA_H

#include <linux/fs.h>

int raft_file_attach_replica(struct file *file, u64 id);
void raft_file_note_applied(struct file *file, u64 index);

#endif /* _RAFT_DEV_FILE_REPLICA_H */
