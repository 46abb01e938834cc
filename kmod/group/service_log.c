// SPDX-License-Identifier: GPL-2.0
/*
 * service_log.c - recognizes a log that holds only the commands of "raftctl lead".
 *
 * Each start of a service writes to the log, and such a group has no state machine to take
 * snapshots.  The kernel compacts this log, because a voter need not run any program.  A single
 * command of another kind disables this compaction. tools/raftctl/lead/log.c defines the commands.
 */
#include "lib/service_record.h"
#include "owner.h"
#include "snapshot.h"

/*
 * Called by the owner when a snapshot is needed.  Returns true if the worker should scan the log.
 */
bool raft_service_log_request(struct raft_group_priv *p)
{
	struct raft_service_log *log = &p->policy.service;

	if (READ_ONCE(p->g->machine.known) || READ_ONCE(log->foreign) >= p->st.first ||
	    READ_ONCE(log->done) == p->st.applied)
		return false;
	WRITE_ONCE(log->requested, true);
	return true;
}

/*
 * Scan the log up to index @last, in a worker.  Returns 1 if it has commands and all of them come
 * from "raftctl lead".  Otherwise returns 0, or -ENOMEM.
 */
int raft_service_log_scan(struct raft_group *g, u64 last)
{
	struct raft_lookup *lookup = NULL;
	bool found = false;
	struct raft_entry e;
	int err = 0;
	u64 index;

	for (index = READ_ONCE(g->floor); !err && index <= last; index++) {
		err = must_stop(g) ?: raft_lookup(g, &lookup, index, &e);
		if (err)
			break;
		found |= e.type == RAFT_ENTRY_COMMAND;
		if (e.type == RAFT_ENTRY_COMMAND &&
		    !raft_service_record_matches(e.payload, e.len)) {
			WRITE_ONCE(g->priv->policy.service.foreign, index);
			err = -ENOTEMPTY;
		}
		raft_payload_put(e.payload);
		cond_resched();
	}
	raft_lookup_free(lookup);
	return err == -ENOMEM ? err : found && !err;
}
