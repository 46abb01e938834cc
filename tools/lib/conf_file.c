// SPDX-License-Identifier: GPL-2.0
/*
 * conf_file.c - loads a raft.conf(5), expands its paths, and builds the kernel's arguments.
 *
 * This file reads files and looks up interfaces. The parser is in conf.c.
 */
#include "conf.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "text_file.h"

/**
 * raft_conf_name() - the name of the group that a file describes
 * @file: name of a group, or path of a file
 * @name: the name: without directory and ".conf" (out)
 *
 * Return: 0, or -EINVAL if that is not a valid group name.
 */
int raft_conf_name(const char *file, char name[RAFT_NAME_LEN])
{
	const char *base = strrchr(file, '/');
	size_t len;

	base = base ? base + 1 : file;
	len = strlen(base);
	if (len > 5 && !strcmp(base + len - 5, ".conf"))
		len -= 5;
	if (len >= RAFT_NAME_LEN)
		return -EINVAL;
	memcpy(name, base, len);
	name[len] = '\0';
	return raft_name_valid(name) ? 0 : -EINVAL;
}

/**
 * raft_conf_load() - read and parse a configuration file
 * @conf: the group (out)
 * @file: its path; must live as long as @conf
 * @node: node id that overrides the file's, 0 for none
 * @err: stream for error messages
 *
 * Return: 0, -EINVAL if the file is invalid, or the negative errno of reading it. Every failure is
 * reported to @err.
 */
int raft_conf_load(struct raft_conf *conf, const char *file, uint32_t node,
		   FILE *err)
{
	char *text;
	int ret = raft_conf_load_text(conf, file, node, &text, err);

	free(text);
	return ret;
}

/* Like raft_conf_load(), but also return the file's text in @copy, which the caller must free. */
int raft_conf_load_text(struct raft_conf *conf, const char *file, uint32_t node, char **copy,
			FILE *err)
{
	char name[RAFT_NAME_LEN];

	*copy = NULL;
	if (raft_conf_name(file, name)) {
		fprintf(err,
			"%s: not the name of a group, expected 1 to %d letters, digits, '-', '_' or '.' before \".conf\"\n",
			file, RAFT_NAME_LEN - 1);
		return -EINVAL;
	}
	return raft_conf_load_as(conf, name, file, node, copy, err);
}

/* Like raft_conf_load_text(), but the group is called @name regardless of the file name. */
int raft_conf_load_as(struct raft_conf *conf, const char *name, const char *file, uint32_t node,
		      char **copy, FILE *err)
{
	char *text = malloc(RAFT_CONF_BYTES_MAX + 1);
	struct raft_text_file source;
	ssize_t len;

	*copy = text;
	if (!text) {
		fprintf(err, "%s: out of memory\n", file);
		return -ENOMEM;
	}
	len = raft_text_read(file, text, RAFT_CONF_BYTES_MAX + 1, &source);
	if (len < 0) {
		fprintf(err, "%s: %s\n", file, source.error);
		return len;
	}
	raft_conf_init(conf, name);
	conf->bom = source.bom;
	return raft_conf_parse(conf, file, text, len, node, err) ? -EINVAL : 0;
}

/**
 * raft_conf_path() - get the path of a group's configuration file
 * @name: name of a group, or path of a file: has a '/' or ends in ".conf"
 * @path: the path (out)
 * @size: bytes in @path
 *
 * Return: 0, -EINVAL if @name is neither, -ENAMETOOLONG.
 */
int raft_conf_path(const char *name, char *path, size_t size)
{
	size_t len = strlen(name);
	int n;

	if (strchr(name, '/') ||
	    (len > 5 && !strcmp(name + len - 5, ".conf"))) {
		n = snprintf(path, size, "%s", name);
	} else {
		if (!raft_name_valid(name))
			return -EINVAL;
		n = snprintf(path, size, "%s/%s.conf", RAFT_CONF_DIR, name);
	}
	return n < 0 || (size_t)n >= size ? -ENAMETOOLONG : 0;
}

static int path_expand(const struct raft_conf *conf, uint32_t node,
		       const char *s, char *path, size_t size)
{
	size_t len = 0;

	for (; *s && len < size; s++) {
		if (*s != '%') {
			path[len++] = *s;
			continue;
		}
		s++;
		if (*s == 'n')
			len += snprintf(path + len, size - len, "%u", node);
		else if (*s == 'g')
			len += snprintf(path + len, size - len, "%s",
					conf->name);
		else if (*s == '%')
			path[len++] = '%';
		else
			return -EINVAL;
	}
	if (len >= size)
		return -ENAMETOOLONG;
	path[len] = '\0';
	return 0;
}

/**
 * raft_conf_log() - the path of the log of a node
 * @conf: the group
 * @node: id of the node, for %n
 * @path: the path (out)
 * @size: bytes in @path
 *
 * Return: 0, -EINVAL for an unknown '%' specifier, or -ENAMETOOLONG.
 */
int raft_conf_log(const struct raft_conf *conf, uint32_t node, char *path,
		  size_t size)
{
	return path_expand(conf, node, conf->log, path, size);
}

/**
 * raft_conf_snapshots() - get the path of one of the two snapshot files
 * @conf: the group
 * @node: id of the node, for %n
 * @log: path of the log
 * @i: 0 or 1
 * @path: the Snapshots setting, or else @log with ".snap" for ".log"; plus ".0" or ".1" (out)
 * @size: bytes in @path
 *
 * Return: as raft_conf_log().
 */
int raft_conf_snapshots(const struct raft_conf *conf, uint32_t node,
			const char *log, int i, char *path, size_t size)
{
	size_t len = strlen(log);
	int n, ret;

	if (*conf->snapshots) {
		ret = path_expand(conf, node, conf->snapshots, path, size);
		if (ret)
			return ret;
		len = strlen(path);
		n = snprintf(path + len, size - len, ".%d", i);
		return n < 0 || (size_t)n >= size - len ? -ENAMETOOLONG : 0;
	}
	if (len > 4 && !strcmp(log + len - 4, ".log"))
		len -= 4;
	n = snprintf(path, size, "%.*s.snap.%d", (int)len, log, i);
	return n < 0 || (size_t)n >= size ? -ENAMETOOLONG : 0;
}

/**
 * raft_conf_keys() - get the path of the key file
 * @conf: a configuration with Keys
 * @node: id of the node, for %n
 * @path: the path (out)
 * @size: bytes in @path
 *
 * Return: as raft_conf_log().
 */
int raft_conf_keys(const struct raft_conf *conf, uint32_t node, char *path,
		   size_t size)
{
	return path_expand(conf, node, conf->keys, path, size);
}

static int resolve(const struct raft_conf *conf, const struct raft_addr *addr,
		   unsigned int line, struct raft_ioc_member *member, FILE *err)
{
	if (!raft_addr_resolve(addr, member))
		return 0;
	raft_conf_locate(err, conf, line);
	fprintf(err, "interface \"%s\" does not exist, expected one of this network namespace\n",
		addr->scope);
	return -ENODEV;
}

static bool addr_is(const struct raft_ioc_member *m, const struct sockaddr *sa)
{
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)sa;
	const struct sockaddr_in *in = (const struct sockaddr_in *)sa;

	if (!sa || sa->sa_family != m->family)
		return false;
	if (m->family == AF_INET)
		return !memcmp(&in->sin_addr, m->addr, sizeof(in->sin_addr));
	return !memcmp(&in6->sin6_addr, m->addr, sizeof(in6->sin6_addr)) &&
	       (!m->scope_id || m->scope_id == in6->sin6_scope_id);
}

/*
 * Is the address of @m assigned to a local interface?  A trial bind() would not tell, because
 * ip_nonlocal_bind lets a socket bind to any address.
 */
static bool is_on_interface(const struct raft_ioc_member *m)
{
	struct ifaddrs *all, *a;
	bool found = false;

	if (getifaddrs(&all))
		return false;
	for (a = all; a; a = a->ifa_next)
		found |= addr_is(m, a->ifa_addr);
	freeifaddrs(all);
	return found;
}

/* Does the caller's network namespace have the address of @m? */
bool raft_addr_is_local(const struct raft_ioc_member *m)
{
	return (m->family == AF_INET && m->addr[0] == IN_LOOPBACKNET) || is_on_interface(m);
}

/**
 * raft_conf_here() - look for a [Peer] whose address this machine has
 * @conf: a valid configuration
 * @i: where in @conf->peers to begin
 *
 * Context: looks up addresses in the caller's network namespace.
 * Return: its index in @conf->peers, or @conf->n_peers if there is no further match.
 */
unsigned int raft_conf_here(const struct raft_conf *conf, unsigned int i)
{
	struct raft_ioc_member m = { };

	for (; i < conf->n_peers; i++)
		if (!raft_addr_resolve(&conf->peers[i].addr, &m) && is_on_interface(&m))
			break;
	return i;
}

/**
 * raft_conf_node() - if Node is absent, derive the node id from this machine's addresses
 * @conf: a valid configuration; @conf->node is set (in, out)
 * @err: stream for error messages
 *
 * Context: looks up addresses in the caller's network namespace.
 * Return: 0, or -EINVAL if the node cannot be determined.
 */
int raft_conf_node(struct raft_conf *conf, FILE *err)
{
	unsigned int i, other;

	if (conf->node)
		return 0;
	if (conf->listen_line || !conf->n_peers) {
		raft_conf_locate(err, conf, conf->node_line);
		fputs("[Group] without Node, expected Node = NUMBER here, or --node NUMBER\n", err);
		return -EINVAL;
	}
	i = raft_conf_here(conf, 0);
	if (i == conf->n_peers) {
		raft_conf_locate(err, conf, conf->node_line);
		fprintf(err,
			"no [Peer] has an address of this machine: correct its Address, or join a running group with raftctl join NAME HOST.  For a node that has moved, use raftctl renumber\n");
		return -EINVAL;
	}
	other = raft_conf_here(conf, i + 1);
	if (other < conf->n_peers) {
		raft_conf_locate(err, conf, conf->node_line);
		fprintf(err,
			"nodes %u and %u both have an address of this machine, expected Node = NUMBER here, or --node NUMBER\n",
			conf->peers[i].id, conf->peers[other].id);
		return -EINVAL;
	}
	conf->node = conf->peers[i].id;
	return 0;
}

/**
 * raft_conf_to_start() - build the arguments of RAFT_IOC_START, except for the log
 * @conf: a valid configuration with a node id; see raft_conf_node()
 * @start: arguments (out); log_fd is -1; points to @members
 * @members: members (out)
 * @err: stream for error messages
 *
 * Context: looks up interfaces in the caller's network namespace.
 * Return: 0; -ENODEV if an interface does not exist here.
 */
int raft_conf_to_start(const struct raft_conf *conf,
		       struct raft_ioc_start *start,
		       struct raft_ioc_member members[RAFT_NODES_MAX],
		       FILE *err)
{
	const struct raft_conf_peer *peer;
	unsigned int i;
	int ret = 0;

	*start = conf->settings;
	memset(members, 0, RAFT_NODES_MAX * sizeof(*members));
	start->size = sizeof(*start);
	memcpy(start->name, conf->name, sizeof(start->name));
	start->group_id = conf->group_id;
	start->node_id = conf->node;
	start->log_fd = -1;
	start->n_members = conf->n_peers;
	start->member_size = sizeof(*members);
	start->members = (uintptr_t)members;
	for (i = 0; i < conf->n_peers; i++) {
		peer = &conf->peers[i];
		members[i].id = peer->id;
		members[i].flags = peer->learner ? RAFT_MEMBER_LEARNER :
				   peer->witness ? RAFT_MEMBER_WITNESS : 0;
		if (resolve(conf, &peer->addr, peer->addr_line, &members[i],
			    err))
			ret = -ENODEV;
	}
	if (conf->listen_line) {
		start->listen.id = conf->node;
		if (resolve(conf, &conf->listen, conf->listen_line,
			    &start->listen, err))
			ret = -ENODEV;
	}
	return ret;
}
