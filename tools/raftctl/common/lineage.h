/* SPDX-License-Identifier: GPL-2.0 */
/*
 * lineage.h - the upper half of a restored group's id, which tells where its data came from.
 */
#ifndef _RAFTCTL_LINEAGE_H
#define _RAFTCTL_LINEAGE_H

#include "common.h"

uint64_t ctl_lineage(const char *name, uint64_t old_id);

#endif /* _RAFTCTL_LINEAGE_H */
