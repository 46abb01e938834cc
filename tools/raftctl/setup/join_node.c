// SPDX-License-Identifier: GPL-2.0
/*
 * join_node.c - give this machine a node id, its files and its unit, and add it to the group.
 *
 * Nothing is written until the group has answered.  The configuration and the unit are in place
 * before the node asks to be added, because the kernel completes the join even if raftctl is
 * killed.  A definite failure undoes everything.  After any other end, the command can be repeated.
 */
#include "join.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Each id conflict means that another machine has joined. */
#define ATTEMPTS_MAX	(2 * RAFT_NODES_MAX)

/**
 * struct node - a node that is being set up
 * @conf: its configuration
 * @path: path of the configuration in /etc/raft
 * @storage: its log and snapshots
 * @new_keys: path of the key file if this run has created it, or empty
 * @enabled: its unit is enabled
 */
struct node {
	struct raft_conf conf;
	char path[PATH_MAX];
	struct setup_storage storage;
	char new_keys[PATH_MAX];
	bool enabled;
};

static const struct raft_ioc_member *member_at(const struct join_group *g,
					       const struct raft_ioc_member *address)
{
	const struct raft_ioc_member *m;

	for (m = g->members; m < g->members + g->n; m++)
		if (m->family == address->family && m->port == address->port &&
		    !memcmp(m->addr, address->addr, sizeof(m->addr)))
			return m;
	return NULL;
}

/* A host name may lead to another network than the group uses, so route to the member's address. */
static int address_choose(const struct join *j, struct raft_ioc_member *self)
{
	const struct raft_ioc_member *peer = join_member(&j->group, j->group.sender) ?: &j->via;
	char text[RAFT_ADDR_STRLEN];

	ctl_address_text(peer, text);
	if (setup_address_is_loopback(peer) && !setup_address_is_loopback(&j->via)) {
		ctl_warn("%s: node %u has the loopback address %s: change it with raftctl member address",
			 j->conf.name, j->group.sender, text);
		return CTL_FAILED;
	}
	*self = j->listen;
	if (self->family || setup_address_towards(peer, self)) {
		self->port = j->listen.port;
		return CTL_OK;
	}
	ctl_warn("%s: no route to node %u at %s", j->conf.name, j->group.sender, text);
	return CTL_FAILED;
}

/* A member has this machine's address, so this is that member without its disk. */
static int id_reclaim(struct join *j, const struct raft_ioc_member *old, uint32_t *id)
{
	const struct join_args *args = &j->args;

	if ((args->node && args->node != old->id) || join_member(&j->group, args->replace) ||
	    (args->role && args->role != join_role_of(old))) {
		ctl_warn("%s: node %u, a %s, has this machine's address: use --replace %u, or another --address",
			 j->conf.name, old->id, join_role_name(join_role_of(old)), old->id);
		return CTL_FAILED;
	}
	j->args.role = join_role_of(old);
	*id = old->id;
	return CTL_OK;
}

static int id_choose(struct join *j, struct raft_ioc_member *self)
{
	const struct raft_ioc_member *old = member_at(&j->group, self);
	const struct join_args *args = &j->args;

	if (old && old->id != args->replace)
		return id_reclaim(j, old, &self->id);
	if (!args->node && !j->group.n) {
		ctl_warn("%s: node %u runs a version that cannot assign a node id: choose an unused one with --node",
			 j->conf.name, j->group.sender);
		return CTL_USAGE;
	}
	if (!args->node && j->group.highest_id >= UINT32_MAX - 1)
		return ctl_usage("%s: the highest node id is in use: choose another with --node",
				 j->conf.name);
	self->id = args->node ?: j->group.highest_id + 1;
	if (self->id == args->replace || !join_member(&j->group, self->id))
		return CTL_OK;
	ctl_warn("%s: another machine is node %u: omit --node to get a free id", j->conf.name,
		 self->id);
	return CTL_FAILED;
}

/* A smaller log than the leader's might not hold its entries.  A witness stores no commands. */
static uint64_t log_size_choose(const struct join *j)
{
	uint64_t size = j->group.log_size & ~4095ull;

	if (j->args.log_size || j->text)
		return j->args.log_size;
	if (j->args.role == RAFT_JOIN_WITNESS && size > RAFT_CONF_LOG_SIZE)
		return 0;
	return size == RAFT_CONF_LOG_SIZE ? 0 : size;
}

/* Decide on the node's configuration, without changing anything.  The caller frees @text. */
static int node_plan(struct join *j, struct node *n, char **text)
{
	struct setup_conf contents = {
		.name = j->conf.name,
		.base = j->text,
		.group_id = j->token.group_id,
		.log = j->args.up.log,
		.settings = j->group.settings,
	};
	int code = address_choose(j, &contents.self) ?: id_choose(j, &contents.self);

	contents.log_size = log_size_choose(j);
	setup_path(j->conf.name, ".conf", n->path);
	return code ?: setup_conf_build(&contents, n->path, &n->conf, text) ?:
	       setup_storage_find(&n->conf, &n->storage) ?:
	       setup_storage_check(n->conf.name, &n->storage);
}

static int keys_provide(const struct join *j, struct node *n)
{
	char path[PATH_MAX];

	if (!*n->conf.keys || !j->token.ring.n ||
	    raft_conf_keys(&n->conf, n->conf.node, path, sizeof(path)) || !access(path, F_OK))
		return CTL_OK;
	memcpy(n->new_keys, path, sizeof(path));
	return setup_keys_write(path, &j->token.ring);
}

/* Stop the node and delete its storage.  Returns false if the node is still running. */
static bool node_discard(const struct node *n)
{
	int fd = raft_ioc_open(O_RDWR);

	if (fd >= 0) {
		raft_ioc_stop(fd, n->conf.name);
		close(fd);
	}
	if (ctl_group_runs(n->conf.name))
		return false;
	setup_storage_remove(&n->storage);
	return true;
}

static void node_undo(const struct join *j, const struct node *n)
{
	if (!node_discard(n))
		return;
	if (n->enabled)
		setup_unit("disable", n->conf.name);
	if (j->text && !strcmp(j->path, n->path))
		setup_file_write(n->path, j->text, 0644);
	else
		unlink(n->path);
	if (*n->new_keys)
		unlink(n->new_keys);
}

/* Report how the wait has ended, for a node that stays. */
static int node_report(const struct join *j, const struct node *n, int code)
{
	const char *name = n->conf.name;
	char address[RAFT_ADDR_STRLEN];
	const struct raft_ioc_peer *self;
	struct ctl_snapshot snap;

	if (code == CTL_TIMEOUT || code == CTL_UNKNOWN)
		ctl_warn("%s: repeat the command to continue", name);
	code = code ?: ctl_look(name, &snap);
	if (code)
		return code;
	ctl_changed();
	if (ctl_place_is_in_use(&snap.st, n->storage.path[0]))
		ctl_place_write(name, &snap.st, n->storage.path[0]);
	self = ctl_peer(&snap, snap.st.node_id);
	printf("Joined group %s as node %u (%s) at %s.\n", name, snap.st.node_id,
	       self ? ctl_kind(&snap, self) : "removed",
	       ctl_address_text(&snap.st.listen, address));
	setup_unit_finish(name, n->enabled);
	/* A change of leader can discard a removal that was not committed yet. */
	if (j->args.replace == snap.st.node_id || !ctl_peer(&snap, j->args.replace))
		return CTL_OK;
	ctl_warn("%s: the replaced node is still a member: repeat the command", name);
	return CTL_UNKNOWN;
}

static int node_add(struct join *j, struct node *n, const char *text)
{
	const struct ctl_up_options up = { .module = j->args.up.module };
	int code;

	code = keys_provide(j, n) ?: setup_file_write(n->path, text, 0644) ?:
	       ctl_up_conf(&n->conf, &up);
	if (!code) {
		n->enabled = setup_unit("enable", n->conf.name);
		code = join_wait(j, !j->args.node);
		if (code != CTL_FAILED)
			return node_report(j, n, code);
	}
	node_undo(j, n);
	return code;
}

static int attempt(struct join *j)
{
	struct node n = { };
	char *text = NULL;
	int code;

	j->id_taken = false;
	code = join_discover(j) ?: node_plan(j, &n, &text);
	if (!code && j->args.replace)
		code = join_remove_replaced(j);
	code = code ?: node_add(j, &n, text);
	if (j->id_taken)
		ctl_warn("%s: another machine has just become node %u", n.conf.name, n.conf.node);
	free(text);
	return code;
}

/* Join without a configuration for this node. */
int join_as_new_node(struct join *j)
{
	const char *log = j->args.up.log;
	int code, attempts = 0;

	if (log && (*log != '/' || strpbrk(log, "#\n")))
		return ctl_usage("--log must be an absolute path without '#' or a newline");
	if (ctl_group_runs(j->conf.name)) {
		ctl_warn("%s: already running on this machine: see raftctl status %s",
			 j->conf.name, j->conf.name);
		return CTL_FAILED;
	}
	do {
		code = attempt(j);
	} while (j->id_taken && ++attempts < ATTEMPTS_MAX);
	return code;
}

/* A running group of this name may be an old one, which this node is leaving for the new one. */
static int node_resume(const struct join *j)
{
	const struct raft_conf *conf = &j->conf;
	struct ctl_snapshot snap;
	int code;

	if (!ctl_group_runs(conf->name))
		return ctl_up_conf(conf, &j->args.up);
	code = ctl_look(conf->name, &snap);
	if (code || (snap.st.group_id == conf->group_id && snap.st.node_id == conf->node))
		return code;
	ctl_warn("%s: runs with another Id or Node than its file has: raftctl down %s first",
		 conf->name, conf->name);
	return CTL_FAILED;
}

/* A node that was removed while it was unreachable still believes that it is a member. */
static int discover_unless_removed(struct join *j)
{
	const char *name = j->conf.name;
	struct ctl_snapshot snap;
	int code = ctl_look(name, &snap) ?: join_discover(j);

	if (code || !j->group.n || join_member(&j->group, j->conf.node) || snap.st.reach ||
	    !(snap.st.state & (RAFT_STATUS_MEMBER | RAFT_STATUS_REMOVED)))
		return code;
	ctl_warn("%s: node %u was removed from the group.  To join again, run raftctl down %s, and move its configuration, log and snapshots away",
		 name, j->conf.node, name);
	return CTL_FAILED;
}

/* Join with a file that has Node and Listen: a hand-written one, or that of an earlier attempt. */
int join_as_configured_node(struct join *j)
{
	bool replaces = j->args.replace && j->args.replace != j->conf.node;
	struct node n = { .conf = j->conf };
	const struct raft_ioc_member *self;
	int code = keys_provide(j, &n) ?: node_resume(j);

	j->via = j->host.address[0];
	if (!code && (j->managed || replaces || j->host.n > 1 || j->args.role == RAFT_JOIN_WITNESS))
		code = discover_unless_removed(j);
	if (!code && replaces)
		code = join_remove_replaced(j);
	if (code || !j->managed)
		return code ?: join_wait(j, false);
	self = member_at(&j->group, &j->listen);
	if (self && !j->args.role)
		j->args.role = join_role_of(self);
	n.enabled = setup_unit("enable", n.conf.name);
	code = setup_storage_find(&n.conf, &n.storage) ?: join_wait(j, !j->args.node);
	if (!j->id_taken)
		return node_report(j, &n, code);
	ctl_warn("%s: another machine has become node %u", n.conf.name, n.conf.node);
	node_discard(&n);
	return join_as_new_node(j);
}
