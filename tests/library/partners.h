/* SPDX-License-Identifier: GPL-2.0 */
/*
 * partners.h - a real replica on node 1, and a test that writes the notes of nodes 2 and 3.
 */
#ifndef _RAFTKO_PARTNERS_H
#define _RAFTKO_PARTNERS_H

#include "fixture.h"

extern struct rko_note notes[4];	/* by node; a node is silent while its run is 0 */
extern struct raft_ioc_compare told;	/* node 1's last call */

struct raftko *open_with_partners(void);
struct raftko *start_with_partners(void);
void rounds(int n);
void begin_run(int node, uint64_t base, uint64_t kind);
void compare_at(uint64_t index, int off2, int off3);
void compare(int off2, int off3);

#endif /* _RAFTKO_PARTNERS_H */
