// SPDX-License-Identifier: GPL-2.0
/*
 * join_configured.c - join with a file that has Node and Listen.
 *
 * The file is hand-written, or from an earlier join or create.  The machine may be a healthy
 * member, a copy of one, or a leftover of a group that has been replaced.  So a stopped node that
 * has data is compared with the member list before it starts, and is stopped again after a failure.
 * Its data is never deleted.
 */
#include "join.h"

#include <sys/stat.h>
#include <unistd.h>

/* The node, and its state before this command. */
struct rejoin {
	struct join_node node;
	bool was_running;
	bool had_log;
	bool blank;		/* It has never stored an entry. */
};

/* A running group of this name may be an old one, which this node is leaving for the new one. */
static int running_examine(struct rejoin *r)
{
	const struct raft_conf *conf = &r->node.conf;
	struct ctl_snapshot snap;
	int code = ctl_look(conf->name, &snap);

	if (code)
		return code;
	r->blank = !snap.st.last;
	if (snap.st.group_id == conf->group_id && snap.st.node_id == conf->node)
		return CTL_OK;
	ctl_warn("%s: runs with another Id or Node than its file has: raftctl down %s first",
		 conf->name, conf->name);
	return CTL_FAILED;
}

static int node_examine(const struct join *j, struct rejoin *r)
{
	struct join_node *n = &r->node;
	int code = storage_find(&n->conf, &n->storage);
	const char *log = j->args.up.log ?: n->storage.path[0];

	if (code)
		return code;
	raft_addr_resolve(&n->conf.listen, &n->self);
	n->self.id = n->conf.node;
	r->had_log = !access(log, F_OK);
	r->was_running = ctl_group_runs(n->conf.name);
	if (r->was_running)
		return running_examine(r);
	r->blank = ctl_identity_is_empty(log, n->conf.group_id, n->conf.node);
	return CTL_OK;
}

/* Snapshots that have outlived their log may be the last copy of the data. */
static bool has_snapshot(const struct node_storage *s)
{
	struct stat st;

	return (!stat(s->path[1], &st) && st.st_size) || (!stat(s->path[2], &st) && st.st_size);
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

	/* A copy never hears the leader, but a member behind NAT does. */
	if (!listed || is_here(listed, n) || join_hears_leader(name))
		return has_other_address(j, n) ?
		       ctl_usage("%s:%u: Listen differs from --address: omit the option", j->path,
				 j->conf.listen_line) : CTL_OK;
	ctl_address_text(listed, address);
	if (join_node_answers(j, listed))
		ctl_warn("%s: this machine has a copy of node %u, which runs at %s.  To join as a new node, stop the copy, move /etc/raft/%s.* and /var/lib/raft/%s.* away, and repeat the command",
			 name, listed->id, address, name, name);
	else
		ctl_warn("%s: the group has node %u at %s, not on this machine.  If the node has moved here, use raftctl renumber.  Only if this machine is a copy: stop the copy, move /etc/raft/%s.* and /var/lib/raft/%s.* away, and repeat the command",
			 name, listed->id, address, name, name);
	return CTL_FAILED;
}

/* A node that was removed while it was unreachable still believes that it is a member. */
static int removal_check(const struct join *j)
{
	const char *name = j->conf.name;
	struct ctl_snapshot snap;
	int code = ctl_look(name, &snap);

	if (code || !j->group.n || join_member(&j->group, j->conf.node) || snap.st.reach ||
	    !(snap.st.state & (RAFT_STATUS_MEMBER | RAFT_STATUS_REMOVED)))
		return code;
	ctl_warn("%s: node %u was removed from the group.  To join again, stop the node, move /etc/raft/%s.* and /var/lib/raft/%s.* away, and repeat the command",
		 name, j->conf.node, name, name);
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

/* Get the member list before the start.  The group may need this node to elect a leader. */
static int group_consult(struct join *j, const struct rejoin *r)
{
	int code = CTL_OK;

	if (r->blank)
		return j->managed ? join_discover(j) : CTL_OK;
	/* Without keys, the start will fail and name the missing file. */
	if (r->was_running || host_is_self(j, &r->node) || !j->token.ring.n)
		return CTL_OK;
	if (!join_probe(j))
		code = join_contact(j, false);
	return code ?: address_check(j, &r->node);
}

/* Does a blank node need another id or address than its file has? */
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

static int start_over(struct join *j, const struct join_node *n)
{
	if (!has_snapshot(&n->storage))
		join_node_discard(n);
	if (!j->args.address && !raft_addr_is_local(&j->listen))
		j->listen.family = 0;
	return join_as_new_node(j);
}

static int node_start(struct join *j, struct rejoin *r)
{
	bool needs_list = replaces(j) || (r->blank && j->args.role == RAFT_JOIN_WITNESS);
	struct join_node *n = &r->node;
	int code = join_node_keys(j, n);

	/* As at boot, refuse a log that is older than the last one that ran. */
	j->args.up.boot = j->args.up.named && !j->args.up.log && !r->blank;
	if (!code && !r->was_running)
		code = ctl_up_conf(&n->conf, &j->args.up);
	j->via = j->host.address[0];
	if (!code && (j->managed || needs_list || j->host.n > 1))
		code = needs_list ? join_discover(j) : join_contact(j, true);
	if (!code && (!r->blank || has_other_address(j, n)))
		code = removal_check(j) ?: address_check(j, n);
	if (!code && replaces(j))
		code = join_replaced_check(j) ?: join_replace(j, &n->self);
	return code;
}

static void start_undo(const struct join *j, const struct rejoin *r)
{
	const struct join_node *n = &r->node;

	/* Scripts expect the blank node of a hand-written file to stay up, ready for member add. */
	if (!r->was_running && (j->managed || !r->blank))
		join_node_stop(n);
	if (!r->was_running && j->managed && !r->had_log && !has_snapshot(&n->storage) &&
	    ctl_identity_is_empty(n->storage.path[0], n->conf.group_id, n->conf.node))
		join_node_discard(n);
	if (*n->new_keys)
		unlink(n->new_keys);
}

int join_as_configured_node(struct join *j)
{
	struct rejoin r = { .node.conf = j->conf };
	const struct raft_ioc_member *listed;
	struct join_node *n = &r.node;
	int code = node_examine(j, &r);

	if (!code && !j->managed && has_other_address(j, n))
		return address_check(j, n);
	code = code ?: group_consult(j, &r);
	if (code)
		return code;
	if (j->managed && r.blank && is_outdated(j, n))
		return start_over(j, n);
	code = node_start(j, &r);
	if (code) {
		start_undo(j, &r);
		return code;
	}
	listed = join_member(&j->group, n->self.id);
	if (j->managed && listed && !j->args.role)
		j->args.role = join_role_of(listed);
	n->enabled = j->managed && setup_unit("enable", n->conf.name);
	code = join_wait(j, j->managed && !j->args.node);
	if (!code && !r.blank)
		code = join_wait_leader(j);
	if (j->id_taken) {
		ctl_warn("%s: another machine has become node %u", n->conf.name, n->conf.node);
		return start_over(j, n);
	}
	/* After a timeout, a node that is on its way into the group keeps running. */
	if (code == CTL_FAILED || (code && !r.blank && !join_hears_leader(n->conf.name)))
		start_undo(j, &r);
	return j->managed || code ? join_node_report(j, n, code) : CTL_OK;
}
