// SPDX-License-Identifier: GPL-2.0
/*
 * join_shared.c - repeats a join after the members' shared file has replaced the node's own.
 *
 * The first join wrote the node's id and address into the configuration, and configuration
 * management has since restored the original. The node id is recovered from the log. Once the file
 * describes the node again, this continues like any repeated join, with the same checks.
 */
#include "join.h"

#include <stdlib.h>
#include <string.h>

static bool log_path(const struct join *j, uint32_t id, char log[PATH_MAX])
{
	if (j->args.up.log)
		return snprintf(log, PATH_MAX, "%s", j->args.up.log) < PATH_MAX;
	return !raft_conf_log(&j->conf, id, log, PATH_MAX);
}

/* Find the id and the @log of this machine's node, and its address if it runs. */
static bool node_find(const struct join *j, struct raft_ioc_member *self, char log[PATH_MAX])
{
	const struct raft_conf *conf = &j->conf;
	struct ctl_snapshot snap;
	struct ctl_place place;

	if (ctl_group_runs(conf->name)) {
		if (ctl_look(conf->name, &snap))
			return false;
		*self = snap.st.listen;
		self->id = snap.st.node_id;
		return snap.st.group_id == conf->group_id && log_path(j, self->id, log) &&
		       ctl_place_is_in_use(&snap.st, log);
	}
	/*
	 * The log's path may contain the node id, so take the id from the NAME.place file. A join
	 * that was killed has not written that file; then use the configured id.
	 */
	if (!log_path(j, ctl_place_read_own(conf, &place) ? place.node : conf->node, log))
		return false;
	self->id = ctl_identity_node(log);
	return self->id && ctl_identity_at(log, conf->group_id, self->id);
}

/*
 * Join a node that the shared file lists as a [Peer]. Do not rewrite the file: the node needs the
 * [Peer] sections until its log has a member list.
 */
static int listed_join(struct join *j, const struct raft_conf_peer *peer, const char *log)
{
	join_probe(j);
	if (!join_member(&j->group, peer->id) || j->args.up.log ||
	    ctl_identity_is_empty(log, j->conf.group_id, peer->id))
		return join_machine(j);
	j->conf.node = peer->id;
	j->conf.listen = peer->addr;
	if (!j->args.address)
		raft_addr_resolve(&peer->addr, &j->listen);
	return join_existing_node(j);
}

/* Reuse a stopped node's address from the member list, unless this machine lacks that address. */
static int address_find(struct join *j, struct raft_ioc_member *self)
{
	const struct raft_ioc_member *listed;
	uint32_t id = self->id;
	int code = join_contact(j, false);

	if (code)
		return code;
	listed = join_member(&j->group, id);
	if (listed && raft_addr_is_local(listed))
		*self = *listed;
	else
		code = join_address_choose(j, self);
	self->id = id;
	return code;
}

static int unlisted_join(struct join *j, const struct raft_ioc_member *self)
{
	const struct setup_conf contents = {
		.name = j->conf.name,
		.base = j->text,
		.self = *self,
		.log = j->args.up.log,
		.log_size = j->args.log_size,
	};
	char *shared = j->text, *text;
	struct raft_conf conf;
	int code = setup_conf_build(&contents, j->path, &conf, &text) ?:
		   setup_file_write(j->path, text, 0644);

	if (!code) {
		j->conf = conf;
		j->text = text;
		if (!j->args.address)
			j->listen = *self;
		code = join_existing_node(j);
		j->text = shared;
		/*
		 * Restore the shared file after a failure. But if the join may still complete, keep
		 * the node's own file, which the node needs to restart.
		 */
		if (code && code != CTL_UNKNOWN &&
		    (code != CTL_TIMEOUT || !ctl_group_runs(conf.name)))
			setup_file_write(j->path, shared, 0644);
	}
	free(text);
	return code;
}

/* Like join_machine(), for a file in /etc/raft that does not describe one node. */
int join_with_shared_file(struct join *j)
{
	const struct raft_conf_peer *peer;
	struct raft_ioc_member self = { };
	char log[PATH_MAX];

	if (!node_find(j, &self, log) || self.id == j->args.replace ||
	    (j->conf.node && j->conf.node != self.id))
		return join_machine(j);
	peer = ctl_conf_peer(&j->conf, self.id);
	if (peer)
		return listed_join(j, peer, log);
	return join_log_check(j) ?: (self.family ? CTL_OK : address_find(j, &self)) ?:
	       unlisted_join(j, &self);
}
