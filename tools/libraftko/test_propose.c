// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * test_propose.c - commands and sessions on a group in memory.  The caller holds the group's lock.
 */
#include "test.h"

/* Returns false if the command's sequence number is not new, or if its session is closed. */
static bool session_accepts(struct rko_test_group *g, const struct raft_ioc_command *c)
{
	for (struct rko_test_session *s = g->sessions; s < g->sessions + RAFT_SESSIONS_MAX; s++) {
		bool is_new = c->client_serial > s->number;

		if (s->id != c->client || c->client_serial < s->number)
			continue;
		s->number = c->client_serial;
		s->used = g->last;
		return is_new;
	}
	return false;
}

int rko_test_propose(struct rko_test_replica *t, struct raft_ioc_command *c)
{
	struct rko_test_entry *entry;

	if (!t->node->leader)
		return -EAGAIN;
	entry = rko_test_has(t->node, RAFTKO_TEST_FULL) ? NULL : rko_test_append(t->group, c->len);
	if (!entry)
		return -ENOSPC;
	c->serial = ++t->node->serial;
	memcpy(entry->data, (void *)(uintptr_t)c->data, c->len);
	entry->record.origin = rko_test_node_id(t);
	entry->record.incarnation = RKO_TEST_INCARNATION;
	entry->record.serial = c->serial;
	entry->session = (struct raft_record_session){ c->client, c->client_serial };
	if (!c->client || session_accepts(t->group, c))
		entry->record.len = c->len;
	return 0;
}

int rko_test_propose_batch(struct rko_test_replica *t, const struct raft_ioc_propose_batch *batch)
{
	struct raft_ioc_command *commands = (void *)(uintptr_t)batch->commands;
	int error = 0;

	for (uint32_t i = 0; i < batch->n_commands && !error; i++)
		error = rko_test_propose(t, &commands[i]);
	if (commands[0].serial)
		rko_test_replicate(t->group);
	return error;
}

/* Look up a rejected command's original entry. Like a restarted kernel, return no result. */
int rko_test_find_original(const struct rko_test_group *g, struct raft_ioc_propose *call)
{
	call->result_state = RAFT_RESULT_NONE;
	for (call->index = g->last; call->index; call->index--) {
		const struct rko_test_entry *entry = g->entries[call->index];

		if (entry->record.len && entry->session.client == call->client)
			break;
	}
	for (int i = 0; i < RAFT_SESSIONS_MAX; i++)
		if (g->sessions[i].id == call->client &&
		    g->sessions[i].number == call->client_serial)
			return 0;
	return -EKEYEXPIRED;
}

/* Open a session.  If the table is full, evict the least recently used one, as the kernel does. */
int rko_test_open_session(struct rko_test_replica *t, struct raft_ioc_session *call)
{
	struct rko_test_group *g = t->group;
	struct rko_test_session *oldest = g->sessions;

	if (rko_test_has(t->node, RAFTKO_TEST_FULL) || !rko_test_append(g, 0))
		return -ENOSPC;
	for (int i = 0; i < RAFT_SESSIONS_MAX; i++)
		if (g->sessions[i].used < oldest->used)
			oldest = &g->sessions[i];
	*oldest = (struct rko_test_session){ .id = g->last, .used = g->last };
	call->client = g->last;
	rko_test_replicate(g);
	return 0;
}
