/* SPDX-License-Identifier: GPL-2.0 */
/*
 * renumber.h - the parts of raftctl renumber.
 *
 * A function that returns an int returns an exit code, and has explained any failure.
 */
#ifndef _RAFT_RENUMBER_H
#define _RAFT_RENUMBER_H

#include "setup.h"

/* One ID=ADDRESS[:PORT] of the command line. */
struct move {
	const char *address;
	struct raft_ioc_member to;
	bool answers;		/* The node has answered at @to, or it is this node. */
};

struct renumber {
	char path[PATH_MAX];
	char log[PATH_MAX];
	char *text;			/* The configuration before the command. */
	struct raft_conf conf;		/* The parsed @text. */
	bool running;
	struct ctl_snapshot snap;	/* For a stopped node, only ids and addresses. */
	unsigned int n;
	struct move moves[RAFT_NODES_MAX];
	struct ctl_up_options up;
};

/* renumber_check.c: these change nothing */
const struct move *renumber_move(const struct renumber *r, uint32_t id);
struct raft_ioc_member renumber_address(const struct renumber *r, uint32_t id);
int renumber_resolve(struct move *m, uint16_t port);
int renumber_check(struct renumber *r);

/* renumber_conf.c */
int renumber_conf_node(struct renumber *r);
int renumber_conf_edit(const struct renumber *r, struct raft_conf *conf, char **text);

#endif /* _RAFT_RENUMBER_H */
