/* SPDX-License-Identifier: GPL-2.0 */
/*
 * override.h - the address overrides of a group.
 */
#ifndef _RAFT_GROUP_OVERRIDE_H
#define _RAFT_GROUP_OVERRIDE_H

#include <linux/mutex.h>
#include <linux/types.h>
#include <linux/workqueue.h>

#include "wal/raft_wal.h"

struct file;
struct raft_event;
struct raft_group;
struct raft_group_priv;
struct raft_ioc_override;

/* The file that keeps a group's overrides across restarts. */
struct raft_override_file {
	struct mutex mutex;		/* Protects @file and its content. */
	struct file *file;		/* NULL before the first RAFT_IOC_OVERRIDE. */
	struct raft_claim claims[2];	/* Claims on @file and on its replacement. */
	u64 log_id;			/* The log that the overrides belong to. */
	struct work_struct save;	/* Writes the published overrides to @file. */
};

/* override_file.c: may sleep */
void raft_override_file_init(struct raft_group *g);
int raft_override_file_update(struct raft_group *g, struct file *file,
			      const struct raft_ioc_override *ioc);
void raft_override_file_close(struct raft_group *g);

/* override.c: the owner thread */
bool raft_override_next(struct raft_group_priv *p, struct raft_event *ev);
void raft_override_publish(struct raft_group_priv *p);

#endif /* _RAFT_GROUP_OVERRIDE_H */
