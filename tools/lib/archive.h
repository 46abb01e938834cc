/* SPDX-License-Identifier: GPL-2.0 */
/*
 * archive.h - the names in a folder of backups, and a reader for a chain of its files.
 *
 * A chain is a full backup, and the files of commands that continue it one after another:
 *
 *   0001_2027-01-08_00-00-00Z.backup
 *   0002_2027-01-08_00-01-00Z.commands
 */
#ifndef _RAFT_ARCHIVE_H
#define _RAFT_ARCHIVE_H

#include "backup_format.h"

#define ARCHIVE_NAME_LEN	64
#define ARCHIVE_NUMBER_MAX	999999999

/* The numbers give the order of the files.  The dates are those in their headers. */
struct archive_name {
	unsigned int number;
	uint64_t date_ms;
	bool is_full;
};

/* Returns false unless @text is exactly what archive_name_format() would write. */
bool archive_name_parse(const char *text, struct archive_name *name);
const char *archive_name_format(const struct archive_name *name, char text[ARCHIVE_NAME_LEN]);
/* Could the backup with the header @info have been given this name? */
bool archive_name_fits(const struct archive_name *name, const struct backup_info *info);

/* A file of a chain, with the last index and the size that its header gave. */
struct archive_link {
	struct archive_name name;
	uint64_t last, size;
};

/**
 * struct archive_chain - reads any backup, together with the files that it continues
 * @all: the caller sets the file and the callbacks.  The results describe the whole chain as one
 *	full backup
 * @folder: the path of the files
 * @links: the files, newest first
 * @n_links: 0 if the file is a full backup
 */
struct archive_chain {
	struct backup_reader all;
	char *folder;
	struct archive_link *links;
	size_t n_links;
};

/*
 * Like backup_read_header() and backup_read_body().  @path is that of @chain->all.in, or "-" for
 * stdin.  A missing or foreign file counts as corruption, and the explanation names it.
 */
int archive_read_header(struct archive_chain *chain, const char *path);
int archive_read_body(struct archive_chain *chain);
/* Free what the two functions have allocated, even after an error. */
void archive_chain_free(struct archive_chain *chain);

#endif /* _RAFT_ARCHIVE_H */
