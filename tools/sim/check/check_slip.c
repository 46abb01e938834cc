// SPDX-License-Identifier: GPL-2.0
/*
 * check_slip.c - the invariants that still hold after an operator error.
 */
#include "check.h"

/* Do both nodes have the same entries up to @index? */
bool sim_slip_agree(const struct sim_node *a, const struct sim_node *b, u64 index)
{
	return !index || (index <= min(a->seen->log.n, b->seen->log.n) &&
			  a->seen->log.chain[index - 1] == b->seen->log.chain[index - 1]);
}

/* Whatever the operator did, a node acknowledges only entries that it has. */
void sim_slip_check_sent(const struct sim *s, const struct sim_node *n, const struct raft_msg *m)
{
	const struct sim_node *leader = s->by_id[m->to];

	if ((m->type != RAFT_MSG_APPEND_RESP && m->type != RAFT_MSG_HEARTBEAT_RESP) ||
	    m->flags & RAFT_MSG_REJECT || !leader || !leader->running ||
	    leader->incarnation != m->to_inc || leader->st.role != RAFT_LEADER ||
	    leader->st.term != m->term)
		return;
	if (!sim_slip_agree(n, leader, m->match_index))
		sim_fail_always(s, "node %u acknowledges entry %llu of node %u, and has another",
				n->id, (unsigned long long)m->match_index, leader->id);
}
