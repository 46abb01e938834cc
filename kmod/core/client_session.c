// SPDX-License-Identifier: GPL-2.0
/*
 * client_session.c - exactly-once semantics for commands that a client retries (thesis 6.3).
 *
 * dedup.c handles the module's own retransmissions. This file handles a client that retries a
 * command, possibly on another node, after a timeout or a crash. The client first opens a session.
 * The session id is the index of the opening entry, so ids are never reused. The client numbers its
 * commands and has one outstanding at a time. A command whose number, or serial, equals that of the
 * last applied command is a duplicate and gets the original result. A lower serial is rejected, and
 * a higher serial is a new command.
 *
 * When RAFT_MAX_CLIENTS sessions are open, opening another closes the least recently used session,
 * as measured by log index. Further commands of the closed session fail, so they are never applied
 * twice.
 *
 * The session table is replicated state, and depends only on the applied entries.
 */
#include "raft_env.h"
#include "internal.h"

static struct raft_client *client_find(struct raft_tables *t, u64 id)
{
	u32 low = 0, high = t->n_clients, mid;

	while (low < high) {
		mid = low + (high - low) / 2;
		if (t->clients[mid].id < id)
			low = mid + 1;
		else
			high = mid;
	}
	if (low == t->n_clients || t->clients[low].id != id)
		return NULL;
	return &t->clients[low];
}

static void close_oldest(struct raft_tables *t)
{
	u32 i, oldest = 0;

	for (i = 1; i < t->n_clients; i++)
		if (t->clients[i].used < t->clients[oldest].used)
			oldest = i;
	t->n_clients--;
	memmove(&t->clients[oldest], &t->clients[oldest + 1],
		(t->n_clients - oldest) * sizeof(t->clients[0]));
}

/* Apply the RAFT_ENTRY_OPEN at @index, which becomes the session id. Called in log order. */
void raft_client_session_open(struct raft_tables *t, u64 index)
{
	if (t->n_clients == RAFT_MAX_CLIENTS)
		close_oldest(t);
	/* Indexes grow, so the table stays sorted. */
	t->clients[t->n_clients++] = (struct raft_client) {
		.id = index,
		.used = index,
	};
}

/*
 * Check the committed command @e against its client session, and update the session. Called in log
 * order. Returns true if the command is new and must be applied. Returns false if the command is a
 * duplicate, is older than the session's last command, or belongs to a closed session; @out then
 * holds the result for the client.
 */
bool raft_client_session_apply(struct raft_tables *t, const struct raft_entry *e, u64 index,
			       struct raft_repeated *out)
{
	struct raft_client *c = client_find(t, e->client);

	*out = (struct raft_repeated) { .index = index };
	if (!c || e->client_serial < c->serial)
		return false;
	c->used = index;
	if (e->client_serial == c->serial) {
		out->first = c->index;
		out->term = c->term;
		return false;
	}
	c->serial = e->client_serial;
	c->index = index;
	c->term = e->term;
	return true;
}
