/* SPDX-License-Identifier: GPL-2.0 */
/*
 * join.h - the parts of raftctl join.
 *
 * Unless noted, a function that returns an int returns an exit code, and has explained any failure.
 */
#ifndef _RAFT_JOIN_H
#define _RAFT_JOIN_H

#include "format/frag.h"
#include "setup.h"

/* How long to look for a leader without --timeout. */
#define JOIN_CONTACT_MS	30000

/*
 * How long a join may go without progress. This exceeds the 50 election timeouts for which the
 * leader waits for a silent new voter.
 */
static inline uint32_t join_stall_ms(uint32_t election_timeout_ms)
{
	return max_t(uint32_t, 60 * election_timeout_ms, JOIN_CONTACT_MS);
}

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

/* A member's description of its group. @n is 0 if the member has refused to send one. */
struct join_group {
	uint32_t sender;
	uint32_t leader;
	uint32_t highest_id;
	struct leader_log log;
	struct raft_ioc_start settings;
	struct raft_ioc_member seen_as;	/* Our address as the member saw it, if reported. */
	char name[RAFT_NAME_LEN];	/* The sender's name for the group, if reported. */
	unsigned int n;
	struct raft_ioc_member members[RAFT_NODES_MAX];
};

/**
 * struct join_plan - what join does with a machine in one state: see join_machine.c
 * @managed: raftctl writes the configuration and enables the unit, or did so earlier
 * @has_entries: the node has stored entries, so it is or was a member
 * @consult: what to ask the group before the start
 * @start: how to start the node
 * @undo: how to undo the start after a failure
 */
struct join_plan {
	bool managed;
	bool has_entries;
	enum { ASK_NOTHING, ASK_FOR_ID, ASK_FOR_ADDRESS } consult;
	enum { START_NOTHING, START_ANY_LOG, START_LAST_LOG } start;
	enum { UNDO_NOTHING, UNDO_STOP, UNDO_DISCARD } undo;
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
 * @source: the address to send from; all zeros to leave that to the route
 * @group: the last description of the group
 * @started_ns: when the command began to contact the group
 * @plan: the plan for this machine's state; set after the token has been read
 * @hand_written: @text is an operator's own file for this one node
 * @has_token: the user supplied a token, so @token was not derived from @conf
 * @id_taken: the last request failed because another machine has this node's id
 * @stalled: the wait has failed for lack of progress, so the group may still list this node
 * @has_replaced: this run has removed the node of --replace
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
	struct raft_ioc_member source;
	struct join_group group;
	uint64_t started_ns;
	const struct join_plan *plan;
	bool hand_written;
	bool has_token;
	bool id_taken;
	bool stalled;
	bool has_replaced;
};

/* A member's reply.  @error is 0 or a negative errno; -ETIMEDOUT if there was no reply. */
struct join_reply {
	int error;
	uint64_t ticket;
	uint64_t incarnation;
	uint64_t seq;
	struct join_group group;
};

/* join_message.c */
void join_query_encode(uint64_t group_id, struct raft_frag_packet *packet);
void join_send_query(const struct join *j, const struct raft_ioc_member *to,
		     struct join_reply *reply);
bool join_node_answers(const struct join *j, const struct raft_ioc_member *member);
int join_send_removal(const struct join *j, uint32_t id, const struct join_reply *query);

/* join_group.c */
const struct raft_ioc_member *join_member(const struct join_group *g, uint32_t id);
uint32_t join_role_of(const struct raft_ioc_member *m);
const char *join_role_name(uint32_t role);
int join_role_refuse(const struct join *j);
const struct raft_ioc_member *join_member_at(const struct join_group *g,
					     const struct raft_ioc_member *address);
bool join_retry(const struct join *j, uint64_t since, const char *phase);
bool join_probe(struct join *j);
int join_contact(struct join *j, bool needs_leader);
int join_discover(struct join *j);
int join_replaced_check(const struct join *j);
int join_remove(struct join *j, uint32_t id);
int join_replace(struct join *j, const struct raft_ioc_member *self);

/* join_wait.c */
bool join_hears_leader(const char *name);
int join_wait(struct join *j, bool may_change_id);
int join_wait_leader(const struct join *j);

/**
 * struct join_node - a node that is being set up
 * @conf: its configuration
 * @self: its id and address
 * @path: path of the configuration in /etc/raft
 * @storage: its log and snapshots
 * @place: the contents of its NAME.place file before this run, if any
 * @new_keys: path of the key file if this run has created it, or empty
 * @new_places: paths of the two .place files if this run creates them, or empty
 * @enabled: its unit is enabled
 * @was_enabled: its unit was already enabled before this run
 * @reclaimed: the group already had this member, which has lost its disk
 */
struct join_node {
	struct raft_conf conf;
	struct raft_ioc_member self;
	char path[PATH_MAX];
	struct node_storage storage;
	struct ctl_place place;
	char new_keys[PATH_MAX];
	char new_places[2][PATH_MAX];
	bool enabled;
	bool was_enabled;
	bool reclaimed;
};

/* join_node.c */
int join_address_choose(const struct join *j, struct raft_ioc_member *self);
int join_log_check(const struct join *j);
int join_node_size_check(const struct join *j, const struct join_node *n);
int join_node_keys(const struct join *j, struct join_node *n);
void join_node_enable(struct join_node *n);
void join_node_enable_undo(const struct join_node *n);
bool join_node_stop(const struct join_node *n);
bool join_node_discard(const struct join_node *n);
int join_node_report(const struct join *j, const struct join_node *n, int code);
int join_as_new_node(struct join *j);

/* join_machine.c */
bool join_describes_node(const struct raft_conf *conf);
int join_existing_node(struct join *j);
int join_machine(struct join *j);

/* join_shared.c */
int join_with_shared_file(struct join *j);

#endif /* _RAFT_JOIN_H */
