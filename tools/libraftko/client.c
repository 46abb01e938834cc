// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * client.c - commands of a program without a state machine.
 *
 * The result comes through the kernel from the node's state machine, and only a sleeping ioctl can
 * receive it.  So a client has one command in flight.
 *
 * A replica acts as a client for a command that its session has rejected, if it lacks the original
 * result, as after raftko_resume().  Only the kernel can tell such a retry from a closed session.
 */
#include "internal.h"

#define READ_ATTEMPTS	8

static int start(struct raftko *r, struct rko_job *job, struct rko_request *q)
{
	struct raft_ioc_propose *call = &job->arg.propose;
	char *data, *end;

	free(job->memory);
	job->memory = calloc(1, RAFT_RESULT_MAX + 1 + RKO_PACK_HEADER + RKO_PACK_PREFIX + q->len);
	if (!job->memory)
		return -ENOMEM;
	data = job->memory + RAFT_RESULT_MAX + 1;
	if (rko_pack_has_mark(q->data, q->len))
		end = rko_pack_add(rko_pack_begin(data), q->data, q->len);
	else
		end = mempcpy(data, q->data, q->len);
	*call = (struct raft_ioc_propose){
		.size = sizeof(*call),
		.data = (uintptr_t)data,
		.len = end - data,
		.timeout_ms = q->deadline > r->now ? MIN(q->deadline - r->now, UINT32_MAX) : 1,
		.client = q->options.session,
		.client_serial = q->options.number,
	};
	if (!(q->options.flags & RAFTKO_NO_RESULT)) {
		call->flags = RAFT_PROPOSE_RESULT;
		call->result = (uintptr_t)job->memory;
		call->result_len = RAFT_RESULT_MAX;
	}
	rko_job_start(r, job, RAFT_IOC_PROPOSE);
	return 0;
}

/* Returns NULL if the log no longer has the entry. */
static const struct raft_record *read_record(struct raftko *r, uint64_t index)
{
	const struct raft_record *record;
	uint64_t cursor = r->log->seek(r, 0);
	bool found = false;

	r->buffer = r->buffer ?: malloc(RKO_BUFFER);
	record = (const void *)r->buffer;
	/* Retry, as a forked client may move the shared file position between seek and read. */
	for (int i = 0; record && !found && i < READ_ATTEMPTS; i++) {
		r->log->seek(r, index);
		found = r->log->read(r, r->buffer, RKO_BUFFER) > 0 && !record->flags &&
			record->index == index;
	}
	if (!rko_is_client(r))
		r->log->seek(r, cursor);
	return found ? record : NULL;
}

static bool record_has(const struct raft_record *record, const struct rko_request *q)
{
	size_t skip = rko_pack_has_mark(q->data, q->len) ? RKO_PACK_HEADER + RKO_PACK_PREFIX : 0;

	return record->len == skip + q->len &&
	       !memcmp((const char *)record + record->size + skip, q->data, q->len);
}

/*
 * Has another proposal used the sequence number of @q in its session?  The kernel treats any
 * command with a used sequence number as a retry, so compare @q with the entry in the log.
 */
static bool number_was_taken(struct raftko *r, const struct raft_ioc_propose *call,
			     const struct rko_request *q)
{
	const struct raft_record *record;

	if (!call->client)
		return false;
	if (!rko_is_client(r) && rko_propose_is_new(q))
		return true;
	record = call->index ? read_record(r, call->index) : NULL;
	if (!record)
		return false;
	if (rko_is_client(r) && q->options.flags & RKO_FIRST_ATTEMPT &&
	    (record->origin != r->status.node_id || record->serial != call->serial))
		return true;
	return !record_has(record, q);
}

static struct raftko_reply reply_of(struct raftko *r, const struct rko_job *job,
				    const struct rko_request *q)
{
	const struct raft_ioc_propose *call = &job->arg.propose;
	struct raftko_reply reply = { RAFTKO_DONE, 0, call->index };

	if (number_was_taken(r, call, q))
		return rko_session_conflict(q);
	if (call->result_state == RAFT_RESULT_GIVEN) {
		reply.result = job->memory;
		reply.len = call->result_len;
	} else if (call->flags & RAFT_PROPOSE_RESULT) {
		reply.outcome = RAFTKO_DONE_NO_RESULT;
		reply.error = call->result_state == RAFT_RESULT_LATE ? -ETIMEDOUT : -ENODATA;
	}
	return reply;
}

static void finish(struct raftko *r, const struct rko_job *job, struct rko_request *q)
{
	if (job->error == -ETIMEDOUT || job->error == -ECANCELED || job->error == -EINTR) {
		rko_request_abort(r, q, job->error);
	} else if (job->error) {
		TAILQ_REMOVE(&r->requests[RKO_SENT], q, link);
		TAILQ_INSERT_HEAD(&r->requests[RKO_QUEUED], q, link);
		q->stage = RKO_QUEUED;
		r->deadline = MIN(r->deadline, q->deadline);
		rko_propose_refused(r, job->error);
	} else {
		r->proposals.oversized_at = 0;
		rko_request_end(r, q, reply_of(r, job, q));
	}
}

void rko_client_poll(struct raftko *r)
{
	struct rko_job *job = &r->jobs[RKO_JOB_PROPOSE];
	struct rko_request *q;

	if (rko_job_ended(r, job))
		finish(r, job, rko_first(r, RKO_SENT));
	q = rko_first(r, RKO_QUEUED);
	if (!q || job->request || r->error || r->proposals.refused || !rko_propose_has_leader(r))
		return;
	if (start(r, job, q))
		rko_propose_refused(r, -ENOMEM);
	else
		rko_request_move(r, q, RKO_SENT);
}

/*
 * Find out why a command was rejected by its session.  Propose the command again with the blocking
 * ioctl, which tells whether the command was a duplicate or the session is closed.
 */
void rko_client_ask_rejected(struct raftko *r)
{
	struct rko_job *job = &r->jobs[RKO_JOB_PROPOSE];
	const struct raft_ioc_propose *call = &job->arg.propose;
	struct rko_request *q = rko_first(r, RKO_REJECTED);

	/* The job may belong to a request that has timed out. */
	if (rko_job_ended(r, job) && call->client == q->options.session &&
	    call->client_serial == q->options.number) {
		if (!job->error)
			rko_request_end(r, q, reply_of(r, job, q));
		else if (job->error == -EKEYEXPIRED && !q->maybe_hidden)
			rko_request_end(r, q, (struct raftko_reply){ RAFTKO_NOT_DONE, job->error });
		else if (job->error != -ETIMEDOUT && !rko_is_transient(r, job->error))
			rko_request_abort(r, q, job->error);
	}
	q = rko_first(r, RKO_REJECTED);
	if (q && rko_job_ready(r, job) && start(r, job, q))
		rko_request_abort(r, q, -ENOMEM);
}
