// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_progress.c - RAFT_IOC_PROGRESS: a program waits for the local state machine.
 */
#include <linux/sched/signal.h>

#include "group/raft_group.h"
#include "lib/payload.h"
#include "raft_dev.h"

/*
 * Search backwards from @index to @reported for the last applied command.  read() skips all other
 * entries, so a state machine need not report them.
 */
static u64 last_record(struct file *file, u64 index, u64 reported)
{
	struct raft_entry e;

	for (; index > reported && !fatal_signal_pending(current); index--) {
		if (raft_file_entry(file, index, &e))
			break;
		raft_payload_put(e.payload);
		if (e.type == RAFT_ENTRY_COMMAND && e.flags & RAFT_ENTRY_APPLIED)
			break;
		cond_resched();
	}
	return index;
}

int raft_ioctl_progress_check(const void *ioc)
{
	const struct raft_ioc_progress *p = ioc;

	return p->flags || p->reserved ? -EINVAL : 0;
}

long raft_ioctl_progress(const struct raft_call *call)
{
	struct raft_ioc_progress *p = call->ioc;
	struct raft_group *g = call->g;
	struct raft_results *rs;
	u64 last;

	if (p->index > raft_group_applied(g))
		return -EINVAL;
	if (!READ_ONCE(g->machine.known) || READ_ONCE(g->pub.st.flags) & RAFT_MEMBER_WITNESS)
		return -ENODATA;
	rs = &g->requests->results;
	last = last_record(call->file, p->index, raft_result_applied(rs));
	if (!raft_result_wait_applied(rs, last, raft_waiter_time(g->requests, p->timeout_ms)))
		return raft_group_ended(g) ?: -ETIMEDOUT;
	p->applied = max(p->index, raft_result_applied(rs));
	return raft_args_out(call->arg, p, sizeof(*p));
}
