/* SPDX-License-Identifier: GPL-2.0 */
/*
 * join.h - the parts of raftctl join.
 *
 * Unless noted, a function that returns an int returns an exit code, and has explained any failure.
 */
#ifndef _RAFT_JOIN_H
#define _RAFT_JOIN_H

#include "setup.h"

/* The command line.  Options that were not given are 0. */
struct join_args {
	const char *host;
	const char *token_file;
	const char *address;
	uint64_t log_size;
	uint64_t node;
	uint64_t replace;
	uint32_t role;		/* RAFT_JOIN_LEARNER, RAFT_JOIN_WITNESS or 0 */
	uint32_t timeout_ms;
	struct ctl_up_options up;
};

/* The group, as a member describes it.  A released version sends no description, so @n is 0. */
struct join_group {
	uint32_t sender;
	uint32_t leader;
	uint32_t highest_id;
	uint64_t log_size;
	struct raft_ioc_start settings;
	unsigned int n;
	struct raft_ioc_member members[RAFT_NODES_MAX];
};

/**
 * struct join - one run of raftctl join
 * @args: the command line
 * @path: path of the configuration that was looked for
 * @text: its contents, or NULL if it does not exist
 * @conf: the parsed @text; without one, only the name and the key file are valid
 * @token: the group's id and keys, from a token or from @conf
 * @host: addresses of the member on the command line
 * @listen: where this node will listen; only the port is set if the address is to be detected
 * @via: address of the member to ask
 * @group: the last description of the group
 * @started_ns: when the command began to contact the group
 * @managed: raftctl writes the configuration and enables the unit, or did so earlier
 * @id_taken: the last request failed because another machine has this node's id
 */
struct join {
	struct join_args args;
	char path[PATH_MAX];
	char *text;
	struct raft_conf conf;
	struct setup_token token;
	struct setup_host host;
	struct raft_ioc_member listen;
	struct raft_ioc_member via;
	struct join_group group;
	uint64_t started_ns;
	bool managed;
	bool id_taken;
};

/* A member's reply.  @error is 0 or a negative errno; -ETIMEDOUT if there was no reply. */
struct join_reply {
	int error;
	uint64_t ticket;
	uint64_t incarnation;
	struct join_group group;
};

/* join_message.c */
void join_send_query(const struct join *j, const struct raft_ioc_member *to,
		     struct join_reply *reply);
int join_send_removal(const struct join *j, const struct join_reply *query);

/* join_group.c */
const struct raft_ioc_member *join_member(const struct join_group *g, uint32_t id);
uint32_t join_role_of(const struct raft_ioc_member *m);
const char *join_role_name(uint32_t role);
int join_discover(struct join *j);
int join_remove_replaced(struct join *j);

/* join_wait.c */
int join_wait(struct join *j, bool may_change_id);

/* join_node.c */
int join_as_new_node(struct join *j);
int join_as_configured_node(struct join *j);

#endif /* _RAFT_JOIN_H */
