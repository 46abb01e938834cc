// SPDX-License-Identifier: GPL-2.0
/*
 * others.c - queries the other nodes of a group, for raftctl status --all.
 *
 * Only a node itself knows its full status, and no node serves it over the network. So this runs
 * raftctl on each node through ssh(1), as the calling user. The queries run in parallel, and the
 * results are printed in member order.
 */
#include "status.h"

#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* A query to one remote node. */
struct other {
	uint32_t id;
	char host[RAFT_ADDR_STRLEN];
	FILE *answer;		/* output of ssh, or NULL if it could not start */
	pid_t pid;
};

/* Extract ADDRESS from "[ADDRESS]:PORT" or "ADDRESS:PORT". */
static void host_get(const struct raft_ioc_peer *p, char *host, size_t size)
{
	char addr[RAFT_ADDR_STRLEN];
	bool six;

	raft_addr_format(p->family, p->addr, p->scope_id, p->port, addr, sizeof(addr));
	six = *addr == '[';
	snprintf(host, size, "%.*s", (int)strcspn(addr + six, six ? "]" : ":"), addr + six);
}

/* Use BatchMode, because the prompts of parallel ssh processes would interleave. */
static void ask(struct other *o, const char *group, bool json)
{
	char *argv[16] = {
		"ssh", "-n", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5", "--", o->host,
		"raftctl", "status", "-g", (char *)group, json ? "--json" : NULL,
	};
	posix_spawn_file_actions_t actions;
	int ret;

	o->answer = tmpfile();
	if (!o->answer) {
		ctl_warn("node %u: %s", o->id, strerror(errno));
		return;
	}
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, fileno(o->answer), STDOUT_FILENO);
	ret = posix_spawnp(&o->pid, *argv, &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (!ret)
		return;
	ctl_warn("node %u: %s: %s", o->id, *argv, strerror(ret));
	fclose(o->answer);
	o->answer = NULL;
}

static int tell(struct other *o, bool json)
{
	int status = 0;
	char buf[4096];
	size_t n;

	if (!o->answer)
		return CTL_FAILED;
	while (waitpid(o->pid, &status, 0) < 0 && errno == EINTR)
		;
	rewind(o->answer);
	n = fread(buf, 1, sizeof(buf), o->answer);
	if (n && !json)
		putchar('\n');
	for (; n; n = fread(buf, 1, sizeof(buf), o->answer))
		fwrite(buf, 1, n, stdout);
	fclose(o->answer);
	if (WIFEXITED(status) && !WEXITSTATUS(status))
		return CTL_OK;
	ctl_warn("node %u does not answer: try ssh %s raftctl status", o->id, o->host);
	return CTL_FAILED;
}

/**
 * ctl_others() - print the status that each other member reports
 * @snap: the group as this node knows it
 * @json: print a JSON object for each member instead of text
 *
 * Return: CTL_OK, or CTL_FAILED after a warning if a member does not answer.
 */
int ctl_others(const struct ctl_snapshot *snap, bool json)
{
	struct other others[RAFT_NODES_MAX];
	unsigned int i, n = 0;
	int code = CTL_OK;

	fflush(stdout);
	for (i = 0; i < snap->st.n_peers; i++) {
		if (snap->peers[i].flags & RAFT_PEER_SELF)
			continue;
		others[n].id = snap->peers[i].id;
		host_get(&snap->peers[i], others[n].host, sizeof(others[n].host));
		ask(&others[n++], snap->st.name, json);
	}
	for (i = 0; i < n; i++)
		if (tell(&others[i], json))
			code = CTL_FAILED;
	return code;
}
