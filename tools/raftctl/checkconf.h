/* SPDX-License-Identifier: GPL-2.0 */
/*
 * checkconf.h - the parts of raftctl checkconf.  None of them creates, changes or locks a file.
 */
#ifndef _RAFT_CHECKCONF_H
#define _RAFT_CHECKCONF_H

#include "ctl.h"
#include "../lib/conf.h"

/* checkconf_log.c */
int ctl_check_log(const struct raft_conf *conf, const char *path, bool running);

/* checkconf_warn.c */
void ctl_warn_of_settings(const struct raft_conf *conf, bool plaintext);
void ctl_warn_of_kernel(const struct raft_conf *conf, bool plaintext);
void ctl_warn_of_storage(const struct raft_conf *conf, const char *path, uint32_t block);

#endif /* _RAFT_CHECKCONF_H */
