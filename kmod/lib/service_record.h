/* SPDX-License-Identifier: GPL-2.0 */
/*
 * service_record.h - recognizes the commands of "raftctl lead".
 */
#ifndef _RAFT_LIB_SERVICE_RECORD_H
#define _RAFT_LIB_SERVICE_RECORD_H

#include <linux/types.h>

struct raft_payload;

bool raft_service_record_matches(const struct raft_payload *p, u32 len);

#endif /* _RAFT_LIB_SERVICE_RECORD_H */
