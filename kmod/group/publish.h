/* SPDX-License-Identifier: GPL-2.0 */
/*
 * publish.h - publishes the state of a group to other threads, which read it through view.c.
 */
#ifndef _RAFT_GROUP_PUBLISH_H
#define _RAFT_GROUP_PUBLISH_H

#include "lib/watch.h"

struct raft_group_priv;

void raft_publish_now(struct raft_group_priv *p);
void raft_publish_acked(struct raft_group_priv *p);
void raft_publish_end_lease(struct raft_group_priv *p);
void raft_publish_end_alone(struct raft_group_priv *p);
void raft_publish_wake(struct raft_group_priv *p, enum raft_topic counter);
void raft_publish_pass(struct raft_group_priv *p);

struct raft_status;

/* alarm.c */
void raft_alarm_tell(struct raft_group_priv *p, const struct raft_status *old);

#endif /* _RAFT_GROUP_PUBLISH_H */
