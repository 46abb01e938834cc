// SPDX-License-Identifier: GPL-2.0
/*
 * join_machine.c - classifies the machine, and joins it if it is already configured as a node.
 *
 * Such a machine has a configuration file with Node and Listen, written by hand or by an earlier
 * join or create. The machine may be a healthy member, a clone of a member, or a leftover of a
 * group that has been replaced. So a stopped node that has data is compared with the member list
 * before it starts, and is stopped again after a failure. Its data is never deleted.
 */
#include "join.h"

#include <unistd.h>

/* The machine's state before the join. An empty node has never stored an entry. */
enum join_state {
	NO_NODE,
	NO_LOG, STOPPED_EMPTY, STOPPED, RUNNING_EMPTY, RUNNING,
	/* The same states, for a node with a hand-written configuration file. */
	HAND_STOPPED_EMPTY, HAND_STOPPED, HAND_RUNNING_EMPTY, HAND_RUNNING,
};

static const struct join_plan plans[] = {
	/*                       managed entries consult          start           undo */
	[NO_NODE]            = { true,   false,  ASK_FOR_ID,      START_ANY_LOG,  UNDO_DISCARD },
	[NO_LOG]             = { true,   false,  ASK_FOR_ID,      START_ANY_LOG,  UNDO_DISCARD },
	[STOPPED_EMPTY]      = { true,   false,  ASK_FOR_ID,      START_ANY_LOG,  UNDO_STOP },
	[STOPPED]            = { true,   true,   ASK_FOR_ADDRESS, START_LAST_LOG, UNDO_STOP },
	[RUNNING_EMPTY]      = { true,   false,  ASK_FOR_ID,      START_NOTHING,  UNDO_NOTHING },
	[RUNNING]            = { true,   true,   ASK_NOTHING,     START_NOTHING,  UNDO_NOTHING },
	/* Scripts expect this node to stay up after a failure, ready for raftctl member add. */
	[HAND_STOPPED_EMPTY] = { false,  false,  ASK_NOTHING,     START_ANY_LOG,  UNDO_NOTHING },
	[HAND_STOPPED]       = { false,  true,   ASK_FOR_ADDRESS, START_LAST_LOG, UNDO_STOP },
	[HAND_RUNNING_EMPTY] = { false,  false,  ASK_NOTHING,     START_NOTHING,  UNDO_NOTHING },
	[HAND_RUNNING]       = { false,  true,   ASK_NOTHING,     START_NOTHING,  UNDO_NOTHING },
};

/* Does the file describe one node, as opposed to the group that its [Peer] sections list? */
bool join_describes_node(const struct raft_conf *conf)
{
	return conf->node && conf->listen_line && !conf->n_peers;
}

static enum join_state stopped_state(const struct join *j, const char *log)
{
	if (!ctl_identity_is_empty(log, j->conf.group_id, j->conf.node))
		return j->hand_written ? HAND_STOPPED : STOPPED;
	if (j->hand_written)
		return HAND_STOPPED_EMPTY;
	return (device_is_at(log) ? !device_is_written(log) : access(log, F_OK)) ? NO_LOG :
										  STOPPED_EMPTY;
}

/*
 * Determine the machine's @state. Fail if a node with another group id or node id runs under this
 * name, as happens when the machine moves from an old group to its replacement.
 */
static int classify(const struct join *j, const struct join_node *n, enum join_state *state)
{
	const struct raft_conf *conf = &j->conf;
	struct ctl_snapshot snap;
	int code;

	if (!ctl_group_runs(conf->name)) {
		*state = stopped_state(j, j->args.up.log ?: n->storage.path[0]);
		return CTL_OK;
	}
	code = ctl_look(conf->name, &snap);
	if (code)
		return code;
	if (j->hand_written)
		*state = snap.st.last ? HAND_RUNNING : HAND_RUNNING_EMPTY;
	else
		*state = snap.st.last ? RUNNING : RUNNING_EMPTY;
	if (snap.st.group_id == conf->group_id && snap.st.node_id == conf->node)
		return CTL_OK;
	ctl_warn("%s: runs with another Id or Node than its file has: raftctl down %s first",
		 conf->name, conf->name);
	return CTL_FAILED;
}

static bool has_other_address(const struct join *j, const struct join_node *n)
{
	return !setup_same_host(&j->listen, &n->self) || j->listen.port != n->self.port;
}

static bool is_here(const struct raft_ioc_member *listed, const struct join_node *n)
{
	return listed->port == n->self.port && raft_addr_is_local(listed);
}

/* Refuse a node that the group knows at the address of another machine. */
static int address_check(const struct join *j, const struct join_node *n)
{
	const struct raft_ioc_member *listed = join_member(&j->group, n->self.id);
	const char *name = n->conf.name;
	char address[RAFT_ADDR_STRLEN];

	/* A clone of a node never hears from the leader, but a member behind NAT does. */
	if (!listed || is_here(listed, n) || join_hears_leader(name))
		return has_other_address(j, n) ?
		       ctl_usage("%s:%u: Listen differs from --address: omit the option", j->path,
				 j->conf.listen_line) : CTL_OK;
	ctl_address_text(listed, address);
	if (join_node_answers(j, listed))
		ctl_warn("%s: this machine has a copy of node %u, which runs at %s.  To join as a new node, discard the copy, and repeat the command",
			 name, listed->id, address);
	else
		ctl_warn("%s: the group has node %u at %s, not on this machine.  If the node has moved here, use raftctl renumber.  Only if this machine is a copy: discard the copy, and repeat the command",
			 name, listed->id, address);
	ctl_discard_advise(name, j->path);
	return CTL_FAILED;
}

/*
 * Fail if the group has removed this node. Check the group's member list, because a node that was
 * unreachable during its removal still believes that it is a member.
 */
static int removal_check(const struct join *j)
{
	const char *name = j->conf.name;
	struct ctl_snapshot snap;
	int code = ctl_look(name, &snap);

	if (code || !j->group.n || join_member(&j->group, j->conf.node) || snap.st.reach ||
	    !(snap.st.state & (RAFT_STATUS_MEMBER | RAFT_STATUS_REMOVED)))
		return code;
	ctl_warn("%s: node %u was removed from the group.  To join again, discard it, and repeat the command",
		 name, j->conf.node);
	ctl_discard_advise(name, j->path);
	return CTL_FAILED;
}

static bool replaces(const struct join *j)
{
	return j->args.replace && j->args.replace != j->conf.node;
}

static bool host_is_self(const struct join *j, const struct join_node *n)
{
	for (unsigned int i = 0; i < j->host.n; i++)
		if (is_here(&j->host.address[i], n))
			return true;
	return false;
}

/*
 * Get the member list before the node starts. If the node has data, do not wait for a leader,
 * because the group may need this node to elect one.
 */
static int group_consult(struct join *j, const struct join_node *n)
{
	if (j->plan->consult == ASK_FOR_ID)
		return join_discover(j);
	/* With retention, the size check needs the size of the leader's log. */
	if (j->plan->start == START_ANY_LOG && log_retains(&n->conf.settings))
		join_probe(j);
	/* Without keys, the start will fail and name the missing file. */
	if (j->plan->consult == ASK_NOTHING || host_is_self(j, n) || !j->token.ring.n)
		return CTL_OK;
	return (join_probe(j) ? CTL_OK : join_contact(j, false)) ?: address_check(j, n);
}

/* Does a node with an empty log need another id or address than its configuration file has? */
static bool is_outdated(const struct join *j, const struct join_node *n)
{
	const struct raft_ioc_member *listed = join_member(&j->group, n->self.id);
	const struct raft_ioc_member *holder = join_member_at(&j->group, &n->self);

	if (!j->group.n)
		return false;
	if (listed)
		return !is_here(listed, n) && !join_hears_leader(n->conf.name);
	return has_other_address(j, n) || !raft_addr_is_local(&n->self) ||
	       (holder && holder->id != j->args.replace);
}

/* Save the state of the .place files for a rollback, because the start will overwrite them. */
static void places_remember(struct join_node *n)
{
	ctl_place_read_own(&n->conf, &n->place);
	ctl_state_path(n->conf.name, ".place", n->new_places[0]);
	setup_path(n->conf.name, ".place", n->new_places[1]);
	for (size_t i = 0; i < ARRAY_SIZE(n->new_places); i++)
		if (!access(n->new_places[i], F_OK))
			*n->new_places[i] = '\0';
}

static void new_places_remove(const struct join_node *n)
{
	for (size_t i = 0; i < ARRAY_SIZE(n->new_places); i++)
		if (*n->new_places[i])
			unlink(n->new_places[i]);
}

static int start_over(struct join *j, const struct join_node *n)
{
	join_node_enable_undo(n);
	new_places_remove(n);
	if (!storage_has_snapshot(&n->storage))
		join_node_discard(n);
	if (!j->args.address && !raft_addr_is_local(&j->listen))
		j->listen.family = 0;
	j->plan = &plans[NO_NODE];
	return join_as_new_node(j);
}

static int node_start(struct join *j, struct join_node *n)
{
	const struct join_plan *plan = j->plan;
	bool needs_list = replaces(j) || (!plan->has_entries && j->args.role == RAFT_JOIN_WITNESS);
	int code = join_node_keys(j, n);

	places_remember(n);
	j->args.up.boot = plan->start == START_LAST_LOG && j->args.up.named && !j->args.up.log;
	if (!code && plan->start != START_NOTHING)
		code = ctl_up_conf(&n->conf, &j->args.up);
	j->via = j->host.address[0];
	if (!code && (plan->managed || needs_list || j->host.n > 1))
		code = needs_list ? join_discover(j) : join_contact(j, true);
	if (!code && (plan->has_entries || has_other_address(j, n)))
		code = removal_check(j) ?: address_check(j, n);
	if (!code && replaces(j))
		code = join_replaced_check(j) ?: join_replace(j, &n->self);
	return code;
}

static void start_undo(const struct join *j, const struct join_node *n)
{
	const char *log = n->storage.path[0];

	if (j->plan->undo != UNDO_NOTHING)
		join_node_stop(n);
	join_node_enable_undo(n);
	if (j->plan->undo == UNDO_DISCARD && !storage_has_snapshot(&n->storage) &&
	    ctl_identity_is_empty(log, n->conf.group_id, n->conf.node)) {
		bool unadmitted = ctl_identity_is_unadmitted(log, n->conf.group_id, n->conf.node);

		/*
		 * Restore the NAME.place file, which names the node's previous log. That log may
		 * still exist on an unmounted disk. It remains current, because the group never
		 * relied on the new log.
		 */
		if (join_node_discard(n) && unadmitted && *n->place.log)
			ctl_place_store(n->conf.name, &n->place);
	}
	/* Remove the new .place files, unless they describe a new log that has to stay. */
	if (j->plan->undo == UNDO_STOP ||
	    (j->plan->undo == UNDO_DISCARD &&
	     !ctl_identity_at(log, n->conf.group_id, n->conf.node)))
		new_places_remove(n);
	if (*n->new_keys)
		unlink(n->new_keys);
}

static int node_join(struct join *j, struct join_node *n)
{
	const struct join_plan *plan = j->plan;
	const struct raft_ioc_member *listed;
	int code;

	if (!plan->managed && has_other_address(j, n))
		return address_check(j, n);
	if (plan->managed && plan->start == START_ANY_LOG &&
	    mounts_check(&n->conf, n->storage.path[0]))
		return CTL_FAILED;
	code = group_consult(j, n);
	if (code)
		return code;
	if (plan->consult == ASK_FOR_ID && is_outdated(j, n))
		return start_over(j, n);
	listed = join_member(&j->group, n->self.id);
	/*
	 * Refuse a change of role before the start. Once started, the node would receive entries,
	 * and its new log could no longer be deleted.
	 */
	if (listed && j->args.role == RAFT_JOIN_WITNESS && join_role_of(listed) != j->args.role)
		return join_role_refuse(j);
	if (plan->start == START_ANY_LOG && join_node_size_check(j, n))
		return CTL_FAILED;
	code = node_start(j, n);
	if (code) {
		start_undo(j, n);
		return code;
	}
	listed = join_member(&j->group, n->self.id);
	if (plan->managed && listed && !j->args.role)
		j->args.role = join_role_of(listed);
	if (plan->managed)
		join_node_enable(n);
	code = join_wait(j, plan->managed && !j->args.node);
	if (!code && plan->has_entries)
		code = join_wait_leader(j);
	if (j->id_taken) {
		ctl_warn("%s: another machine has become node %u", n->conf.name, n->conf.node);
		return start_over(j, n);
	}
	/* After a timeout, a node that may still be joining keeps running. */
	if (code == CTL_FAILED || (code && plan->has_entries && !join_hears_leader(n->conf.name)))
		start_undo(j, n);
	if (!code && !plan->managed && j->args.up.named && !j->args.node)
		ctl_unit_adopt(n->conf.name);
	if (code || !plan->managed)
		return code ? join_node_report(j, n, code) : CTL_OK;
	/* The report can still fail: while catching up, the node may learn that it was removed. */
	code = join_node_report(j, n, CTL_OK);
	if (code == CTL_FAILED)
		start_undo(j, n);
	return code;
}

/* Join the node that has the id and the address in @j->conf. */
int join_existing_node(struct join *j)
{
	struct join_node n = { .conf = j->conf };
	enum join_state state = NO_NODE;
	int code = storage_find(&n.conf, &n.storage) ?: classify(j, &n, &state);

	if (code)
		return code;
	j->plan = &plans[state];
	raft_addr_resolve(&n.conf.listen, &n.self);
	n.self.id = n.conf.node;
	return node_join(j, &n);
}

int join_machine(struct join *j)
{
	j->plan = &plans[NO_NODE];
	return join_describes_node(&j->conf) ? join_existing_node(j) : join_as_new_node(j);
}
