/* SPDX-License-Identifier: GPL-2.0 */
/*
 * create.h - create a group whose only member is this machine.
 */
#ifndef _RAFT_CREATE_H
#define _RAFT_CREATE_H

#include "../lib/conf.h"

/**
 * struct create_files - the storage of the new node; none of the files exists yet
 * @conf: the group's name and id, the node id and the log size
 * @self: the node's id and address
 * @log: path of the log
 * @snapshot: paths of the two snapshot files
 */
struct create_files {
	const struct raft_conf *conf;
	struct raft_ioc_member self;
	const char *log;
	const char *snapshot[2];
};

/**
 * struct create_options - arguments of create_group()
 * @name: name of the group
 * @address: ADDRESS[:PORT] of this machine, or NULL to detect it
 * @module: path of raft.ko, or NULL for modprobe
 * @log_size: 0 for the default
 * @retain_entries: value of RetainEntries, 0 for none
 * @retain_bytes: value of RetainBytes, 0 for none
 * @node: node id, 0 for 1
 * @fill: optional.  Writes and syncs the log and a snapshot before the first start.  Their last
 *	configuration, if any, must list only this node.  Returns an exit code; after a failure,
 *	create_group() removes the files
 * @arg: argument for @fill
 */
struct create_options {
	const char *name;
	const char *address;
	const char *module;
	uint64_t log_size;
	uint64_t retain_entries;
	uint64_t retain_bytes;
	uint32_t node;
	int (*fill)(const struct create_files *files, void *arg);
	void *arg;
};

/*
 * Generate the id and the key, write the configuration, start the group, enable its unit, and print
 * how to join it.  Never overwrites another group's data.  Returns an exit code.
 */
int create_group(const struct create_options *opt);

#endif /* _RAFT_CREATE_H */
