/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * history.h - "raft-etcd history" and "raft-etcd undo": the changes of keys in backups.
 *
 *   print.c     "raft-etcd history"
 *   undo.c      "raft-etcd undo": checks the running store, and writes to it
 *   plan.c      finds the keys to put back, and their later changes
 *   replay.c    applies a folder of backups to a store, and reports its changes
 *   contents.c  reads one backup
 *
 * Except in contents.c, a function that cannot return an error prints it, and exits.
 */
#ifndef _RAFT_ETCD_HISTORY_H
#define _RAFT_ETCD_HISTORY_H

#include "../remote/remote.h"
#include "../store/store.h"
#include "backup_format.h"

/**
 * struct contents - an open backup whose checksum is right
 * @reader: has the file, its header, and the explanation of an error
 * @entries: a struct entry for each of its log entries, in order
 * @n_entries: their number
 * @snapshot_at: the offset of its snapshot
 * @bytes: holds the part of the file that was read last
 */
struct contents {
	struct backup_reader reader;
	struct buffer entries;
	size_t n_entries;
	uint64_t snapshot_at;
	struct buffer bytes;
};

struct entry {
	uint64_t index, term, offset;
	uint32_t node, len;
};

/**
 * struct change - one write to one key
 * @after: the key's new version, which is a tombstone after a deletion
 * @before: its previous version, or NULL if the key did not exist
 * @command: the cause; NULL if only a snapshot has the change
 * @node: the node through which the command came, or 0
 */
struct change {
	const struct key_value *after, *before;
	bool is_deletion;
	const struct command *command;
	uint32_t node;
};

/* Why the changes that follow do not continue the earlier ones. */
enum restart {
	RESTART_FIRST,		/* there were none */
	RESTART_RESTORED,	/* a restore or a recovery; they repeat those that it has kept */
	RESTART_CREATED,	/* they are of another group */
	RESTART_ROLLED_BACK,	/* the log has lost entries, as after the rollback of all disks */
};

enum jump { JUMP_RESTORE, JUMP_IMPORT, JUMP_LOWEST_REVISION };

/**
 * struct replay - one pass over a folder of backups, or over one full backup
 * @patterns: NULL-terminated.  Unless there is none, only keys that match one are reported
 * @first: optional; the changes before this revision need not be reported
 * @restart: is called before the first change, and whenever the backups begin anew
 * @gap: the changes from the revision @first to @last are unknown
 * @jump: the revision has jumped from @from to @to, and the revisions between do not exist
 * @change: is called for each change, in order
 * @file: the header of the present file (out)
 * @is_drifted: the present file is marked DRIFTED, or continues one that is (out)
 * @revision: all changes up to this revision are reported (out)
 * @has_skipped: a file was unusable, and a message has said so (out)
 * @store: the state after the present file (out)
 */
struct replay {
	char **patterns;
	int64_t first;
	void (*restart)(const struct replay *r, enum restart why);
	void (*gap)(int64_t first, int64_t last);
	void (*jump)(enum jump why, int64_t from, int64_t to);
	void (*change)(const struct replay *r, const struct change *c);

	struct backup_info file;
	bool is_drifted;
	int64_t revision;
	bool has_skipped;
	struct store store;
};

/* The options of "raft-etcd undo".  It takes back the revisions from @first to @last. */
struct undo {
	struct remote *store;
	int64_t first, last;
	bool shows_values, writes;
};

#define CHANGED_LATER	(-1)		/* the revision of no key */

/**
 * struct item - a key that the revisions to undo have changed
 * @before: the key before them; its version is 0 if it did not exist
 * @revision: its revision after them, 0 if they have deleted it, or CHANGED_LATER
 * @lease: its lease after them
 */
struct item {
	struct node node;
	struct key_value before;
	int64_t revision, lease;
};

/**
 * struct plan - the keys to put back
 * @items: in the order of writing
 * @unknown_first: the first later revision whose changes are unknown, or 0
 * @unknown_last: the last such revision
 */
struct plan {
	struct list items;
	int64_t unknown_first, unknown_last;
};

/* print.c */
int history_print(const char *path, char **patterns, bool shows_values);
void key_print(const struct key_value *kv, bool with_value);

/* undo.c */
int undo_run(const char *path, char **patterns, const struct undo *u);

/* plan.c */
const struct plan *plan_make(const char *path, char **patterns, const struct undo *u);

/* replay.c */
void replay_run(struct replay *r, const char *path);
void replay_notice(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* contents.c: the functions return NULL, or why the backup cannot be used. */
typedef void (*applied_fn)(void *arg, const struct entry *e, const struct outcome *o);

const char *contents_open(struct contents *c, FILE *in);
void contents_close(struct contents *c);
const char *contents_read(struct contents *c, const struct entry *e, struct bytes *data);
const char *contents_load(struct contents *c, struct store *s);
const char *contents_apply(struct contents *c, struct store *s, applied_fn applied, void *arg);

static inline const struct entry *contents_entry(const struct contents *c, size_t i)
{
	return (const struct entry *)c->entries.data + i;
}

#endif /* _RAFT_ETCD_HISTORY_H */
