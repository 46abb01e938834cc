/* SPDX-License-Identifier: GPL-2.0 */
/*
 * resize.h - shared by the parts of raftctl resize.
 */
#ifndef _RAFTCTL_RESIZE_H
#define _RAFTCTL_RESIZE_H

#include "setup.h"

struct resize {
	struct raft_conf conf;
	char log[PATH_MAX];
	uint64_t size;
	char size_text[32];		/* the new value of LogSize */
	bool force;
	bool named_log;			/* --log was given */
	bool ran;			/* the node ran when the command began */
	bool stopped;			/* this command has stopped the node */
	struct ctl_snapshot snap;	/* the node's last status; all zero if it did not run */
	struct raft_conf current;	/* the settings in that status */
	struct log_copy copy;
	struct replacement file;	/* the new log */
};

/* resize_node.c - these print their errors, and return an exit code. */

/* May the running node be stopped, and will it start again? */
int resize_node_check(struct resize *r);
int resize_node_stop(struct resize *r);
/* Start the node if this resize or an interrupted one has stopped it. */
int resize_node_start(struct resize *r);
/* Wait until the restarted node has a leader, so that a script can go on to the next machine. */
void resize_node_wait(const struct resize *r);

#endif /* _RAFTCTL_RESIZE_H */
