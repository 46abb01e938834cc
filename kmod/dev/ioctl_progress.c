// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_progress.c - RAFT_IOC_PROGRESS: a program waits for the local state machine.
 */
#include <linux/err.h>
#include <linux/fs.h>
#include <linux/sched/signal.h>
#include <linux/stddef.h>

#include "group/raft_group.h"
#include "lib/payload.h"
#include "raft_dev.h"

/* Minimum valid size: the size in API version 7, which introduced this ioctl. */
#define RAFT_PROGRESS_V7	offsetofend(struct raft_ioc_progress, applied)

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

long raft_ioctl_progress(struct file *file, void __user *arg)
{
	struct raft_ioc_progress ioc;
	struct raft_results *rs;
	struct raft_group *g;
	int err;

	err = raft_args_in(&ioc, sizeof(ioc), RAFT_PROGRESS_V7, arg);
	if (err)
		return err;
	if (ioc.flags || ioc.reserved)
		return -EINVAL;
	g = raft_file_group(file);
	if (IS_ERR(g))
		return PTR_ERR(g);
	if (ioc.index > raft_group_applied(g))
		return -EINVAL;
	if (!READ_ONCE(g->machine.known) || READ_ONCE(g->pub.st.flags) & RAFT_MEMBER_WITNESS)
		return -ENODATA;
	rs = &g->requests->results;
	if (!raft_result_wait_applied(rs, last_record(file, ioc.index, raft_result_applied(rs)),
				      raft_waiter_time(g->requests, ioc.timeout_ms)))
		return raft_group_ended(g) ?: -ETIMEDOUT;
	ioc.applied = max(ioc.index, raft_result_applied(rs));
	return raft_args_out(arg, &ioc, sizeof(ioc));
}
