// SPDX-License-Identifier: GPL-2.0
/*
 * backup_sessions.c - opens the client sessions of a backup again, while it is restored.
 *
 * The kernel drops a command whose session is not open.  A backup has no entries that open
 * sessions, but a session's id is the index of that entry.  So the list of ids tells where the
 * entries belong, and which sessions were already open in the snapshot.
 *
 * The new log uses a subset of the old sessions, so it evicts none earlier than the old log did.
 * The exception is a session that only retries kept open, because a backup has no retries.  Its
 * later commands must not be dropped, and lose their session instead.
 */
#include "backup_sessions.h"

/* Return the next session id of the backup if that session was opened before @index, or else 0. */
static u64 take_id(struct backup_sessions *s, u64 index)
{
	const struct backup_reader *r = s->reader;

	return s->next < r->info.sessions && r->sessions[s->next] < index ?
	       r->sessions[s->next++] : 0;
}

void backup_sessions_init(struct backup_sessions *s, const struct backup_reader *reader)
{
	*s = (struct backup_sessions){ .reader = reader, .index = reader->info.snapshot_index };
	for (u64 id; (id = take_id(s, s->index + 1));)
		raft_client_session_open(&s->tables, id);
}

int backup_sessions_pass(struct backup_sessions *s, const struct backup_command *c,
			 const void *data, backup_command_fn append, void *arg)
{
	const struct raft_entry e = {
		.term = c->term, .client = c->session, .client_serial = c->number };
	struct backup_command command = *c;
	struct raft_repeated repeated;
	int err = 0;

	for (u64 id; !err && (id = take_id(s, c->index));) {
		/*
		 * A session id is the index of the entry that opened the session.  Skip an id that
		 * collides with the previous command's index, as in a corrupt backup.
		 */
		if (id == s->index)
			continue;
		raft_client_session_open(&s->tables, id);
		err = append(arg, &(struct backup_command){ id, c->term }, "");
	}
	if (c->session && !raft_client_session_apply(&s->tables, &e, c->index, &repeated)) {
		command.session = 0;
		command.number = 0;
		s->omitted++;
	}
	s->index = c->index;
	return err ?: append(arg, &command, data);
}

bool backup_sessions_strip(struct raft_tables *tables, struct backup_command *c)
{
	const struct raft_entry e = {
		.term = c->term, .client = c->session, .client_serial = c->number };
	struct raft_repeated repeated;

	if (!c->len) {
		raft_client_session_open(tables, c->index);
		return false;
	}
	c->session = 0;
	c->number = 0;
	return !e.client || raft_client_session_apply(tables, &e, c->index, &repeated);
}

u64 backup_sessions_lost(const struct backup_sessions *s)
{
	const struct backup_info *info = &s->reader->info;

	return info->flags & BACKUP_SESSIONS ? s->omitted : info->commands;
}
