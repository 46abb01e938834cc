/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup_chain.h - a reader for a chain of backups.
 *
 * A chain is a full backup, and the files of commands that continue it one after another:
 *
 *   0001_2027-01-08_00-00-00Z.backup
 *   0002_2027-01-08_00-01-00Z.commands
 */
#ifndef _RAFT_BACKUP_CHAIN_H
#define _RAFT_BACKUP_CHAIN_H

#include "backup_folder.h"

/* A file of a chain, with the last index and the size that its header gave. */
struct backup_link {
	struct backup_name name;
	uint64_t last, size;
};

/**
 * struct backup_chain - reads any backup, together with the files that it continues
 * @all: the caller sets the file and the callbacks.  The results describe the whole chain as one
 *	full backup
 * @folder: the path of the files
 * @links: the files, newest first
 * @n_links: 0 if the file is a full backup
 */
struct backup_chain {
	struct backup_reader all;
	char *folder;
	struct backup_link *links;
	size_t n_links;
};

/*
 * Like backup_read_header() and backup_read_body().  @path is that of @chain->all.in, or "-" for
 * stdin.  A missing or foreign file counts as corruption, and the explanation names it.
 */
int backup_chain_read_header(struct backup_chain *chain, const char *path);
int backup_chain_read_body(struct backup_chain *chain);
/* Free what the two functions have allocated, even after an error. */
void backup_chain_free(struct backup_chain *chain);

#endif /* _RAFT_BACKUP_CHAIN_H */
