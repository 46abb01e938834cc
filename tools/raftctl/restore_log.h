/* SPDX-License-Identifier: GPL-2.0 */
/*
 * restore_log.h - converts a backup into the log and the snapshot of a new group.
 */
#ifndef _RAFT_RESTORE_LOG_H
#define _RAFT_RESTORE_LOG_H

#include "../lib/backup_format.h"
#include "log_writer.h"

/*
 * Read the body of @backup into @log, which was just begun, and into the empty file @snapshot.
 * Returns 0 or a negative errno, with @backup->why set if the backup is at fault.  The log becomes
 * valid only after the backup's checksum has matched.
 */
int restore_log(struct backup_reader *backup, struct log_writer *log, int snapshot);

#endif /* _RAFT_RESTORE_LOG_H */
