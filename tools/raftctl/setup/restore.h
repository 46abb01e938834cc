/* SPDX-License-Identifier: GPL-2.0 */
/*
 * restore.h - a new group from old data: from a backup (restore), or from a stopped node (recover).
 */
#ifndef _RAFTCTL_RESTORE_H
#define _RAFTCTL_RESTORE_H

#include "backup_sessions.h"
#include "setup.h"

/**
 * struct restore_source - a snapshot, and the commands after it
 * @name: its path, for messages
 * @kind: "a backup" or "a node"
 * @info: its contents. For a node, @info.sessions is only a boolean
 * @settings: the new node's retention limits, if they take effect, and its SnapshotAt
 * @drops_commands: the snapshot is from retention, and so has no state
 * @tables: the sessions that are open in the snapshot; used only if @info has sessions
 * @read: passes the contents to restore_command() and restore_state(), with @restore as their first
 *	argument.  Returns 0 once all has been verified, or a negative errno
 * @highest_id: highest node id of the old group; set by @read if it is known
 * @why: explains an error of @read that is the source's fault; otherwise NULL or empty
 */
struct restore_source {
	const char *name, *kind;
	struct backup_info info;
	struct raft_ioc_start settings;
	bool drops_commands;
	const struct raft_tables *tables;
	int (*read)(struct restore_source *source, void *restore);
	u32 highest_id;
	const char *why;
};

/**
 * struct salvage - the files of a stopped node
 * @log: open for reading, and locked
 * @scan: the result of the first pass over @log
 * @snapshot: the snapshot that precedes the log, or -1
 * @head: its header
 * @image: the snapshot's Raft metadata: members, sessions and dedup records
 * @replaced: the snapshot has replaced the log, and a crash came before the log was emptied
 * @last_term: term of the last entry
 * @last_in_session: index of the last command that has a session
 * @members: the last configuration; empty if only the [Peer] sections name the members
 * @commit: entries up to here are known to be committed
 */
struct salvage {
	struct restore_source source;
	struct raft_logfile log;
	struct raft_disk_scan scan;
	int snapshot;
	struct raft_snapshot_head head;
	struct raft_image image;
	bool replaced;
	struct raft_membership members;
	u64 last_term, last_in_session, commit;
};

/**
 * struct retirement - the files of the node that recover --create replaces
 * @in_place: the configuration is this machine's own.  Otherwise there is nothing to retire
 * @resumed: an interrupted attempt has moved the files, and has started the new group
 * @conf: path of NAME.conf
 * @marker: path of the old configuration during the recovery
 * @draft: path of the draft of create_group()
 * @conf_aside: path of the old configuration after the recovery
 * @files: the paths of the log and the snapshots; empty for a device, which stays as it is
 * @aside: their paths after the recovery
 */
struct retirement {
	bool in_place, resumed;
	char conf[PATH_MAX], marker[PATH_MAX], draft[PATH_MAX], conf_aside[PATH_MAX];
	struct node_storage files, aside;
};

/* retire.c */
int retire_load(struct retirement *t, struct raft_conf *conf, const char *file, uint32_t node);
int retire_plan(const struct retirement *t, struct node_storage *source);
int retire_begin(const struct retirement *t);
int retire_end(const struct retirement *t, int code);

/* restore_log.c.  These return 0 or a negative errno.  An empty command opens a session. */
int restore_command(void *restore, const struct backup_command *c, const void *data);
int restore_state(void *restore, const void *data, size_t len);
/*
 * Copy the entries of @source into @log, which comes straight from log_writer_begin(). Copy the
 * source's snapshot, if any, into the empty file @snapshot. The log becomes valid only after
 * everything else is written.
 */
int restore_log(struct restore_source *source, struct log_writer *log, int snapshot);

/* restore_group.c */
int restore_files(struct restore_source *source, const struct create_files *files,
		  const struct raft_logfile *log);
u64 restore_size_needed(const struct restore_source *source);
bool restore_is_from_future(const struct restore_source *source);
int restore_group(struct restore_source *source, struct create_options opt);

/* salvage.c.  The files stay open and locked until the process exits. */
int salvage_open(struct salvage *s, const struct raft_conf *conf,
		 const struct node_storage *files, bool foreign_snapshots);

#endif /* _RAFTCTL_RESTORE_H */
