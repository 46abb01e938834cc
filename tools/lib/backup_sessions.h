/* SPDX-License-Identifier: GPL-2.0 */
/*
 * backup_sessions.h - opens the client sessions of a backup again, while it is restored.
 */
#ifndef _RAFT_BACKUP_SESSIONS_H
#define _RAFT_BACKUP_SESSIONS_H

#include "backup_format.h"
#include "core/image.h"

/**
 * struct backup_sessions - the session table that the kernel will build from the new log
 * @tables: as of the last command that was passed on; at first, as of the snapshot
 * @reader: the backup being restored
 * @next: position in @reader->sessions of the next session to open
 * @index: index of the last command that was passed on
 * @omitted: commands that were passed on without their session
 */
struct backup_sessions {
	struct raft_tables tables;
	const struct backup_reader *reader;
	u64 next, index, omitted;
};

/* Call after backup_read_header(). */
void backup_sessions_init(struct backup_sessions *s, const struct backup_reader *reader);
/*
 * Pass the command @c to @append.  Sessions may have been opened between the previous command and
 * @c.  For each such session, first pass an empty command, which stands for the entry that opens
 * the session.
 */
int backup_sessions_pass(struct backup_sessions *s, const struct backup_command *c,
			 const void *data, backup_command_fn append, void *arg);
/*
 * Prepare @c for a new log that has no sessions.  Update the session table in @tables, and clear
 * the session id and sequence number of @c.  Returns false if the caller must omit @c, because it
 * only opens a session, is a duplicate, or belongs to a closed session.
 */
bool backup_sessions_strip(struct raft_tables *tables, struct backup_command *c);
/* Return how many commands may have been restored without their session id.  Call this last. */
u64 backup_sessions_lost(const struct backup_sessions *s);

#endif /* _RAFT_BACKUP_SESSIONS_H */
