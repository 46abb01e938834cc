/* SPDX-License-Identifier: GPL-2.0 */
/*
 * backups.h - raftctl backup, and what other commands show of the scheduled backups.
 */
#ifndef _RAFTCTL_BACKUPS_H
#define _RAFTCTL_BACKUPS_H

#include "../common/common.h"

extern const struct ctl_command ctl_backup_command;

/* report.c */
struct stat;
/* Describe NAME.backup-done, whose time is that of the last scheduled backup.  0 or an errno. */
int backups_stamp_stat(const char *name, struct stat *stamp);
bool backups_have_failed(const struct raft_ioc_status *st);
void backups_report_print(FILE *out, const struct raft_ioc_status *st);
void backups_report_forget(const char *name);

#endif /* _RAFTCTL_BACKUPS_H */
