// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * barrier.c - read barriers.
 *
 * All waiting barriers share one RAFT_IOC_READ.  A barrier that arrives during that call needs the
 * next one, because the running call may return an index from before its arrival.  A barrier is
 * passed when the state machine, and not just the kernel, has applied the index.
 */
#include "internal.h"

#define READ_TIMEOUT_MS	1000

static void confirm(struct raftko *r, struct rko_job *job, int waiting, int asked, uint32_t flags)
{
	struct rko_request *q;

	if (rko_job_ended(r, job)) {
		while (!job->error && (q = rko_first(r, asked))) {
			q->index = job->arg.read.index;
			if (q->options.flags & RKO_INDEX_ONLY) {
				rko_request_end(r, q, (struct raftko_reply){ .index = q->index });
				continue;
			}
			/* The state machine may have restarted since a client's last barrier. */
			if (rko_is_client(r) && !rko_first(r, RKO_CONFIRMED)) {
				rko_job_ended(r, &r->jobs[RKO_JOB_PROGRESS]);
				r->reported = 0;
			}
			rko_request_move(r, q, RKO_CONFIRMED);
		}
		if (job->error != -ETIMEDOUT && !rko_is_transient(r, job->error))
			rko_requests_abort(r, asked, job->error);
	}
	if ((!rko_first(r, waiting) && !rko_first(r, asked)) || !rko_job_ready(r, job))
		return;
	while ((q = rko_first(r, waiting)))
		rko_request_move(r, q, asked);
	job->arg.read = (struct raft_ioc_read){ sizeof(job->arg.read), flags, READ_TIMEOUT_MS };
	rko_job_start(r, job, RAFT_IOC_READ);
}

/* A client asks the kernel whether the node's state machine has applied @index. */
static bool machine_has_applied(struct raftko *r, uint64_t index)
{
	struct rko_job *job = &r->jobs[RKO_JOB_PROGRESS];
	struct raft_ioc_progress *call = &job->arg.progress;

	if (!(r->features & RAFT_FEATURE_PROGRESS))
		return true;
	if (rko_job_ended(r, job) && (!job->error || job->error == -ENODATA))
		r->reported = MAX(call->index, call->applied);
	if (index > r->reported && rko_job_ready(r, job)) {
		*call = (struct raft_ioc_progress){ sizeof(*call), 0, READ_TIMEOUT_MS, 0, index };
		rko_job_start(r, job, RAFT_IOC_PROGRESS);
	}
	return index <= r->reported;
}

void rko_barrier_turn(struct raftko *r)
{
	struct rko_request *q;

	confirm(r, &r->jobs[RKO_JOB_BARRIER], RKO_BARRIER, RKO_BARRIER_ASKED, 0);
	confirm(r, &r->jobs[RKO_JOB_LEASE], RKO_LEASE, RKO_LEASE_ASKED, RAFT_READ_LEASE);
	while (!r->error && !r->resuming && (q = rko_first(r, RKO_CONFIRMED))) {
		if (rko_is_client(r) ? !machine_has_applied(r, q->index) : q->index > r->applied) {
			/* An entry without a record causes no event while the log is full. */
			rko_wake_at(r, r->now + RKO_RETRY_MS);
			break;
		}
		rko_request_end(r, q, (struct raftko_reply){ RAFTKO_DONE, 0, q->index });
	}
}
