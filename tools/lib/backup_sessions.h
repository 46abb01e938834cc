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
/* Pass @c to @append, after an empty command for each entry that must open a session before it. */
int backup_sessions_pass(struct backup_sessions *s, const struct backup_command *c,
			 const void *data, backup_command_fn append, void *arg);
/*
 * For a log that keeps no sessions: apply @c to @tables, and clear its session and number.  Returns
 * false if @c is to be omitted, because it opens a session, is a retry, or has a closed session.
 */
bool backup_sessions_strip(struct raft_tables *tables, struct backup_command *c);
/* After the last command: the number of commands that may have lost their session. */
u64 backup_sessions_lost(const struct backup_sessions *s);

#endif /* _RAFT_BACKUP_SESSIONS_H */
