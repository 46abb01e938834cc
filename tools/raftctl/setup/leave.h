/* SPDX-License-Identifier: GPL-2.0 */
/*
 * leave.h - the parts of raftctl leave.
 *
 * A function that returns an int returns an exit code, and has explained any failure.
 */
#ifndef _RAFTCTL_LEAVE_H
#define _RAFTCTL_LEAVE_H

#include "setup.h"

/**
 * struct leave - one run of raftctl leave
 * @name: name of the group
 * @force: act locally, without asking the group for the removal
 * @path: the configuration, which an interrupted command may have left under another name
 * @conf: its contents.  The node id is 0 if no node of a shared file is this machine
 * @storage: the log and the snapshots that @conf names
 * @place: the contents of the NAME.place file.  @place.left is set once the node may be discarded
 * @fd: the device, attached, or -1 if the node is stopped
 * @snap: the latest status of the running node
 * @members: the members, as this node knows them
 * @n_members: number of @members
 * @removed: the node's removal is known to have committed
 * @listed: this node in the leader's answer to the last query.  The id is 0 if it is not there
 * @lacks_keys: the key file is unusable, which has been reported
 * @keeper_lock: keeps raftctl lead from starting, or -1
 */
struct leave {
	const char *name;
	bool force;
	char path[PATH_MAX];
	struct raft_conf conf;
	struct node_storage storage;
	struct ctl_place place;
	int fd;
	struct ctl_snapshot snap;
	struct raft_ioc_member members[RAFT_NODES_MAX];
	unsigned int n_members;
	bool removed;
	struct raft_ioc_member listed;
	bool lacks_keys;
	int keeper_lock;
};

/* leave_group.c */
int leave_group_check(struct leave *l);
int leave_group_remove(struct leave *l);
void leave_group_warn(struct leave *l);

/* leave_units.c */
bool leave_starting_tell(const struct leave *l);
int leave_services_stop(struct leave *l);
void leave_services_restart(struct leave *l);
void leave_services_warn(const struct leave *l);
int leave_units_disable(const struct leave *l);

/* leave_files.c */
int leave_files_record(struct leave *l);
void leave_files_note_unit(const struct leave *l, const char *unit);
int leave_files_move(const struct leave *l);

#endif /* _RAFTCTL_LEAVE_H */
