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

void rko_barrier_turn(struct raftko *r)
{
	struct rko_request *q;

	confirm(r, &r->jobs[RKO_JOB_BARRIER], RKO_BARRIER, RKO_BARRIER_ASKED, 0);
	confirm(r, &r->jobs[RKO_JOB_LEASE], RKO_LEASE, RKO_LEASE_ASKED, RAFT_READ_LEASE);
	while (!r->error && !r->resuming && (q = rko_first(r, RKO_CONFIRMED))) {
		if (q->index > r->applied && !rko_is_client(r)) {
			/* An entry without a record causes no event while the log is full. */
			rko_wake_at(r, r->now + RKO_RETRY_MS);
			break;
		}
		rko_request_end(r, q, (struct raftko_reply){ RAFTKO_DONE, 0, q->index });
	}
}
