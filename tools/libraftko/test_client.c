// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * test_client.c - clients of a group in memory, which get results and progress from a replica.
 *
 * The kernel sleeps in these ioctls.  The mock returns -EINPROGRESS instead, and job.c repeats the
 * call in each iteration of the loop.  Except for rko_test_attach(), the caller holds the group's
 * lock.
 */
#include "test.h"

static struct rko_test_machine *machine_of(const struct rko_test_replica *t)
{
	return &t->group->clients.machines[rko_test_node_id(t)];
}

/* As in the kernel, the node's progress restarts from 0 when its replica restarts. */
void rko_test_attach(struct rko_test_replica *t, bool is_client)
{
	rko_test_lock(t->group);
	if (is_client)
		t->group->clients.exist = true;
	else
		*machine_of(t) = (struct rko_test_machine){ .is_known = true };
	pthread_mutex_unlock(&t->group->lock);
}

static int submit(struct raftko *r, struct raft_ioc_propose *call)
{
	struct rko_test_replica *t = r->test;
	struct raft_ioc_command command = {
		.data = call->data,
		.len = call->len,
		.client = call->client,
		.client_serial = call->client_serial,
	};
	int error = rko_test_propose(t, &command);

	if (error)
		return error;
	call->serial = command.serial;
	call->index = t->group->last;
	t->deadline = r->now + call->timeout_ms;
	rko_test_replicate(t->group);
	return 0;
}

/* Keep the call waiting until its deadline, and then end it with @error. */
static int wait_or(struct raftko *r, int error)
{
	if (r->now >= r->test->deadline)
		return error;
	rko_wake_at(r, r->test->deadline);
	return -EINPROGRESS;
}

static int get_result(struct raftko *r, struct raft_ioc_propose *call)
{
	const struct rko_test_result *result = r->test->group->clients.results[call->index];

	if (call->index > machine_of(r->test)->applied) {
		call->result_state = RAFT_RESULT_LATE;
		return wait_or(r, 0);
	}
	call->result_state = result ? RAFT_RESULT_GIVEN : RAFT_RESULT_NONE;
	call->result_len = result ? result->len : 0;
	if (result)
		memcpy((void *)(uintptr_t)call->result, result->data, result->len);
	return 0;
}

int rko_test_client_propose(struct raftko *r, struct raft_ioc_propose *call)
{
	const struct rko_test_replica *t = r->test;
	int error = call->serial ? 0 : submit(r, call);

	if (error)
		return error;
	if (call->serial > t->node->decided)
		return wait_or(r, -ETIMEDOUT);
	/* The session has rejected the command: it is a retry, or the session is closed. */
	if (!t->group->entries[call->index]->record.len)
		error = rko_test_find_original(t->group, call);
	return error || !(call->flags & RAFT_PROPOSE_RESULT) ? error : get_result(r, call);
}

/* All replicas give the same result, so one copy serves all nodes. */
static void keep_result(struct rko_test_group *g, const struct raft_ioc_applied *call)
{
	struct rko_test_result *result = (void *)(g->bytes + g->used);
	size_t size = roundup(sizeof(*result) + call->result_len, 8);

	if (g->clients.results[call->index] || size > RKO_TEST_BYTES - g->used)
		return;
	g->used += size;
	result->len = call->result_len;
	memcpy(result->data, (void *)(uintptr_t)call->result, result->len);
	g->clients.results[call->index] = result;
}

int rko_test_applied(struct rko_test_replica *t, const struct raft_ioc_applied *call)
{
	struct rko_test_machine *machine = machine_of(t);

	machine->applied = MAX(machine->applied, call->index);
	if (!t->group->clients.exist)
		return 0;
	if (call->flags & RAFT_APPLIED_RESULT)
		keep_result(t->group, call);
	rko_test_wake(t->group, t->node);
	return 0;
}

int rko_test_progress(const struct rko_test_replica *t, struct raft_ioc_progress *call)
{
	const struct rko_test_machine *machine = machine_of(t);

	if (!machine->is_known)
		return -ENODATA;
	/* A replica need not report the entries that read() skips. */
	for (uint64_t index = call->index; index > machine->applied; index--)
		if (t->group->entries[index]->record.len)
			return -EINPROGRESS;
	call->applied = MAX(call->index, machine->applied);
	return 0;
}
